"""The scenario "links": single requests and streams, with several delays between the machines."""
import os
import signal
import subprocess
import sys
import time

from client import SIZES, request
from faults import delayed, stopped
from machines import bytes_between_machines, inner, on, until
from reports import quantile
from scenarios import revive, roles


def stream(machine, kind, key):
    before, (status, _, took) = bytes_between_machines(), request(machine, kind, key, 60)
    time.sleep(0.3)
    return f"{kind} {SIZES['64m'] / took / 1e6:.0f} MB/s, {(bytes_between_machines() - before) / SIZES['64m']:.2f} B/B" if status == "200" else f"{kind} {status}"


def plain_tcp():
    """Measures the relay itself, with the second 64 MiB of a connection from the second machine to the first."""
    sender = subprocess.Popen([*on(1).split(), sys.executable, "-c", "import socket\ns = socket.create_server(('', 9100)); print(flush=True); c = s.accept()[0]\n"
                               "for _ in range(9): c.send(c.recv(1))\nfor _ in range(128): c.sendall(bytes(1 << 20))"], stdout=subprocess.PIPE)
    sender.stdout.readline()
    text = subprocess.check_output([*on(2).split(), sys.executable, "-c", f"import socket, time\nc = socket.create_connection(('{inner(1)}', 9100)); t = []\n"
                                    "for _ in range(9): a = time.time(); c.send(b'x'); c.recv(1); t.append(time.time() - a)\n"
                                    "for _ in range(64): c.recv(1 << 20, socket.MSG_WAITALL)\na = time.time()\nwhile c.recv(1 << 20): pass\n"
                                    "print(f'{sorted(t)[4] * 1000:.1f} ms, {67.1 / (time.time() - a):.0f} MB/s', end='')"], text=True)
    sender.wait()
    return text


def links(store):
    until(store.is_whole, store.options.settle)
    order, without_delay = roles(store), {}
    print(f"\n== links: median ms of 11 single requests (round trips in brackets); B/B is bytes between machines for each byte; leader {store.leader()}")
    for ms in (0, 2, 25):
        with delayed(ms):
            print(f"  {ms} ms: plain TCP {plain_tcp()}; load average {os.getloadavg()[0]:.1f}")
            for m in order[:2]:
                cells = []
                for kind in ("put4k", "get4k", "list", "put32k", "get32k", "put1m", "get1m"):
                    median = quantile([took for status, _, took in (request(m, kind) for _ in range(11)) if status == "200"], 0.5) * 1000
                    cells.append(f"{kind} {median:.0f}" + f" ({(median - without_delay.setdefault((m, kind), median)) / 25:.1f})" * (ms == 25))
                key = f"large/{os.urandom(8).hex()}"
                print(f"    m{m}: {', '.join(cells)}; {stream(m, 'put64m', key)}; {stream(m, 'get64m', key)}")
    with stopped(store, order[2], signal.SIGKILL):
        time.sleep(3)
        for ms in (0, 2, 25):
            with delayed(ms):
                print(f"  {ms} ms, without m{order[2]}: {stream(order[1], 'get64m', key)}")
    revive(store)
    store.last_victim = None
