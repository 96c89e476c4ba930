"""Tells a slow connection from a silent one, so that a request is not resent while its data is still moving."""
from __future__ import annotations

import enum
import time
from collections.abc import Mapping
from typing import Optional

from zeph._link import Link, Peer
from zeph._session import Call
from zeph._window import LARGE, Window
from zeph._wire import Class

LEAST_STEP = 4096       # bytes between two looks that count as progress; credits and pings stay below this
SLOWEST_RATE = 500_000  # bytes per second that are assumed where libzmq hides the arrival of a reply
LONGEST_PAUSE = 9.0     # seconds for which TCP may back off in the middle of a transfer on a congested link
TRUST_FOR = 600.0       # seconds for which an OSD's word counts as progress


class Motion(enum.Enum):
    """Whether a call has come closer to its reply."""

    NONE = enum.auto()
    ASSUMED = enum.auto()   # it is too early to tell a slow connection from a silent one
    SEEN = enum.auto()


class Progress:
    """Watches the connection of one call to an OSD. It runs in the thread that waits for the call."""

    def __init__(self, links: Mapping[Peer, Link], window: Window, to: Peer, call: Call) -> None:
        self._links, self._window, self._to, self._call = links, window, to, call
        self._began = self._looked = self._stepped = time.monotonic()
        self._count: Optional[int] = None   # bytes that the connection had carried at the last look
        self._carried = 0                   # bytes that it has carried since the first look
        self._backlog = 0                   # the most bytes that its calls had to send and receive at any look
        self._glimpsed: Optional[int] = None    # like _count, for is_stalled

    def is_stalled(self) -> bool:
        """Reports whether the connection has carried nothing at all since the previous call of this method."""
        link, last = self._links.get(self._to), self._glimpsed
        self._glimpsed = link.carried() if link and not self._call.is_held else None
        return last is not None and last == self._glimpsed

    def look(self) -> Motion:
        """Returns what has happened since the last look."""
        now, last = time.monotonic(), self._looked
        self._looked = now
        if self._call.is_held:
            self._began = self._stepped = now
            return Motion.SEEN if self._window.moved_at > last else Motion.NONE
        link = self._links.get(self._to)
        if link is None or self._to.of != Class.DATA or not link.session.open:
            return Motion.NONE
        motion = self._measure(link, now)
        if self._call.moved_at > last and now - self._began < TRUST_FOR:
            motion = Motion.SEEN
        if motion == Motion.SEEN:
            self._window.moved_at = now
        return motion

    def _measure(self, link: Link, now: float) -> Motion:
        count = link.carried()
        step = 0 if self._count is None else count - self._count
        self._count = count
        self._carried += step
        self._backlog = max(self._backlog, link.session.backlog())
        # Later calls may overtake this one, but their traffic must not hide forever that it was lost.
        if self._carried > 2 * self._backlog:
            return Motion.NONE
        if step >= LEAST_STEP:
            self._stepped = now
            return Motion.SEEN
        return Motion.ASSUMED if 0 < now - self._stepped <= self._allowed_pause(link) else Motion.NONE

    def _allowed_pause(self, link: Link) -> float:
        """Returns for how many seconds a healthy connection may show no progress."""
        if not link.hides_progress:
            return LONGEST_PAUSE if self._stepped > self._began and link.is_receiving else 0.0
        # Requests need no allowance, because the OSD reports that they are arriving.
        if link.session.expected < LARGE:
            return 0.0
        return sum(other.session.expected for other in list(self._links.values()) if other.to.of == Class.DATA) / SLOWEST_RATE
