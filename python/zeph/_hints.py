"""Listens to a monitor's announcements of new osdmaps, but only while requests stall.

Hints are unauthenticated and may be lost, so they only decide when to ask the monitors.
"""
from __future__ import annotations

import contextlib
import math
import random
import threading
import time

from zeph import _zmtp
from zeph._link import DEAD_AFTER
from zeph._names import Names
from zeph._session import Lost
from zeph._wire import FORMAT, HEADER, MAGIC, Mode, Type, body_of, parse

TOPIC = MAGIC + bytes([FORMAT, Mode.PUBLISHED]) + Type.MAP_HINT.to_bytes(2, "little")
EPOCH, LEADER = 1, 2    # keys of a hint
SILENCE = 1.5           # seconds before trying another monitor; each repeats its hint every second
LONGEST_SILENCE = 24.0  # that time doubles up to this, so that a congested link is not burdened with handshakes
LINGER = 15.0           # seconds for which an unused subscription is kept
LOOKUP_WAIT = 0.05      # seconds that a request may spend on the lookup of a monitor's name


class Hints:
    """A subscription to one monitor. It has no thread: the callers that wait for a reply poll it."""

    def __init__(self, proxy: str) -> None:
        self.endpoints: list[str] = []      # where the monitors publish; replaced, not edited
        self._proxy, self._names = proxy, Names()
        self._lock = threading.Lock()       # guards the fields below
        self._subscriber: _zmtp.Subscriber | None = None
        self._turn = random.SystemRandom().randrange(1 << 16)   # spreads the clients over the monitors
        self._patience = SILENCE
        self._epoch = 0                     # in the last hint of a monitor that has a leader
        self._heard_at = self._news_at = self._polled_at = self._switch_at = -math.inf

    def poll(self) -> float:
        """Subscribes if necessary, and returns when there was last a reason to expect a new osdmap."""
        if self._lock.acquire(blocking=False):  # otherwise another caller is polling
            try:
                with contextlib.suppress(Lost, ValueError):     # requests do not depend on hints
                    self._polled_at = time.monotonic()
                    self._receive()
                    if self.endpoints and self._polled_at >= self._switch_at:
                        self._subscribe()
            finally:
                self._lock.release()
        return self._news_at

    def confirms(self, epoch: int) -> bool:
        """Reports whether a monitor has just announced that an epoch is still the newest."""
        return self._epoch == epoch and time.monotonic() - self._heard_at < SILENCE

    def _subscribe(self) -> None:
        self._unsubscribe()
        self._turn += 1
        self._switch_at = self._polled_at + self._patience
        self._patience = min(2 * self._patience, LONGEST_SILENCE)
        endpoints = self.endpoints
        endpoint = endpoints[self._turn % len(endpoints)]
        if not self._proxy:
            self._names.look_up(endpoint, self._polled_at + LOOKUP_WAIT)
            endpoint = self._names.resolved(endpoint)
        if self._proxy or _zmtp.is_numeric(endpoint):
            self._subscriber = _zmtp.Subscriber(self._proxy, endpoint, DEAD_AFTER)
            self._subscriber.subscribe(TOPIC)
            self._receive()

    def _receive(self) -> None:
        if not (subscriber := self._subscriber):
            return
        was_open = subscriber.is_open
        try:
            subscriber.receive()
            subscriber.flush()
        except BaseException:   # even an interrupt may leave half a frame behind
            self._unsubscribe()
            raise
        if subscriber.is_open and not was_open:     # earlier hints were missed
            self._epoch, self._news_at = 0, self._polled_at
        if subscriber.frames:
            newest = subscriber.frames.pop()
            subscriber.frames.clear()
            hint = body_of(newest[HEADER.size:HEADER.size + parse(newest).body])
            if hint.get(LEADER):    # a monitor outside the quorum repeats an old epoch
                self._note(hint.get(EPOCH, 0))

    def _note(self, epoch: int) -> None:
        if epoch != self._epoch:
            self._epoch, self._news_at = epoch, self._polled_at
        self._heard_at, self._patience = self._polled_at, SILENCE
        self._switch_at = self._heard_at + SILENCE

    def _unsubscribe(self) -> None:
        subscriber, self._subscriber = self._subscriber, None
        if subscriber:
            subscriber.socket.close()

    def close_if_unused(self) -> None:
        """Ends the subscription if no request has stalled for a while."""
        with self._lock:
            if time.monotonic() - self._polled_at >= LINGER:
                self._unsubscribe()
                self._patience, self._switch_at = SILENCE, -math.inf

    def close(self) -> None:
        """Ends the subscription permanently."""
        with self._lock:
            self._unsubscribe()
            self._switch_at = math.inf
