"""What the scripts for etcd's and Consul's clients share."""

import http.client
import json
import os
import unittest
from typing import Any, NamedTuple

from cluster import PATIENCE_S, Cluster

# The clients must talk to the servers of the test, whatever the environment says.
os.environ["no_proxy"] = "127.0.0.1"
for variable in [each for each in os.environ if each.startswith(("CONSUL_", "ETCD_"))]:
    del os.environ[variable]


class Answer(NamedTuple):
    status: int
    body: Any  # JSON is parsed
    headers: http.client.HTTPMessage


def ask(port: int, method: str, target: str, body: Any = None, **headers: str) -> Answer:
    """Each request has its own connection, and so comes to another server of the cluster."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
    try:
        connection.request(method, target, json.dumps(body) if isinstance(body, dict) else body,
                           {name.replace("_", "-"): value for name, value in headers.items()})
        response = connection.getresponse()
        text = response.read().decode()
    finally:
        connection.close()
    is_json = text != "" and response.headers.get_content_type() == "application/json"
    return Answer(response.status, json.loads(text) if is_json else text, response.headers)


class AtTheDoor(unittest.TestCase):
    """Three servers behind `port`. Tests run in the order of their names, and a failover comes last."""
    cluster: Cluster
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(Cluster())
        cls.port = cls.cluster.forward("http")
