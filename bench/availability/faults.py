"""The faults. Each holds while its context is open. A process that has ended is started again afterwards."""
import collections
import contextlib
import os
import shutil
import signal
import socket
import threading

from client import capacity, flood
from machines import DATA_DRIVES, DRIVES, MACHINES, NAME_SERVER, control, drive, inner, outer, set_known_hosts, sh, spawn


@contextlib.contextmanager
def changed(do, undo):
    sh(do)
    yield
    sh(undo)


def dropped(*rules):
    return changed("nft '" + "; ".join(f"add rule ip gray faults {rule} drop" for rule in rules) + "'", "nft flush chain ip gray faults")


def isolated(victim, condition=""):
    return dropped(f"ip saddr {inner(victim)} {condition}", f"ip daddr {inner(victim)} {condition}")


@contextlib.contextmanager
def packet_by_packet(fault):
    """Without this, the kernel would pass or drop segments of 64 KiB as one packet."""
    with changed(*(" && ".join(f"ip -n m{m} link set inner gso_max_segs {count}" for m in MACHINES) for count in (1, 65535))), fault:
        yield


def throttled(victim, mbit):
    queue = f"root tbf rate {mbit}mbit burst 32kb latency 100ms"
    return changed(f"tc qdisc add dev inner{victim} {queue} && tc -n m{victim} qdisc add dev inner {queue}",
                   f"tc qdisc del dev inner{victim} root && tc -n m{victim} qdisc del dev inner root")


def delayed(round_trip_ms):
    control("link", round_trip_ms * 500)
    return changed("ip route add default dev relay table 10", "ip route del default table 10")


@contextlib.contextmanager
def stopped(store, victim, how):
    store.stop(victim, how)
    yield


@contextlib.contextmanager
def powered_off(store, victim):
    with isolated(victim), dropped(f"ip saddr {outer(victim)}"), stopped(store, victim, signal.SIGKILL):
        yield


@contextlib.contextmanager
def without_names(store, victim):
    """Open connections need no names, so the victim also dies, which makes the others connect again."""
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((NAME_SERVER, 53))
        set_known_hosts(())
        with stopped(store, victim, signal.SIGKILL):
            yield
        set_known_hosts(MACHINES)


@contextlib.contextmanager
def flapping(victim):
    over = threading.Event()

    def flap():
        while not over.is_set():
            with isolated(victim):
                over.wait(3)
            over.wait(3)
    thread = spawn(flap)
    yield
    over.set()
    thread.join()


@contextlib.contextmanager
def slowed(store, victim, names, sync_ms):
    """A sync of ext4 flushes the drive twice if the file has grown, and otherwise once. Data leaves the page cache, so that reads meet the drive."""
    if not all(store.has_model(victim, name) for name in names):
        raise RuntimeError("with --hurry, only the index drive of this store can fail")
    for name in set(names) & set(DATA_DRIVES) - {store.index_drive}:
        for path in drive(victim, name).rglob("*"):
            with contextlib.suppress(OSError), open(path) as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    for name in names:
        control(f"{victim}{name}", sync_ms * 500)
    yield
    for name in names:
        control(f"{victim}{name}", 0)


def filled(store, victim, left_mib):
    folder = drive(victim, store.index_drive)
    return changed(f"fallocate -l {shutil.disk_usage(folder).free - (left_mib << 20)} {folder}/filler || test -s {folder}/filler", f"rm {folder}/filler")


@contextlib.contextmanager
def overloaded():
    rate = capacity()
    with flood(2 * rate) as outcomes:
        yield
    print(f"\nThe cluster served {rate:.0f} requests a second. The outcomes at twice that rate: {dict(collections.Counter(outcomes))}")


FAULTS = {  # s is the store, v the victim, and f a follower that is not the victim.
    "none": ("Nothing fails.", lambda s, v, f: contextlib.nullcontext()),
    "restart": ("The process gets SIGTERM, and starts again.", lambda s, v, f: stopped(s, v, signal.SIGTERM)),
    "kill": ("The process gets SIGKILL.", lambda s, v, f: stopped(s, v, signal.SIGKILL)),
    "power-off": ("The process ends, and the machine sends nothing.", lambda s, v, f: powered_off(s, v)),
    "pause": ("The process gets SIGSTOP.", lambda s, v, f: changed(f"kill -STOP {s.processes[v].pid}", f"kill -CONT {s.processes[v].pid}")),
    "cut": ("The link between the victim and one follower is cut.",
            lambda s, v, f: dropped(f"ip saddr {inner(v)} ip daddr {inner(f)}", f"ip saddr {inner(f)} ip daddr {inner(v)}")),
    "deaf": ("The victim's packets arrive, but it receives none from the other machines.", lambda s, v, f: dropped(f"ip daddr {inner(v)}")),
    "firewall": ("The victim can connect to the others, but they cannot connect to it.", lambda s, v, f: dropped(f"ip daddr {inner(v)} tcp dport {s.peer_ports}")),
    "loss2": ("The victim's link loses 2 % of the packets each way.", lambda s, v, f: packet_by_packet(isolated(v, "numgen random mod 100 < 2"))),
    "loss10": ("The victim's link loses 10 % of the packets each way.", lambda s, v, f: packet_by_packet(isolated(v, "numgen random mod 100 < 10"))),
    "link10": ("The victim's link carries 10 Mbit/s.", lambda s, v, f: throttled(v, 10)),
    "mtu": ("The victim's link drops packets of more than 1,400 bytes.", lambda s, v, f: packet_by_packet(isolated(v, "meta length > 1400"))),
    "flap": ("The victim's link is down for 3 s and up for 3 s in turns.", lambda s, v, f: flapping(v)),
    "dns": ("The name server answers nothing, and the victim's process gets SIGKILL.", lambda s, v, f: without_names(s, v)),
    "slow-drive": ("A sync takes 1 to 2 s on one data drive.", lambda s, v, f: slowed(s, v, ["d2"], 2000)),
    "slow-drives": ("A sync takes 0.25 to 0.5 s on all drives of the victim.", lambda s, v, f: slowed(s, v, DRIVES, 500)),
    "slow-index": ("A sync takes 1 to 2 s on the index drive.", lambda s, v, f: slowed(s, v, [s.index_drive], 2000)),
    "hung-drive": ("One data drive answers nothing.", lambda s, v, f: slowed(s, v, ["d2"], -1)),
    "hung-drives": ("No drive of the victim answers.", lambda s, v, f: slowed(s, v, DRIVES, -1)),
    "hung-index": ("The index drive answers nothing.", lambda s, v, f: slowed(s, v, [s.index_drive], -1)),
    "tight-index": ("Another file leaves 100 MiB free on the index drive.", lambda s, v, f: filled(s, v, 100)),
    "full-index": ("Another file fills the index drive.", lambda s, v, f: filled(s, v, 0)),
    "delay2": ("A round trip between machines takes 2 ms.", lambda s, v, f: delayed(2)),
    "delay25": ("A round trip between machines takes 25 ms.", lambda s, v, f: delayed(25)),
    "overload": ("Further clients send twice the requests that the cluster can serve.", lambda s, v, f: overloaded()),
}
# With these faults, the clients of all three machines count.
ALL_HEALTHY = ("none", "cut", "delay2", "delay25", "overload")
# The owner must hear nothing of the first, and must be told of the second. The store may absorb the other faults without a finding.
NO_ALERT = ("none", "restart", "delay2", "delay25")
NEEDS_ALERT = ("kill", "power-off", "pause", "cut", "deaf", "firewall", "dns", "hung-drive", "hung-drives", "hung-index", "full-index")
