"""Python's libraries for etcd, Consul and ZooKeeper."""

import contextlib
import uuid
from functools import partial

import etcd3
import etcd3gw
from etcd3gw.client import Etcd3Client
from kazoo.client import KazooClient
from nemesis.libraries import Etcd3gw, PythonConsul
from serve import TTL_S, Lock, host_and_port, serve
from tooz import coordination

# Debian 12's tooz passes api_path to this function, which its etcd3gw has only in the class.
etcd3gw.client = Etcd3Client


def over_http(kind, address, name):
    """Each call has a connection of its own, which the balancer gives to the next server."""
    client = kind(host_and_port(address)[1])
    client.ttl_s = TTL_S

    def call(method, *arguments):
        with contextlib.closing(client):
            return method(*arguments) is not None
    return Lock(lambda _: call(client.acquire, name), partial(call, client.renew),
                partial(call, client.release))


def python_etcd3(address, name):
    lock = etcd3.client(*host_and_port(address), timeout=TTL_S).lock(name, ttl=TTL_S)
    return Lock(lambda _: lock.acquire(timeout=0), lambda: lock.refresh()[0].TTL > 0, lock.release)


def tooz(url, addresses, name):
    member = coordination.get_coordinator(url.format(addresses, TTL_S), uuid.uuid4().hex.encode())
    member.start(start_heart=True)
    lock = member.get_lock(name.encode())
    return Lock(lambda _: lock.acquire(blocking=False), member.heartbeat, lock.release)


def kazoo(recipe, addresses, name):
    client = KazooClient(addresses, timeout=TTL_S, command_retry={"max_tries": -1})
    client.start()
    lock, session = getattr(client, recipe)("/" + name), client.client_id
    return Lock(lambda _: lock.acquire(), lambda: client.client_id == session, lock.release)


serve({"etcd3gw": partial(over_http, Etcd3gw), "python-etcd3": python_etcd3,
       "python-consul2": partial(over_http, PythonConsul),
       "tooz-etcd": partial(tooz, "etcd3+http://{}?lock_timeout={}&api_version=v3"),
       "tooz-consul": partial(tooz, "consul://{}?ttl={}"),
       "tooz-zookeeper": partial(tooz, "kazoo://{}?timeout={}"),
       "kazoo-lock": partial(kazoo, "Lock"), "kazoo-semaphore": partial(kazoo, "Semaphore")})
