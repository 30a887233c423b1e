"""A real client library at each door, behind the same four calls.

A client has one lock at a time. A call returns None if the door says no. It raises Undone if the lock was
surely not touched, and one of the client's `errors` if the outcome is unknown."""

import abc
import random
from typing import Any, NamedTuple

import requests  # type: ignore
from consul import Consul, ConsulException, NotFound  # type: ignore
from etcd3gw.client import Etcd3Client  # type: ignore
from etcd3gw.exceptions import Etcd3Exception  # type: ignore
from redis import BusyLoadingError, Redis, RedisError  # type: ignore
from redis.exceptions import LockNotOwnedError  # type: ignore

import leasing.stage  # noqa: F401  (it keeps the environment from sending the clients elsewhere)

# Shorter than most faults, so that clients give up calls which take effect later.
TIMEOUT_S = 2.0


class Yes(NamedTuple):
    trust_s: float = 0.0  # from when the call was made
    token: int = 0


class Undone(Exception):
    pass


def trusted(ttl_s: float) -> Yes:
    """The manual says: count the TTL from when you sent the request, and take off 1 %."""
    return Yes(trust_s=0.99 * ttl_s)


class Client(abc.ABC):
    port_kind = "http"
    ttl_s = 2
    errors: tuple[type[Exception], ...] = ()

    @abc.abstractmethod
    def __init__(self, port: int) -> None: ...

    @abc.abstractmethod
    def acquire(self, name: str) -> Yes | None: ...

    @abc.abstractmethod
    def renew(self) -> Yes | None: ...

    @abc.abstractmethod
    def fence(self) -> Yes | None: ...

    @abc.abstractmethod
    def release(self) -> Yes | None: ...

    @abc.abstractmethod
    def close(self) -> None:
        """Closes the connections. The next call opens one, which the balancer may give to another server."""


class RedisPy(Client):
    port_kind = "redis"
    errors = (RedisError,)

    def __init__(self, port: int) -> None:
        self.redis = Redis("127.0.0.1", port, socket_timeout=TIMEOUT_S)

    def acquire(self, name: str) -> Yes | None:
        self.lock = self.redis.lock(name, timeout=self.ttl_s)
        try:
            if not self.lock.acquire(blocking=False):
                return None
        except BusyLoadingError as error:
            raise Undone(error) from error
        self.value = self.lock.local.token
        return trusted(self.ttl_s)

    def renew(self) -> Yes | None:
        try:
            self.lock.extend(self.ttl_s, replace_ttl=True)
        except LockNotOwnedError:
            return None
        return trusted(self.ttl_s)

    def fence(self) -> Yes | None:
        token = self.redis.execute_command("FENCE", self.lock.name, self.value)
        return None if token is None else Yes(token=token)

    def release(self) -> Yes | None:
        self.lock.local.token = self.value  # a release that has failed makes the library forget it
        try:
            self.lock.release()
        except LockNotOwnedError:
            return None
        return Yes()

    def close(self) -> None:
        self.redis.connection_pool.disconnect()


class Etcd3gw(Client):
    """Its time-out has no effect, so its calls wait for a paused server."""
    errors = (Etcd3Exception, requests.RequestException)

    def __init__(self, port: int) -> None:
        self.etcd = Etcd3Client(host="127.0.0.1", port=port, api_path="/v3/")

    def acquire(self, name: str) -> Yes | None:
        self.lock = self.etcd.lock(name, ttl=self.ttl_s)
        self.lock.key = name  # its own begins with a slash, which python-consul2 refuses
        try:
            return trusted(self.ttl_s) if self.lock.acquire() else None
        except self.errors as error:
            if self.lock.lease is None:
                raise Undone(error) from error
            raise

    def renew(self) -> Yes | None:
        ttl_s = self.lock.refresh()
        return trusted(ttl_s) if ttl_s > 0 else None

    def fence(self) -> Yes | None:
        for value, key in self.etcd.get(self.lock.key, metadata=True):
            if value.decode() == self.lock.uuid:
                return Yes(token=int(key["create_revision"]))
        return None

    def release(self) -> Yes | None:
        return Yes() if self.lock.release() else None

    def close(self) -> None:
        self.etcd.session.close()


class PythonConsul(Client):
    ttl_s = 10  # the least that the library takes
    errors = (ConsulException, requests.RequestException)

    def __init__(self, port: int) -> None:
        self.consul = Consul(host="127.0.0.1", port=port, timeout=TIMEOUT_S)

    def acquire(self, name: str) -> Yes | None:
        self.key = name
        try:
            self.session = self.consul.session.create(ttl=self.ttl_s, lock_delay=0)
        except self.errors as error:
            raise Undone(error) from error
        return trusted(self.ttl_s) if self.consul.kv.put(self.key, "", acquire=self.session) else None

    def renew(self) -> Yes | None:
        try:
            return trusted(float(self.consul.session.renew(self.session)["TTL"].removesuffix("s")))
        except NotFound:
            return None

    def fence(self) -> Yes | None:
        key = self.consul.kv.get(self.key)[1]
        return Yes(token=key["LockIndex"]) if key and key.get("Session") == self.session else None

    def release(self) -> Yes | None:
        return Yes() if self.consul.kv.put(self.key, None, release=self.session) else None

    def close(self) -> None:
        self.consul.http.session.close()


class Requests(Client):
    """Half of its acquires wait in the queue, and so get the lock at the very moment at which it expires."""
    errors = (requests.RequestException,)

    def __init__(self, port: int) -> None:
        self.api = f"http://127.0.0.1:{port}/api/v1/"
        self.session = requests.Session()

    def post(self, call: str, **given: Any) -> Yes | None:
        timeout_s = TIMEOUT_S + given.get("wait", 0)
        return self.read(self.session.post(self.api + call, json=given, timeout=timeout_s))

    @staticmethod
    def read(response: Any) -> Yes | None:
        if response.status_code in (409, 410):
            return None
        if response.status_code == 503:
            raise Undone(response.text)
        response.raise_for_status()
        body = response.json()
        return Yes(body.get("trust_seconds_from_send", 0.0), body["token"])

    def acquire(self, name: str) -> Yes | None:
        granted = self.post("acquire", name=name, ttl=self.ttl_s, wait=random.choice([0, 1]))
        if granted:
            self.grant: dict[str, Any] = {"name": name, "token": granted.token}
        return granted

    def renew(self) -> Yes | None:
        return self.post("renew", **self.grant)

    def fence(self) -> Yes | None:
        return self.read(self.session.get(self.api + "check", params=self.grant, timeout=TIMEOUT_S))

    def release(self) -> Yes | None:
        return self.post("release", **self.grant)

    def close(self) -> None:
        self.session.close()


LIBRARIES: dict[str, type[Client]] = {
    "redis": RedisPy, "etcd": Etcd3gw, "consul": PythonConsul, "http": Requests}
