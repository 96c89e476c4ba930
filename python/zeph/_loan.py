"""Lets a caller use an idle connection itself for one read, which saves two thread switches.

    network thread                              caller
    loan = Loan(link)     lends the link
                                                loan.use(call)    borrows it, sends, waits briefly, and returns it
    loan.recall()         needs it again

The link is in a queue while it is unused, and only the thread that has taken it out may touch its socket and session.

A caller can be interrupted at any point, or be suspended by a signal handler or a finalizer that makes its own
request. So nothing depends on its cleanup: a link counts as broken until the exchange has finished, and the network
thread replaces one that is not returned. Both cost only a reconnect, because the link carries nothing but that read.
"""
from __future__ import annotations

import queue
import weakref
from typing import Optional

from zeph._link import PlainLink
from zeph._noise import Unsealed
from zeph._session import Call, Lost, Refused
from zeph._wire import Malformed

WAIT = 0.003        # seconds that a caller waits for a reply, before it leaves that to the network thread
PATIENCE = 0.25     # seconds that the network thread waits for a link


class Loan:
    """A link that the network thread has lent to the callers."""

    def __init__(self, link: PlainLink) -> None:
        self.link = link
        self._shelf: queue.SimpleQueue[PlainLink] = queue.SimpleQueue()     # unlike Queue, safe in signal handlers
        self._shelf.put(link)
        self._is_intact = True                      # no exchange is in progress, or has been cut short
        self._error: Optional[Exception] = None     # why one has failed

    def use(self, call: Call) -> bool:
        """Sends a read, and waits briefly for the reply. Returns False if the link is not available.

        If it returns True and the call has not ended, the caller must make the network thread recall the link.
        """
        try:
            link = self._shelf.get_nowait()
        except queue.Empty:
            return False
        try:
            if not (self._is_intact and link.session.is_idle):
                return False
            self._is_intact = False
            link.exchange(call, WAIT)
            self._is_intact = True
        except (Lost, Refused, Malformed, Unsealed) as error:
            self._error = error.with_traceback(None)
        finally:
            self._shelf.put(link)
        return True

    def recall(self) -> bool:
        """Takes the link back permanently. If a caller keeps it, this ends the connection and returns False."""
        try:
            self._shelf.get(timeout=PATIENCE)
        except queue.Empty:
            # The caller may still use the descriptor, so its number must not be reused while the caller has this loan.
            weakref.finalize(self, self.link.disconnect().close)
            return False
        return True

    def resume(self, settled: list[Call]) -> None:
        """Prepares a recalled link for other requests. Raises an error if it must be closed instead."""
        if not self._is_intact:
            raise self._error or Lost("a read on the same connection was interrupted")
        self.link.catch_up(settled)
