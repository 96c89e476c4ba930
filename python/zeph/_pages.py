"""Collects a command's reply that needs several messages, as internal/paged does in Go (protocol 14.26)."""
from __future__ import annotations

import collections
import contextlib
import hashlib
import random
import threading
import time
from collections.abc import Iterator

from zeph import errors
from zeph._link import Peer
from zeph._request import LEAST_PAUSE, Request
from zeph._session import Answer, Call, Refused
from zeph._wire import Code

TEXT, SIZE, CHECKSUM = 1, 3, 5      # keys of a command's reply
MOST_PAUSE = 4.0                    # seconds before a command starts again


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
    """Random and growing pauses between attempts, because the clients of an old monitor evict each other's replies."""

    def __init__(self, deadline: float) -> None:
        self._deadline, self._most = deadline, LEAST_PAUSE

    def wait(self, why: str) -> None:
        """Pauses. Raises TryAgain when the time is up."""
        pause = random.SystemRandom().uniform(0, self._most)    # the program may have seeded the default generator
        time.sleep(max(0.0, min(pause, self._deadline - time.monotonic())))
        if time.monotonic() >= self._deadline:
            raise errors.TryAgain(f"no answer in time: {why}")
        self._most = min(2 * self._most, MOST_PAUSE)


class Turns:
    """Lets a command run while the client sends no other with the same name.

    A monitor of release 0.11 or older keeps only a client's latest reply for each name.
    """

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._running: collections.Counter[str] = collections.Counter()     # commands in flight, by name
        self._exclusive: collections.Counter[str] = collections.Counter()   # those that run alone, or wait to

    @contextlib.contextmanager
    def take(self, name: str, alone: bool, deadline: float) -> Iterator[None]:
        """Waits until a command may run, alone or beside others. Raises TryAgain when the time is up."""
        obstacles = self._running if alone else self._exclusive
        with contextlib.ExitStack() as counts:
            with self._changed:
                if alone:
                    counts.enter_context(self._counted(self._exclusive, name))
                if not self._changed.wait_for(lambda: not obstacles[name], deadline - time.monotonic()):
                    raise errors.TryAgain(f'no answer in time: another thread\'s "{name}" is still waiting for the monitors')
                counts.enter_context(self._counted(self._running, name))
            yield

    @contextlib.contextmanager
    def _counted(self, counter: collections.Counter[str], name: str) -> Iterator[None]:
        """Counts a command. The caller holds the lock on entry, but not on exit."""
        counter[name] += 1
        try:
            yield
        finally:
            with self._changed:
                counter[name] -= 1
                if not counter[name]:
                    del counter[name]
                self._changed.notify_all()
