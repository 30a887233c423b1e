"""Real hosts of many groups, and one GroupsClient: the processes of tests/hosts/ledger_host.cc.

QUORATE_BIN names the folder of ledger_host. The default is that of the preset `release`."""

import os
import re
import select
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import NamedTuple, Self

from cluster import BIN, PATIENCE_S, free_port, run, spawn
from network import Machine

PROGRAM = os.path.join(BIN, "ledger_host")
HEARTBEAT_MS = 50  # the library's default
RUNNING = ("starting", "follower", "candidate", "leader")


class Refusal(Exception):
    """The library has returned an error."""


class Replica(NamedTuple):
    role: str  # one of RUNNING, or joining, refused, removed or ended
    ballot: str
    text: str  # its ledger, or why it does not run


class Program:
    process: "subprocess.Popen[bytes]"

    def __init__(self, folder: str, name: str) -> None:
        self.name = name
        self.log = Path(folder, name + ".log")

    def launch(self, command: Sequence[str]) -> None:
        with self.log.open("ab") as log:
            self.process = spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                 bufsize=0)
        self._read_answer("its start")

    def order(self, *words: object) -> list[str]:
        assert self.process.poll() is None, f"{self.name} has ended with code {self.process.returncode}"
        assert self.process.stdin
        line = " ".join(map(str, words))
        self.process.stdin.write(line.encode() + b"\n")
        return self._read_answer(line)

    def _read_answer(self, order: str) -> list[str]:
        assert self.process.stdout
        text = "\n"
        while not re.search(r"\n(ok|error: .*)\n\Z", text):
            if not select.select([self.process.stdout], [], [], PATIENCE_S)[0]:
                raise TimeoutError(f"{self.name} does not answer '{order}'")
            piece = self.process.stdout.read(1 << 16)
            assert piece, f"{self.name} has ended with code {self.process.wait()} at '{order}'"
            text += piece.decode(errors="replace")
        _, *lines, last = text.splitlines()
        if last != "ok":
            raise Refusal(f"{self.name}, at '{order}': {last}")
        return lines

    def kill(self) -> None:
        if hasattr(self, "process"):
            with self.process:
                self.process.kill()


class Host(Program):
    def __init__(self, folder: str, name: str, machine: Machine | None) -> None:
        super().__init__(folder, name)
        self.directory = os.path.join(folder, name)
        self.prefix, address = (machine.prefix, machine.address) if machine else ([], "127.0.0.1")
        self.client_address = f"{address}:{free_port()}"
        self.place = f"{name}={address}:{free_port()},{self.client_address}"
        self.groups: set[str] = set()  # those that `start` starts
        self.leaving: set[str] = set()  # those of them that may have removed this host
        self.joining: dict[str, tuple[str, str]] = {}  # the servers to ask, and whom it replaces
        # These take effect at the next start.
        self.program, self.tls, self.heartbeat_ms, self.leaders = PROGRAM, "", HEARTBEAT_MS, "spread"

    def open(self) -> None:
        self.launch([*self.prefix, self.program, "host", self.directory, self.place, self.tls,
                     str(self.heartbeat_ms), self.leaders])

    def start_groups(self) -> None:
        for group in sorted(self.groups):
            self.order("start", group)
        for group, words in self.joining.items():
            self.order("join", group, *words)

    def start(self) -> None:
        self.open()
        self.start_groups()

    def stop(self) -> None:
        self.order("stop")
        self.process.communicate(timeout=PATIENCE_S)
        assert self.process.returncode == 0, f"{self.name} has stopped with code {self.process.returncode}"

    def replicas(self) -> dict[str, Replica]:
        lines = (line.split("\t") for line in self.order("replicas"))
        return {group: Replica(*fields) for group, *fields in lines}

    def check_groups(self) -> None:
        """Raises if a group has ended without a reason."""
        for group, replica in self.replicas().items():
            is_gone = group in self.leaving and "removed" in replica.role + replica.text
            assert replica.role in RUNNING or group in self.joining or is_gone, (self.name, group, replica)

    def delete(self, group: str) -> None:
        self.order("delete", group)
        self.groups.discard(group)
        self.leaving.discard(group)

    def advance_moves(self) -> list[str]:
        """Repeats each Join that has failed, and deletes what was removed. Returns the unfinished moves."""
        for group, replica in self.replicas().items():
            if group in self.joining and replica.role == "refused":
                print(f"{self.name} repeats a Join: {replica.text}", flush=True)
                self.order("join", group, *self.joining[group])
            elif group in self.joining and replica.role != "joining":
                del self.joining[group]
                self.groups.add(group)
            elif group in self.leaving and "removed" in replica.role + replica.text:
                self.delete(group)
        # Once the others have raised the level, an older version hears of its removal only after its
        # upgrade [U1].
        awaited = self.leaving if self.program == PROGRAM else set()
        return [*(f"{self.name} joins {group}" for group in self.joining),
                *(f"{self.name} leaves {group}" for group in awaited)]


