"""Collects a command's reply that needs several messages, as internal/core/paged does in Go (protocol 14.26)."""
from __future__ import annotations

import hashlib
import random
import time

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
        self._checksum: int = first.body.get(CHECKSUM) or 0
        self._size: int = first.body.get(SIZE) or 0
        self.raw = bytes(first.bulk)

    @property
    def is_complete(self) -> bool:
        return len(self.raw) >= self._size or not self.raw

    def add(self, page: Answer) -> None:
        """Appends a page. Raises Gone if the pages turn out to be from different replies."""
        self.raw += bytes(page.bulk)
        is_foreign = page.body.get(SIZE) != self._size or not page.bulk
        if is_foreign or (self.is_complete and self._checksum != _checksum(self.raw)):
            raise Gone("a page belongs to another reply")


def _checksum(raw: bytes) -> int:
    return int.from_bytes(hashlib.sha256(raw).digest()[:8], "big") | 1


class Pauses:
    """Random pauses that grow with the monitor's load, so that its clients stop evicting each other's replies."""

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
