"""The tables and sentences that bench/headline writes into the manual."""
import statistics
import sys
import textwrap

import tables
from peerlib import Result
from stored import ETCD, GROUPS_PARTS, HOST, LIBRARIES, OTHER_LIBRARIES, ZOOKEEPER, Part, Parts, cycles

MAIN_LOADS = [("commit", 1), ("commit", 256)]
# These parts compare Quorate with nothing, so each group of them may have a setting of its own.
FAILOVER_PARTS, NETWORK_PARTS = ("failover", "members"), ("networks",)
# The labels of lockbench's changes of members.
CHANGES = {"add": "add a server", "replace": "replace a running server",
           "remove-follower": "remove a follower", "remove-leader": "remove the leader",
           "wipe-leader": "replace the leader's lost disk, while another of five servers is down",
           "hand-over": "move the lead with `lockctl leader`",
           "stop-leader": "stop the leader with SIGTERM, and start it again"}
# The labels of bench/networks: its rows, its clients, and its other figures.
NETWORKS = {"frozen": "the leader is frozen", "black-holed": "the leader is black-holed",
            "hidden": "clients cannot reach the leader", "one-way": "the leader cannot reach one follower",
            "narrow": "links of 16 Mbit/s, twice that offered",
            "restart": "a voter 200 ms away restarts under 4 MB/s",
            "far": "all are 200 ms apart, 8 MB/s offered",
            "snapshot": "a voter needs a snapshot with 30 MB of values"}
CLIENTS = {"native": "native clients", "queue": "a lock's queue", "door": "a follower's door",
           "client": "a `Service`'s clients"}
NETWORK_FIGURES = {"link_share": "share of a link committed", "jobs_ended": "jobs ended, of 4",
                   "sessions_lost": "sessions lost", "caught_up_s": "seconds until it has caught up",
                   "mb_per_s": "MB/s committed", "near_s": "seconds at 20 ms", "far_s": "seconds at 200 ms",
                   "snapshot_mb": "MB of the snapshot, with the keys' history"}
LOSSES = ("jobs_ended", "sessions_lost")


def median(values: list[float]) -> str:
    return tables.number_text(statistics.median(values))


def paragraph(text: str) -> str:
    return textwrap.fill(text, 120, break_on_hyphens=False) + "\n"


def table(head: list[str], rows: list[list[str]]) -> str:
    return "\n".join([tables.row(head), "|---" * len(head) + "|", *map(tables.row, rows)]) + "\n"


def common_setting(parts: Parts) -> str:
    settings = {part.setting for part in parts.values()}
    if len(settings) > 1:
        sys.exit("the parts differ in release, build or machine:\n"
                 + "\n".join(f"  {name}: {', '.join(part.setting)}" for name, part in parts.items()))
    release, build, machine = settings.pop()
    return (f"the {'default' if build == 'release' else build} build of {release}, "
            f"with all servers and clients on {machine}")


def main_setting(parts: Parts) -> str:
    apart = FAILOVER_PARTS + NETWORK_PARTS + GROUPS_PARTS
    return common_setting({name: parts[name] for name in parts if name not in apart})


def setting(parts: Parts) -> str:
    return paragraph(f"The figures are medians of {main_setting(parts)}.")


def own_setting(parts: Parts, names: tuple[str, ...]) -> str:
    """Empty if those parts have the setting that the top of the page names."""
    own = common_setting({name: parts[name] for name in names})
    return "" if own == main_setting(parts) else "\n" + paragraph(f"This section's figures are of {own}.")


def library_label(part: Part, library: str, loads: list[tuple[str, int]]) -> str:
    errors = sum(each.get("errors", 0) for each in part.results
                 if each["system"] == library and (each["workload"], each["c"]) in loads)
    version = f" {part.peer_version}" if library == "libraft" else ""
    return LIBRARIES[library] + version + (f" ({errors:,} calls failed)" if errors else "")


def all_loads(part: Part) -> list[tuple[str, int]]:
    """A table beside a plot shows only some loads, but names the failed calls of all that are plotted."""
    return [(workload, count) for _, workload, count in tables.measured(part.results)]


def libraries_table(part: Part) -> str:
    rows = [[library_label(part, name, all_loads(part)),
             *(tables.spread(part.values(name, "commit", count, "per_s")) for count in (1, 256)),
             part.ratio(("Service", name), "commit", 256, "per_s"),
             tables.spread([each / 1000 for each in part.values(name, "commit", 256, "max_us")]),
             median(part.values(name, "commit", 256, "cpu_us"))] for name in LIBRARIES]
    return table(["library", "commits/s, 1 in flight", "256 in flight", "`Service` over it",
                  "slowest call, ms", "CPU us"], rows)


