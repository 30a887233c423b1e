"""ZooKeeper's bytes, for tests that make their own connection. A request is its opcode and its fields."""

import struct
from typing import BinaryIO

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, SYNC, MULTI = 1, 2, 3, 4, 5, 8, 9, 14
AUTH, ADD_WATCH, CLOSE = 100, 106, -11
OK, NO_NODE, NO_AUTH, AUTH_FAILED = 0, -101, -102, -115
EPHEMERAL, SEQUENTIAL = 1, 2
XID = 1

Request = tuple[int, *tuple[bytes, ...]]


def number(value: int) -> bytes:
    return struct.pack("!i", value)


def text(value: str | bytes) -> bytes:
    """Also a frame."""
    return text(value.encode()) if isinstance(value, str) else number(len(value)) + value


def read_frame(stream: BinaryIO) -> bytes:
    size = stream.read(4)
    if len(size) < 4:
        raise ConnectionError("the connection ended before an answer")
    return stream.read(int.from_bytes(size, "big"))


def hello(timeout_ms: int) -> bytes:
    return text(struct.pack("!iqiq", 0, 0, timeout_ms, 0) + text(bytes(16)) + b"\0")


def request(opcode: int, *fields: bytes) -> bytes:
    return text(number(XID) + number(opcode) + b"".join(fields))


def create(path: str | bytes, data: bytes = b"", mode: int = 0) -> Request:
    open_acl = number(1) + number(31) + text("world") + text("anyone")
    return CREATE, text(path), text(data), open_acl, number(mode)


def contend(lock: str | bytes) -> Request:
    """As kazoo's Lock does."""
    node = (lock.encode() if isinstance(lock, str) else lock) + b"/__lock__"
    return create(node, mode=EPHEMERAL | SEQUENTIAL)


def exists(path: str) -> Request:
    return EXISTS, text(path), b"\0"


def multi(*parts: Request) -> Request:
    steps = [struct.pack("!i?i", opcode, False, -1) + b"".join(fields) for opcode, *fields in parts]
    return MULTI, *steps, struct.pack("!i?i", -1, True, -1)
