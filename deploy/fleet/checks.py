"""Compares what the cluster says with what its disks show, and with what a cluster of these machines could do."""
import collections
import itertools
import re
import statistics
import time

from client import BUCKET, check_digests, in_parallel
from report import check, mb, need, say, until

# The longest wait for moves and repairs.
PATIENCE_SECONDS = 300
# Smaller objects may lie in the index.
MIN_STRIPE_BYTES = 16_385
MAX_MOVED_FACTOR = 1.5
SPACE_TOLERANCE = 0.02


def standard(status):
    return status["classes"][0]


def findings(status):
    return {each["kind"]: each for each in status["findings"]}


def problems(status):
    return sorted({each["kind"] for each in status["findings"] if each["level"] != "ok"})


def schemes(text):
    """Returns the data and parity shards of each code in a text."""
    return [(int(k), int(m)) for k, m in re.findall(r"RS\((\d+),(\d+)\)", text)]


def settle(fleet, what, needs_ok=True):
    """Waits until nothing is moved or repaired any more, and prints each change of the status."""
    began, seen = time.monotonic(), [[]]

    def is_settled():
        status = fleet.status()
        work, tolerance = status["work"], standard(status)["tolerance"]
        pending = {
            "rebalancing": work["rebalancing"],
            "moves": work["movingGroups"],
            "repairs": any(work["repairsByRemainingRedundancy"].values()),
            "incomplete groups": tolerance["completeGroups"] < tolerance["groups"]}
        pending = [name for name, is_pending in pending.items() if is_pending]
        if pending + problems(status) != seen[-1]:
            seen.append(pending + problems(status))
            say("  status: " + (", ".join(seen[-1]) or "OK"))
        return not pending and (status["health"] == "ok" or not needs_ok)

    need(until(is_settled, PATIENCE_SECONDS, 2), f"{what} to settle within {PATIENCE_SECONDS} s")
    say(f"{what} has settled after {time.monotonic() - began:.0f} s")


class Stripe:
    """A stripe with the shards that the disks really have."""

    def __init__(self, view):
        self.scheme, self.spare_shards = schemes(view["scheme"])[0], view["remainingRedundancy"]
        self.shards = [each for each in view["shards"] if each["state"] == "stored"]
        self.shard_bytes = view["shardBytes"]
        self.disks = [each["disk"] for each in self.shards]

    def counts(self, domain):
        return collections.Counter(each[domain] for each in self.shards).values()

    def survived(self, domain):
        return survived(self.counts(domain), self.spare_shards)


def survived(shard_counts, spare_shards):
    """Returns how many machines or AZs with these numbers of shards may fail, if the fullest fail first."""
    return sum(lost <= spare_shards for lost in itertools.accumulate(sorted(shard_counts, reverse=True)))


def read_stripes(fleet):
    keys = [key for key, (size, _) in fleet.objects.items() if size >= MIN_STRIPE_BYTES]
    views = in_parallel(fleet, lambda gateway, key: gateway.ask(f"/explain/object?bucket={BUCKET}&key={key}"), keys)
    need(all(views), "the places of all objects")
    return need({each["stripe"]: Stripe(each) for view in views for each in view["stripes"]}, "stripes")


def shard_bytes(stripes):
    return sum(each.shard_bytes * len(each.shards) for each in stripes.values())


def check_claims(fleet):
    """Checks that the stripes have the agreed codes, and that they and the index survive what 'status' says may fail. Returns the stripes."""
    status, stripes = fleet.status(), read_stripes(fleet)
    tolerance = standard(status)["tolerance"]
    others = [each for each in stripes.values() if each.scheme not in schemes(fleet.codes)]
    check(not others, f"{len(others)} of {len(stripes)} stripes have other codes than the agreed ones")
    drives = min(each.spare_shards for each in stripes.values())
    check(tolerance["remainingRedundancy"] <= drives,
          f"status says that {tolerance['remainingRedundancy']} drives may fail now, and the shards allow {drives}")
    claimed = [each["az"] for each in status["azs"] if each["mayFail"]]
    fatal = [az for az in claimed for each in stripes.values() if sum(shard["az"] == az for shard in each.shards) > each.spare_shards]
    check(not fatal, f"status says that any AZ of {claimed} may fail now, and {len(fatal)} stripes contradict it")
    if status["health"] == "ok":
        machines = int(need(re.search(r"(\d+) nodes?", tolerance["survives"]), "a store that survives a machine")[1])
        by_shards, by_index = min(each.survived("node") for each in stripes.values()), (len(status["index"]["replicas"]) - 1) // 2
        check(machines <= min(by_shards, by_index),
              f"status says '{tolerance['survives']}'; the shards survive {by_shards} machines, and the index {by_index}")
    return stripes


