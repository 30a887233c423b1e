"""The tools for the command line."""

import uuid

import real_consul
from cluster import run
from contenders import Program
from serve import TTL_S, Lock, serve
from zookeeper.zkcli import Shell

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
EXTEND = RELEASE.replace("'del', KEYS[1]", "'expire', KEYS[1], ARGV[2]")


class Runner(Program):
    """A tool that runs `cat` while it holds the lock."""

    def __init__(self, *command):
        self.command = command

    def take(self, _):
        self.start(self.command)
        if not self.works():
            raise RuntimeError(f"exit code {self.finish()}")

    def extend(self):
        return self.works()

    def release(self):
        return self.finish() == 0


def etcdctl(addresses, name):
    # The command does not get etcdctl's input.
    return Runner("etcdctl", f"--endpoints={addresses}", "lock", f"--ttl={TTL_S}", name,
                  "--", "sh", "-c", "exec cat /proc/$PPID/fd/0")


def consul(address, name):
    assert TTL_S == 15, "consul lock has no other TTL"
    return Runner(real_consul.PROGRAM, "lock", f"-http-addr={address}", "-pass-stdin", name, "cat")


def redis_cli(address, name):
    def ask(*words):
        return run(["redis-cli", "-e", "-u", f"redis://{address}", *map(str, words)]).strip()
    value = uuid.uuid4().hex
    return Lock(lambda ttl_s: ask("SET", name, value, "NX", "EX", ttl_s) == "OK",
                lambda: ask("EVAL", EXTEND, 1, name, value, TTL_S) == "1",
                lambda: ask("EVAL", RELEASE, 1, name, value) == "1")


def zkcli(addresses, name):
    """It has no recipe, so the lock is an ephemeral node."""
    shell, value = Shell([addresses], TTL_S), uuid.uuid4().hex
    return Lock(lambda _: shell(f"create -e /{name} {value}") == [f"Created /{name}"],
                lambda: shell(f"get /{name}") == [value], lambda: shell(f"delete /{name}") == [])


serve({"redis-cli": redis_cli, "etcdctl": etcdctl, "consul": consul, "zkcli": zkcli})
