"""What the clients lived through, and Porcupine's verdict on it. checker/model.go explains the fields."""

import json
import os
import subprocess
from collections.abc import Iterable
from typing import Any

from cluster import run

Operation = dict[str, Any]

SOURCE = os.path.join(os.path.dirname(os.path.realpath(__file__)), "checker")
LEGAL, ILLEGAL, UNREADABLE, NO_VERDICT = range(4)  # the checker's exit codes


class Checker:
    """Builds the program in `folder`, where histories go too. Go fetches Porcupine the first time."""

    def __init__(self, folder: str) -> None:
        self.folder = os.path.realpath(folder)
        self.program = os.path.join(self.folder, "checker")
        run(["go", "build", "-buildvcs=false", "-o", self.program, "."], cwd=SOURCE)

    def write(self, history: Iterable[Operation], name: str = "history") -> str:
        path = os.path.join(self.folder, name + ".jsonl")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(json.dumps(operation) + "\n" for operation in history)
        return path

    def judge(self, path: str, *options: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([self.program, *options, path], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
