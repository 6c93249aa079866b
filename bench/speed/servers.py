"""Starts the measured stores in the working directory, and reads their CPU time."""
import contextlib
import glob
import itertools
import json
import os
import pathlib
import shlex
import signal
import subprocess
import time
import types

import stores
from client import BUCKET, KEY, SECRET, s3
from machines import DATA_DRIVES, MACHINES, drive, outer, sh, until

# The builds of Ninebark are CURRENT and the earlier releases, which are named by their versions.
CURRENT = "current"
PEERS = {"minio": "MinIO", "minio-plain": "MinIO on one folder", "garage": "Garage"}
# The first scrub and consistency check would begin two minutes after the start, and so fall into some rounds of some builds.
SCRUB = {"start-delay": "1 d"}
BALANCER = "10.78.1.9"
CURL = f"curl -fsSk --http1.1 -m 120 --aws-sigv4 aws:amz:us-east-1:s3 -u {KEY}:{SECRET} -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
MINIO = f"MINIO_ROOT_USER={KEY} MINIO_ROOT_PASSWORD={SECRET} MINIO_BROWSER=off MINIO_UPDATE=off minio server"
DATA_SHARDS, PARITY_SHARDS = 6, 2  # Ninebark's code for new objects on one drive
CLUSTER_PARITY_SHARDS = 4  # of Ninebark's code for new objects on three machines
ports = itertools.count(9100, 2)


def ninebark(options, build):
    """Returns the launcher of the packages, because that of a source tree first looks for changed sources."""
    tree = options.builds[build]
    return (f"env NINEBARK_ACCESS_KEY={KEY} NINEBARK_SECRET_KEY={SECRET} NINEBARK_JAVA={os.environ['JAVA_HOME']}/bin/java NINEBARK_JAR={tree}/deploy/target/ninebark.jar"
            f" NINEBARK_JAVA_OPTS={shlex.quote(options.java_options)} {tree}/deploy/package/ninebark")


def same_work(parity_shards):
    """Returns the prefix that gives MinIO parity and encryption. Without the first variable, it refuses folders on the system's drive."""
    return f"env MINIO_CI_CD=on MINIO_STORAGE_CLASS_STANDARD=EC:{parity_shards} MINIO_KMS_SECRET_KEY=bench:{'A' * 43}= MINIO_KMS_AUTO_ENCRYPTION=on"


def check_encryption(name, url):
    if name == "minio" and "x-amz-server-side-encryption" not in sh(f"{CURL} -i -T hosts {url}{BUCKET}/first").lower():
        raise RuntimeError("MinIO does not encrypt")


def minio(name, folder):
    """Returns the command of a single server."""
    if name == "minio-plain":
        return f"env {MINIO} {folder}"
    return f"{same_work(PARITY_SHARDS)} {MINIO} '{folder}/{{1...{DATA_SHARDS + PARITY_SHARDS}}}'"


def cpu_seconds(pids):
    """Returns the CPU time of processes, with that of their ended children."""
    return sum(sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:15])) for pid in pids) / os.sysconf("SC_CLK_TCK")


def thread_seconds(pids):
    """Returns the CPU time of each thread, by its path and its name."""
    found = {}
    for task in (task for pid in pids for task in glob.glob(f"/proc/{pid}/task/*")):
        with contextlib.suppress(OSError):
            found[task, pathlib.Path(task, "comm").read_text().strip()] = int(pathlib.Path(task, "schedstat").read_text().split()[0]) / 1e9
    return found


