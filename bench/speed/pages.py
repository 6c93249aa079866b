"""Turns the saved results into the tables of NUMBERS.md, README.md and SIZING.md. A result is that of one store in one row."""
import collections
import json
import pathlib
import re
from statistics import median

from ratios import Ratio
from reports import replace_part
from rows import CPU_AIMS, RATE_AIMS, ROWS
from servers import CURRENT, PEERS

BEGIN = "<!-- written by: bench/speed/run --publish -->"
ROOT = pathlib.Path(__file__).resolve().parents[2]
# The front page shows these rates, and the one in which Ninebark is worst against each peer.
FRONT_ROWS = ("put", "small-put", "cluster-put")
# Threads and locks count as global unless they are listed here, so a new kind lowers the ceiling until it is classified.
POOLS = re.compile(r"ForkJoinPool|.*-loop|long-response|C\d Compiler|GC Thread|G1 ")
# These threads work at fixed intervals, so their time does not grow with the requests.
TIMERS = re.compile(r"carrier-threads|JvmPauseMonitor|.*-clock|VM Periodic")
# Two cores cannot show what limits more than these.
MOST_CORES = 100
PRIVATE_LOCKS = re.compile(r"java\.|com\.sun\.|jdk\.|sun\.|io\.netty\.|.*\.(BodyQueue|OutgoingBody|ClientMemory\$Reservation)")
# A sample of perf belongs to the first part that matches its library or symbol. The JVM keeps its machine code for digests and CRCs
# in two blocks of stubs, and that for copies in a third.
PARTS = {"ciphers and digests": r"^lib(netty_tcnative|conscrypt|aws-crt)|StubRoutines \((compiler|initial)|Crc64",
         "the kernel": r"^\[kernel",
         "copies outside the kernel": r"StubRoutines \(final|__mem(move|cpy)",
         "the JVM and its collector": r"^libjvm",
         "other code": r""}


def read(folder):
    return {row: results for row in ROWS
            if (results := {file.name[len(row.name) + 1:-len(".json")]: json.loads(file.read_text()) for file in folder.glob(f"{row.name}.*.json")})}


def number(value):
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}" if rounded >= 10 else f"{value:.2f}"


def figures(results, store, name="value"):
    return [each[name] for each in results.get(store, {}).get("rounds", []) if name in each]


def middle(results, store, name="value"):
    return median(values) if (values := figures(results, store, name)) else None


def lead(results, other):
    return Ratio.of(figures(results, CURRENT), figures(results, other))


def work_ms(results, store):
    """Returns the CPU time of a request in each round, without that of the JVM's compilers, whose work ends."""
    return [each["cpu_ms"] * (1 - each.get("compiling", 0)) for each in results.get(store, {}).get("rounds", [])]


def cell(value, unit=""):
    return "–" if value is None else number(value) + unit


def cells(row, results, stores):
    return ["failed" if "failure" in results.get(store, {}) else cell(middle(results, store), row.unit) for store in stores]


def table(head, lines):
    return "\n".join(["| " + " | ".join(head) + " |", "|---" * len(head) + "|", *("| " + " | ".join(line) + " |" for line in lines)])


def title(store):
    return PEERS.get(store, "this release" if store == CURRENT else store)


def against(results, other):
    if not (ratio := lead(results, other)):
        return "–"
    words = ("**missed**", "undecided", "met") if other in PEERS else ("**slower**", "no clear difference", "faster")
    return f"{ratio}, {ratio.judge(RATE_AIMS.get(other, 1), *words)}"


def cpu_against(row, results, other):
    if not (ratio := Ratio.of(work_ms(results, CURRENT), work_ms(results, other))):
        return "–"
    if aim := CPU_AIMS.get((row.name, other)):
        return f"{ratio}, aim of at most {aim} {ratio.judge(aim, 'met', 'undecided', '**missed**')}"
    return str(ratio) if other in PEERS else f"{ratio}, {ratio.judge(1, 'less', 'no clear difference', '**more**')}"


