#!/bin/bash
# Runs a set-up with the image's script mc against the server at $1, whose root keys are $2 and $3, and checks its effects.
set -euxo pipefail
url=$1 root=$2:$3

refused() { if "$@"; then exit 1; fi; }
anonymous() { [ "$(curl --silent --output /dev/null --write-out '%{http_code}' "${@:3}" "$url/$2")" = "$1" ]; }
signed() { curl --silent --fail --user "$1" --aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "$url/$2"; }
has_keys() { [ "$(mc ls "s/media/$1" | paste -sd,)" = "$2" ]; }

mc alias set s "$url" "$2" "$3"
mc mb s/media
mkdir -p seed/deep
echo page >seed/index.html
: >'seed/deep/ü [1]+%.bin'
mc cp --recursive seed/ s/media/a
mc cp -r seed s/media/b/
mc cp seed/index.html s/media/c/
mc cp seed/index.html s/media/a-private
has_keys '' 'a-private,a/deep/ü [1]+%.bin,a/index.html,b/seed/deep/ü [1]+%.bin,b/seed/index.html,c/index.html'
signed "$root" media/a/index.html --include | grep -i 'content-type: text/html'
refused mc cp seed s/media
refused mc cp -r seed s/missing

echo '{"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
  "Resource": "arn:aws:s3:::media/a/denied"}}' >denial.json
mc anonymous set-json denial.json s/media
mc anonymous set public s/media/a/
mc anonymous set download s/media/b/
anonymous 200 media/a/new --upload-file seed/index.html
anonymous 403 media/a/denied --upload-file seed/index.html
anonymous 403 media/b/new --upload-file seed/index.html
anonymous 403 media/a-private
mc anonymous set none s/media/a/
for closed in /a/index.html '?prefix=a/' '?uploads'; do anonymous 403 "media$closed"; done
for open in /b/seed/index.html '?prefix=b/'; do anonymous 200 "media$open"; done
mc anonymous set private s/media
anonymous 403 media/b/seed/index.html

echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::media/c/*"]}]}' >reader.json
secret='-a "secret" \&'
mc admin user add s app "$secret"
mc admin policy create s reader reader.json
refused signed "app:$secret" media/c/index.html
for _ in first again; do mc admin policy attach s reader --user=app; done
[ "$(signed "app:$secret" media/c/index.html)" = page ]
refused signed "app:$secret" media/a-private
refused mc admin policy attach s missing --user app
mc admin policy set s readwrite user=app
signed "app:$secret" media/a-private
mc admin user svcacct add s app --access-key limited --secret-key limited-secret --policy reader.json
signed limited:limited-secret media/c/index.html
refused signed limited:limited-secret media/a-private

for _ in first again; do
  mc ilm rule add s/media --expire-days 7 --prefix 'r&d/'
  mc ilm add --noncurrent-expire-days=30 --expire-delete-marker s/media/tmp/
done
[ "$(signed "$root" media?lifecycle= | grep -oE '<(Prefix|[A-Za-z]*Days)>[^<]*' | paste -sd,)" = '<Prefix>r&amp;d/,<Days>7,<Prefix>tmp/,<NoncurrentDays>30' ]
refused mc ilm rule add s/media --expire-days 1 --tags a=b

refused mc rm s/media
refused mc rm -r s/media
refused mc rm -r --force --prefix a s/media
refused mc rm -r --force --older-than 7d s/media
mc rm -r --force s/media/a s/media/b/ s/media/c/index.html
has_keys '' a-private
mc cp seed/index.html s/media
mc rm s/media/a-private
has_keys '' index.html
mc rm -r --force s/media
has_keys '' ''
