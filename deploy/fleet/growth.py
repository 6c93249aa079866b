"""The steps that found a cluster, and that change its machines or codes."""
import collections
import contextlib
import random
import re
import socket
import threading
import time

import client
from checks import (MAX_MOVED_FACTOR, PATIENCE_SECONDS, SPACE_TOLERANCE, Work, check_claims, check_like_founded, findings, read_stripes,
                    room_bytes, schemes, settle, shard_bytes, standard)
from machines import MIB, launch_until_waiting
from report import check, mb, need, say, until

DRIVE_COUNT, DRIVE_BYTES = 4, 2048 * MIB
# So few drives allow only a narrow code, which a grown cluster keeps although it could have better ones.
FIRST_DRIVE_COUNT = 2
# The codes for uploads and for older data that a founded cluster gets, by the number of its AZs.
FOUNDED_CODES = {3: [(5, 4), (7, 5)], 4: [(6, 2), (10, 4)]}
UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}
RELAY_HOST, RELAY_PORT = "127.0.8.250", 25992


def names(fleet, first, last):
    return [f"{letter}{number}" for number in range(first, last + 1) for letter in fleet.az_letters]


def found(fleet, founders):
    """Only the first founder lists all peers, because otherwise each waiting machine would ask each other one every second."""
    first, *others = founders
    launch_until_waiting([one.with_secret([first.address]) for one in others])
    began = time.monotonic()
    first.with_secret([one.address for one in founders]).launch()
    # All founders connect to each other at once, on the processors that they share.
    need(all(one.comes_up(max(120, 15 * len(founders))) for one in founders), "all founders to start")
    say(f"{len(founders)} machines were ready {time.monotonic() - began:.0f} s after the start of the last")
    need(until(lambda: client.create_bucket(first), 30), "a bucket")
    first.command(f"keys root backup {first.root}/root-key-copy")
    settle(fleet, "the new cluster")
    fleet.codes = standard(fleet.status())["scheme"]


def fill(fleet, prefix, total_bytes):
    chance, sizes = random.Random(1), [2_000] * 30
    for share, least, most in ((0.08, 20_000, 200_000), (0.62, 300_000, 1_000_000), (0.3, 5 * MIB, 8 * MIB)):
        goal = sum(sizes) + share * total_bytes
        while sum(sizes) < goal:
            sizes.append(chance.randint(least, most))
    client.check_uploads(fleet, prefix, sizes)
    settle(fleet, "the upload")
    check_like_founded(fleet)


def check_founded_codes(fleet):
    codes = standard(fleet.status())["scheme"]
    check(schemes(codes) == FOUNDED_CODES[fleet.az_count], f"the codes are those of a founded cluster with {fleet.az_count} AZs: {codes}")


def three(fleet):
    """founds a cluster of one machine in each AZ, and stores objects of mixed sizes"""
    found(fleet, [fleet.add(name, FIRST_DRIVE_COUNT, DRIVE_BYTES, is_gateway=True) for name in names(fleet, 1, 1)])
    fill(fleet, "first", fleet.object_bytes)


def whole(fleet):
    """founds a cluster of all machines at once, and stores the objects; it takes the place of three, join, crowd and codes"""
    found(fleet, [fleet.add(name, DRIVE_COUNT, DRIVE_BYTES, name[1:] == "1") for name in names(fleet, 1, fleet.machines_per_az)])
    check_founded_codes(fleet)
    fill(fleet, "first", fleet.object_bytes)


def has_drives_in_use(fleet, machine):
    return len(fleet.disks([machine])) == machine.drive_count


def preview(text):
    return re.findall(r"(?:Before:|After:|About \S+ \S+ of data|\S+ \S+ of data will be|WARNING:|RS\(\d+,\d+\)[, ].*survives).*", text)


