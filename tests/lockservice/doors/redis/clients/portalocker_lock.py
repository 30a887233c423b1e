"""portalocker's RedisLock, which is held by subscribing to a channel: PROGRAM PORT. Prints how tries end."""

import logging
import sys

import portalocker
import redis
from run import show

logging.disable()

for flags in (portalocker.LockFlags.EXCLUSIVE, portalocker.LockFlags.SHARED):
    for protocol in (2, 3):
        client = redis.Redis("127.0.0.1", int(sys.argv[1]), protocol=protocol, decode_responses=True)
        lock = portalocker.RedisLock("job", client, timeout=1, flags=flags)
        show("acquire", lambda: lock.acquire() and "holds")
        lock.release()
