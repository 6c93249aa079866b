"""Runs one fault under load, and saves all that clients saw."""
import collections
import json
import os
import re
import signal
import time

import inbox
from client import CALM, Load, request
from faults import ALL_HEALTHY, FAULTS
from machines import MACHINES, now, spawn, until
from reports import report
from stores import Ninebark

IDLE_LIMIT = 600
RETURN_TIME = 32  # seconds after which Ninebark no longer excuses a machine that has returned from a planned stop
WARM_UP = "none@15"
SCENARIO = re.compile(r"([\w-]+)(\+kill|\+idle)?(?::(leader|follower))?(?:@(\d+))?")


def roles(store):
    """Returns the machines, the leader first, and then the last victim."""
    if isinstance(store, Ninebark):
        until(store.leader, 30, "a leader")
    leader = store.leader() or 1
    return sorted(MACHINES, key=lambda m: (m != leader, m != store.last_victim))


def await_idle(store):
    """Waits until all machines are idle. Other stores have no such state, and only get a pause."""
    time.sleep(CALM)
    began = now()
    while isinstance(store, Ninebark) and not all(store.metric(m, "resting") for m in MACHINES):
        if now() - began > IDLE_LIMIT:
            raise RuntimeError(f"the cluster has not become idle within {IDLE_LIMIT} s")
        time.sleep(CALM)
    time.sleep(CALM)


def revive(store):
    ended = {m: process.returncode for m, process in store.processes.items() if process.poll() is not None}
    for m in ended:
        store.start(m)
    return ended


def scenario(store, name):
    options = store.options
    fault, variant, role, seconds = SCENARIO.fullmatch(name).groups()
    dies, is_idle = variant == "+kill", variant == "+idle"
    counts_alerts = isinstance(store, Ninebark) and not options.hurry and name != WARM_UP
    if roles(store)[role == "follower"] != store.last_victim:
        until(store.is_whole, CALM if options.hurry and not dies else options.settle)
    seconds, was_whole, load = int(seconds or options.seconds), store.is_whole(), Load(store)
    was_calm = load.calm(now() - CALM / 2, 20) is not None
    if is_idle:
        load.end()
        await_idle(store)
    order = roles(store)
    victim, other = order[role == "follower"], order[2]
    run = {"name": name, "split": store.is_split, "setting": options.setting, "clock": time.strftime("%T"),
           "victim": victim, "other": other, "asked": next(m for m in order if m not in (victim, other)),
           "healthy": [m for m in MACHINES if m != victim or fault in ALL_HEALTHY],
           "leader": store.leader(), "background": store.leader("background"), "was_calm": was_calm, "was_whole": was_whole}
    excluded_before = store.exclusions()
    store.last_victim, began = victim, now()
    with FAULTS[fault][1](store, victim, other):
        if is_idle:  # The load begins before any probe of the idle cluster can find the fault, which is the worst case.
            began, load = now(), Load(store)
        time.sleep(max(0, seconds - 7))
        asking = spawn(lambda: seconds >= 20 and run.update(status=store.status(run["asked"]), status_at=now() - began))
        time.sleep(max(0, min(seconds, 7) - 3))
        spawn(lambda: run.update(later_leader=store.leader()))
        time.sleep(min(seconds, 3))
        run.update(load_average=os.getloadavg()[0], seconds=now() - began)
        if counts_alerts and not dies:
            load.is_light = fault != "overload"
            time.sleep(max(0, options.hold - run["seconds"]))
        run["held"] = now() - began
        if dies:
            store.stop(victim, signal.SIGKILL)
    if dies:
        time.sleep(8)
        stored = [r for r in load.requests if r["kind"] == "put1m" and r.get("status") == "200" and r["at"] - began < run["seconds"]]
        unread = [r for r in stored if all(request(m, "get1m", r["key"], 5)[0] != "200" for m in order if m != victim)]
        run.update(stored=len(stored), unread=[(r["machine"], round(r["at"] + r["took"] - began), request(other, "get1m", r["key"], 5)[0]) for r in unread])
    healed = now()
    run["ended"] = revive(store)
    waiting = spawn(lambda: run.update(whole=until(store.is_whole, 0 if options.hurry else options.settle, pause=1)))
    run.update(normal=load.calm(healed, options.settle))
    load.end()
    waiting.join()
    asking.join()
    if fault == "overload" and None not in (excluded_before, excluded := store.exclusions()):
        run["excluded"] = excluded - excluded_before
    written = sorted((r for r in load.requests if r["kind"].startswith("put") and r["status"] == "200"), key=lambda r: -r["took"])[:20]
    run["read_back"] = collections.Counter(request(r["machine"] % 3 + 1, "get" + r["kind"][3:], r["key"], 3)[0] for r in written)
    if counts_alerts:
        if inbox.is_clear():
            time.sleep(max(0, healed + (run["whole"] or 0) + RETURN_TIME - now()) if fault == "restart" else CALM)
        until(inbox.is_clear, options.settle)
        # A message that comes even later counts against the next fault.
        run["alerts"] = [{**message, "at": message["at"] - began} for message in inbox.take()]
    run.update(lag=load.lag, **{part: [{**r, "at": r["at"] - began} for r in getattr(load, part)] for part in ("requests", "checks")})
    (store.results / f"{time.strftime('%H%M%S')}-{name.replace(':', '-')}.json").write_text(json.dumps(run))
    report(run)
