"""Tells a slow connection from a silent one, so that a request is not resent while its data is still moving."""
from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Optional

from zeph._link import Link, Peer, PlainLink
from zeph._session import Call
from zeph._wire import Class

LEAST_STEP = 4096       # bytes between two looks that count as progress; credits and pings stay below this
SLOWEST_RATE = 500_000  # bytes per second that are assumed where libzmq hides the transfer
LONGEST_PAUSE = 9.0     # seconds for which TCP may back off in the middle of a transfer on a congested link
TRUST_FOR = 600.0       # seconds for which an OSD's word counts as progress


class Progress:
    """Watches the connection of one call to an OSD. It only reads, so it runs in the thread that waits for the call."""

    def __init__(self, links: Mapping[Peer, Link], to: Peer, call: Call) -> None:
        self._links, self._to, self._call = links, to, call
        self._began = self._looked = self._stepped = time.monotonic()
        self._count: Optional[int] = None   # bytes that the connection had carried at the last look
        self._carried = 0                   # bytes that it has carried since the first look
        self._backlog = 0                   # the most bytes that its calls had to send and receive at any look

    def look(self) -> bool:
        """Reports whether the call has come closer to its reply since the last look."""
        link = self._links.get(self._to)
        if link is None or self._to.of != Class.DATA or not link.session.open:
            return False
        now = time.monotonic()
        is_reported = self._call.moved_at > self._looked and now - self._began < TRUST_FOR
        self._looked = now
        return self._is_moving(link, now) or is_reported

    def _is_moving(self, link: Link, now: float) -> bool:
        count = link.carried()
        step = 0 if self._count is None else count - self._count
        self._count = count
        self._carried += step
        self._backlog = max(self._backlog, link.session.backlog())
        # Later calls may overtake this one, but their traffic must not hide forever that it was lost.
        if self._carried > 2 * self._backlog:
            return False
        if step >= LEAST_STEP:
            self._stepped = now
            return True
        if isinstance(link, PlainLink):
            return self._stepped > self._began and link.is_receiving and now - self._stepped <= LONGEST_PAUSE
        sharing = [other for other in list(self._links.values()) if other.to.of == Class.DATA]
        return now - self._stepped < sum(other.session.backlog() for other in sharing) / SLOWEST_RATE
