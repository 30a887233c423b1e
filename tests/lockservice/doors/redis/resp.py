"""A bare client of Redis' protocol, and a real redis-server to compare the door with."""

import contextlib
import socket

import cluster


def encode(*words: object) -> bytes:
    parts = [str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


class Client:
    """Answers are Python's values. A status keeps its "+", and an error its "-"."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), cluster.PATIENCE_S)
        self.input = self.socket.makefile("rb")

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *failure: object) -> None:
        self.input.close()
        self.socket.close()

    def ask(self, *words: object) -> object:
        self.socket.sendall(encode(*words))
        return self.read()

    def read(self) -> object:
        line = self.input.readline().decode()
        kind, rest = line[:1], line[1:-2]
        if kind in ("+", "-", ",", "("):
            return kind + rest
        if kind == "_" or (kind in "$*" and rest == "-1"):
            return None
        if kind == ":":
            return int(rest)
        if kind in ("$", "="):
            return self.input.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self.read() for _ in range(int(rest))]
        if kind == "~":
            return {self.read() for _ in range(int(rest))}
        if kind == "%":
            return dict((self.read(), self.read()) for _ in range(int(rest)))
        raise ConnectionError(f"not an answer: {line!r}")


def ask_anew(port: int, *words: object) -> object:
    """On a connection of its own. It asks once more if the server sends its clients away just then."""
    with contextlib.suppress(ConnectionError), Client(port) as client:
        return client.ask(*words)
    with Client(port) as client:
        return client.ask(*words)
