"""Answers the commands of driving.py. An adapter gets the addresses and the lock's name, and gives a Lock."""

import collections
import logging
import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

TTL_S = int(sys.argv[1])


class Lock(NamedTuple):
    """A call fails if it raises or returns False."""
    take: Callable[[int], object]
    extend: Callable[[], object] | None
    release: Callable[[], object]


def host_and_port(address):
    host, port = address.split(":")
    return host, int(port)


def serve(adapters):
    def obey(client, verb, *words):
        if verb == "open":
            locks[client] = adapters[words[0]](*words[1:3])
            return True
        return getattr(locks[client], verb)(*map(int, words))

    def answer(client, *command):
        try:
            said = "no" if obey(client, *command) is False else "yes"
        except Exception as error:
            said = " ".join(repr(error).split())
        os.write(1, f"{client} {said}\n".encode())

    logging.disable()
    locks, threads = {}, collections.defaultdict(lambda: ThreadPoolExecutor(1))
    for words in map(str.split, sys.stdin):
        threads[words[0]].submit(answer, *words)