def check_promised_space(fleet, text):
    """Checks that 'status' has the space of a preview, whose figure is rounded."""
    whole_part, decimals, unit = need(re.search(r"After: +(\d+)\.?(\d*) (.iB) of usable space", text), "a preview").groups()
    promised = (float(f"{whole_part}.{decimals}") - 0.5 / 10 ** len(decimals)) * UNITS[unit]
    # A preview leaves out what each disk keeps free for deletion and compaction, which matters only on drives as small as these.
    writable = sum(metrics["disk_free_bytes"] + metrics["disk_used_bytes"] for metrics in (one.metrics() for one in fleet.members))
    share, room = writable / sum(one.drive_count * one.drive_bytes for one in fleet.members), room_bytes(fleet)
    check(room >= (1 - SPACE_TOLERANCE) * share * promised,
          f"the preview promised {mb(promised)}, the disks keep {1 - share:.1%} free, and status has room for {mb(room)}")


def promises(fleet):
    """Returns what no addition may lower: the usable space, and the drives and machines that may fail."""
    survives = standard(fleet.status())["tolerance"]["survives"]
    drives, machines = (max(map(int, re.findall(rf"(\d+) {part}", survives)), default=0) for part in ("drive", "node"))
    return room_bytes(fleet), drives, machines


def check_not_lowered(before, after):
    check(after[0] >= 0.99 * before[0] and after[1] >= before[1] and after[2] >= before[2],
          "the addition lowers no promise: room for {}, {} drives and {} machines may fail; before, {}, {} and {}".format(
              mb(after[0]), *after[1:], mb(before[0]), *before[1:]))


def join_with_token(fleet, name, drive_bytes):
    began = time.monotonic()
    machine = fleet.add(name, DRIVE_COUNT, drive_bytes).with_token(fleet.gateways[0]).start()
    check(has_drives_in_use(fleet, machine), f"{name} is ready after {time.monotonic() - began:.0f} s, and its drives are in use")
    return machine


def moved_share(fleet, added):
    """Returns the share of all shards that the newest machines must take over from the others in their AZs."""
    drives = collections.Counter()
    for one in fleet.members:
        drives[one.az] += one.drive_count
    return sum(one.drive_count / drives[one.az] for one in added) / fleet.az_count


def grow(fleet, add):
    """Calls add(), which lets machines join and returns the share of the shards that must move, and judges the result."""
    work, before, stored = Work(fleet), promises(fleet), shard_bytes(read_stripes(fleet))
    minimum = stored * add()
    last = [one for one in fleet.members if preview(one.log.read_text())][-1]
    say(f"the join of {last.name} announced:", preview(last.log.read_text()))
    settle(fleet, "the growth")
    sums = work.check_written(minimum)
    fleet.minimum_moved_bytes += minimum
    check(sums["bytes_between_azs"] <= 0.1 * minimum, f"the moves stay within their AZs: {mb(sums['bytes_between_azs'])} have left them")
    check_not_lowered(before, promises(fleet))
    check_like_founded(fleet)


def join(fleet):
    """lets two machines join each AZ with tokens, one after another"""
    grow(fleet, lambda: sum(moved_share(fleet, [join_with_token(fleet, name, DRIVE_BYTES)]) for name in names(fleet, 2, 3)))
    check_promised_space(fleet, fleet.members[-1].log.read_text())


