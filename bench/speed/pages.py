"""Turns the saved results into the tables of NUMBERS.md, README.md and SIZING.md. A result is that of one store in one row."""
import json
import pathlib
import re
from statistics import median

from reports import replace_part
from rows import ROWS
from servers import BUILDS

BEGIN = "<!-- written by: bench/speed/run --publish -->"
ROOT = pathlib.Path(__file__).resolve().parents[2]
TITLES = {"before": "before", "after": "after", "minio": "MinIO", "minio-plain": "MinIO on one folder", "garage": "Garage"}
# The aims for each warm rate against MinIO's, and for each cold rate against the warm one.
WARM_AIM, COLD_AIM = 1.2, 0.7
# The front page shows these rates, and the one in which Ninebark is worst against each peer.
FRONT_ROWS = ("put", "small-put", "cluster-put")
# Threads and locks count as global unless they are listed here, so a new kind lowers the ceiling until it is classified.
POOLS = re.compile(r"ForkJoinPool|.*-loop|long-response|C\d Compiler|GC Thread|G1 ")
# These threads work at fixed intervals, so their time does not grow with the requests.
TIMERS = re.compile(r"carrier-threads|JvmPauseMonitor|.*-clock|VM Periodic")
PRIVATE_LOCKS = re.compile(r"java\.|com\.sun\.|jdk\.|sun\.|io\.netty\.|.*\.(BodyQueue|OutgoingBody|ClientMemory\$Reservation)")


def read(folder):
    return {row: results for row in ROWS
            if (results := {store: json.loads(file.read_text()) for store in row.stores if (file := folder / f"{row.name}.{store}.json").exists()})}


def number(value):
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}" if rounded >= 10 else f"{value:.2f}"


def figures(results, store, name="value"):
    return [each[name] for each in results.get(store, {}).get("rounds", []) if name in each]


def middle(results, store, name="value"):
    return median(values) if (values := figures(results, store, name)) else None


def ratio(value, other):
    return None if value is None or not other else value / other


def lead(results, peer):
    return ratio(middle(results, "after"), middle(results, peer))


def cell(value, unit=""):
    return "–" if value is None else number(value) + unit


def cells(row, results, stores):
    return ["failed" if "failure" in results.get(store, {}) else cell(middle(results, store), row.unit) for store in stores]


def table(head, lines):
    return "\n".join(["| " + " | ".join(head) + " |", "|---" * len(head) + "|", *("| " + " | ".join(line) + " |" for line in lines)])


def against(value, aim):
    return "–" if value is None else f"{value:.2f}, " + ("met" if value >= aim else "**missed**")


def cold_line(row, results):
    before, after = (results.get(build, {}).get("cold") for build in BUILDS)
    return [row.title, cell(before, row.unit), cell(after, row.unit), cell(ratio(after, middle(results, "minio"))),
            cell(ratio(before, middle(results, "before"))), against(ratio(after, middle(results, "after")), COLD_AIM)]


def verdict(row, value):
    """Round trips are estimates of whole numbers, so they are rounded."""
    aim = (f"at least {row.at_least}" if row.at_least else f"at most {row.at_most}") + row.unit
    if value is None:
        return aim
    is_met = value >= row.at_least if row.at_least else (value if row.unit else round(value)) <= row.at_most
    return aim + (", met" if is_met else ", **missed**")


def distinct(saved, field, stores=TITLES):
    return " and ".join(sorted({results[store][field] for results in saved.values() for store in stores if store in results}))


def setting(saved):
    return f"on {distinct(saved, 'date')}, on {distinct(saved, 'machine')} that clients and servers share"


def numbers(saved):
    if not saved:
        return "The speed of this release has not been measured yet."
    notes = [f"- **{TITLES[store]}**: {version}" for store in TITLES if (version := distinct(saved, "version", [store]))]
    for row, results in saved.items():
        notes += [f"- In `{row.name}`, \"{TITLES[store]}\" {text}: `{result[field]}`" for store, result in results.items()
                  for field, text in (("retried", "needed a second attempt"), ("failure", "failed")) if field in result]
    rates, singles = [(row, results) for row, results in saved.items() if row.is_rate], list(TITLES)[:4]
    ranges = [100 * (max(values) - min(values)) / median(values) for _, results in rates for store in results if len(values := figures(results, store)) > 1]
    noise = f" The rounds of a rate typically differed by {median(ranges):.0f} %, and at most by {max(ranges):.0f} %." if ranges else ""
    return "\n\n".join([
        f"Measured {setting(saved)}. Warm figures are medians of {distinct(saved, 'method')}.{noise} A dash means that a figure was not measured.",
        "\n".join(notes),
        table([f"warm, after {distinct(saved, 'warm_seconds')} s of load", *TITLES.values(), f"after against MinIO; aim {WARM_AIM}"],
              ([row.title, *cells(row, results, TITLES), against(lead(results, "minio"), WARM_AIM)] for row, results in rates)),
        table([f"cold, in the first {distinct(saved, 'cold_seconds')} s", *BUILDS, "after against MinIO", "share of the warm rate, before", f"after; aim {COLD_AIM}"],
              (cold_line(row, results) for row, results in rates if row.is_load)),
        table(["CPU time of a warm request in ms", *TITLES.values()],
              ([row.title, *(cell(middle(results, store, "cpu_ms")) for store in TITLES)] for row, results in rates)),
        table(["start and distance", *(TITLES[store] for store in singles), "aim"],
              ([row.title, *cells(row, results, singles), verdict(row, middle(results, "after"))] for row, results in saved.items() if not row.is_rate))])


