"""A client of S3 and of the admin API that never retries, and the loads that it sends."""
import collections
import concurrent.futures
import contextlib
import hashlib
import hmac
import http.client
import itertools
import random
import threading
import time

from report import check

KEY, SECRET, BUCKET = "OWNEROFTHISFLEET", "a-secret-only-for-this-fleet", "fleet"
# The index holds the smallest objects, most become stripes, and the largest becomes a pack.
LOAD_SIZES = (20_000, 2_000, 20_000, 300_000) * 10 + (5 << 20,)


def fetch(host, port, method, target, headers=None, body=b""):
    """Returns the status and the body of the response, or the name of the error and nothing."""
    connection = http.client.HTTPConnection(host, port, timeout=40)
    try:
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal may come before the body is sent
            connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException) as error:
        return type(error).__name__, b""
    finally:
        connection.close()


def signed(host, port, service, method, target, body=b""):
    """Sends a request with a signature of version 4. The parameters of the target must be sorted, and need no escapes."""
    stamp, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
    headers = {"host": f"{host}:{port}", "x-amz-content-sha256": digest, "x-amz-date": stamp}
    names, scope = ";".join(headers), f"{stamp[:8]}/us-east-1/{service}/aws4_request"
    path, _, query = target.partition("?")
    canonical = "\n".join([method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", names, digest])
    signature = ("AWS4" + SECRET).encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        signature = hmac.digest(signature, part.encode(), "sha256")
    headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
    return fetch(host, port, method, target, headers, body)


def create_bucket(gateway):
    return signed(gateway.host, gateway.s3_port, "s3", "PUT", "/" + BUCKET)[0] == 200


def put(fleet, gateway, key, size):
    body = random.Random(key).randbytes(size)
    code, _ = signed(gateway.host, gateway.s3_port, "s3", "PUT", f"/{BUCKET}/{key}", body)
    if code == 200:
        fleet.objects[key] = size, hashlib.sha256(body).digest()
    return code


def get(fleet, gateway, key):
    code, body = signed(gateway.host, gateway.s3_port, "s3", "GET", f"/{BUCKET}/{key}")
    return code if code != 200 or hashlib.sha256(body).digest() == fleet.objects[key][1] else "wrong bytes"


def in_parallel(fleet, work, items):
    """Calls work(gateway, item) for each item, with the running gateways in turn, and returns the results."""
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        return list(pool.map(work, itertools.cycle(fleet.gateways), items))


def upload(fleet, prefix, sizes):
    """Returns how many uploads have ended with each status."""
    return collections.Counter(in_parallel(fleet, lambda gateway, at: put(fleet, gateway, f"{prefix}-{at}", sizes[at]), range(len(sizes))))


def check_uploads(fleet, prefix, sizes):
    results = upload(fleet, prefix, sizes)
    check(set(results) == {200}, f"{len(sizes)} uploads of {sum(sizes) / 1e6:.0f} MB succeed: {dict(results)}")


def check_digests(fleet):
    results = collections.Counter(in_parallel(fleet, lambda gateway, key: get(fleet, gateway, key), list(fleet.objects)))
    check(set(results) == {200}, f"all {len(fleet.objects)} objects are intact: {dict(results)}")


class Load(threading.Thread):
    """Sends up to four requests a second while its 'with' block runs, and checks at its end that none has failed.

    A step sets 'gateways' as a load balancer would.
    """

    def __init__(self, fleet, prefix, gateways):
        super().__init__(daemon=True)
        self.fleet, self.prefix, self.gateways = fleet, f"{prefix}-{len(fleet.objects)}", gateways
        self.count, self.failures, self.slowest_seconds, self.ended = 0, [], 0, threading.Event()

    def run(self):
        chance, sizes = random.Random(self.prefix), itertools.cycle(LOAD_SIZES)
        while not self.ended.wait(0.25):
            began, gateway = time.monotonic(), chance.choice(self.gateways)
            if self.count % 3:
                method, code = "GET", get(self.fleet, gateway, chance.choice(list(self.fleet.objects)))
            else:
                method, code = "PUT", put(self.fleet, gateway, f"{self.prefix}-{self.count}", next(sizes))
            if code != 200:
                self.failures.append(f"{time.strftime('%T')} {method} at {gateway.name}: {code}")
            self.count += 1
            self.slowest_seconds = max(self.slowest_seconds, time.monotonic() - began)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        has_lasted = self.is_alive()
        self.ended.set()
        self.join()
        check(has_lasted and self.count and not self.failures,
              f"no request of the load fails: {len(self.failures)} of {self.count} did, and the slowest took {self.slowest_seconds:.1f} s"
              + "".join("; " + failure for failure in self.failures[:5]))