def latency_line(row, results):
    def spread(name):
        values = figures(results, CURRENT, name)
        return f"{number(median(values))} ms ({number(min(values))} to {number(max(values))})" if values else "–"
    return [row.loaded.title, cell(middle(results, CURRENT, "rate"), "/s"), spread("quiet"), spread("value"), cell(middle(results, CURRENT, "scrub"), " MB/s")]


def messages(row, results):
    requests, packets = (number(middle(results, CURRENT, name)) for name in ("node_requests", "packets"))
    return f"In `{row.name}`, a request of a client caused {requests} requests to storage nodes, and {packets} packets between the machines."


def shares_line(row, samples):
    counts = collections.Counter()
    for count, thread, library, symbol in samples:
        if "CompilerThre" not in thread:
            counts[next(part for part, pattern in PARTS.items() if re.search(pattern, f"{library} {symbol}"))] += count
    shares = [100 * counts[part] / counts.total() for part in PARTS]
    return [row.title, *(f"{share:.0f} %" for share in (*shares[:2], sum(shares[:2]), *shares[2:])), f"{counts.total():,}"]


def verdict(row, value):
    """Round trips are estimates of whole numbers, so they are rounded."""
    aim = (f"at least {row.at_least}" if row.at_least else f"at most {row.at_most}") + row.unit
    if value is None:
        return aim
    is_met = value >= row.at_least if row.at_least else (value if row.unit else round(value)) <= row.at_most
    return aim + (", met" if is_met else ", **missed**")


def distinct(saved, field, store=None):
    return " and ".join(sorted({result[field] for results in saved.values() for name, result in results.items() if store in (None, name)}))


def setting(saved):
    return f"on {distinct(saved, 'date')}, on {distinct(saved, 'machine')} that clients and servers share"


def numbers(saved):
    if not saved:
        return "The speed of this release has not been measured yet."
    releases = sorted({store for results in saved.values() for store in results} - {CURRENT, *PEERS})
    stores = [*releases, CURRENT, *PEERS]
    clustered = [store for store in stores if store != "minio-plain"]
    notes = [f"- **{title(store)}**: {version}" for store in stores if (version := distinct(saved, "version", store))]
    for row, results in saved.items():
        notes += [f"- In `{row.name}`, \"{title(store)}\" {text}: `{result[field]}`" for store, result in results.items()
                  for field, text in (("retried", "needed a second attempt"), ("failure", "failed")) if field in result]
    rates = {row: results for row, results in saved.items() if row.is_rate}
    singles, clusters = ({row: results for row, results in rates.items() if row.setup == setup} for setup in ("single", "cluster"))
    return "\n\n".join([
        f"Measured {setting(saved)}. Figures are medians of rounds. Ratios have their 95 % confidence interval in brackets, and an aim inside that interval is undecided."
        " A dash means that a figure was not measured.",
        "\n".join(notes),
        *([method("One server", singles)] if singles else []), *([method("Three machines", clusters)] if clusters else []),
        table(["rate", *map(title, stores)], ([row.title, *cells(row, results, stores)] for row, results in rates.items())),
        table(["rate of this release against", *(f"{PEERS[peer]}; aim {aim}" for peer, aim in RATE_AIMS.items()), *releases],
              ([row.title, *(against(results, other) for other in (*RATE_AIMS, *releases))] for row, results in singles.items())),
        table(["CPU time of a request in ms, without compilers", *map(title, stores)],
              ([row.title, *(cell(median(times) if (times := work_ms(results, store)) else None) for store in stores)] for row, results in rates.items())),
        table(["CPU time of this release against", "MinIO", "Garage", *releases],
              ([row.title, *(cpu_against(row, results, other) for other in ("minio", "garage", *releases))] for row, results in clusters.items())),
        table(["bytes between the machines for each byte of an object", *map(title, clustered)],
              ([row.title, *(cell(middle(results, store, "traffic")) for store in clustered)] for row, results in clusters.items())),
        *(messages(row, results) for row, results in clusters.items() if figures(results, CURRENT, "packets")),
        table(["share of this release's CPU time, without compilers", *list(PARTS)[:2], "both", *list(PARTS)[2:], "samples"],
              (shares_line(row, samples) for row, results in rates.items() if (samples := results.get(CURRENT, {}).get("samples")))),
        table(["99th percentile of latency at half the highest rate, with the range of its rounds", "rate", "without a scrub", "during a scrub", "which read"],
              (latency_line(row, results) for row, results in saved.items() if row.loaded and not row.is_load)),
        table(["commands and distance", title(CURRENT), "aim"],
              ([row.title, *cells(row, results, [CURRENT]), verdict(row, middle(results, CURRENT))] for row, results in saved.items() if row.at_least or row.at_most))])


