"""Collects a command's reply that needs several messages, as internal/core/paged does in Go (protocol 14.26)."""
from __future__ import annotations

import contextlib
import hashlib
import random
import threading
import time
from collections.abc import Callable, Iterator

from zeph import errors
from zeph._link import Peer
from zeph._request import LEAST_PAUSE, Request
from zeph._session import Answer, Call, Refused
from zeph._wire import Code

TEXT, SIZE, CHECKSUM = 1, 3, 5      # keys of a command's reply
MOST_PAUSE = 10.0                   # seconds before a command starts again


class Gone(Exception):
    """The rest of a reply cannot be fetched, so the command must start again. Only queries have several pages."""


class PageRequest(Request):
    """The request for a later page. No retry can succeed once the monitor has lost the reply."""

    def refused(self, call: Call, to: Peer, why: Refused) -> None:
        if why.code in (Code.OVERTAKEN, Code.EXPIRED):
            raise Gone("the monitors no longer have the rest of the reply") from why
        super().refused(call, to, why)


class Pages:
    """The pages of one reply."""

    def __init__(self, first: Answer) -> None:
        self.text: str = first.body.get(TEXT) or ""
        self.checksum: int = first.body.get(CHECKSUM) or 0      # 0 from release 0.11 and older
        self._size: int = first.body.get(SIZE) or 0
        self.raw = bytes(first.bulk)

    @property
    def is_complete(self) -> bool:
        return len(self.raw) >= self._size or not self.raw

    def add(self, page: Answer) -> None:
        """Appends a page. Raises Gone if the pages turn out to be from different replies."""
        self.raw += bytes(page.bulk)
        is_foreign = page.body.get(SIZE) != self._size or not page.bulk
        if is_foreign or (self.is_complete and self.checksum and self.checksum != _checksum(self.raw)):
            raise Gone("a page belongs to another reply")


def _checksum(raw: bytes) -> int:
    return int.from_bytes(hashlib.sha256(raw).digest()[:8], "big") | 1


class Pauses:
    """Random pauses that grow with the monitor's load, because an old monitor's clients evict each other's replies."""

    def __init__(self, deadline: float) -> None:
        self._deadline, self._most, self._resumed_at = deadline, LEAST_PAUSE, time.monotonic()

    def wait(self, why: str) -> None:
        """Pauses after a failed attempt. Raises TryAgain when the time is up."""
        self._most = min(4 * max(self._most, time.monotonic() - self._resumed_at), MOST_PAUSE)
        pause = random.SystemRandom().uniform(0, self._most)    # the program may have seeded the default generator
        time.sleep(max(0.0, min(pause, self._deadline - time.monotonic())))
        self._resumed_at = time.monotonic()
        if self._resumed_at >= self._deadline:
            raise errors.TryAgain(f"no answer in time: {why}")


class Turns:
    """Lets a command run while the client sends no other with the same name.

    A monitor of release 0.11 or older keeps only a client's latest reply for each name.
    """

    def __init__(self) -> None:
        self._changed = threading.Condition(threading.Lock())   # not an RLock, which a later eventlet patch replaces
        self._running: dict[Turn, str] = {}     # the commands in flight, with their names
        self._exclusive: dict[Turn, str] = {}   # those that run alone, or wait to

    @contextlib.contextmanager
    def take(self, name: str, alone: bool, deadline: float) -> Iterator[Callable[[], bool]]:
        """Waits until a command may run, alone or beside others. Raises TryAgain when the time is up.

        The result reports whether the command has run alone so far, in which case it then stays alone.
        """
        turn = Turn()
        try:
            with self._changed:
                if alone:
                    self._exclusive[turn] = name
                obstacles = self._running if alone else self._exclusive
                if not self._changed.wait_for(lambda: name not in obstacles.values(), deadline - time.monotonic()):
                    raise errors.TryAgain(f'no answer in time: an earlier "{name}" is still waiting for the monitors')
                for other in [other for other, its_name in self._running.items() if its_name == name]:
                    turn.has_overlapped = other.has_overlapped = True
                self._running[turn] = name
            yield lambda: self._keep_alone(turn, name)
        finally:
            with self._changed:
                self._running.pop(turn, None)
                self._exclusive.pop(turn, None)
                self._changed.notify_all()

    def _keep_alone(self, turn: Turn, name: str) -> bool:
        with self._changed:
            if not turn.has_overlapped:
                self._exclusive[turn] = name
            return not turn.has_overlapped


class Turn:
    """One attempt of a command."""

    has_overlapped = False      # another command with its name has been in flight at the same time
