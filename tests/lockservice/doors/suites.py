"""Runs the tests that come with a client's package. They get a process of their own, since they read their
address when they are imported, and since one that fails may leave threads that never end."""

import json
import os
import signal
import subprocess
import sys
import unittest
from collections.abc import Collection, Iterator, Sequence
from typing import NoReturn

from cluster import PATIENCE_S, spawn

PASSED, SKIPPED = "passed", "skipped"

Outcomes = dict[str, str]  # by CLASS.TEST: PASSED, SKIPPED, or the traceback


def _tests_in(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for each in suite:
        yield from _tests_in(each) if isinstance(each, unittest.TestSuite) else [each]


def _give_up(*_: object) -> NoReturn:
    raise TimeoutError(f"the test took more than {PATIENCE_S} s")


def _outcome(test: unittest.TestCase) -> str:
    result = unittest.TestResult()
    signal.alarm(int(PATIENCE_S))
    unittest.TestSuite([test]).run(result)
    signal.alarm(0)
    tracebacks = "".join(traceback for _, traceback in result.errors + result.failures)
    return tracebacks or (SKIPPED if result.skipped else PASSED)


def run(suites: Sequence[str], not_run: Collection[str] = ()) -> Outcomes:
    """`not_run` has names of classes, and of tests as CLASS.TEST."""
    signal.signal(signal.SIGALRM, _give_up)
    tests = {".".join(test.id().split(".")[-2:]): test
             for test in _tests_in(unittest.defaultTestLoader.loadTestsFromNames(suites))}
    return {name: _outcome(test) for name, test in tests.items()
            if name not in not_run and name.partition(".")[0] not in not_run}


def report(outcomes: Outcomes) -> NoReturn:
    """Ends the process that `outcomes_of` has started."""
    print(json.dumps(outcomes), flush=True)
    os._exit(0)


def outcomes_of(script: str, *words: str, **environment: str) -> Outcomes:
    """Runs `SCRIPT --run WORDS`, which must call `report`."""
    with spawn([sys.executable, script, "--run", *words], env={**os.environ, **environment},
               stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        outcomes: Outcomes = json.loads(process.stdout.readline())
    print(f"{' '.join([*words, *environment.values()])}: {list(outcomes.values()).count(PASSED)} of "
          f"{len(outcomes)} tests pass", flush=True)
    return outcomes


def expect(case: unittest.TestCase, ours: Outcomes, names: Collection[str], limits: Collection[str]) -> None:
    """The tests with these names have passed, but for those in `limits`, which have not."""
    for name in names:
        with case.subTest(name):
            if name in limits:
                case.assertNotEqual(ours[name], PASSED, "it passes, so take it off the list")
            elif ours[name] != PASSED:
                case.fail(ours[name])


def compare(case: unittest.TestCase, theirs: Outcomes, ours: Outcomes, limits: Collection[str]) -> None:
    """What has passed at the real server has passed at the door."""
    passed = [name for name in theirs if theirs[name] == PASSED]
    case.assertGreater(len(passed), len(theirs) / 2, f"most tests fail at the real server: {theirs}")
    expect(case, ours, passed, limits)
