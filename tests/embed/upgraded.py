"""Runs the servers and the client of upgraded.cc. tests/rig must be on the path."""
import contextlib
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from cluster import free_port, run, spawn, wait_until


class Processes:
    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *command: str) -> None:
        self.stop(name)
        with open(self.folder / f"{name}.log", "wb") as log:
            self.running[name] = spawn(command, stdout=log, stderr=log, cwd=self.folder)

    def stop(self, name: str) -> None:
        if process := self.running.pop(name, None):
            process.terminate()
            process.wait()

    def kill_all(self) -> None:
        for process in self.running.values():
            process.kill()
        for name in list(self.running):
            self.stop(name)

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def await_line(self, name: str, words: str) -> None:
        wait_until(lambda: words in self.log(name), f"{name} to say: {words}")


@contextlib.contextmanager
def processes() -> Iterator[Processes]:
    with tempfile.TemporaryDirectory() as folder:
        started = Processes(folder)
        try:
            yield started
        except BaseException:
            for name in started.running:
                print(f"---- {name}\n{started.log(name)[-3000:]}")
            raise
        finally:
            for name in list(started.running):
                started.stop(name)


class Service:
    def __init__(self, kind: str, servers: Processes, client: str) -> None:
        self.kind, self.servers, self.client = kind, servers, client
        self.clients = {name: f"127.0.0.1:{free_port()}" for name in "abcde"}
        self.places = {name: f"{name}=127.0.0.1:{free_port()},{at}" for name, at in self.clients.items()}
        self.ids: list[int] = []

    def addresses(self) -> str:
        return ",".join(self.clients[name] for name in self.servers.running)

    def found(self, programs: dict[str, str]) -> None:
        for name, program in programs.items():
            founders = [self.places[each] for each in programs]
            run([program, self.kind, "init", name, name, *founders], str(self.servers.folder))
            self.run(name, program)

    def ask(self, command: str, *words: str) -> str:
        return run([self.client, self.kind, command, self.addresses(), *words], str(self.servers.folder))

    def add(self, first: int = 0, count: int = 100) -> None:
        first = first or len(self.ids) + 1
        self.ask("add", str(first), str(count))
        self.ids += range(first, first + count)

    def run(self, name: str, program: str) -> None:
        self.servers.start(name, program, self.kind, "run", name)
        self.servers.await_line(name, "listens for servers")

    def join(self, name: str, program: str, *, replaces: str) -> None:
        place = self.places[name]
        self.servers.start(name, program, self.kind, "join", name, place, self.addresses(), replaces)

    def replace(self, old: str, new: str, program: str) -> None:
        """The old server stays up until it is removed, so the log's level cannot rise before the join."""
        self.join(new, program, replaces=old)
        self.servers.await_line(new, "went on with the snapshot")
        self.servers.await_line(old, "the cluster has removed this")
        self.servers.stop(old)

    def expect_same(self) -> None:
        def are_same() -> bool:
            said = self.ask("verify")
            assert "differ" not in said, said
            return "all servers have the same state" in said
        wait_until(are_same, "equal states")
        assert list(map(int, self.ask("list").split())) == sorted(self.ids)
