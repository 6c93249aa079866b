"""The rows of the table, and how each is measured.

A measurement is a generator for one server. Its first step prepares, and each further step yields the figures of a round.
The first step of a load also yields figures, because it belongs to the first minute of a server.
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
from servers import BUILDS, CURL, cpu_seconds, minio, ninebark, running, thread_seconds, unpack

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
    run = Client.run(options, server, f"{words} --warmup=0s --duration={options.seconds * 1000:.0f}ms")
    yield {"value": run["total"]["operationsPerSecond"], "seconds": options.seconds}
    while True:
        threads, cpu = thread_seconds(server.pids), cpu_seconds(server.pids)
        count = max(MIN_REQUESTS, round(run["total"]["operationsPerSecond"] * options.seconds))
        run = Client.run(options, server, f"{words} --warmup=0s --count={count} " + ("--prepared" if is_read else f"--seed={random.getrandbits(60)}"))
        rate, cpu = run["total"]["operationsPerSecond"], max(0.01, cpu_seconds(server.pids) - cpu)
        shares = [(thread[1], (seconds - threads.get(thread, 0)) / cpu) for thread, seconds in thread_seconds(server.pids).items()]
        yield {"value": rate, "seconds": count / rate, "cpu_ms": sum(run["serverCpuSeconds"].values()) * 1000 / count,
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
    upload(256, urls)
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
        downloads.append(download(server, url, max(2, options.seconds)))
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


def start(is_image, options, server):
    """Measures the CPU time of a first start on an empty folder."""
    folder = f"data/{server.name}"
    if server.name not in BUILDS:
        command = f"{minio(server.name, folder)} --certs-dir http"
    elif is_image:
        command, folder = unpack(getattr(options, server.name + "_images"))
    else:
        command = f"{ninebark(options, server.name)} server --data {folder}"
    url = "http://127.0.0.1:9000/minio/health/" + ("ready" if server.name in BUILDS else "cluster")
    yield
    while True:
        sh(f"mkdir -p {folder} && find {folder} -mindepth 1 -delete")
        with running(command, options.logs / f"start-{server.name}.log") as process:
            began = now()
            while not answers(url):
                if process.poll() is not None or now() - began > 60:
                    raise RuntimeError("the server has ended, or was not ready within a minute")
                time.sleep(0.05)
            figures = {"value": cpu_seconds([process.pid]), "seconds": now() - began}
        yield figures


def status(options, server):
    while True:
        began, cpu = now(), sum(os.times()[2:4])
        text = sh(f"timeout 30 {ninebark(options, server.name)} status --data {server.folder}", check=False)
        if "usable" not in text:  # The exit code also reports warnings.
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
    def is_rate(self):
        return self.unit.endswith("/s")


of = functools.partial
MIXED = of(load, "mixed --size=log:4KiB..1MiB --concurrency=16 --keys=96")
PUT_1M = of(load, "put --size=1MiB --concurrency=16")
SINGLE, CLUSTERS, CURRENT = (*BUILDS, "minio", "minio-plain"), (*BUILDS, "minio", "garage"), ("after",)
ROWS = (
    Row("put", "one server: uploads of 1 MiB", "single", PUT_1M, SINGLE, "/s"),
    Row("get", "one server: downloads of 16 MiB", "single", of(load, "get --size=16MiB --concurrency=4 --keys=8"), SINGLE, "/s"),
    Row("small-put", "one server: uploads of 4 KiB", "single", of(load, "put --size=4KiB --concurrency=64"), SINGLE, "/s"),
    Row("small-get", "one server: downloads of 4 KiB", "single", of(load, "get --size=4KiB --concurrency=64 --keys=200"), SINGLE, "/s"),
    Row("mixed", "one server: mixed requests", "single", MIXED, SINGLE, "/s"),
    Row("first-get", "one server: a single download of 256 MiB", "single", of(first_download), SINGLE, " MB/s"),
    Row("start", "CPU time of a first start", "start", of(start, False), SINGLE, " s", at_most=3),
    Row("start-image", "CPU time of a first start of the `-minio` image", "start", of(start, True), BUILDS, " s", at_most=3),
    Row("status", "duration of `ninebark status`", "single", of(status), BUILDS, " s", at_most=1),
    Row("cluster-put", "three machines: uploads of 1 MiB", "cluster", PUT_1M, CLUSTERS, "/s"),
    Row("cluster-get", "three machines: downloads of 1 MiB", "cluster", of(load, "get --size=1MiB --concurrency=16 --keys=100"), CLUSTERS, "/s"),
    Row("cluster-mixed", "three machines: mixed requests", "cluster", MIXED, CLUSTERS, "/s"),
    *(Row(f"trips-{kind}", f"round trips at a follower: {title}", "cluster", of(round_trips, kind), CURRENT, "", at_most=aim)
      for kind, title, aim in (("get4k", "GET 4 KiB", 1), ("list", "listing", 1), ("get1m", "GET 1 MiB", 2), ("put1m", "PUT 1 MiB", 3))),
    Row("far", "one download at 25 ms between the machines, against no delay", "cluster", of(far_download, False), CURRENT, " times", at_least=0.8),
    Row("far-down", "such a download with one machine down", "cluster", of(far_download, True), CURRENT, " times", at_least=0.8),
)