def loads_table(part: Part, only: str | None = None) -> str:
    """The loads with their costs, or `only` that workload."""
    rows = [[workload, f"{count:,}",
             library_label(part, name, all_loads(part) if only else [(workload, count)]),
             tables.spread(part.values(name, workload, count, "per_s")),
             part.ratio(("Service", name), workload, count, "per_s"),
             median([each / 1000 for each in part.values(name, workload, count, "max_us")]),
             *(median(part.values(name, workload, count, key)) for key in ("cpu_us", "written", "peak_mib"))]
            for name, workload, count in tables.measured(part.results) if only in (None, workload)]
    return table(["load", "in flight", "library", "operations/s", "`Service` over it", "slowest call, ms",
                  "CPU us", "bytes written", "peak MiB"], rows)


def factor(part: Part, systems: tuple[str, str], workload: str) -> str:
    """The first system's commits over the second's, in a part with one number of calls in flight."""
    ours, theirs = (part.values(system, workload, part.results[0]["c"], "per_s") for system in systems)
    return f"{statistics.median(above / below for above, below in zip(ours, theirs)):.2f}"


def with_largest_calls(part: Part) -> Result:
    return max(part.results, key=lambda each: int(each["bytes"]))


def largest_calls_text(part: Part) -> str:
    largest = with_largest_calls(part)
    bare, once = (factor(part, systems, largest["workload"])
                  for systems in (("Node", "libraft"), ("Service", "dragonboat-sessions")))
    return (f"With calls of {largest['bytes'] // 1024} KiB, `Node` makes {bare} times the commits of "
            f"libraft, and `Service` {once} times those of dragonboat with sessions.")


def groups_text(*parts: Part) -> str:
    factors = {f"{int(workload.split()[0]):,}": factor(part, (HOST, "dragonboat"), workload)
               for part in parts for _, workload, _ in tables.measured(part.results)}
    counts, times = (" and ".join(", ".join(words).rsplit(", ", 1)) for words in (factors, factors.values()))
    return f"With {counts} groups, Quorate makes {times} times the commits of dragonboat."


def groups_table(*parts: Part) -> str:
    rows = [[workload.removesuffix(" groups"), system,
             *(median(part.values(system, workload, calls, key))
               for key in ("threads", "memory_mib", "cpu_percent")),
             *(tables.spread(part.values(system, workload, calls, key)) for key in ("per_s", "outage_s")),
             *(median(part.values(system, workload, calls, key)) for key in ("cpu_us", "switches"))]
            for part in parts for system, workload, calls in tables.measured(part.results)]
    return table(["groups", "system", "an idle host: threads", "MiB", "% of a core", "commits/s",
                  "slowest call at the kill, s", "a commit: CPU us", "context switches"], rows)


def trouble_table(*parts: Part) -> str:
    keys = ("usual_s", "beside_slow_s", "slow_elections", "starved_s", "starved_elections")
    rows = [[workload.removesuffix(" groups"),
             *(tables.spread(part.values(system, workload, calls, key)) for key in keys)]
            for part in parts for system, workload, calls in tables.measured(part.results)
            if any(keys[0] in each for each in part.results
                   if (each["system"], each["workload"]) == (system, workload))]
    return table(["groups", "slowest call, s", "beside three calls of 3 s", "elections", "on one core",
                  "elections"], rows)


def recovery_table(part: Part) -> str:
    events = {"kill_s": "all groups answer again after an idle host is killed",
              "freeze_s": "all groups answer again after an idle host is frozen",
              "outage_s": "all groups answer again after a host is killed under load",
              "catch_up_s": "the killed host has started and caught up"}
    line = part.line("system", HOST)
    return table(["until", "seconds"], [[label, median(part.values(HOST, line["workload"], line["c"], key))]
                                        for key, label in events.items()])


def failover_table(parts: Parts) -> str:
    def next_grants(fault: str) -> list[float]:
        return [1000 * each for each in parts["failover"].line("workload", fault)["next_grant_s"]]

    elections = parts["members"].line("workload", "members")["election_ms"]
    rows = [("killed", "a client gets the next lock", next_grants("kill-leader")),
            ("frozen", "the other servers commit again", elections)]
    return table(["the leader is", "until", "faults", "ms"],
                 [[fault, end, str(len(times)), tables.spread(times)] for fault, end, times in rows])


def spread_or_never(values: list[float | None]) -> str:
    """None is a time that had not ended when its run did."""
    ended = [each for each in values if each is not None]
    never = f"never in {len(values) - len(ended)} of {len(values)} runs" if None in values else ""
    return "; ".join(filter(None, [tables.spread(ended), never]))


def gap_cells(runs: list[Result], client: str) -> list[str]:
    gaps = [each[f"{client}_gap_s"] for each in runs]
    elections = [each["election_s"] for each in runs if "election_s" in each]
    beyond = [gap - election for gap, election in zip(gaps, elections) if None not in (gap, election)]
    return [spread_or_never(gaps), spread_or_never(elections), tables.spread(beyond)]