def check_ledger(group: str, ledger: str, outcomes: str) -> None:
    """Each call was applied as often as the client was told [X1]."""
    times = ledger.split(":")[1].ljust(len(outcomes), "0")
    assert len(times) == len(outcomes), f"{group} has applied a call that nobody has made"
    for number, (applied, told) in enumerate(zip(times, outcomes)):
        assert applied in ("01" if told in "?." else told), \
            f"{group} has applied call {number} {applied} times, whose outcome is '{told}'"


class Hosts:
    """Each group is on three hosts. A host without a machine is on loopback.
    `with` ends the processes, and removes the files unless something has failed."""

    def __init__(self, machines: Sequence[Machine | None], groups: int, parent: str | None = None) -> None:
        self.folder = tempfile.mkdtemp(prefix="quorate-hosts-", dir=parent)
        self.hosts = [Host(self.folder, name, machine) for name, machine in zip("abcdefgh", machines)]
        self.groups = [f"g{number}" for number in range(groups)]
        for number, group in enumerate(self.groups):
            for step in range(3):
                self.hosts[(number + step) % len(self.hosts)].groups.add(group)
        self.client = Program(self.folder, "client")
        self._client_tls = ""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        for program in [self.client, *self.hosts]:
            program.kill()
        if error:
            error.add_note(f"The logs and directories are in {self.folder}")
        else:
            shutil.rmtree(self.folder)

    def certify(self) -> None:
        run([PROGRAM, "certify", f"{self.folder}/tls", *(host.name for host in self.hosts)])
        self._client_tls = f"{self.folder}/tls/admin"
        for host in self.hosts:
            host.tls = f"{self.folder}/tls/{host.name}"

    def found(self) -> None:
        for host in self.hosts:
            host.open()
            for group in host.groups:
                host.order("init", group, *(each.place for each in self.members(group)))
        for host in self.hosts:
            host.start_groups()
        servers = ",".join(host.client_address for host in self.hosts)
        self.client.launch([PROGRAM, "client", servers, self._client_tls])

    def members(self, group: str) -> list[Host]:
        return [host for host in self.hosts if group in host.groups]

    def await_none(self, missing: Callable[[], Collection[str]], what: str,
                   patience_s: float = PATIENCE_S) -> None:
        """Checks the running hosts while it waits. A time-out names what is still missing."""
        deadline = time.monotonic() + patience_s
        while True:
            for host in self.hosts:
                if host.process.returncode is None:
                    host.check_groups()
            if not (left := missing()):
                return
            if time.monotonic() > deadline:
                raise TimeoutError(f"waited in vain for {what}: {', '.join(left)}")
            time.sleep(0.2)

    def begin_move(self, group: str, *, source: Host, target: Host) -> None:
        """A host that replaces itself loses its data first."""
        if source is target:
            source.delete(group)
        else:
            source.leaving.add(group)
        target.joining[group] = ",".join(host.client_address for host in self.members(group)), source.name
        target.order("join", group, *target.joining[group])

    def await_moves(self, patience_s: float = PATIENCE_S) -> None:
        self.await_none(lambda: [move for host in self.hosts for move in host.advance_moves()], "moves",
                        patience_s)

    def load(self, per_second: int, groups: Sequence[str]) -> None:
        self.client.order("load", per_second, *groups)

    def end_load(self) -> None:
        self.load(0, [])

    def outcomes(self) -> dict[str, str]:
        """A sign for each call of each group, which ledger_host.cc explains."""
        told = dict(line.split("\t") for line in self.client.order("outcomes"))
        return {group: told.get(group, "") for group in self.groups}

    def await_calls(self, groups: Sequence[str], count: int = 1) -> None:
        """Until each of these groups has acknowledged so many new calls."""
        before = self.outcomes()
        self.await_none(lambda: [group for group, told in self.outcomes().items()
                                 if group in groups and told.count("1", len(before[group])) < count], "calls")

    def check_ledgers(self) -> str:
        """Ends the load, and compares all replicas with what the client was told. Returns a summary."""
        self.end_load()
        self.await_none(lambda: [group for group, told in self.outcomes().items() if "." in told], "replies")
        outcomes = self.outcomes()

        def differing() -> list[str]:
            ledgers = {group: self.client.order("ask", group)[0] for group in self.groups}
            for group, ledger in ledgers.items():
                assert len(self.members(group)) == 3
                check_ledger(group, ledger, outcomes[group])
            return [f"{group} on {host.name}" for host in self.hosts
                    for group, replica in host.replicas().items() if replica.text != ledgers[group]]

        self.await_none(differing, "equal replicas")
        signs = "".join(outcomes.values())
        return (f"{signs.count('1')} calls were acknowledged, {signs.count('0')} failed without effect, and "
                f"{signs.count('?')} have an unknown outcome. All replicas agree with that.")
