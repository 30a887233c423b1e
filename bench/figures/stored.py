"""Reads the result lines in bench/results/, and names the systems in them."""
import json
import statistics
import sys
from pathlib import Path
from typing import NamedTuple, NoReturn

import tables
from peerlib import Result

# The labels of the libraries, by their names in result lines.
OTHER_LIBRARIES = {"libraft": "libraft", "dragonboat": "dragonboat",
                   "dragonboat-sessions": "dragonboat with sessions", "hashicorp": "hashicorp/raft"}
LIBRARIES = {"Node": "`Node`", "Service": "`Service`", **OTHER_LIBRARIES}
HOST = "`Host`"
# These are compared only with the peers of their own runs.
GROUPS_PARTS = ("groups", "thousand", "recovery")


class Pair(NamedTuple):
    """Two systems of one part that got their load from the same client program."""
    part: str
    ours: str
    theirs: str
    name: str
    servers: str


ETCD = Pair("etcd", "lockd", "etcd", "etcd", "three servers")
ZOOKEEPER = Pair("zookeeper", "lockd", "zookeeper", "ZooKeeper", "three servers")
REDIS = Pair("doors", "door of the leader", "Redis", "Redis", "one server")


def file_of(root: Path, part: str) -> Path:
    return root / f"bench/results/{part}.jsonl"


class Part:
    """The stored results of one command. It refuses those that would make a misleading table."""

    def __init__(self, file: Path) -> None:
        self.file = file
        try:
            about, *results = map(json.loads, file.read_text().splitlines())
            self.setting = (about["release"], about["build"], about["machine"])
            self.peer_version = about.get("peer_version", "")
            self.results: list[Result] = results
            self.systems = list(dict.fromkeys(result["system"] for result in results))
        except KeyError as field:
            self.refuse(f"a line lacks the field {field}")
        except (OSError, TypeError, ValueError) as error:
            self.refuse(str(error))
        if not results:
            self.refuse("the results are missing")
        for result in results:
            if result.get("errors") and result["system"] not in OTHER_LIBRARIES:  # their rows show errors
                self.refuse(f"{result['system']} had errors")
            if not result.get("sound", True):
                self.refuse(f"{result['system']} broke a guarantee")
            if "conns" in result and result["conns"] != result["c"]:
                self.refuse(f"{result['system']} had clients that shared connections")

    def refuse(self, why: str) -> NoReturn:
        sys.exit(f"{self.file}: {why}; run bench/headline --measure {self.file.stem}")

    def values(self, system: str, workload: str, clients: int, key: str = "ops_per_s") -> list[float]:
        values = [each[key] for each in self.results if key in each
                  and (each["system"], each["workload"], each["c"]) == (system, workload, clients)]
        if not values:
            self.refuse(f"results of {system} are missing")
        return values

    def line(self, key: str, value: str) -> Result:
        for result in self.results:
            if result[key] == value:
                return result
        self.refuse(f"results of {value} are missing")

    def ratio(self, systems: tuple[str, str], workload: str, clients: int, key: str = "ops_per_s") -> str:
        """The first system over the second. A ratio is shown only with its range."""
        above, below = ((system, workload, clients, key) for system in systems)
        ratios = tables.ratios(self.results, above, below)
        return tables.spread(ratios) if len(ratios) > 1 and above != below else ""


Parts = dict[str, Part]


def cycles(parts: Parts) -> dict[str, list[float]]:
    """Their median and ours, by their label. The native port is left out, since another program loads it."""
    return {f"{pair.name}, {pair.servers}": [statistics.median(parts[pair.part].values(system, "lock", 64))
                                             for system in (pair.theirs, pair.ours)]
            for pair in (ETCD, ZOOKEEPER, REDIS)}
