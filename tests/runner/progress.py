"""Says how far a long run is, from the counters that ninja, ctest and paxsim print."""
import re
import shutil
import time
from typing import TextIO

# Of each command: the lines that only count, with how many are done and how many there are.
COUNTERS = [
    re.compile(r"\[(\d+)/(\d+)\] "),                                      # ninja
    re.compile(r" *(\d+)/(\d+) Test +#\d+: .*(?:Passed|\(Disabled\))"),   # ctest
    re.compile(r" *\d+ s: (\d+) of (\d+) seeds, "),                       # paxsim fuzz
]
ENDED_TEST = re.compile(r" *(\d+)/(\d+) Test +#\d+: ")
SILENT = re.compile(r" +Start +\d+: | *\d+ states, .* wide$")


class Counter:
    """How much of a part is done."""

    def __init__(self) -> None:
        self.done = 0
        self.all = 0
        self.passed = 0  # tests of ctest
        self.skipped = 0

    def is_only_count(self, line: str) -> bool:
        """Takes in a line; true if it says nothing else."""
        if ENDED_TEST.match(line):
            self.passed += " Passed " in line
            self.skipped += "***Skipped " in line
        for pattern in COUNTERS + [ENDED_TEST]:
            match = pattern.match(line)
            if match:
                self.done, self.all = int(match[1]), int(match[2])
                return pattern is not ENDED_TEST
        return SILENT.match(line) is not None

    def fraction(self) -> float:
        return min(self.done / self.all, 1.0) if self.all else 0.0


def minutes_left(share_done: float, seconds: float) -> str:
    """`share_done` of the whole took `seconds`; a guess is only worth saying after 10 percent."""
    if share_done < 0.1:
        return ""
    left = seconds * (1 - share_done) / share_done
    return f", about {max(round(left / 60), 1)} min left"


def progress_text(running: dict[str, Counter], share_done: float, seconds: float) -> str:
    steps = [f"{name} {each.done} of {each.all}" if each.all else name for name, each in running.items()]
    return f"{share_done:.0%} of all{minutes_left(share_done, seconds)}: {', '.join(steps)}"


class StatusLine:
    """One line that is rewritten on a terminal, elsewhere a line now and then."""

    def __init__(self, out: TextIO) -> None:
        self.out = out
        self.is_terminal = out.isatty()
        self.interval = 1 if self.is_terminal else 30
        self.next = 0.0

    def show(self, text: str) -> None:
        now = time.monotonic()
        if now < self.next:
            return
        self.next = now + self.interval
        width = shutil.get_terminal_size().columns - 1  # a line that wraps cannot be rewritten
        self.out.write(f"\r{text[:width]}\033[K" if self.is_terminal else f"-- {text}\n")
        self.out.flush()

    def clear(self) -> None:
        if self.is_terminal:
            self.out.write("\r\033[K")
            self.next = 0.0
