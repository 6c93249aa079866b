"""The application of one site, which writes to its bucket and remembers each change that the store has acknowledged."""
import collections
import contextlib
import dataclasses
import hashlib
import itertools
import random
import threading
import time
from urllib.parse import urlencode
from xml.etree import ElementTree

from checks import require
from store import Key

TIER = "COLD"
# The sizes of objects that lie in the index, in one stripe, and in several stripes or a pack.
SMALL, MEDIUM, LARGE = 1000, 50_000, 5 << 20
PAUSE_SECONDS = 1
IN_TIER = {"x-amz-storage-class": TIER}
# Besides the bytes, these headers of a version must never change by themselves.
COMPARED_HEADERS = ["x-amz-meta-written", "x-amz-storage-class", "x-amz-tagging-count", "x-amz-object-lock-legal-hold",
                    "x-amz-server-side-encryption"]


@dataclasses.dataclass
class Version:
    """A version of an object. A delete marker has no digest."""

    id: str
    digest: bytes = b""
    size: int = 0
    headers: dict = dataclasses.field(default_factory=dict)


def text_of(name, response):
    return ElementTree.fromstring(response.body).findtext(f".//{{*}}{name}")


class Client:
    def __init__(self, store):
        self.store = store
        self.bucket = f"/from-{store.name}"
        self.random = random.Random(store.name)
        # The versions of each key, the oldest first.
        self.versions = collections.defaultdict(list)
        # The keys that may also have versions whose acknowledgement was lost in a restart.
        self.retried_keys = set()
        self.users = []
        self.phase = "setup"
        self.open_upload = None
        self.counts = collections.Counter()
        self.slowest_seconds = 0
        self.failure = None

    def request(self, method, key, query=None, **options):
        response = self.store.request(method, f"{self.bucket}/{key}", query, **options)
        if response.was_retried:
            self.retried_keys.add(key)
        return response

    def remember(self, key, response, digest, size, headers):
        headers = {"x-amz-server-side-encryption": "AES256", **headers}
        self.versions[key].append(Version(response.headers.get("x-amz-version-id", "null"), digest, size, headers))

    def put(self, key, size=None, headers=None):
        if size is None:
            size = self.random.choices([SMALL, MEDIUM, LARGE], [120, 79, 1])[0]
            headers = self.random.choice([{}, {}, IN_TIER])
        headers = {"x-amz-meta-written": self.phase, **(headers or {})}
        body = self.random.randbytes(size)
        self.remember(key, self.request("PUT", key, headers=headers, body=body), hashlib.sha256(body).digest(), size, headers)

    def get(self, key):
        current = self.versions[key][-1] if self.versions[key] else Version("none")
        response = self.request("GET", key, status=200 if current.digest else 404)
        if current.digest:
            self.check_version(self.store, key, current, response)

    def copy(self, key):
        """Leaves out the versions of the tier, because data that copies share would stay on the disks for a day."""
        for source in self.versions[key][-1:]:
            if source.digest and not IN_TIER.items() <= source.headers.items():
                response = self.request("PUT", f"{key}-copy", headers={"x-amz-copy-source": f"{self.bucket}/{key}"})
                self.remember(f"{key}-copy", response, source.digest, source.size, source.headers)

    def tag(self, key):
        """Gives the current version one more tag, so that the number of its tags shows whether a change was lost."""
        for version in self.versions[key][-1:]:
            count = int(version.headers.get("x-amz-tagging-count", 0)) + 1
            if version.digest and count <= 10:
                tags = "".join(f"<Tag><Key>tag-{number}</Key><Value>x</Value></Tag>" for number in range(count))
                self.request("PUT", key, {"tagging": "", "versionId": version.id},
                             body=f"<Tagging><TagSet>{tags}</TagSet></Tagging>".encode())
                version.headers["x-amz-tagging-count"] = str(count)

    def delete(self, key):
        self.versions[key].append(Version(self.request("DELETE", key, status=204).headers["x-amz-version-id"]))

    def delete_version(self, key):
        if self.versions[key] and key not in self.retried_keys:
            version = self.random.choice(self.versions[key])
            self.request("DELETE", key, {"versionId": version.id}, status=204)
            self.versions[key].remove(version)

    def list(self, key):
        self.check_listing(self.store, prefix=key[:-1])

    def create_bucket(self):
        """Creates the bucket with a few objects from before versioning, and then turns on versioning and Object Lock."""
        self.store.request("PUT", self.bucket)
        for size in SMALL, MEDIUM:
            self.put(f"unversioned-{size}", size)
        self.store.request("PUT", self.bucket, {"versioning": ""},
                           body=b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        self.store.request("PUT", self.bucket, {"object-lock": ""},
                           body=b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")

    def write_samples(self, phase):
        """Writes one of each kind of data, so that no phase lacks one by chance."""
        self.phase = phase
        for size in SMALL, MEDIUM, LARGE:
            self.put(f"{phase}/standard-{size}", size)
            self.put(f"{phase}/tier-{size}", size, IN_TIER)
        self.put(f"{phase}/locked", MEDIUM, {"x-amz-object-lock-legal-hold": "ON"})
        self.put(f"{phase}/kms", MEDIUM, {"x-amz-server-side-encryption": "aws:kms"})
        self.continue_uploads()
        self.add_user()
        rule = (f"<Rule><ID>{phase}</ID><Status>Enabled</Status><Filter><Prefix>unused/</Prefix></Filter>"
                f"<Transition><Days>30</Days><StorageClass>{TIER}</StorageClass></Transition></Rule>")
        self.store.request(
            "PUT", self.bucket, {"lifecycle": ""}, body=f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode())

    def continue_uploads(self):
        """Completes the multipart upload that the previous phase has begun, and begins the next."""
        if self.open_upload:
            key, upload, headers, first, parts = self.open_upload
            last = self.random.randbytes(MEDIUM)
            parts += self.upload_part(key, upload, 2, last)
            response = self.request("POST", key, upload, body=f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode())
            self.remember(key, response, hashlib.sha256(first + last).digest(), LARGE + MEDIUM, headers)
        key, headers, first = f"{self.phase}/parts", {"x-amz-meta-written": self.phase}, self.random.randbytes(LARGE)
        upload = {"uploadId": text_of("UploadId", self.request("POST", key, {"uploads": ""}, headers=headers))}
        self.open_upload = key, upload, headers, first, self.upload_part(key, upload, 1, first)

    def upload_part(self, key, upload, number, body):
        etag = self.request("PUT", key, {**upload, "partNumber": str(number)}, body=body).headers["etag"]
        return f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"

    def add_user(self):
        def call(action, **parameters):
            form = urlencode({"Action": action, "Version": "2010-05-08", "UserName": f"{self.store.name}-{self.phase}", **parameters})
            return self.store.request(
                "POST", "/", headers={"content-type": "application/x-www-form-urlencoded"}, body=form.encode(), service="iam")

        call("CreateUser")
        call("PutUserPolicy", PolicyName="list", PolicyDocument=(
            '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "*"}]}'))
        created = call("CreateAccessKey")
        self.users.append(Key(text_of("AccessKeyId", created), text_of("SecretAccessKey", created)))

    @contextlib.contextmanager
    def load(self):
        """Sends one random request after the other, in a thread of its own, until the block ends."""
        ending = threading.Event()
        thread = threading.Thread(target=self.send_requests, args=[ending], daemon=True)
        thread.start()
        try:
            yield
        finally:
            ending.set()
        thread.join()
        self.check_load()

    def send_requests(self, ending):
        weights = {self.put: 8, self.get: 6, self.copy: 1, self.tag: 1, self.delete: 1, self.delete_version: 2, self.list: 1}
        try:
            while not ending.wait(PAUSE_SECONDS):
                # The range of keys grows, so objects of each phase remain until the end.
                key = f"key-{self.random.randrange(10 + self.counts.total() // 8):05}"
                operation = self.random.choices(list(weights), weights.values())[0]
                start = time.monotonic()
                operation(key)
                self.slowest_seconds = max(self.slowest_seconds, time.monotonic() - start)
                self.counts[operation.__name__] += 1
        except Exception as failure:
            self.failure = failure

    def check_load(self):
        if self.failure:
            raise RuntimeError(f"the client of the {self.store.name} has failed") from self.failure

    def check_version(self, store, key, version, response):
        place = f"{store.name}: {self.bucket}/{key}, version {version.id}"
        require(hashlib.sha256(response.body).digest() == version.digest, f"{place}: found other bytes than were written")
        found = {name: response.headers[name] for name in COMPARED_HEADERS if name in response.headers}
        require(found == version.headers, f"{place}: found {found}, expected {version.headers}")

    def check_listing(self, store, prefix=""):
        """Requires that a store lists the acknowledged versions in their order, and no others."""
        listed = collections.defaultdict(list)
        position = {}
        while True:
            page = ElementTree.fromstring(store.request("GET", self.bucket, {"versions": "", "prefix": prefix, **position}).body)
            for entry in page.iterfind("*[{*}VersionId]"):
                listed[entry.findtext("{*}Key")].insert(0, entry.findtext("{*}VersionId"))
            if page.findtext("{*}IsTruncated") == "false":
                break
            position = {"key-marker": page.findtext("{*}NextKeyMarker"), "version-id-marker": page.findtext("{*}NextVersionIdMarker")}
        for key in {*listed, *(key for key in self.versions if key.startswith(prefix))}:
            expected = [version.id for version in self.versions[key]]
            found = [each for each in listed[key] if each in expected or key not in self.retried_keys]
            require(found == expected, f"{store.name}: {self.bucket}/{key}: found the versions {found}, expected {expected}")

    def check_summary(self, store):
        """Requires that a store has the users, the bucket's settings and the list of versions. This is cheap enough to poll."""
        for user in self.users:
            store.request("HEAD", self.bucket, key=user)
        rule = text_of("ID", store.request("GET", self.bucket, {"lifecycle": ""}))
        require(rule == self.phase, f"{store.name}: {self.bucket}: found the lifecycle rule {rule}, expected {self.phase}")
        self.check_listing(store)

    def check_everything(self, store):
        """Requires that a store has everything that this client has written, and reads each version."""
        self.check_summary(store)
        for key, versions in self.versions.items():
            for version in versions:
                if version.digest:
                    self.check_version(store, key, version, store.request("GET", f"{self.bucket}/{key}", {"versionId": version.id}))

    def all_versions(self):
        return list(itertools.chain.from_iterable(self.versions.values()))

    def tier_bytes(self):
        """Returns the bytes that must be at the provider. Small objects stay in the index."""
        return sum(version.size for version in self.all_versions() if IN_TIER.items() <= version.headers.items() and version.size > SMALL)
