"""The machines of a fleet. Each is one server process, whose drives and data folder are file systems in memory."""
import collections
import dataclasses
import json
import os
import pathlib
import re
import signal
import subprocess
import time

import client
from report import need, say, until

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = ROOT / "ninebark"
MIB = 1 << 20
# Longer than a cold start of all machines, which must not cause a rebuild.
GRACE_SECONDS = 40
CLUSTER_SECRET, METRICS_TOKEN = "f1" * 32, "a-token-for-the-metrics"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "MINIO_", "NINEBARK_"))} | {
    "NINEBARK_ACCESS_KEY": client.KEY, "NINEBARK_SECRET_KEY": client.SECRET, "NINEBARK_METRICS_TOKEN": METRICS_TOKEN}


def birth(pid):
    """Returns the start time of a running process, which tells it from a later process with the same number."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    except OSError:
        return None
    has_ended = fields[0] == "Z" and int(fields[17]) <= 1
    return None if has_ended else fields[19]


def mount(folder, size_bytes):
    folder.mkdir(parents=True)
    name = f"{folder.parent.name}-{folder.name}"
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_bytes},mode=700", name, folder], check=True)


@dataclasses.dataclass
class Machine:
    """A machine such as b3, the third of the AZ az-b. The first of each AZ has all roles, and the others only store."""
    folder: pathlib.Path
    name: str
    number: int
    is_gateway: bool
    drive_count: int
    drive_bytes: int
    is_member: bool = True
    has_secret: bool = False
    arguments: list = dataclasses.field(default_factory=list)
    scrub_interval: str = "14 d"
    process: tuple = None
    earlier_counters: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    az = property(lambda self: "az-" + self.name[0])
    host = property(lambda self: f"127.0.8.{self.number}")
    s3_port = property(lambda self: 24000 + 10 * self.number)
    admin_port = property(lambda self: self.s3_port + 1)
    address = property(lambda self: f"{self.host}:{self.s3_port + 2}")
    join_port = property(lambda self: self.s3_port + 4)
    root = property(lambda self: self.folder / "machines" / self.name)
    drives = property(lambda self: [self.root / f"d{number + 1}" for number in range(self.drive_count)])
    log = property(lambda self: self.folder / f"{self.name}.log")
    runs = property(lambda self: self.process is not None and birth(self.process[0]) == self.process[1])

    def config(self):
        alert = f'echo "$ALERT_TYPE $ALERT_LEVEL $(date +%T) $ALERT_TITLE" >> "{self.folder}/alerts.log"'
        return {
            "data": str(self.root / "data"),
            "disks": list(map(str, self.drives)),
            "listen": f"{self.host}:{self.s3_port}",
            "admin": f"{self.host}:{self.admin_port}",
            "alerts": {"file": {"kind": "command", "command": ["/bin/sh", "-c", alert]}},
            "disk": {"reserve-bytes": "2 MiB"},
            "garbage-collection": {"grace": "0 s"},
            # Each move ends with a wait of 30 seconds, which the groups should spend together.
            "rebalance": {"groups-at-once": 32},
            "repair": {"grace": f"{GRACE_SECONDS} s"},
            "scrub": {"start-delay": "5 s", "hdd-interval": self.scrub_interval},
            # A cache would hide that the disks cannot deliver an object.
            "stripes": {"cache": {"memory-bytes": 0}}}

    def with_secret(self, peers, names_az=True):
        self.has_secret = True
        self.arguments = ["--peers", ",".join(peers), *["--az", self.az] * names_az, *["--roles", "storage"] * (not self.is_gateway)]
        return self

    def with_token(self, inviter, names_az=True):
        token = need(re.search(r"--join (\S+)", inviter.command("node invite --roles storage").stdout), "a token")[1]
        self.arguments = ["--join", token, *["--az", self.az] * names_az]
        return self

    def launch(self):
        file = self.root / "ninebark.yaml"
        file.write_text(json.dumps(self.config()))
        memory = "-Xmx256m -XX:MaxDirectMemorySize=384m" if self.is_gateway else "-Xmx128m -XX:MaxDirectMemorySize=192m"
        variables = {"NINEBARK_JAVA_OPTS": f"@{ROOT}/.ci/compiler-options -XX:+UseSerialGC {memory}"}
        if self.has_secret:
            variables["NINEBARK_CLUSTER_SECRET"] = CLUSTER_SECRET
        with open(self.log, "ab") as log:
            child = subprocess.Popen(
                [PROGRAM, "server", "--config", file, "--name", self.name, "--cluster-address", self.address, *self.arguments],
                env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.root, start_new_session=True)
        self.process = child.pid, birth(child.pid)
        return self

    def comes_up(self, seconds=120):
        return until(lambda: not self.runs or self.is_healthy("ready"), seconds, 0.3) and self.runs

    def start(self):
        need(self.launch().comes_up(), f"{self.name} to start; see {self.log}")
        return self

    def switch_off(self):
        """Kills the process without asking it for its counters."""
        if self.runs:
            os.kill(self.process[0], signal.SIGKILL)
        self.process = None

    def command(self, line, exit_codes=(0,), is_shown=False):
        """Runs a command of Ninebark on this machine. It must end with one of the exit codes."""
        done = subprocess.run([PROGRAM, *line.split(), "--data", self.root / "data"], env=ENVIRONMENT, text=True, timeout=300,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        title = f"{self.name}$ ninebark {line}: exit code {done.returncode}"
        with open(self.folder / "commands.log", "a") as log:
            print(time.strftime("%T"), title + "\n" + done.stdout, file=log)
        if is_shown or done.returncode not in exit_codes:
            say(title, filter(None, done.stdout.splitlines()))
        need(done.returncode in exit_codes, f"'ninebark {line}' to exit with one of {exit_codes}")
        return done

    def is_healthy(self, kind):
        return client.fetch(self.host, self.admin_port, "GET", "/health/" + kind)[0] == 200

    def ask(self, target):
        """Returns a view of the admin API, or None if the machine does not give it."""
        code, body = client.signed(self.host, self.admin_port, "ninebark", "GET", target)
        return json.loads(body) if code == 200 else None

    def metrics(self):
        """Adds up the series of each metric, but keeps the traffic to other AZs apart."""
        code, text = client.fetch(self.host, self.admin_port, "GET", "/metrics", {"Authorization": "Bearer " + METRICS_TOKEN})
        need(code == 200, f"the metrics of {self.name}")
        sums = collections.Counter()
        for name, labels, value in re.findall(r"^ninebark_(\w+?)(?:_total)?(\{.*\})? ([-+.\dE]+)$", text.decode(), re.M):
            sums["bytes_between_azs" if 'peer_az="other"' in labels else name] += float(value)
            sums["series"] += 1
        return sums

    def counters(self):
        """Returns the metrics together with those of the machine's earlier processes."""
        return self.earlier_counters + (self.metrics() if self.runs else collections.Counter())


