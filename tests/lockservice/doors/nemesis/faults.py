"""The nemesis: it kills, pauses and cuts off servers, and mends each fault before the next one."""

import contextlib
import random
import time
from collections.abc import Iterator
from typing import NamedTuple

from cluster import Cluster, Server, wait_until
from leasing.stage import ask


class Fault(NamedTuple):
    kind: str
    victims: str


ROUND = [*(Fault(kind, victims) for kind in ("kill", "pause", "cut")
           for victims in ("leader", "leader", "follower")), Fault("kill", "all"), Fault("pause", "all")]


@contextlib.contextmanager
def killed(_: Cluster, server: Server) -> Iterator[None]:
    assert server.process is not None and server.process.poll() is None, f"{server.name} ended by itself"
    server.kill()
    yield
    server.start()


@contextlib.contextmanager
def stopped(_: Cluster, server: Server) -> Iterator[None]:
    """A planned stop, as in an upgrade."""
    assert server.process is not None and server.process.poll() is None, f"{server.name} ended by itself"
    server.process.terminate()
    assert server.await_end() == 0, server.read_log()[-4000:]
    yield
    server.start()


@contextlib.contextmanager
def paused(_: Cluster, server: Server) -> Iterator[None]:
    server.pause()
    yield
    server.resume()


@contextlib.contextmanager
def cut_off(cluster: Cluster, server: Server) -> Iterator[None]:
    with cluster.cut_off(server):
        yield
        wait_until(lambda: not answers(server, "/readyz"), f"{server.name} to notice its cut")


def answers(server: Server, check: str) -> bool:
    return ask(server.ports["http"], "GET", check).status == 200


def inject(cluster: Cluster, fault: Fault) -> bool:
    """Returns when the cluster is whole again, and says whether another server leads."""
    leader = cluster.leader()
    followers = [each for each in cluster.servers if each is not leader]
    victims = {"leader": [leader], "follower": [random.choice(followers)], "all": cluster.servers}
    hit = {"kill": killed, "pause": paused, "cut": cut_off}[fault.kind]
    with contextlib.ExitStack() as faults:
        for victim in victims[fault.victims]:
            faults.enter_context(hit(cluster, victim))
        if fault.victims == "leader":
            wait_until(lambda: any(answers(each, "/leaderz") for each in followers), "another leader")
        time.sleep(random.uniform(0.2, 5))  # at times longer than a TTL, or than a door waits when cut off
    wait_until(lambda: all(answers(each, "/readyz") for each in cluster.servers), "ready servers")
    return cluster.leader() is not leader
