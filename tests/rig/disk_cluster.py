"""Three servers with a machine on SQLite, and their clients: the processes of bench/disk_server.

QUORATE_BIN names the folder of disk_server. The default is that of the preset `release`."""

import contextlib
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeVar

from cluster import BIN, PATIENCE_S, free_port, run, spawn, wait_until

T = TypeVar("T")
Json = dict[str, Any]

PROGRAM = os.path.join(BIN, "disk_server")
ROW_BYTES = 4000


class DiskServer:
    def __init__(self, folder: str, name: str, flags: Sequence[str]) -> None:
        self.name = name
        self.directory = os.path.join(folder, name)
        self.client_address = f"127.0.0.1:{free_port()}"
        self.place = f"{name}=127.0.0.1:{free_port()},{self.client_address}"
        self.flags = flags
        self.process: "subprocess.Popen[bytes] | None" = None
        self.launched_at = 0.0
        self.deadly_step: str | None = None

    def start(self, *, die_at: str | None = None, joins: str | None = None) -> None:
        """Does not wait. `joins` has the addresses of a cluster in which it replaces its namesake."""
        words = ["join", self.directory, self.place, joins] if joins else ["run", self.directory, self.place]
        flags = [*self.flags, *([f"--die-at={die_at}"] if die_at else [])]
        self.deadly_step = die_at
        with open(f"{self.directory}.events", "wb") as events, open(f"{self.directory}.log", "ab") as log:
            self.launched_at = time.monotonic()
            self.process = spawn([PROGRAM, *words, *flags], stdout=events, stderr=log)

    def kill(self) -> None:
        process, self.process = self.process, None
        if process is not None:
            process.kill()
            process.wait()

    def times_of(self, event: str) -> list[float]:
        """When its last process has printed this, by time.monotonic."""
        with open(f"{self.directory}.events", encoding="utf-8") as file:
            events = [json.loads(line) for line in file if line.endswith("\n")]
        return [each["at"] for each in events if each["event"] == event]

    def has_died(self) -> bool:
        """At the step that it was told to die at. Any other end is an error."""
        if self.process is None or (code := self.process.poll()) is None:
            return False
        if code != -9 or not self.times_of(f"dies {self.deadly_step}"):
            raise RuntimeError(f"{self.name} has ended by itself, with code {code}")
        return True


class DiskCluster:
    def __init__(self, folder: str, rows: int, flags: Sequence[str], patience_s: float) -> None:
        self.servers = [DiskServer(folder, name, flags) for name in "abc"]
        self.to = ",".join(each.client_address for each in self.servers)
        self.rows = rows
        self.patience_s = patience_s
        self.acknowledged = {"counted": 0, "counted_digest": 0}
        self._load: "subprocess.Popen[str] | None" = None

    def wait_until(self, condition: Callable[[], T | None], what: str) -> T:
        def check() -> T | None:
            for server in self.servers:
                server.has_died()
            return condition()
        return wait_until(check, what, self.patience_s)

    def await_event(self, server: DiskServer, event: str) -> float:
        return self.wait_until(lambda: server.times_of(event), f"{server.name} to say '{event}'")[0]

    def leader(self) -> DiskServer:
        def leading() -> list[DiskServer]:
            return [each for each in self.servers
                    if each.process and len(each.times_of("leads")) > len(each.times_of("leads no more"))]
        return self.wait_until(leading, "a leader")[0]

    def call(self, command: str, amount: int) -> None:
        """`fill`, `label` or `pad`."""
        with spawn([PROGRAM, command, self.to, str(amount)]) as client:
            try:
                self.wait_until(lambda: client.poll() is not None, f"the end of {command}")
            finally:
                client.kill()
        if client.returncode != 0:
            raise RuntimeError(f"{command} has failed")

    def begin_load(self, per_second: int) -> None:
        self._load = spawn([PROGRAM, "load", self.to, str(self.rows), str(per_second)], text=True,
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def end_period(self) -> Json:
        """The counts and latencies of what was answered since the last period."""
        assert self._load and self._load.stdin and self._load.stdout
        print(file=self._load.stdin, flush=True)
        return self._take_in(self._load.stdout.readline())

    def end_load(self) -> None:
        """Waits until every call is answered."""
        assert self._load
        self._take_in(self._load.communicate(timeout=self.patience_s)[0])
        self._load = None

    def _take_in(self, line: str) -> Json:
        period: Json = json.loads(line)
        if period["errors"]:
            raise RuntimeError(f"{period['errors']} operations of the load have failed")
        for key in self.acknowledged:
            self.acknowledged[key] = (self.acknowledged[key] + period.pop(key)) % 2**64
        return period

    def check_rows(self) -> None:
        """All servers have the same rows, and each row was counted as often as clients were told."""
        sums = {each.name: json.loads(run([PROGRAM, "sum", each.place, str(self.rows)]))
                for each in self.servers}
        expected = {**sums["a"], "rows": self.rows, **self.acknowledged}
        if any(each != expected for each in sums.values()):
            raise RuntimeError(f"the servers have {sums}, and should have {expected}")

    def kill(self) -> None:
        if self._load is not None:
            self._load.kill()
            self._load.wait()
        for server in self.servers:
            server.kill()


@contextlib.contextmanager
def founded(folder: str, rows: int, flags: Sequence[str],
            patience_s: float = PATIENCE_S) -> Iterator[DiskCluster]:
    """A cluster that serves, and has no rows yet. An exception gets the ends of its logs as notes."""
    cluster = DiskCluster(folder, rows, flags, patience_s)
    try:
        for server in cluster.servers:
            run([PROGRAM, "init", server.directory, server.name, *(each.place for each in cluster.servers)])
            server.start()
        for server in cluster.servers:
            cluster.await_event(server, "serves")
        yield cluster
    except Exception as error:
        for server in cluster.servers:
            with contextlib.suppress(OSError), open(f"{server.directory}.log", encoding="utf-8") as log:
                error.add_note(f"The log of {server.name} ends with:\n{log.read()[-3000:]}")
        raise
    finally:
        cluster.kill()