def stop(machines, how=signal.SIGTERM):
    running = [one for one in machines if one.runs]
    for one in running:
        one.earlier_counters = one.counters()
    for one in running:
        os.kill(one.process[0], how)
    need(until(lambda: not any(one.runs for one in running), 90, 0.1), "the machines to stop")


def start_all(machines):
    """Starts machines in this order, and only two at a time, because they share the processors."""
    for at in range(0, len(machines), 2):
        for one in [each.launch() for each in machines[at:at + 2]]:
            # A gateway is not ready before enough other machines run.
            one.comes_up(2 if one.is_gateway else 10)
    late = [one.name for one in machines if not one.comes_up()]
    need(not late, f"all machines to start, but {late} did not; see their logs")


def launch_until_waiting(machines):
    """Starts new machines whose peers do not admit them yet."""
    for at in range(0, len(machines), 2):
        pair = [one.launch() for one in machines[at:at + 2]]
        need(until(lambda: all("waiting to join" in one.log.read_text() for one in pair), 60, 0.2), "machines to ask for admission")


@dataclasses.dataclass
class Fleet:
    """All that the steps know about their cluster. It is saved, so that a later run can continue with further steps."""
    folder: pathlib.Path
    az_count: int
    machines_per_az: int
    object_bytes: int
    namespace_holder: tuple = None
    machines: list = dataclasses.field(default_factory=list)
    # The length and the digest of each acknowledged object, by its key.
    objects: dict = dataclasses.field(default_factory=dict)
    # The codes to which the owner has agreed, as 'status' names them.
    codes: str = None
    # The sum of the bytes that each addition of machines had to move.
    minimum_moved_bytes: float = 0

    az_letters = property(lambda self: "abcd"[:self.az_count])
    members = property(lambda self: [one for one in self.machines if one.is_member])
    gateways = property(lambda self: [one for one in self.members if one.is_gateway and one.runs])
    storage_machines = property(lambda self: [one for one in self.members if not one.is_gateway])

    def add(self, name, drive_count, drive_bytes, is_gateway=False):
        machine = Machine(self.folder, name, len(self.machines) + 1, is_gateway, drive_count, drive_bytes)
        for drive in machine.drives:
            mount(drive, drive_bytes)
        mount(machine.root / "data", 4096 * MIB)
        self.machines.append(machine)
        return machine

    def leader(self):
        """Returns the gateway that directs the background work, because only its status is complete."""
        return need(until(lambda: next((one for one in self.gateways if one.metrics()["background_leader"]), None), 60), "a leader")

    def status(self):
        return need(until(lambda: self.leader().ask("/status"), 60), "a status")

    def disks(self, machines=None):
        """Returns the disks of the cluster map, or only those of some machines."""
        names = machines and [one.name for one in machines]
        view = need(until(lambda: self.leader().ask("/disks"), 60), "a list of the disks")
        return [disk for disk in view["disks"] if names is None or disk["node"] in names]

    def counters(self):
        return {one.name: one.counters() for one in self.machines}

    def alerts(self):
        """Returns the messages so far. Each begins with its type, such as 'alert' or 'resolved'."""
        file = self.folder / "alerts.log"
        return file.read_text().splitlines() if file.exists() else []
