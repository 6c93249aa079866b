"""Turns the saved results into the tables of NUMBERS.md, README.md and SIZING.md. A result is that of one store in one row."""
import json
import re
from statistics import median

from rows import ROWS
from servers import BUILDS, DATA_SHARDS, PARITY_SHARDS

BEGIN = "<!-- written by: bench/speed/run --publish -->"
TITLES = {"before": "before", "after": "after", "minio": "MinIO", "minio-ec": "MinIO with parity and encryption", "garage": "Garage"}
MIN_ROUNDS, MAX_SPREAD = 3, 0.2
# Threads and locks count as global unless they are listed here, so a new kind lowers the ceiling until it is classified.
POOLS = re.compile(r"ForkJoinPool|.*-loop|long-response|md5-|C\d Compiler|GC Thread|G1 ")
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


def ratios(row, results, build, rival):
    """Divides the rates of the same round if the stores took turns, and otherwise each rate by each."""
    own, other = figures(results, build), figures(results, rival)
    if own and other and row.setup != "cluster" and results[build]["run"] == results[rival]["run"]:
        return [a / b for a, b in zip(own, other)]
    return [a / b for a in own for b in other]


def spread(values, unit=""):
    if not values:
        return "–"
    is_rough = len(values) < MIN_ROUNDS or max(values) - min(values) > MAX_SPREAD * median(values)
    return f"{number(median(values))}{unit} ({number(min(values))} to {number(max(values))})" + " †" * is_rough


def table(head, lines):
    return "\n".join(["| " + " | ".join(head) + " |", "|---" * len(head) + "|", *("| " + " | ".join(line) + " |" for line in lines)])


def verdict(row, values):
    """Round trips are estimates of whole numbers, so they are rounded."""
    met = {value >= row.at_least if row.at_least else (value if row.unit else round(value)) <= row.at_most for value in values}
    return "not measured" if not met else "met" if all(met) else "met in some rounds" if any(met) else "**missed**"


def aims(saved):
    lines = []
    for row in (row for row in ROWS if row.at_least or row.at_most):
        results = saved.get(row, {})
        for rival in row.rivals or [None]:
            unit = " times" if rival else row.unit
            values = {build: ratios(row, results, build, rival) if rival else figures(results, build) for build in BUILDS}
            remarks = {build: "".join(set(figures(results, build, "remark"))) for build in BUILDS}
            outcome = "**failed**" if "failure" in results.get("after", {}) else verdict(row, [] if remarks["after"] else values["after"])
            lines.append([row.title + (f", against {TITLES[rival]}" if rival else ""), *("; ".join(filter(None, (spread(values[b], unit), remarks[b]))) for b in BUILDS),
                          f"at least {row.at_least:.1f}{unit}" if row.at_least else f"at most {row.at_most}{unit}", outcome])
    return table(["", *BUILDS, "aim", "result"], lines)


def detail(row, results, store):
    def middle(name):
        return number(median(figures(results, store, name)))
    if "failure" in results.get(store, {}):
        return "failed"
    if figures(results, store, "far"):
        return f"{middle('far')} against {middle('near')} MB/s; {middle('traffic')} bytes between machines for each byte"
    if figures(results, store, "far_ms"):
        return f"{middle('far_ms')} against {middle('near_ms')} ms"
    return spread(figures(results, store), row.unit)


def cpu(results, store):
    compiling = median(figures(results, store, "compiling") or [0])
    return spread(figures(results, store, "cpu_ms")) + f"; {compiling * 100:.0f} % compiling" * (compiling > 0)


def distinct(saved, field, stores=TITLES):
    return "; and ".join(sorted({results[store][field] for results in saved.values() for store in stores if store in results}))


def numbers(saved):
    notes = [f"- **{TITLES[store]}**: {version}" + f", on {DATA_SHARDS + PARITY_SHARDS} folders with {PARITY_SHARDS} parities" * (store == "minio-ec")
             for store in TITLES if (version := distinct(saved, "version", [store]))]
    for row, results in saved.items():
        notes += [f"- In `{row.name}`, \"{TITLES[store]}\" {text}: `{result[field]}`" for store, result in results.items()
                  for field, text in (("retried", "needed a second attempt"), ("failure", "failed")) if field in result]
    if mixed := [f"`{row.name}`" for row, results in saved.items() if len({result["run"] for result in results.values()}) > 1]:
        notes.append(f"- The stores were measured in different runs for {', '.join(mixed)}.")
    return "\n\n".join([
        f"Measured {distinct(saved, 'setting')}.\nFigures are medians, with the lowest and the highest round."
        f" † marks a rough figure: its range is wider than {MAX_SPREAD * 100:.0f} % of its median, or it had fewer than {MIN_ROUNDS} rounds.",
        "\n".join(notes), aims(saved),
        table(["measured", *TITLES.values()], ([row.title, *(detail(row, results, store) for store in TITLES)] for row, results in saved.items())),
        table(["CPU time per request in ms", *TITLES.values()],
              ([row.title, *(cpu(results, store) for store in TITLES)] for row, results in saved.items() if any(figures(results, store, "cpu_ms") for store in results)))])


def summary(saved):
    rivals = ("minio", "minio-ec")
    lines = [[row.title, *(spread(ratios(row, results, "after", rival), " times") for rival in rivals)] for row, results in saved.items() if row.rivals == ["minio"]]
    return (table(["Ninebark's rate against", "MinIO on one folder", TITLES["minio-ec"]], lines)
            + f"\n\nMeasured {distinct(saved, 'setting', ['after'])}. The servers had only just started. The lowest and the highest round are in brackets, and † marks a wide range.")


def ceiling(row, result):
    """A thread or a lock that each request needs for t seconds lets at most 1/t requests pass in a second."""
    rounds = result["rounds"]
    singles = [[(share * each["cpu_ms"], name) for name, share in each["threads"] if not POOLS.match(name) and not TIMERS.match(name)] for each in rounds]
    thread_ms, thread = sorted(map(max, singles))[len(singles) // 2]
    total_ms = median(each["cpu_ms"] * (1 - each["compiling"]) for each in rounds)
    lock_ms, lock = max(((share * total_ms, owner) for owner, share in result.get("locks", {}).items() if not PRIVATE_LOCKS.match(owner)), default=(0, ""))
    limit_ms = max(thread_ms, lock_ms)
    thread = re.sub(r"disk-.*", "a disk", re.sub(r".*@group.*", "Ratis", thread))
    return [row.title, number(total_ms * 1000), number(median(sum(ms for ms, _ in each) for each in singles) * 1000), f"{number(thread_ms * 1000)} ({thread})",
            f"{number(lock_ms * 1000)} (`{lock.split('.')[-1]}`)" if lock else "in no sample" if result.get("locks") else "not measured",
            f"{float(f'{1000 / limit_ms:.2g}'):,.0f}/s with {total_ms / limit_ms:.0f} cores"]


def ceilings(saved):
    lines = [ceiling(row, results["after"]) for row, results in saved.items() if row.is_load and row.setup != "cluster" and figures(results, "after")]
    return (table(["CPU time of a request in µs", "in all, without compiling", "in single threads", "in the busiest of them", "under the busiest lock", "calculated ceiling"], lines)
            + f"\n\nThe times were measured {distinct(saved, 'setting', ['after'])}.")


PAGES = {"bench/NUMBERS.md": numbers, "README.md": summary, "deploy/docs/start/COMPARISON.md": summary, "deploy/docs/start/SIZING.md": ceilings}
