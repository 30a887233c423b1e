"""Runs `lockd dev`, and reads what it prints."""

import os
import re
import signal
import subprocess
import tempfile

from cluster import LOCKCTL, LOCKD, PATIENCE_S, spawn, wait_until


class Dev:
    """A `lockd dev` that has said that it is ready."""

    def __init__(self, folder: str, *options: str) -> None:
        self.output = tempfile.NamedTemporaryFile("r")
        with open(self.output.name, "w") as output:
            self.process = spawn([LOCKD, "dev", "--dir", folder, *options], stdout=output, stderr=output,
                                 start_new_session=True)
        self.wait_for("Ctrl-C ends all")
        self.welcome = self.said()
        rows = re.findall(r"^(n\d) +(\d+) +(\S+) +(\S+) +(\S+) +(\S+)$", self.welcome, re.M)
        self.pids = {row[0]: int(row[1]) for row in rows}
        self.clients, self.redis, self.http, self.zookeeper = (
            [row[column] for row in rows] for column in (2, 3, 4, 5))

    def said(self) -> str:
        self.output.seek(0)
        return self.output.read()

    def wait_for(self, pattern: str) -> re.Match[str]:
        def found() -> re.Match[str] | None:
            has_ended = self.process.poll() is not None
            match = re.search(pattern, self.said())
            assert match or not has_ended, self.said()
            return match
        return wait_until(found, pattern)

    def lockctl(self, *arguments: str) -> str:
        command = [LOCKCTL, "--endpoints", ",".join(self.clients), "--patience=60", *arguments]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout

    def press_ctrl_c(self) -> int:
        os.killpg(self.process.pid, signal.SIGINT)
        return self.process.wait(PATIENCE_S)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.output.close()