def survived_when_founded(fleet, scheme):
    """Returns the machines that a code survives if its shards are dealt evenly to the AZs, and there to the machines."""
    def dealt(count, hands):
        return [count // hands + (at < count % hands) for at in range(hands)]

    sizes = sorted(collections.Counter(one.az for one in fleet.members).values())
    return survived([count for share, size in zip(dealt(sum(scheme), len(sizes)), sizes) for count in dealt(share, size)], scheme[1])


def room_bytes(fleet):
    """Returns the objects that the cluster holds when it is full, according to 'status'."""
    return standard(fleet.status())["usableBytes"] + sum(size for size, _ in fleet.objects.values())


def check_like_founded(fleet):
    """Checks that a healthy cluster survives and holds as much as the best founded one with the same codes. Returns the stripes."""
    stripes = check_claims(fleet)
    for scheme in sorted({each.scheme for each in stripes.values()}):
        alike = [each for each in stripes.values() if each.scheme == scheme]
        real, founded = min(each.survived("node") for each in alike), survived_when_founded(fleet, scheme)
        check(real >= founded and all(each.survived("az") for each in alike),
              f"{len(alike)} stripes in RS{scheme} survive an AZ, or {real} machines, where a founded cluster survives {founded}")

    by_az = collections.Counter()
    for one in fleet.members:
        by_az[one.az] += one.metrics()["disk_free_bytes"]
    # With these codes, an AZ cannot take more than its share of the shards, so the smallest AZ sets the limit.
    k, m = schemes(fleet.codes)[-1]
    room, best = standard(fleet.status())["usableBytes"], min(by_az.values()) * len(by_az) * k / (k + m)
    check(room >= (1 - SPACE_TOLERANCE) * best, f"status promises another {mb(room)}, {room / best:.1%} of what RS{k, m} allows")

    held = [disk["heldBytes"] for disk in fleet.disks()]
    mean = statistics.mean(held)
    say(f"{len(stripes)} stripes have {mb(shard_bytes(stripes))} of shards; "
        f"the {len(held)} disks hold {min(held) / mean:.0%} to {max(held) / mean:.0%} of their mean")
    check_digests(fleet)
    return stripes


class Work:
    """The background work of all machines since this object was created, or since their first start."""

    def __init__(self, fleet, is_since_founding=False):
        self.fleet, self.before = fleet, {} if is_since_founding else fleet.counters()

    def by_machine(self):
        return {name: now - self.before.get(name, collections.Counter()) for name, now in self.fleet.counters().items()}

    def sums(self):
        return sum(self.by_machine().values(), collections.Counter())

    def report(self):
        sums = self.sums()
        say(f"the disks wrote {mb(sums['disk_written_bytes'])}", [
            f"{mb(sums['rebalance_bytes'])} for moved positions, {mb(sums['rebalance_stripe_bytes'])} for moved stripes, "
            f"{mb(sums['repair_written_bytes'])} for {sums['repair_shards']:.0f} repaired shards; {mb(sums['reencoding_bytes'])} re-encoded",
            f"tasks sent {mb(sums['bytes_between_azs'])} between AZs and {mb(sums['node_peer_bytes'])} within them; "
            f"{sums['tasks_in_gateway']:.0f} tasks ran in a gateway; {sums['stripes_degraded']:.0f} stripes were written without some shards; "
            f"slow drives were avoided {sums['disks_excluded']:.0f} times"])
        return sums

    def check_written(self, minimum_bytes):
        sums = self.report()
        factor = sums["disk_written_bytes"] / minimum_bytes
        check(0 < factor <= MAX_MOVED_FACTOR, f"that is {factor:.2f} times the minimum of {mb(minimum_bytes)}")
        return sums


def check_nothing_rebuilt(before, after):
    moved = [name for name, stripe in before.items() if name not in after or after[name].disks != stripe.disks]
    check(not moved, f"no disk was rebuilt: {len(moved)} of the {len(before)} earlier stripes have changed their disks")
