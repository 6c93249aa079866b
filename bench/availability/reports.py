"""Describes one run in detail, and all saved runs in a table."""
import collections
import itertools
import json
import re
import sys

from client import KINDS, LATE, is_bad
from faults import ALL_HEALTHY, FAULTS, NEEDS_ALERT, NO_ALERT
from machines import MACHINES

BEGIN = "<!-- written by: bench/availability/run --publish -->"
END = "<!-- end of the measured numbers -->"
GRACE = 3  # seconds after the beginning of a fault in which requests may be late
OVERLOAD_GRACE = 10  # the same after the end of an overload


def quantile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))] if values else float("nan")


def seconds_text(value):
    return "not within the limit" if value is None else f"after {value:.0f} s"


def longest_gap(run, kind):
    """Returns the longest time within the fault in which some healthy machine completed no request of this kind."""
    gaps = []
    for m in run["healthy"]:
        ends = (r["at"] + r["took"] for r in run["requests"] if (r["machine"], r["kind"], r["status"]) == (m, kind, "200"))
        gaps += [b - a for a, b in itertools.pairwise([0, *sorted(end for end in ends if 0 < end < run["seconds"]), run["seconds"]])]
    return max(gaps)


def is_in_balancer(run, record):
    """The modelled balancer takes a machine out after two failed checks, and back after one good check."""
    last = [c["status"] for c in run["checks"] if c["machine"] == record["machine"] and c["at"] < record["at"]][-2:]
    return len(last) < 2 or "200" in last


def counts(records):
    failed = collections.Counter(r["status"] for r in records if r["status"] != "200")
    return f"{len(records):4} sent, {sum(map(is_bad, records)) - failed.total():3} late, {failed.total():3} failed {dict(failed) or ''}".rstrip()


baseline = {}


