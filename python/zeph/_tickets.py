"""Keeps the ticket that authenticates this client to OSDs."""
from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import Optional

from zeph import errors
from zeph._keyring import Entry
from zeph._session import Sender
from zeph._wire import Body

TICK = 600.0            # seconds per unit of ticket time
ASK_AGAIN = 10.0        # seconds before requesting a ticket again, after getting none or no reply
# Seconds to wait for a new ticket if there is an old one; daemons decide whether that has expired.
PATIENCE = 2.0


class Tickets:
    """The newest ticket of a client. One thread requests it, and the others wait."""

    def __init__(self, sender: Sender, login: Optional[Callable[[], tuple[Optional[Entry], str]]]) -> None:
        self._sender, self._login = sender, login
        self.ask: Callable[[float], Body]   # requests a ticket from the monitors, with a deadline; set before first use
        self._lock = threading.Lock()       # guards the fields below
        self._ticket = b""
        self._got = self._renew_at = 0.0

    def show(self, to: str, deadline: float) -> bytes:
        """Returns the ticket, possibly empty, for a new session with a daemon. Monitors know the keys, so they need
        only a login ticket."""
        if self._sender.key is None:
            return b""
        if self._login:
            entry, _ = self._login()    # the file may have a newer one
            return entry.ticket if entry else b""
        return b"" if to.startswith("mon.") else self._current(deadline)

    def _current(self, deadline: float) -> bytes:
        with self._lock:
            if time.monotonic() >= self._renew_at:
                self._request(deadline)
            return self._ticket

    def _request(self, deadline: float) -> None:
        """Gets a ticket from the monitors."""
        key = self._sender.key
        assert key
        try:
            reply = self.ask(min(deadline, time.monotonic() + PATIENCE) if self._ticket else deadline)
        except errors.TryAgain:
            if not self._ticket:
                raise
            self._renew_at = time.monotonic() + ASK_AGAIN
            return
        self._got, self._ticket = time.monotonic(), reply.get(1) or b""
        if not self._ticket:        # the cluster has no keys yet
            self._renew_at = self._got + ASK_AGAIN
            return
        try:
            until = key.open_ticket(self._ticket).get(5) or 0
        except ValueError as e:
            raise errors.Failed(f"the ticket of {self._sender.entity}: {e}") from e
        self._sender.osds_prove = bool(reply.get(3))
        self._renew_at = self._got + max(1.0, (until - (reply.get(2) or 0)) * TICK / 2)

    def expire(self, began: float) -> None:
        """Renews the ticket before its next use, after an OSD rejected it for a request that started at this time."""
        with self._lock:
            if self._got < began:
                self._renew_at = 0.0
