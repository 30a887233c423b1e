"""What ./dev bench prints: medians with their range over the rounds, and ratios taken within a round."""

import json
import statistics
from collections.abc import Iterable, Iterator
from typing import TextIO

from peerlib import Result

# Other systems' words for the same operation.
THEIR_WORDS = {"commit": "put", "read": "get"}

# A single client's durable commit may take so many times the floor's.
COMMIT_RATIO_MAX = 2.0

# The floor is measured just before these, with as many clients.
WITH_FLOOR = (("commit", 1), ("commit", 256), ("lock", 64))

# The names of two builds of this project, and how much more CPU per operation the first may take.
THIS, THAT = "this build", "the other"
CPU_RATIO_MAX = 1.05
# The workload `lock` with a connection for each client. Most of its cost is the event loop's.
OWN_CONNECTIONS = "lock-own"
OWN_CONNECTIONS_CPU_RATIO_MAX = 1.10

# A figure's place: (system, workload, clients, key).
Place = tuple[str, str, int, str]


def number_text(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def spread(values: list[float]) -> str:
    if not values:
        return ""
    median = number_text(statistics.median(values))
    if len(values) == 1:
        return median
    return f"{median} ({number_text(min(values))}..{number_text(max(values))})"


def row(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def print_head(*cells: str) -> None:
    print("\n" + row(cells) + "\n" + "|---" * len(cells) + "|")


def write_line(out: TextIO | None, **result: object) -> None:
    if out:
        print(json.dumps(result), file=out, flush=True)


def with_costs(result: Result) -> Result:
    """CPU time in microseconds per operation, of the servers and of the clients."""
    ops = result.get("ops")
    costs = {}
    for whose in ("server", "client"):
        if ops and f"{whose}_cpu_s" in result:
            costs[f"{whose}_cpu_us"] = 1e6 * result[f"{whose}_cpu_s"] / ops
    return {**result, **costs}


def by_round(results: list[Result], place: Place) -> dict[int, float]:
    *names, key = place
    return {result["round"]: result[key] for result in map(with_costs, results)
            if [result["system"], result["workload"], result["c"]] == names and result.get(key)}


def ratios(results: list[Result], above: Place, below: Place) -> list[float]:
    """Per round, one figure over the other."""
    numerators, denominators = by_round(results, above), by_round(results, below)
    return [numerators[n] / denominators[n] for n in sorted(numerators) if n in denominators]


def measured(results: list[Result]) -> list[tuple[str, str, int]]:
    """Each (system, workload, clients) once, in order."""
    return list(dict.fromkeys(
        (result["system"], result["workload"], result["c"]) for result in results))


# ---- beside other systems -----------------------------------------------------------------------

def print_figures(results: list[Result]) -> None:
    print_head("system", "workload", "clients", "operations/s", "p50 us", "p99 us",
               "servers' CPU us per operation", "system calls per operation", "RSS MB", "share min/max")
    for system, workload, clients in measured(results):
        def of(key: str) -> list[float]:
            return list(by_round(results, (system, workload, clients, key)).values())
        cells = [system, workload, str(clients)]
        cells += [spread(of(key)) for key in
                  ("ops_per_s", "p50_us", "p99_us", "server_cpu_us", "calls_per_op")]
        last = [result for result in results if "ops" in result and
                (result["system"], result["workload"], result["c"]) == (system, workload, clients)][-1]
        cells.append("/".join(f"{value:.0f}" for value in last.get("rss_mb", [])))
        is_shared = clients > 1 and last.get("client_max")
        cells.append(f"{last['client_min'] / last['client_max']:.2f}" if is_shared else "")
        print(row(cells))


def comparisons() -> Iterator[tuple[str, Place, Place, str]]:
    """(what, above, below, what is aimed at)."""
    def ours(workload: str, clients: int, key: str) -> Place:
        return ("quorate", workload, clients, key)

    for log, name, aim in (("append", "growing", ""),
                           ("preallocated", "preallocated", f"<= 1.2; fails above {COMMIT_RATIO_MAX:g}")):
        yield (f"one client's commit p50 / floor, {name} file", ours("commit", 1, "p50_us"),
               ("floor", f"commit3_{log}", 1, "p50_us"), aim)
    aims = {("etcd", "commit"): ">= 25", ("etcd", "lock"): ">= 6", ("etcd", "contend"): ">= 10",
            ("redis", "lock"): ">= 2", ("redis", "contend"): ">= 1"}
    for system in ("etcd", "zookeeper", "redis"):
        for workload, clients, name in (("commit", 256, "commits/s"), ("lock", 64, "lock cycles/s"),
                                        ("lock", 256, "lock cycles/s"), ("contend", 8, "hand-offs/s"),
                                        ("read", 64, "reads/s")):
            place = (system, THEIR_WORDS.get(workload, workload), clients, "ops_per_s")
            yield (f"{name}, {clients} clients: ours / {system}", ours(workload, clients, "ops_per_s"),
                   place, aims.get((system, workload), ""))


def print_ratios(results: list[Result]) -> None:
    print_head("per round", "median (least..most)", "aim")
    for what, above, below, aim in comparisons():
        if values := ratios(results, above, below):
            print(row((what, spread(values), aim)))
    for clients in (64, 256):
        if values := floor_over_redis(results, clients):
            print(row((f"lock cycles/s, {clients} clients: floor / redis", spread(values), "")))


def floor_over_redis(results: list[Result], clients: int) -> list[float]:
    """The floor only sends, receives and syncs, with all clients in step. A cycle is two commits."""
    return [ratio / 2 for ratio in ratios(results, ("floor", "commit3_preallocated", clients, "ops_per_s"),
                                          ("redis", "lock", clients, "ops_per_s"))]


def passes_gate(results: list[Result]) -> bool:
    values = ratios(results, ("quorate", "commit", 1, "p50_us"),
                    ("floor", "commit3_preallocated", 1, "p50_us"))
    return statistics.median(values) <= COMMIT_RATIO_MAX


# ---- two builds ---------------------------------------------------------------------------------

def print_builds(results: list[Result]) -> None:
    print_head("workload", "clients", "figure", THIS, THAT, "ratio per round")
    for system, workload, clients in measured(results):
        if system != THIS:
            continue
        for name, key in (("operations/s", "ops_per_s"), ("p50 us", "p50_us"),
                          ("servers' CPU us per operation", "server_cpu_us"),
                          ("clients' CPU us per operation", "client_cpu_us"),
                          ("servers' system calls per operation", "calls_per_op")):
            places = [(build, workload, clients, key) for build in (THIS, THAT)]
            cells = [spread(list(by_round(results, place).values())) for place in places]
            if all(cells):
                print(row((workload, str(clients), name, *cells, spread(ratios(results, *places)))))


def takes_no_more_cpu(results: list[Result]) -> bool:
    return all(
        statistics.median(ratios(results, (THIS, workload, clients, "server_cpu_us"),
                                 (THAT, workload, clients, "server_cpu_us")))
        <= (OWN_CONNECTIONS_CPU_RATIO_MAX if workload == OWN_CONNECTIONS else CPU_RATIO_MAX)
        for system, workload, clients in measured(results) if system == THIS)
