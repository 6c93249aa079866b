#!/usr/bin/env bash
# Uses a remote tier with mc. Arguments: URL, access key and secret key of the store, then the same of a provider.
set -euxo pipefail
mc alias set store "$1" "$2" "$3"
keys=(--access-key "$5" --secret-key "$6")
for name in COLD COLD UNUSED; do
  mc ilm tier add minio store "$name" --endpoint "$4" --bucket tiers --prefix "$name/" "${keys[@]}"
done
mc ilm tier check store COLD
mc ilm tier rm store UNUSED
listed=$(mc ilm tier ls store --json)
[[ $listed = *COLD* && $listed != *UNUSED* && $listed != *"$6"* ]]

mc mb store/tiered
mc ilm rule add store/tiered --transition-days 30 --transition-tier COLD
head -c 100000 /dev/urandom >photo
mc cp --storage-class COLD photo store/tiered/photo
# A change of the tier starts its next upload at once.
mc ilm tier update store COLD "${keys[@]}"
until [[ $(mc ilm tier info store --json) = *'"totalSize":100000'* ]]; do
  [ "$SECONDS" -lt 100 ]
  sleep 0.5
done
mc cat store/tiered/photo | cmp - photo
if mc ilm tier rm store COLD; then exit 1; fi
mc rb --force store/tiered
mc ilm tier rm store COLD