@contextlib.contextmanager
def running(command, log):
    with open(log, "ab") as output:
        process = subprocess.Popen(f"exec {command}", shell=True, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextlib.contextmanager
def single(options, name):
    port = next(ports)
    folder, url = pathlib.Path.cwd() / "data" / name, f"https://127.0.0.1:{port}"
    if name not in PEERS:
        pathlib.Path("single.yaml").write_text(json.dumps({"scrub": SCRUB}))
        command = f"{ninebark(options, name)} server --config single.yaml --data {folder} --listen 127.0.0.1:{port} --admin 127.0.0.1:{port + 1}"
    else:
        command = f"{minio(name, folder)} --address 127.0.0.1:{port}"
    with running(f"{command} --certs-dir https", options.logs / f"single-{name}.log") as process:
        until(lambda: process.poll() is not None or not sh(f"{CURL} -X PUT {url}{BUCKET}", check=False), 60, "the bucket")
        check_encryption(name, url)
        yield types.SimpleNamespace(name=name, url=url, pids=[process.pid], folder=folder, admin=f"https://127.0.0.1:{port + 1}",
                                    profiler=contextlib.nullcontext())


class Ninebark(stores.Ninebark):
    """A cluster with the defaults of the server and of its launcher."""

    def __init__(self, options, results, build):
        super().__init__(options, results)
        self.build, self.tokens = build, {}

    def command(self, words):
        return f"{ninebark(self.options, self.build)} {words}"

    def server(self, machine):
        config = {"data": str(drive(machine, "index")), "disks": [str(drive(machine, name)) for name in DATA_DRIVES], "listen": "0.0.0.0:9000", "admin": "0.0.0.0:9001",
                  "scrub": SCRUB}
        pathlib.Path(f"m{machine}.yaml").write_text(json.dumps(config))
        return f"env NINEBARK_CLUSTER_SECRET={SECRET} " + self.command(f"server --config m{machine}.yaml")

    def form(self):
        """The machines found the cluster together, so that no rebalancing follows, and none has run longer than the others."""
        for m in MACHINES:
            self.start(m, f"--peers {','.join(f'm{each}' for each in MACHINES)} --cluster-address m{m}")


class Minio(stores.Minio):
    def server(self, machine):
        return f"{same_work(CLUSTER_PARITY_SHARDS)} {super().server(machine)}"


def make_balancer():
    """Lets the kernel deal the connections to one address out to the three machines."""
    machines = ", ".join(f"{m - 1} : {outer(m)}" for m in MACHINES)
    sh("nft 'add chain ip gray balancer { type nat hook output priority -100; };"
       f" add rule ip gray balancer ip daddr {BALANCER} dnat to numgen inc mod 3 map {{ {machines} }}'")
    sh(" && ".join(f"ip -n m{m} route add 10.78.0.0/16 via 10.78.{m}.1" for m in MACHINES))


@contextlib.contextmanager
def cluster(options, name):
    logs = options.logs / f"cluster-{name}"
    for folder in (logs, *(drive(m, each) for m in MACHINES for each in ("index", *DATA_DRIVES))):
        folder.mkdir(parents=True)
    store = Ninebark(options, logs, name) if name not in PEERS else {"minio": Minio, "garage": stores.Garage}[name](options, logs)
    try:
        store.form()
        until(store.is_whole, 120, "a cluster that survives a machine")
        until(lambda: s3(1, "PUT", BUCKET)[0][:3] in ("200", "409"), 30, "the bucket")
        until(lambda: all(s3(m, "PUT", f"{BUCKET}/first", body=b"1")[0] == "200" for m in MACHINES), 30, "an upload to each machine")
        check_encryption(name, f"http://{BALANCER}:9000")
        yield types.SimpleNamespace(name=name, url=f"http://{BALANCER}:9000", pids=[process.pid for process in store.processes.values()], store=store,
                                    profiler=contextlib.nullcontext())
    finally:
        for m in store.processes:
            store.stop(m, signal.SIGKILL)
        sh("ip route flush table 10", check=False)


def settle(servers):
    """Writes the page cache out, and waits up to a second until the servers together use less than a quarter of a core."""
    os.sync()
    pids = [pid for server in servers for pid in server.pids if os.path.exists(f"/proc/{pid}")]
    for _ in range(5 if len(servers) > 1 else 0):
        before = cpu_seconds(pids)
        time.sleep(0.2)
        if cpu_seconds(pids) - before < 0.05:
            return
