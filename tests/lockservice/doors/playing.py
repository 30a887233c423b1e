"""Runs the stories that are written in a client's own language: PROGRAM ENDPOINTS STORY.

A story checks its own answers, and prints "done" at its end. If the test has a part in the story, the
program prints a line that begins with "ready", and goes on when it has read a line."""

import select
import subprocess
from collections.abc import Callable, Sequence

from cluster import PATIENCE_S, spawn


def play(command: Sequence[str], act: Callable[..., object] | None = None) -> None:
    """`act` gets the words that follow "ready"."""
    with spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as program:
        try:
            assert program.stdout is not None
            if act:
                has_spoken = select.select([program.stdout], [], [], PATIENCE_S)[0]
                words = program.stdout.readline().decode().split() if has_spoken else []
                assert words[:1] == ["ready"], f"the story {command[-1]} did not get ready"
                act(*words[1:])
            output = program.communicate(b"\n", PATIENCE_S)[0]
            assert output == b"done\n", f"the story {command[-1]} did not reach its end"
        finally:
            program.kill()
