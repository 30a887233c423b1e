"""redis-py through Sentinel or as a client of a cluster. programs.py says what the arguments mean."""

import contextlib
import itertools
import os
import random
import sys
import threading
import time

import redis
import redis.cluster

TTL_S = 600
MASTER = os.environ.get("MASTER", "mymaster")
PASSWORD = os.environ.get("PASSWORD")
OPTIONS = {"socket_timeout": 5}
if "CA_FILE" in os.environ:
    OPTIONS.update(ssl=True, ssl_ca_certs=os.environ["CA_FILE"])


def connect(kind, addresses):
    servers = [(host, int(port)) for host, port in (each.split(":") for each in addresses.split(","))]
    if kind == "cluster":
        return redis.RedisCluster(startup_nodes=[redis.cluster.ClusterNode(*each) for each in servers],
                                  password=PASSWORD, **OPTIONS)
    return redis.Sentinel(servers, sentinel_kwargs=OPTIONS, password=PASSWORD, **OPTIONS).master_for(MASTER)


def show(what, call):
    try:
        print(what, repr(call()))
    except redis.exceptions.LockError as error:
        print(what, "fails with", type(error).__name__)


def tour(kind, addresses, prefix):
    client, other = connect(kind, addresses), connect(kind, addresses)
    name, plain = prefix + "lock", prefix + "plain"
    lock, rival = client.lock(name, timeout=100), other.lock(name, timeout=100)
    show("acquire", lambda: lock.acquire(token="mine"))
    show("the rival tries", lambda: rival.acquire(blocking=False))
    show("the rival waits", lambda: rival.acquire(blocking_timeout=0.2))
    show("owned", lambda: (lock.owned(), rival.owned(), rival.locked()))
    show("value", lambda: other.get(name))
    show("extend", lambda: lock.extend(100))
    show("hundreds of seconds left", lambda: round(other.ttl(name) / 100))
    show("reacquire", lock.reacquire)
    show("the rival releases", lambda: rival.do_release("theirs"))
    show("release", lock.release)
    show("the rival tries again", lambda: rival.acquire(blocking=False))
    show("the former holder releases", lambda: lock.do_release("mine"))
    show("the rival releases its own", rival.release)
    pipeline = client.pipeline(transaction=False)
    show("pipeline", pipeline.set(plain, "a", nx=True, ex=100).set(plain, "b", nx=True, ex=100).get(plain)
         .execute)
    show("delete", lambda: (client.delete(plain), client.exists(plain)))


def say(*words):
    os.write(1, " ".join(words).encode() + b"\n")


def release(lock, value):
    """Until there is an answer."""
    while True:
        with contextlib.suppress(redis.RedisError):
            with contextlib.suppress(redis.exceptions.LockNotOwnedError):
                lock.do_release(value)
            return
        time.sleep(0.05)


def contend(client, prefix, worker):
    for number in itertools.count():
        value = f"{worker}-{number}"
        lock = client.lock(f"{prefix}{random.randrange(8)}", timeout=TTL_S)
        with contextlib.suppress(redis.RedisError):
            if lock.acquire(blocking=False, token=value):
                say("took", worker, lock.name)
                try:
                    if client.lock(prefix + value, timeout=TTL_S).acquire(blocking=False):
                        say("keeps", worker, prefix + value)
                    time.sleep(0.02)
                    if not lock.owned():
                        say("lost", worker, lock.name)
                finally:
                    say("leaves", worker, lock.name)
        release(lock, value)
        time.sleep(0.005)


def work(kind, addresses, prefix, copy):
    client = connect(kind, addresses)
    for number in range(4):
        threading.Thread(target=contend, args=(client, prefix, f"{copy}{number}")).start()


if __name__ == "__main__":
    {"tour": tour, "work": work}[sys.argv[1]](*sys.argv[2:])
