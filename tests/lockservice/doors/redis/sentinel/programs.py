"""Programs that find their server through Sentinel, or as clients of a cluster. KIND says which: "sentinel"
or "cluster". ADDRESSES has commas between the addresses.

    PROGRAM tour KIND ADDRESSES PREFIX        uses locks that begin with PREFIX, and prints the answers
    PROGRAM work KIND ADDRESSES PREFIX COPY   the workers of failover.py
    PROGRAM follow KIND ADDRESSES PREFIX      a story of playing.py: it holds a lock until its commands go to
                                              another server. redis-py does not listen for that, and has none

The environment may have MASTER, the name of the master; CA_FILE, which turns on TLS; and PASSWORD, which the
master gets and the sentinels do not."""

import contextlib
import os
import tempfile
from collections.abc import Iterator

from cluster import run

FOLDER = os.path.dirname(os.path.realpath(__file__))
GO_SOURCE = os.path.join(FOLDER, "go")
PIP = os.path.realpath(f"{FOLDER}/../../../../../build/pip")


@contextlib.contextmanager
def built() -> Iterator[dict[str, list[str]]]:
    """Their commands by name."""
    assert os.path.isdir(f"{PIP}/redis"), "./dev test --full installs the newest redis-py"
    redis_py = ["-B", f"{FOLDER}/redis_py.py"]
    with tempfile.TemporaryDirectory() as folder:
        run(["go", "build", "-buildvcs=false", "-o", f"{folder}/redsync", "."], cwd=GO_SOURCE)
        yield {"redis-py-debian": ["/usr/bin/python3", *redis_py],
               "redis-py-newest": ["env", f"PYTHONPATH={PIP}", "python3", *redis_py],
               "ioredis": ["node", f"{FOLDER}/ioredis.js"],
               "redsync": [f"{folder}/redsync"]}