def at_rest(title):
    """Returns the figures of Ninebark, MinIO and Garage in a row that bench/rest/run has published."""
    page = (ROOT / "bench/NUMBERS.md").read_text()
    head, line = (re.search(rf"^\| {first} \| (.*) \|$", page, re.M)[1].split(" | ") for first in ("at rest", f"server: {title}"))
    return [dict(zip(head, line)).get(column) or "–" for column in ("after", "MinIO", "Garage")]


def planned(option):
    """Returns the space after parity, and the space to plan with, from the generated output of 'ninebark plan' for six drives of 8 TB."""
    plan = (ROOT / "deploy/docs/start/SIZING.md").read_text().split("$ ninebark plan --drives 6 --drive-size 8TB\n")[1]
    return re.search(rf"{re.escape(option)} .*?(\S+ TB) +(\S+ TB)", plan).groups()


def summary(saved, root=""):
    peers, (space, advised), (default, default_advised) = ("minio", "garage"), planned("--parity 2"), planned("(default)")
    worst = [min((row for row in saved if row.is_rate and lead(saved[row], peer)), key=lambda row: lead(saved[row], peer), default=None) for peer in peers]
    lines = [["space of six 8 TB drives, if any two may fail", space, f"{(6 - 2) * 8} TB", f"{6 * 8 // 3} TB"],
             ["one server at rest: share of a core", *at_rest("share of a core")], ["one server at rest: memory", *at_rest("resident memory")],
             *([row.title, *cells(row, results, ("after", *peers))] for row, results in saved.items() if row.name in FRONT_ROWS or row in worst)]
    text = (f"The first row needs `--parity 2`. By default, Ninebark survives the failure of three of these drives, and leaves {default}.\n"
            f"Because it needs room to work and keeps deleted data for a while, plan to fill {advised} of the {space}, or {default_advised} of the {default}.\n")
    if saved:
        text += (f"\nThe rates were measured {setting(saved)}, so the three machines are simulated on one host. MinIO has the same parity and encryption as Ninebark, and Garage keeps three unencrypted copies.\n"
                 "The table includes Ninebark's worst result against each of them. A dash means that a rate was not measured.\n")
    return f"{table(['', 'Ninebark', 'MinIO', 'Garage'], lines)}\n\n{text}[All figures and the method]({root}bench/NUMBERS.md) have a page of their own."


def ceiling(row, result):
    """A thread or a lock that each request needs for t seconds lets at most 1/t requests pass in a second."""
    rounds = result["rounds"]
    singles = [[(share * each["cpu_ms"], name) for name, share in each["threads"] if not POOLS.match(name) and not TIMERS.match(name)] for each in rounds]
    thread_ms, thread = sorted(max(each, default=(0, "")) for each in singles)[len(singles) // 2]
    total_ms = median(each["cpu_ms"] * (1 - each["compiling"]) for each in rounds)
    lock_ms, lock = max(((share * total_ms, owner) for owner, share in result.get("locks", {}).items() if not PRIVATE_LOCKS.match(owner)), default=(0, ""))
    limit_ms = max(thread_ms, lock_ms, 1e-6)
    thread = re.sub(r"disk-.*", "a disk", re.sub(r".*@group.*", "Ratis", thread))
    return [row.title, number(total_ms * 1000), number(median(sum(ms for ms, _ in each) for each in singles) * 1000), f"{number(thread_ms * 1000)} ({thread})",
            f"{number(lock_ms * 1000)} (`{lock.split('.')[-1]}`)" if lock else "in no sample" if result.get("locks") else "not measured",
            f"{float(f'{1000 / limit_ms:.2g}'):,.0f}/s with {total_ms / limit_ms:.0f} cores"]


def ceilings(saved):
    lines = [ceiling(row, results["after"]) for row, results in saved.items() if row.is_load and row.setup != "cluster" and figures(results, "after")]
    head = ["CPU time of a request in µs", "in all, without compiling", "in single threads", "in the busiest of them", "under the busiest lock", "calculated ceiling"]
    return f"{table(head, lines)}\n\nThe times were measured with HTTPS {setting(saved)}." if lines else ""


PAGES = {"bench/NUMBERS.md": numbers, "README.md": summary, "deploy/docs/start/COMPARISON.md": lambda saved: summary(saved, "../../../"),
         "deploy/docs/start/SIZING.md": ceilings}


def publish(saved):
    for page, part in PAGES.items():
        if text := part(saved):
            replace_part(ROOT / page, BEGIN, text)
