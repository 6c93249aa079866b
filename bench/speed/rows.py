"""The rows of the table, and how each is measured.

A measurement is a generator for one server. Its first step prepares and warms up, and each further step yields the figures of a round.
"""
import dataclasses
import functools
import itertools
import json
import os
import pathlib
import random
import re
import signal
import statistics
import subprocess
import threading
import time
import urllib.request

from client import BUCKET, KEY, SECRET, request
from machines import bytes_between_machines, control, now, outer, sh
from scenarios import roles
from servers import BUILDS, CURL, MINIO, cpu_seconds, ninebark, running, thread_seconds, unpack

HERE = pathlib.Path(__file__).resolve().parent
MIN_REQUESTS = 16
FAR_ROUND_TRIP = 0.025  # seconds between distant machines
COUNTED_ROUND_TRIP = 0.05  # longer, because the CPU time of a request hides a part of the delay


def java(options, program):
    return f"{os.environ['JAVA_HOME']}/bin/java --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UseSerialGC -cp {options.after}/deploy/target/ninebark.jar {HERE}/{program}"


class Client:
    """The JVM that sends the loads to all stores. It is replaced if a load does not end."""
    process = None

    @classmethod
    def run(cls, options, server, words):
        if not cls.process or cls.process.poll() is not None:
            cls.process = subprocess.Popen(f"exec env AWS_ACCESS_KEY_ID={KEY} AWS_SECRET_ACCESS_KEY={SECRET} {java(options, 'Loads.java')} 2>>{options.logs}/client.log",
                                           shell=True, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        print(f"{words} --timeout=20s --keep --payload-mode=unsigned --tls-insecure --json=load.json"
              f" --endpoint={server.url} --bucket={BUCKET[1:]} --server-pid={','.join(map(str, server.pids))}", file=cls.process.stdin, flush=True)
        limit = threading.Timer(45 + 5 * options.seconds, cls.process.kill)
        limit.daemon = True
        limit.start()
        answer = next((line for line in cls.process.stdout if line.startswith("exit ")), None)
        limit.cancel()
        if not answer:
            raise RuntimeError(f"the client did not answer, and ended with {cls.process.wait()}")
        if not answer.startswith("exit 0"):
            raise RuntimeError(answer.split("error:", 1)[-1])
        return json.loads(pathlib.Path("load.json").read_text())["runs"][0]


def load(words, options, server):
    """Measures requests per second.

    A round has as many requests as the previous rate would complete in its time, because the clock would cut slow requests off.
    Each round of uploads has new contents, because Garage stores equal ones only once.
    """
    is_read = words.startswith("get")
    if is_read:
        words += f" --prefix={os.urandom(4).hex()}/"
    ramp_ms, last_ms = (server.seconds * ms for ms in ((2000, 500) if server.name in BUILDS else (100, 200)))
    run = Client.run(options, server, f"{words} --warmup={ramp_ms:.0f}ms --duration={last_ms:.0f}ms")
    yield
    while True:
        threads, cpu = thread_seconds(server.pids), cpu_seconds(server.pids)
        count = max(MIN_REQUESTS, round(run["total"]["operationsPerSecond"] * server.seconds))
        run = Client.run(options, server, f"{words} --warmup=0s --count={count} " + ("--prepared" if is_read else f"--seed={random.getrandbits(60)}"))
        cpu = cpu_seconds(server.pids) - cpu
        shares = [(thread[1], (seconds - threads.get(thread, 0)) / cpu) for thread, seconds in thread_seconds(server.pids).items()]
        yield {"value": run["total"]["operationsPerSecond"], "cpu_ms": sum(run["serverCpuSeconds"].values()) * 1000 / count,
               "compiling": sum(share for name, share in shares if "CompilerThre" in name),
               "threads": sorted((each for each in shares if each[1] > 0), key=lambda each: -each[1])}


def locks(options, server, measurements):
    """Records a further round of each load, and returns the share of the CPU time under the locks of each class."""
    jcmd = f"timeout 60 {os.environ['JAVA_HOME']}/bin/jcmd -J-XX:TieredStopAtLevel=1 {server.pids[0]}"
    sh(f"{jcmd} JFR.configure stackdepth=256 repositorypath={os.getcwd()}/data/recordings")
    for name, measurement in measurements.items():
        sh(f"{jcmd} JFR.start name={name} settings=none +jdk.CPUTimeSample#enabled=true +jdk.CPUTimeSample#throttle=4ms +jdk.CPUTimeSample#stackTrace=true")
        next(measurement)
        sh(f"{jcmd} JFR.stop name={name} filename={os.getcwd()}/{name}.jfr")
    found = sh(f"timeout 60 {java(options, 'Locks.java')} {' '.join(name + '.jfr' for name in measurements)}")
    return {name: {owner: float(share) for owner, share in re.findall(rf"^{name}\.jfr (\S+) (\S+)$", found, re.M)} for name in measurements}


def upload(mib, urls):
    if not os.path.exists(f"{mib}.body"):
        pathlib.Path(f"{mib}.body").write_bytes(os.urandom(mib << 17) * 8)
    sh(f"{CURL} --fail-early --parallel --parallel-immediate --parallel-max 3 " + " ".join(f"-T {mib}.body {url}" for url in urls))


def download(server, url, seconds=120):
    """Measures MB/s from the request to the last byte, or until the time is over."""
    cpu, traffic = cpu_seconds(server.pids), bytes_between_machines()
    text = sh(f"{CURL} -m {seconds} -o /dev/null -w '\\n%{{size_download}} %{{time_total}}' {url} || [ $? = 28 ]")
    size, took = map(float, text.splitlines()[-1].split())
    if not size:
        raise RuntimeError(f"no byte arrived within {seconds} s")
    return {"value": size / took / 1e6, "cpu_ms": (cpu_seconds(server.pids) - cpu) * 1000, "traffic": (bytes_between_machines() - traffic) / size}


def first_download(options, server):
    urls = [f"{server.url}{BUCKET}/large/{number}" for number in range(options.rounds)]
    upload(512, urls)
    yield
    for url in urls:
        yield download(server, url)


def set_round_trip(seconds):
    """Packets pass the relay without a delay too, so that only the delay differs."""
    control("link", seconds / 2 * 1e6)
    sh("ip route replace default dev relay table 10")


def round_trips(kind, options, server):
    """Divides the time that a delay adds by that delay. Each object is read once, so that no cache has it."""
    def seconds(machine, kind, key):
        status, _, took = request(machine, kind, key)
        if status != "200":
            raise RuntimeError(f"{kind}: {status}")
        return took

    def median(count):
        return statistics.median(seconds(follower, kind, next(keys)) for _ in range(count))
    set_round_trip(0)
    leader, follower, _ = roles(server.store)
    keys = (f"{kind}/{number}" for number in itertools.count())
    for number in range(10 if kind == "list" else 0):
        seconds(leader, "put4k", f"listed/{number}")
    for number in range(14 + 3 * options.rounds if kind.startswith("get") else 0):
        seconds(leader, "put" + kind[3:], f"{kind}/{number}")
    median(4)
    set_round_trip(COUNTED_ROUND_TRIP)
    median(3)
    delayed = [median(3) for _ in range(options.rounds)]
    set_round_trip(0)
    near = median(7)
    if server.store.leader() != leader:
        raise RuntimeError("the leader has changed")
    yield
    for far in delayed:
        yield {"value": (far - near) / COUNTED_ROUND_TRIP, "near_ms": near * 1000, "far_ms": far * 1000}


def far_download(is_one_down, options, server):
    """Measures the rate with a delay as a share of the rate without. That is measured again at the end, because the JVMs get faster meanwhile."""
    set_round_trip(0)
    _, follower, third = roles(server.store)
    url = f"http://{outer(follower)}:9000{BUCKET}/large"
    if sh(f"{CURL} -I -o /dev/null {url}", check=False):
        upload(256, [url])
    if is_one_down:
        server.pids.remove(server.store.processes[third].pid)
        server.store.stop(third, signal.SIGKILL)
        time.sleep(3)
    downloads = []
    for round_trip in (0, *[FAR_ROUND_TRIP] * options.rounds, 0):
        set_round_trip(round_trip)
        downloads.append(download(server, url, max(2, server.seconds)))
    near = max(downloads[0]["value"], downloads[-1]["value"])
    yield
    for far in downloads[1:-1]:
        yield {"value": far["value"] / near, "near": near, "far": far["value"], "traffic": far["traffic"]}


def answers(url):
    try:
        with urllib.request.urlopen(url, timeout=5):
            return True
    except OSError:
        return False


def start(has_minio_defaults, options, server):
    """Measures the CPU time of a first start on an empty folder."""
    folder, remark = f"data/{server.name}", ""
    if server.name == "minio":
        command = f"env {MINIO} --certs-dir http {folder}"
    elif archive := getattr(options, server.name + "_images"):
        command, folder = unpack(archive, has_minio_defaults)
    else:
        command, remark = f"{ninebark(options, server.name)} server --data {folder}", "no image, but the source tree's server with its start cache"
    url = "http://127.0.0.1:9000/minio/health/" + ("cluster" if server.name == "minio" else "ready")
    yield
    while True:
        sh(f"mkdir -p {folder} && find {folder} -mindepth 1 -delete")
        with running(command, options.logs / f"start-{server.name}.log") as process:
            began = now()
            while not answers(url):
                if process.poll() is not None or now() - began > 60:
                    raise RuntimeError("the server has ended, or was not ready within a minute")
                time.sleep(0.05)
            figures = {"value": cpu_seconds([process.pid]), "seconds": now() - began, "remark": remark}
        yield figures


def status(options, server):
    while True:
        began, cpu = now(), sum(os.times()[2:4])
        text = sh(f"timeout 30 {ninebark(options, server.name)} status --data {server.folder}", check=False)
        if "usable space" not in text:  # The exit code also reports warnings.
            raise RuntimeError(text)
        (options.logs / f"status-{server.name}.log").write_text(text)
        yield {"value": now() - began, "cpu_ms": (sum(os.times()[2:4]) - cpu) * 1000}


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    title: str
    setup: str
    measure: functools.partial
    stores: tuple
    unit: str
    at_least: float = None
    at_most: float = None

    @property
    def is_load(self):
        return self.measure.func is load

    @property
    def rivals(self):
        """Returns the stores by whose rates the figure of a build is divided."""
        return [store for store in ("minio", "garage") if store in self.stores and self.unit.endswith("/s")]


of = functools.partial
MIXED = of(load, "mixed --size=log:4KiB..1MiB --concurrency=16 --keys=96")
PUT_1M = of(load, "put --size=1MiB --concurrency=16")
SINGLE, CLUSTERS = (*BUILDS, "minio", "minio-ec"), (*BUILDS, "minio", "garage")
ROWS = (
    Row("https-put", "HTTPS: PUT 1 MiB, 16 clients", "https", PUT_1M, SINGLE, "/s", at_least=1),
    Row("https-get", "HTTPS: GET 16 MiB, 4 clients", "https", of(load, "get --size=16MiB --concurrency=4 --keys=8"), SINGLE, "/s", at_least=1),
    Row("https-first", "HTTPS: first GET of 512 MiB, one client", "https", of(first_download), SINGLE[:3], " MB/s", at_least=1),
    Row("small-put", "PUT 4 KiB, 64 clients", "http", of(load, "put --size=4KiB --concurrency=64"), ("after", "minio"), "/s"),
    Row("small-get", "GET 4 KiB, 64 clients", "http", of(load, "get --size=4KiB --concurrency=64 --keys=500"), ("after", "minio"), "/s"),
    Row("mixed", "mixed load, 16 clients", "http", MIXED, SINGLE, "/s", at_least=1.2),
    Row("status", "`ninebark status`", "http", of(status), BUILDS, " s", at_most=1),
    Row("start", "CPU time until the ordinary image is ready", "start", of(start, False), SINGLE[:3], " s", at_most=2.5),
    Row("start-minio", "CPU time until the `-minio` image is ready", "start", of(start, True), SINGLE[:3], " s", at_most=2.5),
    Row("cluster-put", "three machines: PUT 1 MiB, 16 clients", "cluster", PUT_1M, CLUSTERS, "/s", at_least=1),
    Row("cluster-get", "three machines: GET 1 MiB, 16 clients", "cluster", of(load, "get --size=1MiB --concurrency=16 --keys=100"), CLUSTERS, "/s", at_least=1),
    Row("cluster-mixed", "three machines: mixed load, 16 clients", "cluster", MIXED, CLUSTERS, "/s", at_least=1),
    *(Row(f"trips-{kind}", f"round trips at a follower: {title}", "cluster", of(round_trips, kind), BUILDS, "", at_most=aim)
      for kind, title, aim in (("get4k", "GET 4 KiB", 1), ("list", "listing", 1), ("get1m", "GET 1 MiB", 2), ("put1m", "PUT 1 MiB", 3))),
    Row("far", "one download at 25 ms between the machines, against no delay", "cluster", of(far_download, False), BUILDS, " times", at_least=0.8),
    Row("far-down", "such a download with one machine down", "cluster", of(far_download, True), BUILDS, " times", at_least=0.8),
)
