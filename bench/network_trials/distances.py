"""The trials of bench/networks in which lockd servers are far apart. The first server leads."""
import concurrent.futures
import contextlib
import itertools
import os
import re
import time
from collections.abc import Callable, Iterator

from cluster import Cluster, Server, wait_until
from delay import delayed
from peerlib import Result
from traffic import Door, Events

VALUE_BYTES = 60_000
CATCH_UP_S_MAX = 60


@contextlib.contextmanager
def far_cluster(folder: str, round_trip_s: float, distant: set[str]) -> Iterator[Cluster]:
    """Each link of a `distant` server has that round trip."""
    cluster = Cluster(options=["--election-timeout=1s"], doors=["http"], parent=folder,
                      genesis=["--priority=n1=10"])
    with contextlib.ExitStack() as relays:
        for dialer, peer in itertools.permutations(cluster.servers, 2):
            if distant & {dialer.name, peer.name}:
                port = relays.enter_context(delayed(peer.ports["peer"], round_trip_s))
                dialer.options += [f"--moved={cluster.id_of(peer)}=127.0.0.1:{port},{peer.address('client')}"]
        with cluster:
            cluster.lockctl("leader", "n1")  # the priority alone takes several seconds
            wait_until(lambda: cluster.leader() is cluster.servers[0], "the first server to lead")
            yield cluster


def applied(server: Server) -> int:
    """The last command that the server has applied, or 0 if it does not answer."""
    found = re.search(rb"^quorate_applied_index (\d+)", Door(server, Events()).ask("/metrics") or b"", re.M)
    return int(found[1]) if found else 0


def seconds_to_catch_up(server: Server, has_caught_up: Callable[[], bool]) -> float | None:
    begin = time.monotonic()
    server.launch()
    while not has_caught_up():
        if time.monotonic() > begin + CATCH_UP_S_MAX:
            return None
        time.sleep(0.1)
    return time.monotonic() - begin


def restart_under_load(folder: str) -> Result:
    """The voter is down for 3 s. It has caught up when it has all that the leader had a second earlier."""
    offered, events, at_leader = 4_000_000, Events(), []
    with far_cluster(folder, 0.2, {"n3"}) as cluster, Door(cluster.servers[0], events) as door:
        leader, _, voter = cluster.servers

        def has_caught_up() -> bool:
            at_leader.append((time.monotonic(), applied(leader)))
            return applied(voter) >= next(index for at, index in at_leader if at >= at_leader[-1][0] - 1)

        door.begin_bulk_puts(VALUE_BYTES, offered)
        time.sleep(2)
        voter.kill()
        killed_at = time.monotonic()
        time.sleep(3)
        caught_up_s = seconds_to_catch_up(voter, has_caught_up)
        return {"caught_up_s": caught_up_s, "mb_per_s": mb_per_s(events, killed_at)}


def commit_far_apart(folder: str) -> Result:
    events = Events()
    with far_cluster(folder, 0.2, {"n1", "n2", "n3"}) as cluster, Door(cluster.servers[0], events) as door:
        door.begin_bulk_puts(VALUE_BYTES, 8_000_000)
        time.sleep(4)
        begin = time.monotonic()
        time.sleep(5)
        return {"mb_per_s": mb_per_s(events, begin)}


def mb_per_s(events: Events, since: float) -> float:
    return len(events.since("bulk", since)) * VALUE_BYTES / 1e6 / (time.monotonic() - since)


def send_snapshots(folder: str) -> Result:
    (near_s, _), (far_s, megabytes) = (send_snapshot(folder, round_trip_s) for round_trip_s in (0.02, 0.2))
    return {"near_s": near_s, "far_s": far_s, "snapshot_mb": megabytes}


def send_snapshot(folder: str, round_trip_s: float) -> tuple[float | None, float | None]:
    """The seconds, and the snapshot's MB. It holds 30 MB of values, and also the history of their keys.

    The servers take a snapshot and cut their logs only after more than that has been written."""
    value = os.urandom(VALUE_BYTES)
    with far_cluster(folder, round_trip_s, {"n3"}) as cluster, Door(cluster.servers[0], Events()) as door:
        leader, _, voter = cluster.servers
        voter.kill()
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            list(pool.map(lambda i: wait_until(lambda: door.put(f"v{i % 500}", value), "a put"), range(1200)))
        time.sleep(2)  # for the snapshot, which is written in the background
        target = wait_until(lambda: applied(leader), "the leader's metrics")
        seconds = seconds_to_catch_up(voter, lambda: applied(voter) >= target)
        if seconds is None:
            return None, None
        loaded = wait_until(lambda: re.search(r"went on with the snapshot .* (\d+) bytes", voter.read_log()),
                            "the voter to say that it has loaded a snapshot", 2)
        return seconds, int(loaded[1]) / 1e6
