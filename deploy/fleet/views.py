"""The steps that only look at a cluster: what it costs when idle, and what its commands and its console show."""
import base64
import collections
import contextlib
import json
import os
import pathlib
import re
import socket
import statistics
import subprocess
import time

import client
from machines import MIB
from report import check, need, say, until

# The machines of an idle cluster ask each other for their state once in this time.
IDLE_SECONDS = 30
# In milliseconds a second. These are about four times the figures of release 0.4.0 with 21 machines.
MAX_GATEWAY_CPU, MAX_STORAGE_CPU = 50, 4
MAX_CONSOLE_PIXELS = 2000

Usage = collections.namedtuple("Usage", "cpu_seconds switches_by_thread memory_bytes sockets")


def usage(machine):
    """The CPU time leaves out the JVM's compilers, whose work ends some time after a start."""
    pid = machine.process[0]
    process, switches, compiling, sockets = pathlib.Path(f"/proc/{pid}"), {}, 0, set()
    for task in process.glob("task/*"):
        with contextlib.suppress(OSError):
            text = (task / "status").read_text()
            switches[task.name] = sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", text)))
            if "CompilerThre" in text[:40]:
                compiling += sum(map(int, (task / "stat").read_text().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")
    for descriptor in process.glob("fd/*"):
        with contextlib.suppress(OSError):
            sockets.update(re.findall(r"socket:\[(\d+)", os.readlink(descriptor)))
    memory = 1024 * int(re.search(r"RssAnon:\s+(\d+)", (process / "status").read_text())[1])
    cpu_clock = ~pid << 3 | 2  # as clock_getcpuclockid computes it
    return Usage(time.clock_gettime(cpu_clock) - compiling, switches, memory, sockets)


def network():
    """Returns the accepted connections and the sent bytes of the fleet's network namespace."""
    names, values = [line.split() for line in pathlib.Path("/proc/self/net/snmp").read_text().splitlines() if line.startswith("Tcp:")]
    loopback = next(line for line in pathlib.Path("/proc/self/net/dev").read_text().splitlines() if "lo:" in line)
    return int(values[names.index("PassiveOpens")]), int(loopback.split(":")[1].split()[0])


def established_sockets():
    rows = [line.split() for file in ("tcp", "tcp6") for line in pathlib.Path("/proc/self/net", file).read_text().splitlines()[1:]]
    return {fields[9] for fields in rows if fields[3] == "01"}


def observe(fleet, leader, title, seconds):
    """Prints the mean costs of each kind of machine, and returns them: first the CPU time, and second the connections."""
    traffic, before = network(), [usage(one) for one in fleet.members]
    time.sleep(seconds)
    after, established, rows = [usage(one) for one in fleet.members], established_sockets(), collections.defaultdict(list)
    opened, sent = ((now - earlier) / seconds for now, earlier in zip(network(), traffic))
    for one, was, now in zip(fleet.members, before, after):
        switches = sum(count - was.switches_by_thread.get(thread, 0) for thread, count in now.switches_by_thread.items())
        rows["leader" if one is leader else "other gateway" if one.is_gateway else "storage machine"].append((
            1000 * (now.cpu_seconds - was.cpu_seconds) / seconds, len(now.sockets & established), switches / seconds,
            len(now.switches_by_thread), now.memory_bytes / MIB))
    means = {kind: list(map(statistics.mean, zip(*figures))) for kind, figures in sorted(rows.items())}
    say(f"{len(fleet.members)} machines {title}: {opened:.1f} new connections and {sent / 1000:.0f} kB a second in all", [
        "{:15}  {:5.1f} ms of CPU/s  {:4.0f} connections  {:5.0f} switches/s  {:4.0f} threads  {:4.0f} MiB".format(kind, *figures)
        for kind, figures in means.items()])
    return means


def idle(fleet):
    """measures the CPU time, connections, threads and memory of machines without requests, first awake and then idle"""
    leader = fleet.leader()
    observe(fleet, leader, "awake without requests", 20)
    need(until(lambda: all(one.metrics()["resting"] for one in fleet.members), 150, 3), "all machines to become idle")
    # A machine returns its memory when it becomes idle.
    time.sleep(3)
    for kind, (cpu, connections, *_) in observe(fleet, leader, "idle", IDLE_SECONDS).items():
        max_cpu, max_connections = MAX_STORAGE_CPU if kind == "storage machine" else MAX_GATEWAY_CPU, 40 + 4 * len(fleet.members)
        check(cpu <= max_cpu and connections <= max_connections,
              f"an idle {kind} takes at most {max_cpu} ms of CPU time a second and {max_connections} connections")
    say(f"the leader has {leader.metrics()['series']} series of metrics")


class Browser:
    """One page in Chromium, which is driven through the pipes of its DevTools protocol."""

    def __init__(self, profile):
        (self.requests, its_input), (its_output, self.replies) = socket.socketpair(), socket.socketpair()
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec "$@" 3<&{its_input.fileno()} 4>&{its_output.fileno()}', "bash", "chromium", "--headless", "--no-sandbox",
             "--disable-gpu", "--no-proxy-server", "--remote-debugging-pipe", f"--user-data-dir={profile}"],
            pass_fds=(its_input.fileno(), its_output.fileno()), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.replies.settimeout(60)
        self.unread, self.session = b"", {}

    def call(self, method, **parameters):
        self.requests.sendall(json.dumps({"id": 1, "method": method, "params": parameters, **self.session}).encode() + b"\0")
        while True:
            while b"\0" not in self.unread:
                self.unread += need(self.replies.recv(1 << 20), "a reply of the browser")
            text, _, self.unread = self.unread.partition(b"\0")
            if "id" in (reply := json.loads(text)):
                return reply.get("result", {})

    def open(self, url):
        page = self.call("Target.createTarget", url=url)["targetId"]
        self.session = {"sessionId": self.call("Target.attachToTarget", targetId=page, flatten=True)["sessionId"]}
        self.call("Emulation.setDeviceMetricsOverride", width=1440, height=900, deviceScaleFactor=1, mobile=False)

    def evaluate(self, script):
        return self.call("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True).get("result", {}).get("value")

    def close(self):
        self.process.terminate()
        self.process.wait()


def check_console(fleet, gateway):
    with contextlib.closing(Browser(fleet.folder / "machines" / "browser")) as browser:
        browser.open(f"http://{gateway.host}:{gateway.admin_port}/")
        need(until(lambda: browser.evaluate("!!document.querySelector('input[name=secret]')"), 60), "the login of the console")
        browser.evaluate("import(new URL('api.js', document.querySelector('script[src]').src))"
                         f".then(api => api.logIn('{client.KEY}', '{client.SECRET}', ''))"
                         ".then(() => { location.hash = '#/cluster'; location.reload(); })")
        shown = need(until(lambda: browser.evaluate("document.querySelectorAll('.zone .node').length"), 60), "the page of the disks")
        height = browser.evaluate("document.documentElement.scrollHeight")
        picture = browser.call("Page.captureScreenshot", captureBeyondViewport=True,
                               clip={"x": 0, "y": 0, "width": 1440, "height": height, "scale": 1})
    (fleet.folder / "console.png").write_bytes(base64.b64decode(picture["data"]))
    check(shown == len(fleet.members) and height <= MAX_CONSOLE_PIXELS,
          f"the console shows {shown} machines on a page that is {height} pixels high; see console.png")


def look(fleet):
    """reads status, the lists and the console, also on a storage machine, and adds a receiver of alerts"""
    leader, count = fleet.leader(), len(fleet.members)
    other, storing = next(one for one in fleet.gateways if one is not leader), fleet.storage_machines[-1]
    for machine, line, further_lines in ((other, "status", 30), (storing, "status", 30), (leader, "status --details", 100),
                                         (leader, "node list", 10), (leader, "disk list", 10)):
        text = machine.command(line, is_shown=machine is storing).stdout
        named = sum(bool(re.search(rf"^{one.name}\b", text, re.M)) for one in fleet.members)
        check(named == count and text.count("\n") <= count + further_lines,
              f"'{line}' on {machine.name} names {named} of {count} machines in {len(text.splitlines())} lines")
    check("or any one AZ" in other.command("status").stdout, "status says that any one AZ may fail")
    check(all(one.is_healthy("redundant") for one in fleet.gateways), "each gateway answers /health/redundant with 200")
    leader.command("alerts add hook https://127.0.8.250/hook")
    check(until(lambda: "hook" in other.command("alerts list").stdout, 10), "a receiver that is added at one gateway is known at another")
    other.command("alerts remove hook")
    check_console(fleet, other)