def report(run):
    during = [r for r in run["requests"] if 0 <= r["at"] < run["seconds"]]
    healthy = counted(run)
    print(f"\n== {run['name']} at {run['clock']} for {run['seconds']:.0f} s: victim m{run['victim']}; load average {run['load_average']:.1f}, client at most {run['lag'] * 1000:.0f} ms behind"
          + f"; leader {run['leader']}, then {run.get('later_leader')}; background work on {run['background']}" * bool(run["leader"]) + "; NOT CALM BEFORE" * (not run["was_calm"])
          + "; not redundant before" * (not run["was_whole"]))
    for kind in KINDS:
        records = [r for r in healthy if r["kind"] == kind]
        times = "/".join(f"{quantile([r['took'] for r in records], share) * 1000:.0f}" for share in (0.5, 0.99))
        if run["name"].startswith("none"):
            baseline[kind] = times
        print(f"  {kind:6} p50/p99 {times:>11} ms (baseline {baseline.get(kind, '-'):>7}), gap {longest_gap(run, kind):4.1f} s, {counts(records)}")
    print(f"  healthy machines: {counts(healthy)}\n  behind a balancer:{counts([r for r in during if is_in_balancer(run, r)])}")
    for m in MACHINES:  # One character is a second: the number of its failed or late requests, or X for all ten.
        bad = collections.Counter(int(r["at"] // 1) for r in run["requests"] if r["machine"] == m and is_bad(r))
        line = "".join("|" * (s == round(run["seconds"])) + ".123456789X"[min(10, bad[s])] for s in range(int(run["requests"][-1]["at"])))
        print(f"  m{m} {line} ready: {dict(collections.Counter(c['status'] for c in run['checks'] if c['machine'] == m and 0 <= c['at'] < run['seconds']))}")
    if "unread" in run:
        print(f"  without the victim, {len(run['unread'])} of {run['stored']} acknowledged objects of 1 MiB are unreadable (machine, second, answer): {run['unread']}")
    print(f"  healed: normal {seconds_text(run['normal'])}, redundant {seconds_text(run['whole'])}; slowest writes read back {dict(run['read_back'])}; exit codes {run['ended']}")
    print(f"  aim: {outcome(run)}; alerts and all-clears: {alerts(run)}")
    for message in run.get("alerts", ()):
        print(f"  message at {message['at']:.0f} s: {message['title']}")
    for number, line in enumerate(run.get("status", "").splitlines()):
        if number == 0 or re.match(r"(CRITICAL|WARNING) |NOTE +any one", line):
            print(f"  status of m{run['asked']} at {run['status_at']:.0f} s: {line[:190]}")


def counted(run):
    """Returns the requests to the healthy machines during the fault, except those that were open at the victim when it was killed."""
    def was_killed(record):
        return "+kill" in run["name"] and record["machine"] == run["victim"] and record["at"] + record["took"] >= run["seconds"]
    return [r for r in run["requests"] if 0 <= r["at"] < run["seconds"] and r["machine"] in run["healthy"] and not was_killed(r)]


def outcome(run):
    """Says if the run has met the aim that bench/README.md states, and otherwise why not."""
    misses = {"wrong bytes": any(r["status"] == "WRONG" for r in run["requests"]),
              "acknowledged objects were unreadable": run.get("unread") or set(run["read_back"]) - {"200", "refused"}}  # The victim may still be starting.
    if run["name"].startswith("overload"):
        misses[f"normal {seconds_text(run['normal'])}"] = run["normal"] is None or run["normal"] > OVERLOAD_GRACE
        misses[f"{run.get('excluded', 'unknown')} exclusions"] = run.get("excluded") != 0
    else:
        late = sum(r["at"] > GRACE and r["took"] > LATE for r in counted(run))
        misses["requests failed"] = any(r["status"] != "200" for r in counted(run))
        misses[f"{late} late after {GRACE} s"] = late
    return verdict(misses)


def verdict(misses):
    reasons = [reason for reason, applies in misses.items() if applies]
    return "**missed**: " + ", ".join(reasons) if reasons else "met"


def alerts(run):
    """Counts the alerts and the all-clears of a run, and says if they meet the aim that bench/README.md states."""
    if "alerts" not in run:
        return "not counted"
    fault = re.match(r"[\w-]+", run["name"])[0]
    cleared = sum(message["type"] == "resolved" for message in run["alerts"])
    raised = len(run["alerts"]) - cleared
    allowed = (0,) if fault in NO_ALERT else (1,) if fault in NEEDS_ALERT else (0, 1)
    misses = {"wrong number": raised not in allowed or cleared != raised,
              "cleared too early": any(message["type"] == "resolved" and message["at"] < run["held"] for message in run["alerts"]),
              "falsely critical": fault == "cut" and any(message["level"] == "critical" for message in run["alerts"])}
    return f"{raised}, {cleared}: {verdict(misses)}"


def cell(run):
    if not run:
        return "not run"
    records = counted(run)
    failed = sum(r["status"] != "200" for r in records)
    return f"{failed}, {sum(map(is_bad, records)) - failed} of {len(records):,}"


def saved_runs(folder, store):
    """Returns the newest run of each scenario of a store, by its fault and by the variant that only Ninebark has."""
    runs = {}
    for file in sorted(folder.glob(f"{store}/results/*/*.json")):
        run = json.loads(file.read_text())
        fault, _, role = run["name"].split("@")[0].partition(":")
        role = role or ("" if fault in ALL_HEALTHY else "leader")
        variant = ", ".join(filter(None, (role, run["split"] and "split index")))
        runs[fault, variant if store == "ninebark" else ""] = run
    return runs


def published(page):
    """Returns the lines of the published table, and the cells of MinIO and Garage by their fault."""
    lines = page.read_text().split(BEGIN)[1].split(END)[0].splitlines()
    rows = [[part.strip("` ") for part in line.split("|")[1:-1]] for line in lines if line.startswith("| `")]
    return lines, {row[0].removesuffix("+idle"): row[-2:] for row in rows}


def table(folder, page):
    """Another store keeps its published column unless it was measured again. It has no idle state, so its plain runs stand for those too."""
    old_lines, old_cells = published(page)
    own, minio, garage = (saved_runs(folder, store) for store in ("ninebark", "minio", "garage"))
    if not own:
        sys.exit(f"found no results in {folder}/ninebark/results; run some scenarios first")
    lines = []
    for name, runs in (("Ninebark", own), ("MinIO", minio), ("Garage", garage)):
        if runs:
            settings, loads = (sorted({run[field] for run in runs.values()}) for field in ("setting", "load_average"))
            lines.append(f"{name} was measured {' and '.join(settings)}, at load averages of {loads[0]:.0f} to {loads[-1]:.0f}.")
        else:
            lines += [line for line in old_lines if line.startswith(f"{name} was measured")]
    lines += ["", "| fault | victim | Ninebark | aim | alerts, all-clears | MinIO | Garage |", "|---|---|---|---|---|---|---|"]
    for fault, variant in sorted(own, key=lambda key: (list(FAULTS).index(key[0].split("+")[0]), key)):
        run, plain = own[fault, variant], fault.removesuffix("+idle")
        others = [cell(runs.get((fault, "")) or runs.get((plain, ""))) if runs else old for runs, old in zip((minio, garage), old_cells.get(plain, [cell(None)] * 2))]
        lines.append(f"| `{fault}` | {variant} | {cell(run)} | {outcome(run)} | {alerts(run)} | {' | '.join(others)} |")
    missing = [f"`{fault}`" for fault in FAULTS if all(fault != measured.split("+")[0] for measured, _ in own)]
    if missing:
        lines += ["", f"These faults were not run: {', '.join(missing)}."]
    return "\n".join(lines)


def replace_part(page, begin, text):
    before, rest = page.read_text().split(begin)
    page.write_text(f"{before}{begin}\n\n{text}\n\n{rest[rest.index(END):]}")
