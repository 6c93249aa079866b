"""The rows of the table, and how each is measured.

A measurement is a generator for one server. Its first step prepares, and each further step yields the figures of a round.
"""
import collections
import contextlib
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

from client import BUCKET, KEY, SECRET, request
from machines import MACHINES, bytes_between_machines, control, now, outer, sh
from scenarios import roles
from servers import CURL, CURRENT, PEERS, cpu_seconds, ninebark, thread_seconds

HERE = pathlib.Path(__file__).resolve().parent
MIN_REQUESTS = 16
FAR_ROUND_TRIP = 0.025  # seconds between distant machines
COUNTED_ROUND_TRIP = 0.05  # longer, because the CPU time of a request hides a part of the delay


def java(options, program):
    return f"{os.environ['JAVA_HOME']}/bin/java --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UseSerialGC -cp {options.builds[CURRENT]}/deploy/target/ninebark.jar {HERE}/{program}"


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


def messages_between_machines(server):
    """Returns the packets between the machines of this tree's cluster, and the requests to its storage nodes. A packet has up to 64 KiB."""
    if server.name != CURRENT or len(server.pids) == 1:
        return {}
    return {"packets": sum(int(line.split(":")[1].split()[1]) for line in open("/proc/net/dev") if "inner" in line),
            "node_requests": sum(server.store.metric(m, "node_requests_total", 20) for m in MACHINES)}


def load(words, options, server):
    """Measures requests per second.

    A round has as many requests as the previous rate would complete in its time, because the clock would cut slow requests off.
    Each round of uploads has new contents, because Garage stores equal ones only once.
    """
    is_read = words.startswith("get")
    if is_read:
        words += f" --prefix={os.urandom(4).hex()}/"
    run = Client.run(options, server, f"{words} --warmup=0s --duration={options.seconds * 1000:.0f}ms")
    yield
    while True:
        messages = messages_between_machines(server)
        threads, cpu, traffic = thread_seconds(server.pids), cpu_seconds(server.pids), bytes_between_machines()
        count = max(MIN_REQUESTS, round(run["total"]["operationsPerSecond"] * options.seconds))
        with server.profiler:
            run = Client.run(options, server, f"{words} --warmup=0s --count={count} " + ("--prepared" if is_read else f"--seed={random.getrandbits(60)}"))
        rate, cpu = run["total"]["operationsPerSecond"], max(0.01, cpu_seconds(server.pids) - cpu)
        shares = [(thread[1], (seconds - threads.get(thread, 0)) / cpu) for thread, seconds in thread_seconds(server.pids).items()]
        compiling = sum(share for name, share in shares if "CompilerThre" in name)
        yield {"value": rate, "cpu_ms": sum(run["serverCpuSeconds"].values()) * 1000 / count, "compiling": compiling,
               "traffic": (bytes_between_machines() - traffic) / max(1, run["total"]["bytes"]),
               **{name: (total - messages[name]) / count for name, total in messages_between_machines(server).items()},
               "threads": sorted((each for each in shares if each[1] > 0), key=lambda each: -each[1])}


def scrub(command, options, server):
    sh(f"timeout 30 {ninebark(options, server.name)} disk scrub {command} --data {server.folder}")


def scrubbed_bytes(server):
    page = sh(f"curl -fsSk -m 20 -H 'authorization: Bearer {(server.folder / 'metrics.token').read_text().strip()}' {server.admin}/metrics")
    return sum(map(float, re.findall(r"^ninebark_scrub_bytes_total\S* (\S+)", page, re.M)))


def latency(loaded, options, server):
    """Sends the load of a row at half the rate of its best round, without and with a scrub. Each request's time counts from when it was due."""
    saved = options.dir / f"results/{loaded.name}.{CURRENT}.json"
    if not saved.exists():
        raise RuntimeError(f"found no rate; measure the row {loaded.name} first")
    rate = max(each["value"] for each in json.loads(saved.read_text())["rounds"]) / 2

    def milliseconds():
        run = Client.run(options, server, f"{loaded.measure.args[0]} --prefix={os.urandom(4).hex()}/ --seed={random.getrandbits(60)} --rate={rate:.0f}"
                                          f" --warmup=500ms --duration={options.seconds * 1000:.0f}ms")
        return run["total"]["latency"]["p99"] / 1000
    yield
    while True:
        quiet = milliseconds()
        scrub("start", options, server)
        try:
            began, before = now(), scrubbed_bytes(server)
            value = milliseconds()
            scrubbed = (scrubbed_bytes(server) - before) / (now() - began) / 1e6
        finally:
            scrub("pause", options, server)
        if not scrubbed:
            raise RuntimeError("the scrub has read nothing")
        yield {"value": value, "quiet": quiet, "rate": rate, "scrub": scrubbed}


@contextlib.contextmanager
def sampling(pids):
    process = subprocess.Popen(f"exec perf record -q -N -e cpu-clock -F 2999 -o perf.data -p {','.join(map(str, pids))}", shell=True)
    time.sleep(0.5)
    try:
        yield
    finally:
        process.send_signal(signal.SIGINT)
        process.wait()


def samples(server, measurement):
    """Samples a further round with perf, which also sees the kernel and native libraries. Returns the samples by thread, library and symbol."""
    server.profiler = sampling(server.pids)
    try:
        next(measurement)
    finally:
        server.profiler = contextlib.nullcontext()
    for pid in server.pids:
        sh(f"{jcmd(pid)} Compiler.perfmap")
    report = sh("perf report -i perf.data --stdio -q -t '|' -F sample,comm,dso,sym -w 12,16,80,200 2>/dev/null")
    sh("rm " + " ".join(f"/tmp/perf-{pid}.map" for pid in server.pids))
    found = collections.Counter()
    for count, *place in (line.split("|", 3) for line in report.splitlines() if "|" in line):
        found[tuple(each.strip() for each in place)] += int(count)
    return [[count, *place] for place, count in found.most_common()]


