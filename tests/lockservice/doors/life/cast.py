"""The libraries that live through the story, and the programs in holders/ that have their adapters."""

import os
import tempfile
import unittest
from collections.abc import Callable
from typing import NamedTuple

import java
from cluster import run
from story import Extends

DOORS = os.path.realpath(f"{__file__}/../..")
HOLDERS = f"{DOORS}/life/holders"


class Library(NamedTuple):
    name: str
    route: str  # life_test has the addresses of each
    extends: Extends


class Program(NamedTuple):
    build: Callable[[], list[str]]  # gives its command
    libraries: list[Library]


def at(route, on_call="", by_itself="", never=""):
    """The arguments have the libraries' names, by how a lock is extended."""
    kinds = {Extends.ON_CALL: on_call, Extends.BY_ITSELF: by_itself, Extends.NEVER: never}
    return [Library(name, route, kind) for kind, names in kinds.items() for name in names.split()]


def in_python(script, *folders):
    path = os.pathsep.join([*folders, os.environ["PYTHONPATH"]])
    return lambda: ["env", f"PYTHONPATH={path}", "/usr/bin/python3", "-B", f"{HOLDERS}/{script}"]


def with_pypi(script):
    """The tests' own folders are not on its path, since Sherlock would take etcd/ for a client of etcd."""
    return lambda: ["env", f"PYTHONPATH={java.BUILD}/pip", "python3", "-B", f"{HOLDERS}/{script}"]


def in_go(source, module):
    """It is built in another test's module, which pins the libraries."""
    def build():
        program = os.path.join(unittest.enterModuleContext(tempfile.TemporaryDirectory()), "holders")
        run(["go", "build", "-buildvcs=false", "-o", program, f"{HOLDERS}/serve.go", f"{HOLDERS}/{source}"],
            cwd=f"{DOORS}/{module}")
        return [program]
    return build


def in_java(jars, main, *others):
    return lambda: java.compiled(jars, f"{HOLDERS}/{main}.java", f"{HOLDERS}/Serve.java",
                                 *(f"{DOORS}/{each}.java" for each in others))


def redisson(release, watchdog, *further):
    locks = ["Lock", "FairLock", "SpinLock", "ReadWriteLock", "MultiLock", *further]
    return Program(
        in_java(f"redisson-{release}", "RedissonHolders", "redis/java/Redissons", "redis/java/Scene"),
        [*at("sentinel", on_call="PermitExpirableSemaphore"),
         *(Library(each, "sentinel", watchdog) for each in locks)])


REDIS_PY = at("redis", on_call="redis-py") + at("sentinel", on_call="redis-py-sentinel")

PROGRAMS = {
    "debian": Program(in_python("redis_holders.py"), REDIS_PY),
    "pypi": Program(with_pypi("redis_holders.py"), REDIS_PY + at(
        "redis", on_call="pottery aioredlock sherlock python-redis-lock", never="celery-singleton")),
    "python": Program(in_python("lease_holders.py"), [
        *at("etcd", on_call="etcd3gw python-etcd3 tooz-etcd"),
        *at("consul", on_call="python-consul2 tooz-consul"),
        *at("zookeeper", by_itself="kazoo-lock kazoo-semaphore tooz-zookeeper")]),
    "tools": Program(in_python("tool_holders.py", f"{DOORS}/nemesis"), [
        *at("redis", on_call="redis-cli"), *at("etcd-members", by_itself="etcdctl"),
        *at("consul", by_itself="consul"), *at("zookeeper", by_itself="zkcli")]),
    "node": Program(lambda: ["node", f"{HOLDERS}/holders.js"], [
        *at("redis", never="murlock", by_itself="mutex semaphore multi-semaphore node-redisson",
            on_call="ioredis node-redis redlock4 redlock5 sesamecare redlock-universal redis-kit warlock"),
        *at("sentinel", on_call="ioredis-sentinel"),
        *at("etcd-members", by_itself="etcd3"), *at("consul", by_itself="consul")]),
    "php": Program(lambda: ["php", f"{HOLDERS}/holders.php"],
                   at("redis", on_call="symfony", never="laravel laravel-phpredis")),
    "go-redis": Program(in_go("redis.go", "redis/clients/go"), [
        *at("redis", on_call="redsync redislock go-zero", by_itself="rueidislock"),
        *at("sentinel", on_call="redsync-sentinel")]),
    "go-etcd": Program(in_go("etcd.go", "etcd/clientv3"), at("etcd-members", by_itself="mutex election")),
    "go-consul": Program(in_go("consul.go", "consul/api"), at("consul", by_itself="lock semaphore")),
    "go-zookeeper": Program(in_go("zookeeper.go", "zookeeper/go"), at("zookeeper", by_itself="lock")),
    "java": Program(in_java("clients", "PlainHolders", "redis/java/PlainClients"),
                    at("sentinel", on_call="jedis lettuce spring shedlock shedlock-safe")),
    "redisson-old": redisson("old", Extends.UNTIL_AN_ERROR),
    "redisson-middle": redisson("middle", Extends.UNTIL_AN_ERROR, "FencedLock"),
    "redisson-new": redisson("new", Extends.BY_ITSELF, "FencedLock"),
    "jetcd": Program(in_java("jetcd", "JetcdHolders"), at("etcd-members", by_itself="lock election")),
    "curator": Program(
        in_java("curator", "CuratorHolders", "zookeeper/curator/Clients", "zookeeper/curator/Recipe"),
        at("zookeeper", by_itself="MUTEX SEMAPHORE_MUTEX WRITE_LOCK MULTI_LOCK LATCH SELECTOR")),
}