def open_relay(target):
    """Forwards the port for joins, so that machines which were started one by one get their first answer in the same second."""
    server = socket.create_server((RELAY_HOST, RELAY_PORT + 2), backlog=128)

    def copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def serve():
        with contextlib.suppress(OSError):
            while True:
                ends = server.accept()[0], socket.create_connection((target.host, target.join_port))
                for pair in (ends, ends[::-1]):
                    threading.Thread(target=copy, args=pair, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return server


def crowd(fleet):
    """lets all further machines join in the same second, with the secret"""
    def count_plans():
        return sum(len(re.findall(r"added \d+ disks of", one.log.read_text())) for one in fleet.gateways)

    def add():
        added = [fleet.add(name, DRIVE_COUNT, DRIVE_BYTES) for name in names(fleet, 4, fleet.machines_per_az)]
        launch_until_waiting([one.with_secret([f"{RELAY_HOST}:{RELAY_PORT}"]) for one in added])
        began, earlier_plans, waiting, too_early = time.monotonic(), count_plans(), list(added), []

        def are_ready():
            for one in [each for each in waiting if each.is_healthy("ready")]:
                waiting.remove(one)
                if not has_drives_in_use(fleet, one):
                    too_early.append(one.name)
            return not waiting

        with open_relay(fleet.gateways[0]):
            need(until(are_ready, PATIENCE_SECONDS), "all new machines to become ready")
        check(not too_early, f"{len(added)} machines are ready after {time.monotonic() - began:.0f} s, "
                             f"and {len(too_early)} of them said so before their drives were in use")
        # The first machine may have started before the second was admitted.
        plans = count_plans() - earlier_plans
        check(1 <= plans <= 2, f"their drives were added together, by {plans} plans")
        for one in added:
            one.with_secret([each.address for each in fleet.gateways])
        return moved_share(fleet, added)

    grow(fleet, add)


def totals(fleet):
    """adds up what all joins have moved, and compares the codes that they have announced"""
    sums = Work(fleet, is_since_founding=True).report()
    factor = (sums["rebalance_bytes"] + sums["rebalance_stripe_bytes"]) / need(fleet.minimum_moved_bytes, "earlier joins")
    check(0 < factor <= MAX_MOVED_FACTOR, f"all joins have moved {factor:.2f} times their minimum of {mb(fleet.minimum_moved_bytes)}")
    # In a crowd, only the first machine gets a preview of its own.
    announced = [text for one in fleet.storage_machines for text in re.findall(r"After:.*\n(.*)", one.log.read_text())]
    kept = [text for text in announced if schemes(text) == schemes(fleet.codes)]
    check(kept and kept == announced, f"{len(kept)} of {len(announced)} previews of joins have announced that the codes stay {fleet.codes}")


def has_only_present_codes(fleet):
    if any(kind.startswith("EARLIER_CODES") for kind in findings(fleet.status())):
        return False
    return {each.scheme for each in read_stripes(fleet).values()} <= set(schemes(fleet.codes))


def codes(fleet):
    """adopts the better codes that status offers to a grown cluster"""
    offer = need(findings(fleet.status()).get("OTHER_CODES"), "status to offer better codes")
    say("status offers:", [offer["what"], offer["remedy"]])
    work, leader, stored = Work(fleet), fleet.leader(), sum(size for size, _ in fleet.objects.values())
    text = leader.command("disk codes", is_shown=True).stdout
    check(all(part in text for part in ("Before:", "After:", "re-encoded, which takes")), "the preview has both states, the bytes and the duration")
    check(standard(fleet.status())["scheme"] == fleet.codes, "the preview changes nothing")

    leader.command("disk codes --yes")
    need(until(lambda: standard(fleet.status())["scheme"] != fleet.codes, 30), "other codes")
    fleet.codes = standard(fleet.status())["scheme"]
    check_founded_codes(fleet)
    need(until(lambda: has_only_present_codes(fleet), PATIENCE_SECONDS, 5), "the re-encoding to end")
    settle(fleet, "the change of the codes")
    k, m = schemes(fleet.codes)[0]
    reencoded = work.check_written(stored * (k + m) / k)["reencoding_bytes"]
    check(reencoded >= 0.9 * stored, f"the metric on which the other steps rely shows {mb(reencoded)} as re-encoded")
    check_like_founded(fleet)
    check_promised_space(fleet, text)
    check("OTHER_CODES" not in findings(fleet.status()), "status offers no further codes")
    # The data now lies in a few packs, but the following steps need stripes on all machines.
    fill(fleet, "later", fleet.object_bytes / 2)


def drain(fleet):
    """drains and removes a machine in each AZ but the first, which must need no consent to less protection"""
    leaving = [[one for one in fleet.storage_machines if one.name[0] == letter][-1] for letter in fleet.az_letters[1:]]
    work, held = Work(fleet), sum(disk["heldBytes"] for disk in fleet.disks(leaving))
    for one in leaving:
        fleet.leader().command(f"node drain {one.name} --yes", is_shown=True)
    need(until(lambda: not any(disk["groups"] + disk["departingGroups"] for disk in fleet.disks(leaving)), PATIENCE_SECONDS, 2),
         "the drains to end")
    work.check_written(held)
    for one in leaving:
        one.earlier_counters = one.counters()
        fleet.leader().command(f"node remove {one.name}", is_shown=True)
        one.is_member = False
        one.switch_off()
    settle(fleet, "the removal")
    check_like_founded(fleet)


def stray(fleet):
    """lets a machine join without --az, first with a token and then with the secret"""
    before = promises(fleet)
    invited = fleet.add(f"x{len(fleet.machines)}", DRIVE_COUNT, DRIVE_BYTES).with_token(fleet.gateways[0], names_az=False).launch()
    invited.is_member = bool(invited.comes_up(60))
    need(not invited.is_member, "an invited machine without --az to be refused")
    check("Start it again with --az" in invited.log.read_text(), "with a token, the machine is refused, and told to name its AZ")

    unwatched = fleet.add(f"x{len(fleet.machines)}", DRIVE_COUNT, DRIVE_BYTES)
    text = unwatched.with_secret([fleet.gateways[0].address], names_az=False).start().log.read_text()
    say(f"the join of {unwatched.name} announced:", preview(text))
    check(has_drives_in_use(fleet, unwatched) and "an AZ of its own" in text, "with the secret, the machine joins with a warning")
    check_not_lowered(before, promises(fleet))
    check_claims(fleet)
    client.check_digests(fleet)


def unequal(fleet):
    """founds a cluster of small machines, adds a large one to each AZ, and fills the space that is promised"""
    found(fleet, [fleet.add(name, FIRST_DRIVE_COUNT, 48 * MIB, is_gateway=True) for name in names(fleet, 1, 1)])
    for name in names(fleet, 2, 2):
        before = promises(fleet)
        large = join_with_token(fleet, name, 128 * MIB)
        check_not_lowered(before, promises(fleet))
    say(f"the join of {large.name} announced:", preview(large.log.read_text()))
    settle(fleet, "the growth")
    fleet.codes = standard(fleet.status())["scheme"]
    check("OTHER_CODES" not in findings(fleet.status()), f"the empty store has taken the codes of a founded one: {fleet.codes}")
    check_promised_space(fleet, large.log.read_text())

    # Objects of this size get the long-term code at once, for which the promise holds.
    size, room = 5 * MIB, room_bytes(fleet)
    client.check_uploads(fleet, "promised", [size] * int(0.95 * room / size))
    stripes = check_claims(fleet).values()
    lacking = [each for each in stripes if each.spare_shards < each.scheme[1]]
    check(not lacking, f"95 % of the promised space is filled, and {len(lacking)} of {len(stripes)} stripes lack a shard")

    need(until(lambda: 200 not in client.upload(fleet, f"more-{len(fleet.objects)}", [size] * 4), PATIENCE_SECONDS, 0), "a full store")
    taken = size * len(fleet.objects)
    check(taken >= (1 - SPACE_TOLERANCE) * room, f"the store has taken {mb(taken)}, {taken / room:.1%} of its promise")
    say("the machines hold:", [f"{one.name}: {mb(sum(disk['heldBytes'] for disk in fleet.disks([one])))}" for one in fleet.members])
    check_claims(fleet)
    client.check_digests(fleet)
