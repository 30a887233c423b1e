"""Debian's zkCli, which gets its commands through a pipe."""

import os
import queue
import re
import subprocess
import threading

import real_zookeeper
from cluster import PATIENCE_S, spawn

# What zkCli.sh runs. A kill of that script would leave Java running.
ZKCLI = ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", real_zookeeper.JARS,
         "org.apache.zookeeper.ZooKeeperMain"]
# zkCli prints no prompt into a pipe, so each command is followed by one that it answers by itself.
MARK, MARK_ANSWER = "printwatches", "printwatches is on"


class Shell:
    def __init__(self, hosts, session_s=120):
        self.lines, self.events = queue.Queue(), queue.Queue()
        command = [*ZKCLI, "-timeout", str(1000 * session_s), "-server", ",".join(hosts)]
        self.process = spawn(command, env={"PATH": os.environ["PATH"]}, text=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        assert self.event() == "SyncConnected None null"
        self("sync /")

    def read(self):
        for line in map(str.strip, self.process.stdout):
            if event := re.fullmatch(r"WatchedEvent state:(\w+) type:(\w+) path:(\S+)", line):
                self.events.put(" ".join(event.groups()).replace("SyncConnected Node", ""))
            elif line not in ("", "WATCHER::"):
                self.lines.put(line)

    def __call__(self, command):
        """The lines that it prints."""
        print(command, MARK, sep="\n", file=self.process.stdin, flush=True)
        return list(iter(lambda: self.lines.get(timeout=PATIENCE_S), MARK_ANSWER))

    def event(self):
        return self.events.get(timeout=PATIENCE_S)

    def stat(self, path):
        return dict(line.split(" = ") for line in self("stat " + path))

    def close(self):
        self.process.kill()
        self.reader.join()
        self.process.communicate()