def jcmd(pid):
    return f"timeout 60 {os.environ['JAVA_HOME']}/bin/jcmd -J-XX:TieredStopAtLevel=1 {pid}"


def locks(options, server, measurements):
    """Records a further round of each load, and returns the share of the CPU time under the locks of each class."""
    pid, = server.pids
    sh(f"{jcmd(pid)} JFR.configure stackdepth=256 repositorypath={os.getcwd()}/data/recordings")
    for name, measurement in measurements.items():
        sh(f"{jcmd(pid)} JFR.start name={name} settings=none +jdk.CPUTimeSample#enabled=true +jdk.CPUTimeSample#throttle=4ms +jdk.CPUTimeSample#stackTrace=true")
        next(measurement)
        sh(f"{jcmd(pid)} JFR.stop name={name} filename={os.getcwd()}/{name}.jfr")
    found = sh(f"timeout 60 {java(options, 'Locks.java')} {' '.join(name + '.jfr' for name in measurements)}")
    return {name: {owner: float(share) for owner, share in re.findall(rf"^{name}\.jfr (\S+) (\S+)$", found, re.M)} for name in measurements}


def upload(mib, url):
    if not os.path.exists(f"{mib}.body"):
        pathlib.Path(f"{mib}.body").write_bytes(os.urandom(mib << 17) * 8)
    sh(f"{CURL} -T {mib}.body {url}")


def download(server, url, seconds=120):
    """Measures MB/s from the request to the last byte, or until the time is over."""
    cpu, traffic = cpu_seconds(server.pids), bytes_between_machines()
    with server.profiler:
        text = sh(f"{CURL} -m {seconds} -o /dev/null -w '\\n%{{size_download}} %{{time_total}}' {url} || [ $? = 28 ]")
    size, took = map(float, text.splitlines()[-1].split())
    if not size:
        raise RuntimeError(f"no byte arrived within {seconds} s")
    return {"value": size / took / 1e6, "cpu_ms": (cpu_seconds(server.pids) - cpu) * 1000, "traffic": (bytes_between_machines() - traffic) / size}


def first_download(options, server):
    yield
    for number in itertools.count():
        url = f"{server.url}{BUCKET}/large/{number}"
        upload(256, url)
        os.sync()
        time.sleep(0.5)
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
        upload(256, url)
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


def status(options, server):
    yield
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
    peers: tuple
    unit: str
    at_least: float = None
    at_most: float = None

    @property
    def is_load(self):
        return self.measure.func is load

    @property
    def is_rate(self):
        return self.unit.endswith("/s")

    @property
    def loaded(self):
        """The row whose load this one sends, if any."""
        return self if self.is_load else self.measure.args[0] if self.measure.func is latency else None

    def has(self, store):
        """Earlier releases are compared only by their rates."""
        return store in self.peers if store in PEERS else store == CURRENT or self.is_rate


of = functools.partial
MIXED = of(load, "mixed --size=log:4KiB..1MiB --concurrency=16 --keys=96")
PUT_1M = of(load, "put --size=1MiB --concurrency=16")
SINGLE, CLUSTERS = ("minio", "minio-plain"), ("minio", "garage")
# The least ratio of each rate of one server to that of a peer. Against an earlier release, it is 1.
RATE_AIMS = {"minio": 1.3, "minio-plain": 1.0}
# The highest ratio of a cluster's CPU time to that of a peer.
CPU_AIMS = {("cluster-get", "garage"): 1.3}
LOADS = (
    Row("put", "one server: uploads of 1 MiB", "single", PUT_1M, SINGLE, "/s"),
    Row("get", "one server: downloads of 16 MiB", "single", of(load, "get --size=16MiB --concurrency=4 --keys=8"), SINGLE, "/s"),
    Row("small-put", "one server: uploads of 4 KiB", "single", of(load, "put --size=4KiB --concurrency=64"), SINGLE, "/s"),
    Row("small-get", "one server: downloads of 4 KiB", "single", of(load, "get --size=4KiB --concurrency=64 --keys=200"), SINGLE, "/s"),
    Row("mixed", "one server: mixed requests", "single", MIXED, SINGLE, "/s"),
)
ROWS = (
    *LOADS,
    Row("first-get", "one server: a single download of 256 MiB", "single", of(first_download), SINGLE, " MB/s"),
    *(Row(f"latency-{row.name}", f"{row.title}, 99th percentile", "single", of(latency, row), (), " ms") for row in LOADS),
    Row("status", "duration of `ninebark status`", "single", of(status), (), " s", at_most=1),
    Row("cluster-put", "three machines: uploads of 1 MiB", "cluster", PUT_1M, CLUSTERS, "/s"),
    Row("cluster-get", "three machines: downloads of 1 MiB", "cluster", of(load, "get --size=1MiB --concurrency=16 --keys=100"), CLUSTERS, "/s"),
    Row("cluster-mixed", "three machines: mixed requests", "cluster", MIXED, CLUSTERS, "/s"),
    *(Row(f"trips-{kind}", f"round trips at a follower: {title}", "cluster", of(round_trips, kind), (), "", at_most=aim)
      for kind, title, aim in (("get4k", "GET 4 KiB", 1), ("list", "listing", 1), ("get1m", "GET 1 MiB", 2), ("put1m", "PUT 1 MiB", 3))),
    Row("far", "one download at 25 ms between the machines, against no delay", "cluster", of(far_download, False), (), " times", at_least=0.8),
    Row("far-down", "such a download with one machine down", "cluster", of(far_download, True), (), " times", at_least=0.8),
)
