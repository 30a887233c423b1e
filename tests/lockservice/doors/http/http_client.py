"""A client of the HTTP door that holds every response against openapi.json, and remembers what it saw."""

import http.client
import json
import os
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import jsonschema  # type: ignore

from cluster import PATIENCE_S, Server, wait_until

ROOT = os.path.realpath(os.path.join(os.path.dirname(__file__), "../../../.."))
with open(os.path.join(ROOT, "lockservice/doors/http/openapi.json"), encoding="utf-8") as _file:
    OPENAPI = json.load(_file)

seen: set[tuple[str, str, str]] = set()  # path, method and status


def resolve(node: Any) -> Any:
    """What a "$ref" points to."""
    if "$ref" not in node:
        return node
    kind, name = node["$ref"].split("/")[2:]
    return OPENAPI["components"][kind][name]


def validate(value: Any, schema: dict[str, Any]) -> None:
    jsonschema.Draft202012Validator({**schema, "components": OPENAPI["components"]}).validate(value)


@dataclass
class Response:
    status: int
    text: str
    json: Any

    def __getitem__(self, key: str) -> Any:
        return self.json[key]


class Request:
    """It is sent at once, on a connection of its own. `call` is a path, or the name of a call in /api/v1."""

    def __init__(self, server: Server, call: str, headers: dict[str, str] | None = None, **given: Any):
        self.path = call if call.startswith("/") else "/api/v1/" + call
        (self.method, self.operation), = OPENAPI["paths"][self.path].items()
        self.connection = http.client.HTTPConnection("127.0.0.1", server.ports["http"], timeout=PATIENCE_S)
        if self.method == "post":
            self.connection.request("POST", self.path, json.dumps(given), headers or {})
        else:
            query = urllib.parse.urlencode(given)
            self.connection.request("GET", f"{self.path}?{query}", None, headers or {})

    def hang_up(self) -> None:
        self.connection.close()

    def head(self) -> tuple[http.client.HTTPResponse, dict[str, Any]]:
        """The response, and the schema of its body."""
        response = self.connection.getresponse()
        described = resolve(self.operation["responses"][str(response.status)])
        seen.add((self.path, self.method, str(response.status)))
        for name in described.get("headers", {}):
            assert name in response.headers, f"{self.path} {response.status} lacks {name}"
        return response, described["content"][response.headers.get_content_type()]["schema"]

    def response(self) -> Response:
        try:
            response, schema = self.head()
            text = response.read().decode()
        finally:
            self.hang_up()
        value = json.loads(text) if response.headers.get_content_type() == "application/json" else text
        validate(value, schema)
        return Response(response.status, text, value)

    def events(self) -> Iterator[dict[str, Any]]:
        """The messages of a watch that have data, until the stream ends."""
        response, _ = self.head()
        assert response.status == 200, response.read()
        fields: dict[str, Any] = {}
        for line in response:
            name, _, value = line.decode().rstrip("\n").partition(": ")
            fields[name] = json.loads(value) if name == "data" else value
            if line != b"\n":
                continue
            if fields.get("data"):
                kind = "Error" if "event" in fields else "Event"
                validate(fields["data"], OPENAPI["components"]["schemas"][kind])
            if "data" in fields:
                yield fields
            fields = {}


def ask(server: Server, call: str, headers: dict[str, str] | None = None, **given: Any) -> Response:
    return Request(server, call, headers, **given).response()


def wait_until_ready(servers: list[Server]) -> None:
    wait_until(lambda: all(ask(each, "/readyz").status == 200 for each in servers), "ready servers")
