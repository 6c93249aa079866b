"""An S3 client without retries, and the loads that it sends."""
import collections
import contextlib
import hashlib
import hmac
import http.client
import itertools
import os
import random
import re
import threading
import time
import zlib

from machines import MACHINES, now, outer, spawn, until

KEY, SECRET, BUCKET = "GK" + "a1" * 12, "b2" * 32, "/gray"
SIZES = {"4k": 4 << 10, "32k": 32 << 10, "1m": 1 << 20, "64m": 64 << 20}
# The requests that each machine gets in one second.
SECOND = ("put4k", "get4k", "put1m", "put4k", "get4k", "list", "put4k", "get4k", "get1m", "list")
KINDS = ("put4k", "get4k", "list", "put1m", "get1m")
TIMEOUT = 15  # seconds after which a request has failed
LATE = 1  # seconds after which a request is late
CALM = 4  # seconds without a failed or late request after which service counts as normal
POOL = 96  # objects of each size that reads choose from
NOISE = random.Random(1).randbytes(2 << 20)


def fetch(machine, port, method, target, headers={}, body=None, timeout=TIMEOUT):
    connection = http.client.HTTPConnection(outer(machine), port, timeout=timeout)
    try:
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal may come before the body is sent
            connection.request(method, target, body, headers)
        response = connection.getresponse()
        return str(response.status), response.read()
    except TimeoutError:
        return "timeout", b""
    except ConnectionRefusedError:
        return "refused", b""
    except (OSError, AttributeError, http.client.HTTPException):
        return "broken", b""
    finally:
        connection.close()


def s3(machine, method, path, query="", body=None, timeout=TIMEOUT):
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = {"host": f"{outer(machine)}:9000", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": stamp}
    names, scope = ";".join(headers), f"{stamp[:8]}/us-east-1/s3/aws4_request"
    canonical = "\n".join([method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", names, "UNSIGNED-PAYLOAD"])
    signature = ("AWS4" + SECRET).encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        signature = hmac.digest(signature, part.encode(), "sha256")
    headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
    status, answer = fetch(machine, 9000, method, path + "?" * bool(query) + query, headers, body, timeout)
    code = status != "200" and re.search(rb"<Code>(\w+)", answer)
    return status + (" " + code[1].decode() if code else ""), answer


def content(key, size):
    """No two blocks are equal, because Garage would store them only once."""
    starts = (zlib.crc32(f"{key} {block}".encode()) % (1 << 20) for block in range(max(1, size >> 20)))
    return b"".join(hashlib.md5(key.encode()).digest() + NOISE[start:start + min(size, 1 << 20) - 16] for start in starts)


turns = collections.defaultdict(itertools.count)


def request(machine, kind, key=None, timeout=TIMEOUT):
    """Returns the outcome, the key and the seconds. Reads walk through a pool, and each write has a new key."""
    if kind == "list":
        began, (status, answer) = now(), s3(machine, "GET", BUCKET, "list-type=2&max-keys=20&prefix=listed%2F")
        return "WRONG" if status == "200" and answer.count(b"<Key>") != 10 else status, "", now() - began
    writes, size = kind.startswith("put"), kind[3:]
    key = key or (f"new/{os.urandom(8).hex()}" if writes else f"pool{size}/{next(turns[kind]) % POOL}")
    expected, began = content(key, SIZES[size]), now()
    status, answer = s3(machine, kind[:3].upper(), f"{BUCKET}/{key}", body=expected if writes else None, timeout=timeout)
    took = now() - began
    return "WRONG" if status == "200" and not writes and answer != expected else status, key, took


class Load:
    """Open-loop requests, and a health check each second, for every machine."""

    def __init__(self, store):
        self.store = store
        self.requests, self.checks, self.lag, self.ended, self.is_light = [], [], 0, False, False
        self.thread = spawn(self.run)

    def run(self):
        began = now()
        for tick in itertools.count():
            due, machine = began + tick / 30, MACHINES[tick % 3]
            time.sleep(max(0, due - now()))
            if self.ended:
                return
            if self.is_light and tick // 30 % 3 != tick % 3:  # The machines take turns, for a second each.
                continue
            self.lag = max(self.lag, now() - due)
            self.requests.append({"at": now(), "machine": machine, "kind": SECOND[(tick // 3 + 3 * machine) % 10]})
            spawn(self.send, self.requests[-1])
            if tick % 10 == 0:
                spawn(self.check, machine)

    def send(self, record):
        status, key, took = request(record["machine"], record["kind"])
        record.update(status="timeout" if took > TIMEOUT and status != "WRONG" else status, key=key, took=min(took, TIMEOUT))

    def check(self, machine):
        status = self.store.health(machine)
        self.checks.append({"at": now(), "machine": machine, "status": status})

    def last_trouble(self):
        return max((r["at"] + r["took"] if "took" in r else now() for r in self.requests if (is_bad(r) if "took" in r else now() - r["at"] > LATE)), default=0)

    def calm(self, since, limit):
        """Returns how long after "since" the last failed or late request ended, or None if they go on."""
        if until(lambda: now() - max(since, self.last_trouble()) > CALM, limit) is not None:
            return max(0, self.last_trouble() - since)

    def end(self):
        self.ended = True
        self.thread.join()
        until(lambda: all("took" in r for r in self.requests), TIMEOUT + 1)
        self.requests = [{"status": "timeout", "took": TIMEOUT, **r} for r in self.requests]


def is_bad(record):
    return record["status"] != "200" or record["took"] > LATE


def capacity(seconds=10, clients=24):
    """Returns the successful requests per second of clients that each wait for their last answer."""
    began, outcomes = now(), []

    def work(number):
        for turn in itertools.takewhile(lambda _: now() - began < seconds, itertools.count(number)):
            outcomes.append(request(MACHINES[number % 3], SECOND[turn % 10])[0])
    for thread in [spawn(work, number) for number in range(clients)]:
        thread.join()
    return outcomes.count("200") / (now() - began)


@contextlib.contextmanager
def flood(rate, most_open=600):
    """Sends requests at a fixed rate, and yields the list of their outcomes. Each open request needs a thread, so their number is limited."""
    over, places, outcomes = threading.Event(), threading.Semaphore(most_open), []

    def send(turn):
        outcomes.append(request(MACHINES[turn % 3], SECOND[turn % 10])[0])
        places.release()

    def run():
        began = now()
        for turn in itertools.count():
            if over.wait(max(0, began + turn / rate - now())):
                return
            if places.acquire(blocking=False):
                spawn(send, turn)
            else:
                outcomes.append("not sent")
    thread = spawn(run)
    yield outcomes
    over.set()
    thread.join()
