"""The steps in which machines stop, as planned or not."""
import random
import signal
import subprocess
import time

import client
from checks import Work, check_claims, check_like_founded, check_nothing_rebuilt, findings, problems, read_stripes, settle, standard
from machines import GRACE_SECONDS, MIB, start_all, stop
from report import check, mb, need, say, until

# After this time, 'rolling' restarts only the gateways.
ROLLING_SECONDS = 45
# A fault causes an alert after 20 seconds, and a disk is given up within seconds after the grace time.
NOTICE_SECONDS = 10


def watch(fleet, seconds):
    """Returns the problems that status reports during this time, and the disks that are given up."""
    seen, failed, end = set(), set(), time.monotonic() + seconds
    while time.monotonic() < end:
        seen.update(problems(fleet.status()))
        failed.update(disk["disk"] for disk in fleet.disks() if disk["failed"])
        time.sleep(2)
    return seen, failed


def maintenance(fleet):
    """stops the AZ of the background leader for maintenance, under load and for longer than repair.grace"""
    gateway = fleet.leader()
    absent = [one for one in fleet.storage_machines if one.az == gateway.az]
    others = [one for one in fleet.gateways if one.az != gateway.az]
    need(until(lambda: not others[0].ask("/alerts")["incidents"], 60), "no open incident, which could hide an alert")
    work, before = Work(fleet), read_stripes(fleet)
    with client.Load(fleet, "maintenance", others) as load:
        absent[0].command(f"node ok-to-stop --az {gateway.az} --wait 2m", is_shown=True)
        others[0].command(f"node maintenance start --az {gateway.az} --for 1h", is_shown=True)
        second = others[0].command(f"node ok-to-stop --az {others[0].az}", exit_codes=(0, 3), is_shown=True)
        check(second.returncode == 3, "no second AZ may be stopped")

        # A machine that announces its stop causes no alert for ten minutes anyway, so some lose their power instead.
        stop([gateway, *absent[1::2]])
        stop(absent[::2], signal.SIGKILL)
        seen, failed = watch(fleet, GRACE_SECONDS + NOTICE_SECONDS)
        check(seen == {"MAINTENANCE_AWAY"}, f"while {gateway.az} is away, status warns only of the maintenance: {sorted(seen)}")
        check_claims(fleet)

        # The cluster would wait for a whole AZ anyway, but it would rebuild a single machine that is so late.
        start_all([gateway, *absent[1:]])
        load.gateways = fleet.gateways
        failed |= watch(fleet, NOTICE_SECONDS)[1]
        absent[0].start()
        settle(fleet, "the return")
        others[0].command(f"node maintenance end --az {gateway.az}", is_shown=True)
    settle(fleet, "the end of the maintenance")
    work.report()
    check(not failed, f"{len(failed)} disks were given up")
    check_nothing_rebuilt(before, check_like_founded(fleet))


def restart(fleet, machine, load):
    """Follows 'Upgrade, and back' in CLUSTER.md."""
    began = time.monotonic()
    load.gateways = [one for one in fleet.gateways if one is not machine]
    operator = load.gateways[0]
    operator.command(f"node ok-to-stop {machine.name} --wait 4m")
    operator.command(f"node maintenance start {machine.name} --for 30m")
    stopped = time.monotonic()
    stop([machine])
    machine.start()
    say(f"{machine.name} might stop after {stopped - began:.0f} s, and was away for {time.monotonic() - stopped:.0f} s")
    operator.command(f"node maintenance end {machine.name}")
    load.gateways = fleet.gateways


def rolling(fleet):
    """restarts one machine after the other under load, and one gateway also with other settings"""
    def differences():
        return [findings(one.ask("/status") or {"findings": []}).get("SETTINGS_DIFFER") for one in fleet.gateways]

    work, before, began, odd = Work(fleet), read_stripes(fleet), time.monotonic(), fleet.gateways[-1]
    with client.Load(fleet, "rolling", fleet.gateways) as load:
        for one in fleet.storage_machines:
            if time.monotonic() - began < ROLLING_SECONDS:
                restart(fleet, one, load)
        usual, odd.scrub_interval = odd.scrub_interval, "300 d"
        try:
            for one in fleet.gateways:
                restart(fleet, one, load)
            until(lambda: all(differences()), 30, 1)
            texts = {each["what"] if each else "nothing" for each in differences()}
            check(all("scrub.hdd-interval" in text and odd.name in text for text in texts), f"each gateway names the other setting: {texts}")
        finally:
            odd.scrub_interval = usual
        restart(fleet, odd, load)
    settle(fleet, "the rolling restart")
    work.report()
    check_nothing_rebuilt(before, check_like_founded(fleet))


