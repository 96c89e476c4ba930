"""Limits the data that all threads of a client have in flight on a slow link."""
from __future__ import annotations

import collections
import math
import time
from collections.abc import Callable

from zeph._session import Call
from zeph._wire import Type

LARGE = 256 << 10       # calls of fewer bytes bypass the window
LEAST_CALLS = 3         # so many calls keep a link busy in spite of disks and replication
TARGET_LATENCY = 5.0    # the window holds about as much as the link carries in this many seconds
LAPSE_AFTER = 4.0       # seconds without slow progress after which it opens, so that a hung OSD cannot block the others
SLOW_CALL = 1.0         # a call that takes fewer seconds has not waited in a backlog

Stream = tuple[int, bool]


def _stream(call: Call) -> Stream:
    """Tells the reads and the writes of each pool apart, because a primary's replicas may be far away."""
    return call.pool, call.type == Type.WRITE


class Window:
    """Holds back the large calls that would join a backlog. Only the network's thread may call its methods.

    They share one limit, because the backlogs at several OSDs may have one cause, such as the client's own link.
    """

    def __init__(self) -> None:
        self.moved_at = 0.0     # when a waiting caller last saw data move; any thread may set it
        self._limit = math.inf  # in bytes
        self._flying: dict[Call, tuple[float, int]] = {}    # when each call was admitted, and the bytes then ahead
        self._held: collections.deque[tuple[Call, Callable[[], None]]] = collections.deque()
        self._slow: dict[Stream, set[str]] = {}     # the OSDs at which a stream has a backlog
        self._fast: set[Stream] = set()             # those of these streams that are fast at another OSD

    def add(self, call: Call, post: Callable[[], None]) -> None:
        """Runs post as soon as the link has room for the call."""
        call.is_held = True
        self._held.append((call, post))
        self.advance()

    def advance(self) -> bool:
        """Adapts the limit to the calls that have ended, and posts the held calls that fit. Reports whether any did."""
        if not self._flying and not self._held:
            return False
        now = time.monotonic()
        self._learn(now)
        before, is_full = len(self._flying), False
        for _ in range(len(self._held)):
            call, post = self._held.popleft()
            if call.has_ended:
                continue
            is_slow = self._joins_backlog(call)
            if not (is_slow and is_full):
                ahead = [other.size for other in self._flying if not is_slow or self._joins_backlog(other)]
                total = call.size + sum(ahead)
                if not is_slow or len(ahead) < LEAST_CALLS or total <= self._limit:
                    self._flying[call] = now, total
                    call.is_held, call.sign = False, now
                    post()
                    continue
            is_full = True
            self._held.append((call, post))
        return len(self._flying) > before

    def _learn(self, now: float) -> None:
        """Removes the calls that have ended, and notes how long they took."""
        for call in [call for call in self._flying if call.has_ended]:
            admitted_at, ahead = self._flying.pop(call)
            took = now - admitted_at
            if not call.answer or took <= 0:
                continue
            if took >= SLOW_CALL and call.progressed_at:
                self._slow.setdefault(_stream(call), set()).add(call.osd)
                self._limit = ahead * TARGET_LATENCY / took
            elif took < SLOW_CALL and _stream(call) in self._slow and len(call.bulk) + len(call.answer.bulk) >= LARGE:
                self._slow[_stream(call)].discard(call.osd)
                self._fast.add(_stream(call))
        if now - self.moved_at > LAPSE_AFTER:
            self._slow.clear()
            self._fast.clear()

    def _joins_backlog(self, call: Call) -> bool:
        """If a stream is slow at several OSDs and fast at none, those that have not been tried count as slow too."""
        osds = self._slow.get(_stream(call), ())
        return call.osd in osds or (len(osds) > 1 and _stream(call) not in self._fast)

    def end(self, error: Exception) -> None:
        """Fails the held calls."""
        self._flying.clear()
        while self._held:
            call, _ = self._held.popleft()
            call.end(error=error)
