"""Forms, starts and queries a cluster of Ninebark, MinIO or Garage."""
import json
import pathlib
import re
import subprocess
import time

import inbox
from client import BUCKET, KEY, SECRET, TIMEOUT, fetch
from machines import DATA_DRIVES, MACHINES, drive, inner, on, sh, spawn, until

HEALTH_TIMEOUT = 2
ROOT = pathlib.Path(__file__).resolve().parents[2]


def version(store, checkout=None):
    if store == "ninebark":
        return "commit " + sh(f"git -C {checkout} rev-parse --short HEAD 2>/dev/null || echo unknown").strip()
    return re.search(r"RELEASE\S+|\d+\.\d+\.\d+|git:\w+|$", sh(f"{store} --version"))[0] or "unknown version"


class Store:
    index_drive, warm_seconds, last_victim, is_split = "index", 2, None, False

    def __init__(self, options, results):
        self.options, self.results, self.processes = options, results, {}

    def start(self, machine, more=""):
        with open(self.results / f"m{machine}.log", "ab") as log:
            self.processes[machine] = subprocess.Popen(f"exec {on(machine)} {self.server(machine)} {more}", shell=True,
                                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def stop(self, machine, how):
        self.processes[machine].send_signal(how)
        self.processes[machine].wait(90)

    def health(self, machine):
        return fetch(machine, self.health_port, "GET", self.health_path, timeout=HEALTH_TIMEOUT)[0]

    def is_whole(self):
        return all(self.health(m) == "200" for m in MACHINES)

    def has_model(self, machine, name):
        """MinIO and Garage sync so often that fifteen modelled drives overload two cores. Their victim is always the first machine."""
        return machine == 1 and (name == self.index_drive or not self.options.hurry)

    def leader(self, of="index"):
        return None

    def is_warm(self, machine):
        return True

    def status(self, machine):
        return ""

    def exclusions(self):
        """Returns how often the running machines have excluded a disk or an index replica as slow, or None if that is unknown."""
        return None


class Ninebark(Store):
    health_port, health_path, peer_ports, warm_seconds = 9001, "/health/ready", "9002-9004", 20
    tokens = {}

    def has_model(self, machine, name):
        return True

    def is_warm(self, machine):
        """After its first uploads, a server compares its codecs, which takes a core for some seconds."""
        return "codec: " in (self.results / f"m{machine}.log").read_text()

    def command(self, words):
        return f"env NINEBARK_ACCESS_KEY={KEY} NINEBARK_SECRET_KEY={SECRET} {self.options.checkout}/ninebark {words}"

    def server(self, machine):
        config = {"data": str(drive(machine, "index")), "disks": [str(drive(machine, name)) for name in DATA_DRIVES],
                  "listen": "0.0.0.0:9000", "admin": "0.0.0.0:9001", "stripes": {"cache": {"memory-bytes": 0}},
                  "alerts": {"bench": {"kind": "webhook", "url": inbox.url(machine)}}}
        pathlib.Path(f"m{machine}.yaml").write_text(json.dumps(config))
        # Three JVMs that optimize all their code would take the few cores that they share for the whole scenario.
        return f"env NINEBARK_JAVA_OPTS='@{ROOT}/.ci/compiler-options -XX:+UseSerialGC' " + self.command(f"server --config m{machine}.yaml")

    def form(self):
        for m in MACHINES:
            invite = f"{on(1)} {self.command('node invite --own-address m1')}"
            self.start(m, "" if m == 1 else re.search(r"--join \S+", sh(invite))[0] + f" --cluster-address m{m}")
            until(lambda: self.processes[m].poll() is not None or self.health(m) == self.health(1) == "200", 180, f"machine {m}")
            if self.processes[m].poll() is not None:
                raise RuntimeError(f"machine {m} has ended: see {self.results}")

    def copy_root_key(self):
        """Without such a copy, the store sends an alert after an hour."""
        sh(f"rm -f copy.key && {on(1)} {self.command('keys root backup copy.key')} --data={drive(1, 'index')}")

    def is_whole(self):
        return all(fetch(m, 9001, "GET", "/health/redundant", timeout=HEALTH_TIMEOUT)[0] == "200" for m in MACHINES) and super().is_whole()

    def metric(self, machine, name, timeout=3):
        """Returns the value of a metric, or None. The token is kept, because its drive may hang later."""
        if machine not in self.tokens:
            self.tokens[machine] = (drive(machine, "index") / "metrics.token").read_text().strip()
        page = fetch(machine, 9001, "GET", "/metrics", {"authorization": "Bearer " + self.tokens[machine]}, timeout=timeout)[1].decode()
        values = re.findall(rf"^ninebark_{name}(?:\{{.*\}})? (\S+)", page, re.M)
        return sum(map(float, values)) if values else None

    def leader(self, of="index"):
        found = []

        def ask(machine):
            if self.metric(machine, f"{of}_leader"):
                found.append(machine)
        for thread in [spawn(ask, m) for m in MACHINES]:
            thread.join()
        return found[0] if len(found) == 1 else None

    def exclusions(self):
        counts = [self.metric(m, "disks_excluded_total", TIMEOUT) for m in MACHINES]
        impaired = sum((self.results / f"m{m}.log").read_text().count("avoids leading") for m in MACHINES)
        return None if None in counts else int(sum(counts)) + impaired

    def split_index(self):
        """Gives each of two partitions half of the writes. One gets the listings, and the other the reads."""
        self.is_split = True
        print(sh(f"{on(1)} {self.command('index split')} {BUCKET[1:]}/new/8 --data={drive(1, 'index')}"))

    def status(self, machine):
        """Runs the command at a low priority, because its JVM would take the processors that the three machines share."""
        command = f"echo 10 >/proc/self/autogroup; {on(machine)} nice timeout 40 {self.command('status')}"
        return sh(f"setsid --wait sh -c '{command}'", check=False) or "no answer within 40 s"


class Minio(Store):
    health_port, health_path, peer_ports, index_drive = 9000, "/minio/health/ready", "9000", "d1"  # It has no index drive.

    def server(self, machine):
        drives = " ".join(f"http://{inner(m)}:9000{drive(m, name)}/minio" for name in DATA_DRIVES for m in MACHINES)
        return f"env MINIO_ROOT_USER={KEY} MINIO_ROOT_PASSWORD={SECRET} MINIO_BROWSER=off MINIO_UPDATE=off minio server --certs-dir certs {drives}"

    def form(self):
        for m in MACHINES:
            self.start(m)

    def is_whole(self):
        return all(fetch(m, 9000, "GET", "/minio/health/cluster?maintenance=true", timeout=HEALTH_TIMEOUT)[0] == "200" for m in MACHINES)


class Garage(Store):
    health_port, health_path, peer_ports = 9001, "/health", "9002"

    def server(self, machine):
        drives = ", ".join(f'{{path = "{drive(machine, name)}/garage", capacity = "15G"}}' for name in DATA_DRIVES)
        pathlib.Path(f"m{machine}.toml").write_text(
            f'metadata_dir = "{drive(machine, "index")}/garage"\ndata_dir = [{drives}]\nreplication_factor = 3\nmetadata_fsync = true\ndata_fsync = true\n'
            f'rpc_bind_addr = "0.0.0.0:9002"\nrpc_public_addr = "{inner(machine)}:9002"\nrpc_secret = "{SECRET}"\nbootstrap_peers = {json.dumps(self.peers())}\n'
            '[s3_api]\ns3_region = "us-east-1"\napi_bind_addr = "0.0.0.0:9000"\n[admin]\napi_bind_addr = "0.0.0.0:9001"\n')
        return f"env RUST_LOG=warn garage -c m{machine}.toml server"

    def peers(self):
        keys = {m: drive(m, "index") / "garage/node_key.pub" for m in MACHINES}
        return [f"{key.read_bytes().hex()}@{inner(m)}:9002" for m, key in keys.items() if key.exists()]

    def form(self):
        for m in MACHINES:
            self.start(m)
            until(lambda: self.health(m).isdigit(), 60, f"machine {m}")
        steps = [f"node connect {peer}" for peer in self.peers()[1:]] + [f"layout assign -z m{m} -c 60G {peer[:16]}" for m, peer in zip(MACHINES, self.peers())]
        for step in (*steps, "layout apply --version 1", f"key import --yes -n gray {KEY} {SECRET}", "key allow --create-bucket gray"):
            sh(f"{on(1)} garage -c m1.toml {step}")
            time.sleep(0.5)

    def is_whole(self):
        return all(b"fully" in fetch(m, 9001, "GET", "/health", timeout=HEALTH_TIMEOUT)[1] for m in MACHINES)


STORES = {"ninebark": Ninebark, "minio": Minio, "garage": Garage}
