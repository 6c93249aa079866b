"""A simulated Debian machine, which has its own root file system, processes and loopback address."""
import hashlib
import itertools
import re
import shlex
import shutil
import string
import subprocess
import urllib.request
from pathlib import Path

from checks import WAIT_SECONDS, Failure, eventually, expect, require

# Runs in the namespaces of a machine.
BOOT = r"""
mount --bind "$1" "$1"
mount --rbind /dev "$1/dev"
mount -t proc proc "$1/proc"
mount --bind "$1/run/meminfo" "$1/proc/meminfo"
echo booted
exec sleep infinity
"""
# The machines have no systemd. This script notes the requests of the package, and the test carries them out.
SYSTEMCTL = '#!/bin/sh\necho "$@" >>/run/requests\n'
# The test starts some forty servers, none of which runs long enough to profit from the JVM's optimizing compiler.
JAVA_OPTIONS = "-XX:TieredStopAtLevel=1"
DATA_FOLDERS = ["var/lib/ninebark", "mnt"]
CACHES = ["var/cache/ninebark/ninebark.aot", "usr/lib/ninebark/lib/ninebark-commands.aot"]
# The usual memory is enough to write large uploads as packs, but too little for the launcher to make its caches.
USUAL_MIB, CACHING_MIB = 1465, 1600

addresses = (f"127.0.1.{number}" for number in itertools.count(1))


def version_of(package):
    return subprocess.check_output(["dpkg-deb", "--field", package, "Version"], text=True).strip()


def link_caches(source, target):
    for name in CACHES:
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).unlink(missing_ok=True)
        (target / name).hardlink_to(source / name)