def networks_tables(results: list[Result]) -> str:
    trials: dict[tuple[str, str], list[Result]] = {}
    for result in results:
        trials.setdefault((NETWORKS[result["workload"]], result["system"]), []).append(result)
    gaps = [[network, label, *gap_cells(runs, client)] for (network, _), runs in trials.items()
            for client, label in CLIENTS.items() if f"{client}_gap_s" in runs[0]]
    others = [[network, system, label, spread_or_never([each[key] for each in runs])]
              for (network, system), runs in trials.items()
              for key, label in NETWORK_FIGURES.items()
              if key in runs[0] and (key not in LOSSES or any(each[key] for each in runs))]
    both = [(["network", "clients", "longest gap, s", "election, s", "gap minus election, s"], gaps),
            (["network", "system", "figure", "result"], others)]
    texts = [table(head, rows) for head, rows in both if rows]
    counts = [each[key] for each in results for key in LOSSES if key in each]
    if counts and not any(counts):
        texts.append(paragraph("No job ended and no session was lost in the trials that count them."))
    return "\n".join(texts)


def members_table(part: Part) -> str:
    line = part.line("workload", "members")
    rows = [[CHANGES[name], str(change["count"]),
             *("{:,.0f} (at most {:,.0f})".format(*change[key]) for key in ("took_ms", "wait_ms"))]
            for name, change in line["by_change"].items()]
    return table(["change", "runs", "takes, ms", "slowest call meanwhile, ms"], rows) + "\n" + paragraph(
        f"In a second without a change, the slowest call takes {line['calm_wait_max_ms']:.0f} ms.")


def locks_table(parts: Parts) -> str:
    rows = []
    for pair in (ETCD, ZOOKEEPER):
        part = parts[pair.part]
        for label, load in (("cycles/s, 64", ("lock", 64)), ("hand-offs/s, 8", ("contend", 8))):
            rows.append([f"{pair.name} {part.peer_version}", label,
                         *(tables.spread(part.values(system, *load)) for system in (pair.theirs, pair.ours)),
                         part.ratio((pair.ours, pair.theirs), *load)])
    return (table(["system", "load, clients", "that system", "Quorate", "Quorate over it"], rows)
            + "\n![Lock cycles a second, as in the tables](headline.svg)\n")


def doors_table(part: Part) -> str:
    def cells(system: str, count: int) -> list[str]:
        return [tables.spread(part.values(system, "lock", count)),
                part.ratio((system, "Redis"), "lock", count)]

    rows = [[system, *cells(system, 64), *cells(system, 256)] for system in part.systems]
    head = ["", "cycles/s, 64 connections", "over Redis", "256 connections", "over Redis"]
    ours, theirs = (median(part.values(system, "contend", 8)) for system in ("native port", "Redis"))
    return table(head, rows) + "\n" + paragraph(
        f"Eight native clients hand one lock on {ours} times a second, and eight that poll Redis "
        f"{part.peer_version} do so {theirs} times.")


def memory_text(part: Part) -> str:
    line = part.results[0]
    return paragraph(f"With {line['count']:,} locks a server takes {median(line['rss_mb'])} MiB. Each lock "
                     f"adds {median(line['bytes_per_lock'])} bytes, with a short note and its events.")


def for_the_reference(parts: Parts) -> dict[str, str]:
    libraries, sizes, groups = parts["libraries"], parts["sizes"], (parts["groups"], parts["thousand"])
    return {"machine": setting(parts),
            "libraries": "\n".join([libraries_table(libraries),
                                    "![Commits a second by calls in flight](by-calls.svg)\n"]),
            "sizes": "\n".join(["![MiB committed a second by the size of a call](by-size.svg)\n",
                                paragraph(largest_calls_text(sizes)),
                                loads_table(sizes, only=with_largest_calls(sizes)["workload"])]),
            "loads": loads_table(parts["loads"]),
            "groups": "\n".join(["![Commits a second by the number of groups](by-groups.svg)\n",
                                 paragraph(groups_text(*groups)), groups_table(*groups)])
            + own_setting(parts, GROUPS_PARTS),
            "trouble": trouble_table(parts["groups"], parts["recovery"]),
            "thousand": recovery_table(parts["recovery"]),
            "failover": failover_table(parts) + own_setting(parts, FAILOVER_PARTS),
            "networks": networks_tables(parts["networks"].results) + own_setting(parts, NETWORK_PARTS),
            "members": members_table(parts["members"]) + own_setting(parts, FAILOVER_PARTS),
            "locks": locks_table(parts),
            "doors": doors_table(parts["doors"]), "memory": memory_text(parts["memory"])}


def for_the_readme(parts: Parts) -> dict[str, str]:
    part = parts["libraries"]
    libraries = [["Quorate's " * (name not in OTHER_LIBRARIES) + library_label(part, name, MAIN_LOADS),
                  *(median(part.values(name, "commit", count, "per_s")) for count in (1, 256))]
                 for name in LIBRARIES]
    locks = [[label, *map(tables.number_text, rates)] for label, rates in cycles(parts).items()]
    extremes = paragraph(f"{largest_calls_text(parts['sizes'])} {groups_text(parts['thousand'])}")
    return {"libraries": "\n".join(["![Commits a second by calls in flight](docs/reference/by-calls.svg)\n",
                                    table(["commits a second", "1 in flight", "256 in flight"], libraries),
                                    extremes]),
            "locks": table(["locks taken and released a second, 64 clients", "that system", "Quorate"], locks)
            + "\n" + setting(parts)}
