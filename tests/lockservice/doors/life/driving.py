"""Drives the programs in holders/. Each has the clients of many libraries: PROGRAM TTL_S.

A line of its input begins with a client's number, and so does the answer: yes, no, or an error's text.
Clients work side by side, and each gets one command at a time.

    N open LIBRARY ADDRESSES LOCK OWNER   connects. Only clients of one owner may share connections
    N take TTL_S                          tries once, or waits. TTL_S is the program's, unless the library
                                          cannot extend this hold
    N extend                              a library that renews by itself says whether it still holds
    N release"""

import contextlib
import os
import queue
import signal
import subprocess
import threading

from cluster import PATIENCE_S, spawn

YES, NO, ENDED = "yes", "no", "the program has ended"


class Process:
    def __init__(self, command):
        self._process = spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self._answers = []  # a queue for each client
        self._has_ended = False
        threading.Thread(target=self._read, daemon=True).start()

    def new_client(self):
        """Gives a function that sends a command and returns its answer. Only `take` may wait for ever."""
        number, answers = len(self._answers), queue.Queue()
        self._answers.append(answers)

        def ask(*words):
            if self._has_ended:
                return ENDED
            with contextlib.suppress(BrokenPipeError):
                os.write(self._process.stdin.fileno(), " ".join(map(str, [number, *words])).encode() + b"\n")
            try:
                return answers.get(timeout=None if words[0] == "take" else PATIENCE_S)
            except queue.Empty:
                raise TimeoutError(f"waited in vain for the answer to {words[0]}") from None
        return ask

    def kill(self):
        """Also kills the tools that the program has started, so that they release nothing."""
        if self._process.returncode is None:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()

    def _read(self):
        try:
            for line in self._process.stdout:
                number, answer = line.decode().strip().split(" ", 1)
                self._answers[int(number)].put(answer)
        finally:
            self._has_ended = True
            for answers in self._answers:
                answers.put(ENDED)
