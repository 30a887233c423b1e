"""What etcd_door and zookeeper_door share: one client program, against three servers of the system that it
was written for and against three lockd, in one run."""
import abc
import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(HERE, "peers"))

import peerlib  # noqa: E402
import tables  # noqa: E402
from cluster import BIN, Cluster, spawn  # noqa: E402

PROGRAMS = os.path.normpath(os.path.join(HERE, "..", "build", "bench"))
LOCKD = "lockd"
FILL_CLIENTS = 30


class Servers(NamedTuple):
    system: str
    endpoints: list[str]
    pids: list[int]


class Peer(abc.ABC):
    """The other system and its client.

    The client says "measuring" and "measured", and prints a line of JSON. After a fill it says "watching",
    and keeps its watches until its input is closed."""
    system: str
    door: str  # lockd's option
    heat_s: float  # the default of --heat

    @abc.abstractmethod
    def build_client(self) -> None: ...

    @abc.abstractmethod
    def start(self, folder: str, stack: contextlib.ExitStack) -> Servers:
        """The stack stops them."""

    @abc.abstractmethod
    def cycles(self, endpoints: list[str], workload: str, clients: int, warm_s: float,
               measured_s: float) -> list[str]:
        """The command for `lock` or `contend`."""

    @abc.abstractmethod
    def fill(self, endpoints: list[str], clients: int, keys: int, watches: int) -> list[str]:
        """The command for `fill`."""


@contextlib.contextmanager
def started(peer: Peer, system: str, parent: str) -> Iterator[Servers]:
    with tempfile.TemporaryDirectory(dir=parent) as folder, contextlib.ExitStack() as stack:
        if system == peer.system:
            yield peer.start(folder, stack)
        else:
            servers = stack.enter_context(Cluster(doors=[peer.door], parent=folder)).servers
            yield Servers(system, [each.address(peer.door) for each in servers],
                          [each.process.pid for each in servers if each.process])


def measure(servers: Servers, workload: str, command: list[str]) -> peerlib.Result:
    """The line of the load, with the servers' CPU time while it measured, and their memory after that."""
    with spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
               text=True) as load:
        assert load.stdout is not None
        cpu_s: dict[str, float] = {}
        result: peerlib.Result = {}
        for line in load.stdout:
            if line in ("measuring\n", "measured\n"):
                cpu_s[line.strip()] = peerlib.cpu_s(servers.pids)
            elif '"ops_per_s":' in line:
                result = json.loads(line)
            elif line == "watching\n":
                break
            else:
                sys.stderr.write(line)
        rss_mb = [peerlib.rss_mb(pid) for pid in servers.pids]
    if load.returncode != 0:
        sys.exit(f"{' '.join(command)} ended with exit code {load.returncode}")
    return {**result, "system": servers.system, "workload": workload,
            "server_cpu_s": cpu_s["measured"] - cpu_s["measuring"],
            "rss_mb": rss_mb, "rss_mb_max": max(rss_mb)}


def measure_all(peer: Peer, options: argparse.Namespace) -> Iterator[peerlib.Result]:
    loads = [("lock", clients) for clients in options.clients] + [("contend", options.contenders)]
    with contextlib.ExitStack() as stack:
        systems = [stack.enter_context(started(peer, system, options.dir)) for system in options.systems]
        for servers in systems:
            if servers.system == peer.system and options.heat:
                for workload, clients in loads[-2:]:
                    command = peer.cycles(servers.endpoints, workload, clients, 0, options.heat / 2)
                    measure(servers, workload, command)
        for number in range(options.rounds):
            for workload, clients in loads:
                for servers in systems:
                    command = peer.cycles(servers.endpoints, workload, clients, options.warm, options.secs)
                    yield {**measure(servers, workload, command), "round": number}
    for system in options.systems if options.keys else ():
        with started(peer, system, options.dir) as servers:
            command = peer.fill(servers.endpoints, FILL_CLIENTS, options.keys, options.watches)
            yield {**measure(servers, "fill", command), "round": 0}


def print_table(other: str, results: list[peerlib.Result]) -> None:
    keys = ("ops_per_s", "server_cpu_us", "rss_mb_max")
    tables.print_head("", "workload", "clients", "operations/s", "servers' CPU us per operation",
                      "largest RSS MiB", *(f"{each} over {other}'s" for each in ("rate", "CPU", "RSS")))
    for system, workload, clients in tables.measured(results):
        figures = [list(tables.by_round(results, (system, workload, clients, key)).values()) for key in keys]
        ratios = [tables.ratios(results, (system, workload, clients, key), (other, workload, clients, key))
                  for key in keys]
        print(tables.row([system, workload, str(clients), *map(tables.spread, figures + ratios)]))


def parse_arguments(peer: Peer, description: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--systems", nargs="+", choices=(peer.system, LOCKD), default=[peer.system, LOCKD],
                        help="default: both")
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 64], help="of `lock`; default: 1 64")
    parser.add_argument("--contenders", type=int, default=8, help="clients of `contend`; default: 8")
    parser.add_argument("--keys", type=int, default=100_000, help="of `fill`, or 0 for none; default: 100000")
    parser.add_argument("--watches", type=int, default=10_000, help="of `fill`; default: 10000")
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--heat", type=float, default=peer.heat_s,
                        help=f"seconds of load on {peer.system} before the rounds; default: {peer.heat_s:g}")
    parser.add_argument("--warm", type=float, default=1, help="warm-up seconds; default: 1")
    parser.add_argument("--secs", type=float, default=5, help="measured seconds; default: 5")
    parser.add_argument("--dir", default="/var/tmp", help="for the data, on a real disk; default: /var/tmp")
    parser.add_argument("--out", type=Path, help="append the result lines to OUT")
    return parser.parse_args()


def main(peer: Peer, description: str) -> None:
    options = parse_arguments(peer, description)
    if LOCKD in options.systems and not all(os.path.exists(f"{BIN}/{name}") for name in ("lockd", "lockctl")):
        sys.exit(f"programs are missing in {BIN}; build them with:\n"
                 "  cmake --preset release && cmake --build --preset release -t quorate_bench")
    if options.out and not options.out.parent.is_dir():
        sys.exit(f"--out: there is no folder {options.out.parent}")
    peer.build_client()
    results = []
    for result in measure_all(peer, options):
        peerlib.emit(result, options.out)
        results.append(result)
    print_table(peer.system, results)
