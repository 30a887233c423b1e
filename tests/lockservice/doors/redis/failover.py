"""Runs clients under load while the master, ours or Redis', is killed or cut off, and judges their lines.

    verdicts = failover.at_the_door({"ioredis": ["node", "worker.js"]}, failover.CUT_OFF)
    assert verdicts["ioredis"].is_clean(), verdicts["ioredis"]
    print(failover.at_redis({"ioredis": ["node", "worker.js"]}, failover.KILL)["ioredis"])

A program is started as `PROGRAM SENTINELS PREFIX COPY`, and runs until it is killed. SENTINELS is
HOST:PORT,HOST:PORT,HOST:PORT, and the master's name is mymaster. The program has some workers, whose names
begin with COPY. They contend for some locks, whose names begin with PREFIX, and go on after any error. No
lock may expire during the run, so take a TTL of ten minutes or a watchdog. A try that failed may have taken
its lock, so release it, or have more locks than workers. A worker prints these lines, each with one write:

    took WORKER LOCK       after it was granted the lock
    lost WORKER LOCK       a check has said that it does not hold the lock. An error says nothing
    leaves WORKER LOCK     before it sends the release
    keeps WORKER LOCK      after it was granted a lock with a new name, which it will never release

Other lines are ignored. All workers of a program append to one file, so the order of the lines shows a
second holder without any clock. At the end the new master is asked whether the kept locks exist.

The copy "early" runs from the start. The copy "late" is started after the failover, while the fault lasts,
as an application that restarts would be: it finds the new master even if "early" stays with the old one."""

import collections
import contextlib
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from cluster import Cluster, Server, spawn, wait_until
from nemesis import faults
from real_redis import Replicated
from resp import Client, ask_anew

KILL, CUT_OFF = "kill", "cut off"
HOLDS = 5  # of each worker: before the fault, twice while it lasts, and after it
GO_ON_S = 45.0

Programs = Mapping[str, Sequence[str]]  # commands by name


class Verdict(NamedTuple):
    grants: int
    second_holders: int  # grants of a lock that another worker held
    lost: int  # locks that their holder found gone, and kept locks that the new master does not have
    stuck: list[str]  # workers that did not go on

    def is_clean(self) -> bool:
        return not (self.second_holders or self.lost or self.stuck)


class _Workers:
    """Those of one program."""

    def __init__(self, name: str, command: Sequence[str], folder: str) -> None:
        self.name, self.command = name, command
        self.file = os.path.join(folder, name)
        self.processes = []
        self.stuck: set[str] = set()

    def start(self, sentinels: str, copy: str, stack: contextlib.ExitStack) -> None:
        with open(self.file, "a", encoding="utf-8") as output:
            process = spawn([*self.command, sentinels, f"{self.name}/", copy], stdout=output)
        stack.enter_context(process)
        stack.callback(process.kill)
        self.processes.append(process)

    def lines(self) -> list[list[str]]:
        with open(self.file, encoding="utf-8") as output:
            return [words for line in output if line.endswith("\n") and len(words := line.split()) == 3]

    def holds(self) -> collections.Counter[str]:
        assert all(each.poll() is None for each in self.processes), f"{self.name} has ended"
        return collections.Counter(worker for what, worker, _ in self.lines() if what == "took")

    def wait_for_copy(self, copy: str) -> None:
        wait_until(lambda: any(each.startswith(copy) for each in self.holds()), f"{self.name}, {copy}")

    def wait_for_holds(self, before: collections.Counter[str]) -> None:
        def behind() -> set[str]:
            return {each for each, count in self.holds().items() if count < before[each] + HOLDS} - self.stuck
        try:
            wait_until(lambda: not behind(), "holds", GO_ON_S)
        except TimeoutError:
            self.stuck |= behind()

    def judge(self, master: Client) -> Verdict:
        holders = collections.defaultdict(set)
        grants = second_holders = lost = 0
        for what, worker, lock in self.lines():
            grants += what in ("took", "keeps")
            if what == "took":
                second_holders += bool(holders[lock] - {worker})
                holders[lock].add(worker)
            elif what in ("lost", "leaves") and worker in holders[lock]:
                lost += what == "lost"
                holders[lock].remove(worker)
            elif what == "keeps":
                lost += master.ask("EXISTS", lock) != 1
        return Verdict(grants, second_holders, lost, sorted(self.stuck))


def _run(programs: Programs, sentinels: str, fail_over: Callable[[], contextlib.AbstractContextManager[int]],
         has_settled: Callable[[], bool] = lambda: True) -> dict[str, Verdict]:
    """`fail_over` begins the fault, and gives the port of the new master."""
    def go_on(copy: str | None = None) -> None:
        if copy:
            for workers in everybody:
                workers.start(sentinels, copy, running)
            for workers in everybody:
                workers.wait_for_copy(copy)
        for workers, before in [(each, each.holds()) for each in everybody]:
            workers.wait_for_holds(before)

    with tempfile.TemporaryDirectory(prefix="quorate-failover-") as folder:
        everybody = [_Workers(name, command, folder) for name, command in programs.items()]
        with contextlib.ExitStack() as running:
            go_on("early")
            with fail_over() as port:
                go_on("late")
                wait_until(has_settled, "the former master to notice the fault")
                go_on()
            go_on()
        with Client(port) as master:
            return {workers.name: workers.judge(master) for workers in everybody}


def master_at(server: Server) -> object:
    """HOST:PORT, or the error."""
    answer = ask_anew(server.ports["redis"], "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
    return ":".join(answer) if isinstance(answer, list) else answer


def master_among(servers: Sequence[Server]) -> Server:
    """Waits until these servers all name the same one of them."""
    def agreed() -> Server | None:
        named = {master_at(each) for each in servers}
        return next((each for each in servers if named == {each.address("redis")}), None)
    return wait_until(agreed, "one master")


def hand_over(cluster: Cluster, successor: Server) -> None:
    wait_until(lambda: cluster.lockctl("leader", successor.name).returncode == 0, "a handover")


def at_the_door(programs: Programs, fault: str) -> dict[str, Verdict]:
    """The sentinels are the three servers. The first in the list is the one that fails."""
    @contextlib.contextmanager
    def fail_over() -> Iterator[int]:
        others = [each for each in cluster.servers if each is not master]
        with {KILL: faults.killed, CUT_OFF: faults.cut_off}[fault](cluster, master):
            yield master_among(others).ports["redis"]
        wait_until(lambda: faults.answers(master, "/readyz"), "the former master")

    def has_settled() -> bool:
        """Until it notices, a server that is cut off still serves, through the new leader's client port."""
        return fault == KILL or str(ask_anew(master.ports["redis"], "PING")).startswith("-LOADING")

    cluster = Cluster()
    if fault == CUT_OFF:
        cluster.relay_peers()
    with cluster:
        master = master_among(cluster.servers)
        servers = sorted(cluster.servers, key=lambda each: each is not master)
        return _run(programs, ",".join(each.address("redis") for each in servers), fail_over, has_settled)


def at_redis(programs: Programs, fault: str) -> dict[str, Verdict]:
    @contextlib.contextmanager
    def fail_over() -> Iterator[int]:
        if fault == KILL:
            servers.kill_master()
        with servers.cut_off_master() if fault == CUT_OFF else contextlib.nullcontext():
            wait_until(servers.has_failed_over, "the failover")
            yield servers.replica

    with Replicated() as servers:
        return _run(programs, servers.addresses(), fail_over)
