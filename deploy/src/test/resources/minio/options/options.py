"""Tries the options of MinIO's library for Python. MinioLibrariesIT describes the arguments and the output."""
import io
import re
import sys
from datetime import UTC, datetime

from minio import Minio, S3Error
from minio.commonconfig import GOVERNANCE, REPLACE, ComposeSource, CopySource, SnowballObject, Tags
from minio.deleteobjects import DeleteObject
from minio.retention import Retention
from minio.sse import SseCustomerKey, SseKMS, SseS3
from minio.sseconfig import Rule, SSEConfig

endpoint, access_key, secret_key, streamed_bytes, compared, with_multipart = sys.argv[1:]
client = Minio(endpoint.split("//")[1], access_key, secret_key, secure=endpoint.startswith("https"))
BUCKET, PART_BYTES = "minio-py", 5 << 20


def content(length):
    return (b"0123456" * (length // 7 + 1))[:length]


def report(option, body, write, key, expected, sse=None):
    step = ""
    try:
        write()
        step = " in reading"
        response = client.get_object(BUCKET, key, ssec=sse if isinstance(sse, SseCustomerKey) else None)
        headers = (f"{name.lower()}: {value}" for name, value in response.headers.items())
        facts = ["works", *filter(re.compile(compared).search, headers)] if response.data == expected else ["wrong content"]
    except S3Error as refused:
        facts = [f"error {refused.code}{step}"]
    print(option, body, *facts, sep="\t")


def put(key, data, is_streamed=False, **options):
    return client.put_object(BUCKET, key, io.BytesIO(data), -1 if is_streamed else len(data), part_size=PART_BYTES, **options)


tags = Tags.new_object_tags()
tags["team"] = "red and blue"
small, large = content(1000), content(PART_BYTES + 1)
OPTIONS = {
    "no option": {},
    "metadata and tags": {"tags": tags, "metadata": {"team": "red", "Cache-Control": "no-cache", "Content-Type": "text/plain"}},
    "ACL and class": {"metadata": {"x-amz-acl": "public-read", "x-amz-storage-class": "REDUCED_REDUNDANCY"}},
    "lock": {"retention": Retention(GOVERNANCE, datetime(2101, 1, 1, tzinfo=UTC)), "legal_hold": True},
    "SSE-S3": {"sse": SseS3()},
    "SSE-KMS": {"sse": SseKMS("named-key", {})},
    "SSE-KMS, context": {"sse": SseKMS("named-key", {"team": "red"})},
    "SSE-C": {"sse": SseCustomerKey(content(32))},
}

client.make_bucket(BUCKET, object_lock=True)
source = put("source", small)
put("large", large)
for option, chosen in OPTIONS.items():
    sse = chosen.get("sse")
    for body, data in {"empty": b"", "small": small, "multipart": large, "streamed": content(int(streamed_bytes))}.items():
        if body == "multipart" and not re.search(with_multipart, option):
            continue
        key = f"{option}/{body}"
        report(f"put {option}", body, lambda: put(key, data, body == "streamed", **chosen), key, data, sse)
    key = f"{option}/copy"
    original = CopySource(BUCKET, "source", version_id=source.version_id, match_etag=source.etag)
    report(f"copy {option}", "small", lambda: client.copy_object(BUCKET, key, original, metadata_directive=REPLACE, tagging_directive=REPLACE, **chosen), key, small, sse)
    sources = [ComposeSource(BUCKET, "large"), ComposeSource(BUCKET, "source")]
    report(f"copy {option}", "multipart", lambda: client.compose_object(BUCKET, key, sources, **chosen), key, large + small, sse)

for key, compression in (("plain", False), ("compressed", True), ("/slash", False)):
    files = [SnowballObject(key, data=io.BytesIO(small), length=len(small))]
    report("snowball", key, lambda: client.upload_snowball_objects(BUCKET, files, compression=compression), key.lstrip("/"), small)
report("put long metadata", "small", lambda: put("long", small, metadata={"note": "x" * 3000}), "long", small)
report("put write_offset", "small", lambda: put("source", small, write_offset=len(small)), "source", small + small)
report("remove leading slash", "small", lambda: list(client.remove_objects(BUCKET, [DeleteObject("/source")])), "source", small)
by_default = SSEConfig(Rule.new_sse_kms_rule("named-key"))
report("default SSE-KMS", "small", lambda: (client.set_bucket_encryption(BUCKET, by_default), put("default", small)), "default", small)
