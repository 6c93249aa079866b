"""Three machines as network namespaces, with their links and drives. Their files lie in the working directory."""
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import sys
import threading
import time

MACHINES = (1, 2, 3)
DATA_DRIVES = ("d1", "d2", "d3", "d4")
DRIVES = ("index", *DATA_DRIVES)
NAME_SERVER = "10.77.1.1"
now = time.monotonic


def inner(machine):
    """Returns the address at which the other machines reach a machine."""
    return f"10.77.{machine}.2"


def outer(machine):
    """Returns the address at which the client reaches a machine."""
    return f"10.78.{machine}.2"


def sh(command, check=True):
    done = subprocess.run(command, shell=True, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if check and done.returncode:
        raise RuntimeError(f"{command}: {done.stdout}")
    return done.stdout


def on(machine):
    """Returns the prefix that runs a command on a machine."""
    return f"nsenter --net=/run/netns/m{machine} --uts=/run/netns/name{machine}"


def spawn(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def until(condition, seconds, required=None, pause=0.3):
    """Returns the seconds until the condition held, or None."""
    began = now()
    while not condition():
        if now() - began > seconds:
            if required:
                raise RuntimeError(f"timed out after {seconds} s while waiting for {required}")
            return None
        time.sleep(pause)
    return now() - began


def require(*programs):
    """Ends the run unless it has what the machines need, and these further programs."""
    missing = ["root"] * (os.geteuid() != 0) + [name for name in ("gcc", "pkg-config", "nft", "ip", *programs) if not shutil.which(name)]
    if missing:
        sys.exit(f"this benchmark needs {', '.join(missing)}")


def enter_namespaces():
    """Starts this program again as the first process of new namespaces."""
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    command = ["unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc", sys.executable, "-uB", *sys.argv]
    os.execvpe("unshare", command, {**environment, "BENCHMARK_INSIDE": "1"})


def is_inside():
    return os.getpid() == 1 and "BENCHMARK_INSIDE" in os.environ


def build_devices():
    sh(f"gcc -std=gnu23 -O2 -o gray-devices {pathlib.Path(__file__).with_name('gray-devices.c')} $(pkg-config --cflags --libs fuse3)")


def control(name, micros):
    """Sets the delay of a modelled device, and returns the path of its control file."""
    file = os.open(f"/run/netns/{name}.control", os.O_WRONLY | os.O_CREAT)
    os.write(file, struct.pack("i", int(micros)))
    os.close(file)
    return f"/run/netns/{name}.control"


def set_known_hosts(machines):
    """Lets the names of these machines resolve without the name server."""
    pathlib.Path("hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{inner(m)} m{m}\n" for m in machines))


def make_network():
    sh("mkdir -p /run/netns && mount -t tmpfs none /run/netns && ip link set lo up")
    for name, value in (("ip_forward", "1"), ("conf/all/rp_filter", "0"), ("conf/default/rp_filter", "0")):
        pathlib.Path("/proc/sys/net/ipv4", name).write_text(value)  # of this run's own namespace
    for m in MACHINES:
        sh(f"ip netns add m{m} && ip -n m{m} link set lo up && touch /run/netns/name{m} && unshare --uts=/run/netns/name{m} hostname m{m}")
        for link, net in (("inner", 77), ("outer", 78)):
            sh(f"ip link add {link}{m} type veth peer name {link} netns m{m} && ip addr add 10.{net}.{m}.1/24 dev {link}{m} && ip link set {link}{m} up"
               f" && ip -n m{m} addr add 10.{net}.{m}.2/24 dev {link} && ip -n m{m} link set {link} up")
        sh(f"ip -n m{m} route add default via 10.77.{m}.1 congctl cubic && ip rule add iif inner{m} lookup 10")
    set_known_hosts(MACHINES)
    pathlib.Path("resolv.conf").write_text(f"nameserver {NAME_SERVER}\n")
    sh("mount --bind hosts /etc/hosts && mount --bind resolv.conf /etc/resolv.conf")
    sh("nft 'add table ip gray; add chain ip gray faults { type filter hook prerouting priority 0; }'")
    sh("ip tuntap add relay mode tun vnet_hdr && ip link set relay txqueuelen 10000 up")
    subprocess.Popen(f"exec ./gray-devices link {control('link', 0)} relay", shell=True, start_new_session=True)


def drive(machine, name):
    return pathlib.Path.cwd() / f"m{machine}" / name


@contextlib.contextmanager
def drives_mounted(store):
    try:
        for m, name in itertools.product(MACHINES, DRIVES):
            image, model = pathlib.Path.cwd() / f"images/{m}{name}", pathlib.Path.cwd() / f"models/{m}{name}"
            sh(f"mkdir -p {image.parent} {model} {drive(m, name)}")
            if not store.has_model(m, name):
                sh(f"mount -t tmpfs -o size=16G none {drive(m, name)}")
                continue
            if not image.exists():
                sh(f"truncate -s {2 if name == 'index' else 16}G {image} && mkfs.ext4 -q -m 0 -E lazy_itable_init=1,lazy_journal_init=1 {image}")
            sh(f"./gray-devices drive {control(f'{m}{name}', 0)} {image} {model}")
            sh(f"mount -o loop,noatime,noinit_itable {model}/disk {drive(m, name)}")
            sh(f"echo 0 >/sys/block/$(basename $(findmnt -no SOURCE --mountpoint {drive(m, name)}))/queue/rotational")
        yield
    finally:
        for m, name in itertools.product(MACHINES, DRIVES):
            control(f"{m}{name}", 0)
        for m in list(store.processes):
            store.stop(m, signal.SIGKILL)
        for m, name in itertools.product(MACHINES, DRIVES):
            sh(f"umount {drive(m, name)}; umount --lazy models/{m}{name}", check=False)


def bytes_between_machines():
    return sum(int(line.split(":")[1].split()[0]) for line in open("/proc/net/dev") if "inner" in line)