class Machine:
    def __init__(self, name, original_root, work, logs):
        self.name = name
        self.address = next(addresses)
        self.package = None
        self.root = work / name
        self.log = logs / f"{name}.log"
        self.service = None
        # Clients accept failed requests only while this is true.
        self.is_restarting = False
        # The machines can share the files of /usr, because dpkg replaces files instead of changing them.
        self.root.mkdir()
        subprocess.run(["cp", "-al", original_root / "usr", self.root], check=True)
        subprocess.run(["cp", "-a", *(each for each in original_root.iterdir() if each.name != "usr"), self.root], check=True)
        (self.root / "run/systemd/system").mkdir(parents=True, exist_ok=True)
        (self.root / "usr/bin/systemctl").write_text(SYSTEMCTL)
        (self.root / "usr/bin/systemctl").chmod(0o755)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        self.set_memory(USUAL_MIB)
        boot = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "bash", "-ec", BOOT, "-", self.root]
        self.namespaces = subprocess.Popen(boot, stdout=subprocess.PIPE, text=True)
        expect("booted", self.namespaces.stdout.readline())

    def set_memory(self, mib):
        (self.root / "run/meminfo").write_text(f"MemTotal: {mib << 10} kB\n")

    def command(self, user, *words):
        namespaces = f"/proc/{self.namespaces.pid}/ns"
        return ["nsenter", f"--mount={namespaces}/mnt", f"--pid={namespaces}/pid_for_children", "chroot", f"--userspec={user}",
                self.root, "/usr/bin/env", "-i", "PATH=/usr/sbin:/usr/bin", *words]

    def run(self, *words, user="root:root", check=True):
        """Runs a command, which may begin with variables of its environment. Returns its output, and adds that to the log."""
        result = subprocess.run(self.command(user, *words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, timeout=2 * WAIT_SECONDS, check=False)
        transcript = f"$ {shlex.join(words)}\n{result.stdout}"
        with open(self.log, "a") as log:
            log.write(transcript)
        require(not check or result.returncode == 0, f"{self.name}: found exit code {result.returncode}, expected 0\n{transcript}")
        return result.stdout

    def install(self, package):
        """Installs a package, and returns what it has asked of systemd.

        Only the first installation of each package makes the caches for fast starts, and later installations share them.
        """
        caches = self.root.with_name(f"caches-{version_of(package)}")
        is_first = not caches.exists()
        requests = self.root / "run/requests"
        requests.write_text("")
        copy = Path(shutil.copy(package, self.root / "tmp/ninebark.deb"))
        self.set_memory(CACHING_MIB if is_first else USUAL_MIB)
        self.run("dpkg", "--install", "--force-unsafe-io", "/tmp/ninebark.deb")
        self.set_memory(USUAL_MIB)
        copy.unlink()
        self.package = package
        if is_first:
            link_caches(self.root, caches)
        else:
            link_caches(caches, self.root)
        return requests.read_text()

    def configure(self, settings, variables=None, drive_count=0):
        """Writes the configuration file and the service's environment, and gives the machine empty drives."""
        drives = [f"/mnt/d{number}" for number in range(1, drive_count + 1)]
        for folder in DATA_FOLDERS:
            shutil.rmtree(self.root / folder, ignore_errors=True)
        self.run("install", "-d", "-o", "ninebark", "-g", "ninebark", "-m", "700", "/var/lib/ninebark", *drives)
        (self.root / "etc/ninebark/ninebark.yaml").write_text(
            f'data: /var/lib/ninebark\ndisks: [{", ".join(drives)}]\n'
            f'listen: "{self.address}:9000"\nadmin: "{self.address}:9001"\n{settings}')
        variables = {"NINEBARK_ROLES": "all", "NINEBARK_JAVA_OPTS": JAVA_OPTIONS, **(variables or {})}
        (self.root / "etc/default/ninebark").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))

    def receive(self, file):
        """Copies a secret file into /etc/ninebark."""
        Path(shutil.copy(file, self.root / "etc/ninebark")).chmod(0o600)
        self.run("chown", "ninebark:", f"/etc/ninebark/{file.name}")

    def start(self):
        """Starts the command of the installed unit, with the environment that systemd would give it."""
        unit = (self.root / "usr/lib/systemd/system/ninebark.service").read_text()
        variables = (self.root / "etc/default/ninebark").read_text().splitlines()
        template = string.Template(re.search("^ExecStart=(.*)", unit, re.M)[1])
        words = template.substitute(dict(line.split("=", 1) for line in variables)).split()
        with open(self.log, "ab") as log:
            self.service = subprocess.Popen(
                self.command("ninebark:ninebark", *variables, *words), stdout=log, stderr=log, umask=0o077)

    def stop(self):
        subprocess.run(["pkill", "--parent", str(self.service.pid)], check=True)
        # The unit allows this time.
        code = self.service.wait(60)
        require(code == 0, f"{self.name}: found exit code {code} after SIGTERM, expected 0")

    def fetch(self, path):
        """Returns a public endpoint of the admin address."""
        if self.service.poll() is not None:
            raise ChildProcessError(f"{self.name}: has ended with exit code {self.service.returncode}")
        try:
            with urllib.request.urlopen(f"http://{self.address}:9001{path}", timeout=60) as response:
                return response.read().decode()
        except OSError as failure:
            raise Failure(f"{self.name}: {path}: {failure}") from failure

    def await_ready(self):
        eventually(lambda: self.fetch("/health/ready"))

    def metric(self, name):
        return float(re.search(rf"^{name}(?:{{.*}})? (\S+)", self.fetch("/metrics"), re.M)[1])

    def stored_data(self):
        """Returns a digest of each file. Of the index it takes the rows, because RocksDB may compact whenever it is opened."""
        libraries = self.root / "usr/lib/ninebark/lib"
        paths = [path for folder in DATA_FOLDERS for path in (self.root / folder).rglob("*")]
        digests = {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in paths if path.is_file() and path.parent.name != "rows"}
        if indexes := [path for path in paths if path.name == "rows"]:
            lines = subprocess.check_output(
                ["java", JAVA_OPTIONS, "--enable-native-access=ALL-UNNAMED", f"-Djava.library.path={libraries / 'native'}",
                 "-cp", libraries / "ninebark.jar", Path(__file__).with_name("RowsDigest.java"), *indexes], text=True)
            digests.update(zip(indexes, lines.splitlines(), strict=True))
        return {str(path.relative_to(self.root)): digest for path, digest in digests.items()}
