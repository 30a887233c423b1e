"""The life of one lock, with one library at one server, and its judge.

Ten holders have the lock in a row, and the next one asks for it all the while. The third is killed, and the
seventh holds while the servers restart. All times are read here: a hold begins after its answer has come and
ends before its release is sent, so no delay can make two holds overlap."""

import enum
import math
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait
from typing import NamedTuple

from driving import ENDED, NO, YES

HOLDERS, CRASHED, RESTARTED = 10, 3, 7
TTL_S, LONG_TTL_S = 15, 3600
# The pause before each extension and before the release. A lease lasts 1.1 times its TTL and 1 s, which is
# less than two steps. So if a single extension adds nothing, the lock is lost.
STEP_S = 9.5
RETRY_S = 1

# What the judge can find.
TWO_HOLDERS = "the next holder came in beside it"
LOST = "it could not extend its lock"
RELEASE_FAILED = "its release failed"
NOT_FREED = "its release did not free the lock"
TAKE_FAILED = "the next holder got an error"
UNFINISHED = "the story ended here"


class Extends(enum.Enum):
    ON_CALL = enum.auto()
    BY_ITSELF = enum.auto()
    UNTIL_AN_ERROR = enum.auto()  # by itself, but it silently stops after a renewal that has failed
    NEVER = enum.auto()


class Grant(NamedTuple):
    asked: float
    entered: float
    last_refused: float  # when the last try in vain was sent


class Faults:
    """How far the test is with its part, which all lives share."""

    def __init__(self):
        self.crashed_at = math.inf
        self.crashed, self.restarting, self.restarted = (threading.Event() for _ in range(3))


class Life:
    def __init__(self, extends, clients, expiry_s, faults):
        """The last of three `clients` is killed. The server keeps a dead holder's lock for `expiry_s`."""
        self.extends, self.clients, self.expiry_s, self.faults = extends, clients, expiry_s, faults
        self.findings = set()  # each is a holder's number, and what went wrong
        self.calls = []
        self.holder = 0
        self.confirmed = 0.0  # when the last acquisition or extension that succeeded was sent
        self.is_ready_to_crash = self.is_over = False
        self._meets_restart = False
        self._released = threading.Event()
        self._rival = None  # the future Grant of the next holder
        self._begun = 0.0

    def live(self):
        self._begun = time.monotonic()
        rivals = ThreadPoolExecutor(1)
        try:
            self._rival = rivals.submit(self._take, 1)
            grant = self._await_rival()
            for holder in range(1, HOLDERS + 1):
                self.holder, self.confirmed = holder, grant.asked
                # If a holder gives up during the restart, the next one plays its part.
                self._meets_restart = holder >= RESTARTED and not self.faults.restarted.is_set()
                self._released.clear()
                self._rival = rivals.submit(self._take, holder + 1)  # the eleventh only enters
                grant = self._crash() if holder == CRASHED else self._hold_and_release()
        except Exception as error:
            self._find(f"{UNFINISHED}: {error!r}")
        finally:
            self.is_over = True
            rivals.shutdown(wait=False)

    def _take(self, holder):
        last_refused = 0.0
        while not self.is_over:
            asked = time.monotonic()
            answer = self._call(holder, "take", self._ttl_s(holder))
            if answer == YES:
                return Grant(asked, time.monotonic(), last_refused)
            assert answer != ENDED, answer
            if answer == NO:
                last_refused = asked
            elif not self._meets_restart:
                self._find(TAKE_FAILED)
            if self._released.wait(RETRY_S):
                self._released.clear()

    def _await_rival(self):
        assert wait([self._rival], self.expiry_s + TTL_S).done, "the lock stays a whole TTL too long"
        return self._rival.result()

    def _crash(self):
        # For the server, a holder that never extends is as good as dead.
        while self.extends is not Extends.NEVER and not self.faults.crashed.wait(STEP_S) and self._extend():
            self.is_ready_to_crash = True
        self.is_ready_to_crash = True
        grant = self._await_rival()
        is_promised = self.extends in (Extends.ON_CALL, Extends.NEVER)
        if grant.entered < (self.confirmed + 0.99 * TTL_S if is_promised else self.faults.crashed_at):
            self._find(TWO_HOLDERS)
        return grant

    def _hold_and_release(self):
        left = self._hold()
        if not self._insist("release"):
            self._find(RELEASE_FAILED)
        released = time.monotonic()
        self._released.set()
        grant = self._await_rival()
        if grant.entered < left:
            self._find(TWO_HOLDERS)
        # Libraries that wait also renew by themselves, so that half of the TTL is always left.
        if grant.last_refused > released or grant.entered > released + TTL_S / 2:
            self._find(NOT_FREED)
        return grant

    def _hold(self):
        """Returns until when the holder has surely counted on its lock."""
        for _ in self._pauses():
            if not self._extend():
                return self.confirmed
        wait([self._rival], STEP_S)
        return time.monotonic()

    def _pauses(self):
        """An extension follows each pause."""
        if self.extends is Extends.NEVER and self._ttl_s(self.holder) == TTL_S:
            return
        while self._meets_restart and not self.faults.restarted.is_set():
            self.faults.restarting.wait(STEP_S - RETRY_S)
            yield time.sleep(RETRY_S)
        yield wait([self._rival], STEP_S)

    def _extend(self):
        if self.extends is Extends.NEVER:
            return True
        if sent := self._insist("extend"):
            self.confirmed = sent
        elif self.holder != CRASHED or time.monotonic() < self.faults.crashed_at:
            self._find(LOST)
        return bool(sent)

    def _insist(self, verb):
        """When the call that succeeded was sent, or None. Only the restart excuses a failure."""
        deadline = time.monotonic() + TTL_S
        while True:
            sent = time.monotonic()
            if self._call(self.holder, verb) == YES:
                return sent
            if not self._meets_restart or self._rival.done() or sent > deadline:
                return None
            time.sleep(RETRY_S / 4)

    def _ttl_s(self, holder):
        """A lock that cannot be extended gets a long TTL, unless the story may wait for its expiry."""
        if self.extends is Extends.NEVER and holder not in (CRASHED, CRASHED + 1):
            return LONG_TTL_S
        return LONG_TTL_S if self.extends is Extends.UNTIL_AN_ERROR and holder == RESTARTED else TTL_S

    def _call(self, holder, verb, *words):
        sent = time.monotonic()
        answer = self.clients[2 if holder == CRASHED else holder % 2](verb, *words)
        if (verb, answer) != ("take", NO):
            self.calls.append(f"{sent - self._begun:6.1f} to {time.monotonic() - self._begun:6.1f} s: "
                              f"holder {holder}: {verb}: {answer[:200]}")
        return answer

    def _find(self, what):
        self.findings.add((RESTARTED if self._meets_restart else self.holder, what))
