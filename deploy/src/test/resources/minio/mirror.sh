#!/bin/sh
# Copies out of the store with mc. Arguments: endpoint, keys of the root user.
set -e
await() {
  tries=0
  until eval "$1" > /dev/null 2>&1; do
    [ $((tries += 1)) -lt 600 ] || { echo "never true: $1"; cat watch.log; exit 1; }
    sleep 0.2
  done
}
mc alias set store "$1" "$2" "$3"
mc mb store/mirrored store/mirror
echo text > file
mc cp --tags room=7 file store/mirrored/first

# These keep the attributes.
mc cp -a store/mirrored/first copied
cmp file copied
mc mirror -a store/mirrored folder
cmp file folder/first
mc cp file store/mirrored/leaving
mc mv -a store/mirrored/leaving moved
cmp file moved

# The two names are the same in the encoding of S3's events.
mc cp file 'store/mirrored/my+photo'
mc mirror --watch --remove store/mirrored store/mirror > watch.log 2>&1 &
trap 'kill $!' EXIT
await "mc stat 'store/mirror/my+photo'"
# mc begins to watch at an unknown moment.
await "mc cp file 'store/mirrored/my photo' && mc stat 'store/mirror/my photo'"
await "mc cp file store/mirrored/second && mc stat store/mirror/second"
mc rm 'store/mirrored/my photo'
await "! mc stat 'store/mirror/my photo'"
mc cat 'store/mirror/my+photo' | cmp file -