def cold(fleet):
    """kills all machines, and starts them in a random order"""
    work, before, order = Work(fleet), read_stripes(fleet), fleet.members
    stop(order, signal.SIGKILL)
    random.Random(2).shuffle(order)
    began = time.monotonic()
    start_all(order)
    say(f"all were ready after {time.monotonic() - began:.0f} s: " + " ".join(one.name for one in order))
    settle(fleet, "the cold start")
    repaired = work.report()["repair_shards"]
    check(not repaired, f"{repaired:.0f} shards needed a repair")
    check_nothing_rebuilt(before, check_like_founded(fleet))


def lose(fleet, victim, how):
    """Stops a machine until the others have rebuilt its data. Returns the bytes that it held."""
    held, began = sum(disk["heldBytes"] for disk in fleet.disks([victim])), time.monotonic()
    stop([victim], how)
    need(until(lambda: "MACHINE_OFFLINE" in findings(fleet.status()), 30, 1), f"status to miss {victim.name}")
    check_claims(fleet)
    need(until(lambda: all(disk["failed"] for disk in fleet.disks([victim])), GRACE_SECONDS + 60, 1), "its disks to be given up")
    seconds = time.monotonic() - began
    check(seconds >= GRACE_SECONDS, f"the disks of {victim.name} are given up after {seconds:.0f} s, with a grace of {GRACE_SECONDS} s")
    need(until(lambda: not any(disk["groups"] for disk in fleet.disks([victim])), 60, 1), "other disks to take their places")
    settle(fleet, "the repair", needs_ok=False)
    return held


def away(fleet):
    """stops a machine for longer than repair.grace without a maintenance, so that its data is rebuilt and moved back"""
    victim, work = fleet.storage_machines[-1], Work(fleet)
    held = lose(fleet, victim, signal.SIGTERM)
    victim.start()
    need(until(lambda: all(disk["groups"] and not disk["failed"] for disk in fleet.disks([victim])), 120, 1), "its disks to be used again")
    settle(fleet, "the return")
    work.check_written(2 * held)
    check_like_founded(fleet)


def kill(fleet):
    """kills a storage machine for good, waits for the repair, and removes the machine"""
    victim, work = fleet.storage_machines[0], Work(fleet)
    held = lose(fleet, victim, signal.SIGKILL)
    each = work.by_machine().values()
    readers, writers = (sum(figures[name] > held / 200 for figures in each) for name in ("disk_read_bytes", "disk_written_bytes"))
    check(readers > len(fleet.members) / 2 and writers > 1, f"{readers} machines have read and {writers} have written the {mb(held)}")
    fleet.leader().command(f"node remove {victim.name}", is_shown=True)
    victim.is_member = False
    settle(fleet, "the removal")
    work.check_written(held)
    check_like_founded(fleet)


def check_service(fleet, situation):
    say(situation.replace("-", " ") + ":", [f"{each['level']}: {each['what']}" for each in fleet.status()["findings"][:6]])
    client.check_uploads(fleet, situation, [2_000, 200_000, 200_000, 1_500_000, 1_500_000, 6 * MIB])
    check_claims(fleet)
    client.check_digests(fleet)


def lose_drive_and_machine(fleet, machine):
    drive, pulled = machine.drives[0], machine.root / "pulled"
    pulled.mkdir(exist_ok=True)
    subprocess.run(["mount", "--move", drive, pulled], check=True)
    try:
        need(until(lambda: any(disk["state"] == "offline" for disk in fleet.disks([machine])), 60, 1), "the pulled drive to be missed")
        check_service(fleet, "without-a-further-drive")
        stop([machine], signal.SIGKILL)
        need(until(lambda: all(disk["state"] == "offline" for disk in fleet.disks([machine])), 60, 1), f"{machine.name} to be missed")
        check_service(fleet, "without-a-further-machine")
    finally:
        subprocess.run(["mount", "--move", pulled, drive], check=True)


def az(fleet):
    """kills the AZ of the background leader under load, then a further drive and its machine if the codes allow it, and brings all back"""
    work, lost_az, earlier_alerts = Work(fleet), fleet.leader().az, len(fleet.alerts())
    has_spare_shard = "1 AZ and 1 drive" in standard(fleet.status())["tolerance"]["survives"]
    check(has_spare_shard == (fleet.az_count == 3), f"the codes of {fleet.az_count} AZs have {'a' if has_spare_shard else 'no'} spare shard")
    with client.Load(fleet, "az", [one for one in fleet.gateways if one.az != lost_az]):
        stop([one for one in fleet.members if one.az == lost_az], signal.SIGKILL)
        need(until(lambda: any(lost_az in line for line in fleet.alerts()[earlier_alerts:]), 90), f"an alert about {lost_az}")
    check_service(fleet, "without-an-az")
    if has_spare_shard:
        lose_drive_and_machine(fleet, next(one for one in fleet.storage_machines if one.az != lost_az))
    start_all([one for one in fleet.members if not one.runs])
    settle(fleet, "the return")
    work.report()
    check_like_founded(fleet)
