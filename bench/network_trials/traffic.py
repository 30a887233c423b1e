"""The clients of bench/networks, and the times at which they succeed."""
import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import queue
import subprocess
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Self

from cluster import BIN, Server, spawn

NETWORK_BENCH = os.path.join(BIN, "network_bench")
PAUSE_S = 0.04  # between the calls of a client, as in network_bench
REQUESTS_MAX = 500  # in flight at a door


class Events:
    """The times of events, by their names. All times are those of time.monotonic."""

    def __init__(self) -> None:
        self._times: defaultdict[str, list[float]] = defaultdict(list)

    def add(self, name: str) -> None:
        self._times[name].append(time.monotonic())

    def follow(self, process: "subprocess.Popen[str]") -> None:
        """Adds the events that a network_bench prints, until it ends."""
        def read() -> None:
            assert process.stdout
            with process.stdout:
                for line in process.stdout:
                    name, _, at = line.rpartition(" ")
                    self._times[name].append(float(at))
        threading.Thread(target=read, daemon=True).start()

    def since(self, name: str, begin: float = 0) -> list[float]:
        return [at for at in self._times[name] if at > begin]

    def longest_gap_s(self, names: Sequence[str], begin: float, end: float) -> float | None:
        """The longest time without any of these events, of the gaps that reach past `begin`. None if that
        gap has lasted for over a second at `end`, so that its length is unknown."""
        times = sorted(at for name in names for at in self._times[name] if at < end)
        gap_s, until = max((after - before, after) for before, after in itertools.pairwise([*times, end])
                           if after > begin)
        return None if until == end and gap_s > 1 else gap_s


@contextlib.contextmanager
def running(command: Sequence[str]) -> Iterator["subprocess.Popen[str]"]:
    process = spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert process.stdin
    with process.stdin:
        try:
            yield process
        finally:
            process.kill()
            process.wait()


class Door:
    """Clients of one server's HTTP door, which run in the background until the `with` ends."""

    def __init__(self, server: Server, events: Events) -> None:
        self._server, self._events = server, events
        self._idle: queue.SimpleQueue[http.client.HTTPConnection] = queue.SimpleQueue()
        self._pool = concurrent.futures.ThreadPoolExecutor(REQUESTS_MAX)
        self._is_over = threading.Event()
        self._loops: list[threading.Thread] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *failure: object) -> None:
        self._is_over.set()
        for loop in self._loops:
            loop.join()
        self._pool.shutdown(wait=False, cancel_futures=True)

    def ask(self, path: str, body: bytes | None = None) -> bytes | None:
        """The body of an answer with status 200."""
        try:
            link = self._idle.get_nowait()
        except queue.Empty:
            link = http.client.HTTPConnection(self._server.host, self._server.ports["http"], timeout=15)
        try:
            link.request("POST" if body else "GET", path, body)
            response = link.getresponse()
            content = response.read()
        except (OSError, http.client.HTTPException):
            link.close()
            return None
        self._idle.put(link)
        return content if response.status == 200 else None

    def put(self, key: str, value: bytes) -> bool:
        fields = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
        return self.ask("/v3/kv/put", json.dumps(fields).encode()) is not None

    def begin_small_puts(self) -> None:
        """Adds "door" at each success. A put that has had no answer for 0.25 s holds up no further put."""
        def put(_: int) -> float:
            concurrent.futures.wait([self._pool.submit(self._put_as, "door", "small", b"x")], timeout=0.25)
            return PAUSE_S
        self._repeat(put)

    def begin_bulk_puts(self, value_bytes: int, bytes_per_s: int) -> None:
        """Adds "bulk" at each success. The puts begin at fixed times."""
        value, begin = os.urandom(value_bytes), time.monotonic()

        def put(number: int) -> float:
            self._pool.submit(self._put_as, "bulk", f"v{number % 16}", value)
            return begin + (number + 1) * value_bytes / bytes_per_s - time.monotonic()
        self._repeat(put)

    def watch_for_lead(self) -> None:
        """Adds "NAME leads" every 10 ms while the server leads."""
        def look(_: int) -> float:
            if self.ask("/leaderz") is not None:
                self._events.add(f"{self._server.name} leads")
            return 0.01
        self._repeat(look)

    def _put_as(self, event: str, key: str, value: bytes) -> None:
        if self.put(key, value):
            self._events.add(event)

    def _repeat(self, step: Callable[[int], float]) -> None:
        """`step` gets its number, and returns the seconds until the next step."""
        def loop() -> None:
            for number in itertools.count():
                if self._is_over.wait(step(number)):
                    return
        self._loops.append(threading.Thread(target=loop, daemon=True))
        self._loops[-1].start()