def span(values):
    return " to ".join(f"{value:g}" for value in sorted({min(values), max(values)}))


def method(subject, saved):
    every = [result for results in saved.values() for result in results.values()]
    rounds = span([len(result.get("rounds", [])) for result in every])
    seconds, warm = (span([float(result[field]) for result in every]) for field in ("seconds", "warm_seconds"))
    compiling = [share for results in saved.values() for share in figures(results, CURRENT, "compiling")]
    return (f"{subject} had {rounds} rounds of about {seconds} s, after Ninebark had been under load for {warm} s."
            + (f" The compilers of this release then still took {100 * median(compiling):.0f} % of its CPU time in a typical round." if compiling else ""))


def when_idle(title):
    """Returns the figures of Ninebark, MinIO and Garage in a row that bench/idle/run has published."""
    page = (ROOT / "bench/NUMBERS.md").read_text()
    head, line = (re.search(rf"^\| {first} \| (.*) \|$", page, re.M)[1].split(" | ") for first in ("when idle", f"server: {title}"))
    return [dict(zip(head, line)).get(column) or "–" for column in ("after", "MinIO", "Garage")]


# Of an erasure set of six or seven drives.
MINIO_DEFAULT_PARITY = 3


def planned(option):
    """Returns the space after parity, from the generated output of 'ninebark plan' for six drives of 8 TB."""
    plan = (ROOT / "deploy/docs/start/SIZING.md").read_text().split("$ ninebark plan --drives 6 --drive-size 8TB\n")[1]
    return re.search(rf"{re.escape(option)} .*?(\S+ TB)", plan).group(1)


def summary(saved, root=""):
    peers, space = ("minio", "garage"), planned("(default)")
    worst = [min((row for row in saved if row.is_rate and lead(saved[row], peer)), key=lambda row: lead(saved[row], peer).mean, default=None) for peer in peers]
    lines = [["space of six 8 TB drives, by default", space, f"{(6 - MINIO_DEFAULT_PARITY) * 8} TB", f"{6 * 8 // 3} TB"],
             ["one idle server: share of a core", *when_idle("share of a core")], ["one idle server: memory", *when_idle("resident memory")],
             *([row.title, *cells(row, results, (CURRENT, *peers))] for row, results in saved.items() if row.name in FRONT_ROWS or row in worst)]
    text = f"Ninebark then survives the failure of any three drives, and you can [choose more space]({root}deploy/docs/start/SIZING.md) instead of the third.\n"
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
            f"{float(f'{1000 / limit_ms:.2g}'):,.0f}/s with {total_ms / limit_ms:.0f} cores" if total_ms / limit_ms <= MOST_CORES else f"none up to {MOST_CORES} cores"]


def ceilings(saved):
    lines = [ceiling(row, results[CURRENT]) for row, results in saved.items() if row.is_load and row.setup != "cluster" and figures(results, CURRENT)]
    head = ["CPU time of a request in µs", "in all, without compiling", "in single threads", "in the busiest of them", "under the busiest lock", "calculated ceiling"]
    return f"{table(head, lines)}\n\nThe times were measured with HTTPS {setting(saved)}." if lines else ""


PAGES = {"bench/NUMBERS.md": numbers, "README.md": summary, "deploy/docs/start/COMPARISON.md": lambda saved: summary(saved, "../../../"),
         "deploy/docs/start/SIZING.md": ceilings}


def publish(saved):
    for page, part in PAGES.items():
        if text := part(saved):
            replace_part(ROOT / page, BEGIN, text)
