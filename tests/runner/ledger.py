"""What the parts of test runs came to, kept for each commit in build/results/."""
import dataclasses
import hashlib
import json
import os
import subprocess
from pathlib import Path

PASSED, FAILED, SKIPPED, INTERRUPTED, NOT_RUN = "passed", "FAILED", "skipped", "interrupted", "not run"
# These change what a part tests.
SETTINGS = ("QUORATE_FIRST_SEED", "QUORATE_SEEDS", "GTEST_FILTER")


@dataclasses.dataclass
class Outcome:
    verdict: str = NOT_RUN
    seconds: float = 0
    note: str = ""
    failures: int = 0  # of all attempts at this commit


def describe_tree() -> tuple[str, bool]:
    """The title of its results, and whether the files are exactly those of a commit."""
    def git(*words: str) -> str:
        return subprocess.run(["git", "--git-dir=.git", "--no-optional-locks", *words], capture_output=True,
                              text=True, errors="replace", check=True).stdout.strip()

    try:
        commit = git("rev-parse", "HEAD")[:12]
        changes = git("status", "--porcelain", "--untracked-files=normal").splitlines()
    except (OSError, subprocess.CalledProcessError):
        return "a tree without a commit", False
    if changes:
        return f"{commit} with uncommitted changes, such as {changes[0].split(maxsplit=1)[1]}", False
    settings = [f"{name}={os.environ[name]}" for name in SETTINGS if name in os.environ]
    return " ".join([commit, *settings]), True


class Ledger:
    """Reads and writes results only as long as the tree is exactly one commit."""

    def __init__(self) -> None:
        self.title, self.is_kept = describe_tree()
        key = f"{self.title} {os.geteuid()}"  # root runs tests that other users skip
        self._file = Path("build/results", hashlib.sha256(key.encode()).hexdigest()[:16] + ".json")
        self._outcomes: dict[str, Outcome] = {}
        self._inherited: set[str] = set()
        if self.is_kept and self._file.exists():
            kept = json.loads(self._file.read_text())
            self._outcomes = {name: Outcome(**each) for name, each in kept.items()}
            self._inherited = set(self._outcomes)

    def outcome(self, part: str) -> Outcome:
        return self._outcomes.get(part, Outcome())

    def record(self, part: str, verdict: str, seconds: float = 0, note: str = "") -> None:
        failures = self.outcome(part).failures + (verdict == FAILED)
        self._outcomes[part] = Outcome(verdict, seconds, note, failures)
        self._inherited.discard(part)
        self.notice_changes()
        if self.is_kept:
            self._file.parent.mkdir(parents=True, exist_ok=True)
            with open(self._file.with_suffix(".new"), "w", encoding="utf-8") as file:
                json.dump({name: dataclasses.asdict(each) for name, each in self._outcomes.items()}, file)
                file.flush()
                os.fsync(file.fileno())
            os.replace(file.name, self._file)

    def notice_changes(self) -> None:
        if self.is_kept and (title := describe_tree()[0]) != self.title:
            self.title = f"a tree that changed during the run, from {self.title} to {title}"
            self.is_kept = False
            for part in self._inherited:
                del self._outcomes[part]

    def table(self, parts: list[str]) -> str:
        lines = [f"== results of {self.title}"]
        for part in parts:
            outcome = self.outcome(part)
            took = f"{outcome.seconds / 60:.1f} min" if outcome.seconds else ""
            earlier = outcome.failures - (outcome.verdict == FAILED)
            notes = filter(None, [outcome.note, f"earlier failures: {earlier}" if earlier else ""])
            lines.append(f"{part:{max(map(len, parts))}}  {outcome.verdict:11} {took:>9}  {'; '.join(notes)}")
        passed = [each for each in map(self.outcome, parts) if each.verdict == PASSED]
        lines.append(f"{len(passed)} of {len(parts)} parts have passed")
        if repeated := sum(each.failures > 0 for each in passed):
            lines[-1] += f", {repeated} of them only after a failure"
        return "\n".join(map(str.rstrip, lines))
