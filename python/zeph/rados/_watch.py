"""Watch: calls a function for each notify on an object."""
from __future__ import annotations

import datetime
import errno
import logging
import threading
from types import TracebackType
from typing import Any, Callable, Iterator

from zeph import _green, Pool, errors
from zeph._watch import LEASE, Subscription, WatchEvent, now
from zeph.rados._completion import Callback, Result, _report
from zeph.rados._errors import IoctxStateError, NotConnected, translate, translated


class Watch:
    """A subscription to an object's notifies. Its callbacks run in a thread of its own."""

    def __init__(self, pool: Pool, name: str, callback: Callback, error_callback: Callback | None) -> None:
        for function in (callback, error_callback or callback):
            if not callable(function):
                raise TypeError(f"a callback must be callable, not {type(function).__name__}")
        self._callback, self._error_callback = callback, error_callback
        self._closed = self._broken = False
        self._network = pool._connection._client.network
        with translated(), pool._doing("watch", name):
            self._subscription = Subscription(pool._connection, pool._target(name))
            events = self._subscription.events()
            next(events)    # the watch has started
        self._thread = _green.daemon(lambda: self._run(events), "zeph.rados watch")
        try:
            self._thread.start()
        except RuntimeError as error:
            self._subscription.close()
            raise RuntimeError(f"a watch needs a thread for its callbacks: {error} (create it before the program exits)") from None

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    def _run(self, events: Iterator[WatchEvent]) -> None:
        try:
            for event in events:
                if event.kind == "notified":
                    self._call(self._deliver, event)
                elif event.kind == "lapsed":
                    self._fail(errno.ENOTCONN)
        except errors.Closed:
            self._broken = True
            if self._network.predates_patch():  # the program has not closed it, so it still expects notifies
                self._fail(errno.ENOTCONN)
        except errors.Error as error:
            self._fail(translate(error).errno or errno.ENOTCONN)

    def _deliver(self, event: WatchEvent) -> None:
        gid, number = event.notify_id
        callback: Callable[..., Any] = self._callback
        reply = callback(number, gid, self.get_id(), event.payload or None)
        # A callback such as `lambda *args: log.write(...)` returns a value without meaning to reply.
        if isinstance(reply, (str, bytes, bytearray, memoryview)):
            try:
                event.reply(reply.encode() if isinstance(reply, str) else reply)
            except (errors.TooLarge, ValueError) as error:
                logging.getLogger("zeph").warning("zeph: the result of a watch's callback was not sent: %s", error)

    def _fail(self, number: int) -> None:
        self._broken = True
        self._call(self._error_callback, self.get_id(), -number)

    def _call(self, callback: Callable[..., Any] | None, *args: Any) -> None:
        try:
            if callback and not self._closed:
                callback(*args)
        except BaseException as error:
            _report(error)

    def get_id(self) -> int:
        """Returns the number that the callbacks receive as watch_id, or 0 after close()."""
        return 0 if self._closed else self._subscription.cookie

    def check(self) -> datetime.timedelta:
        """Returns the time since the watch was last renewed. Raises NotConnected if it has ever lapsed."""
        if self._closed:
            raise IoctxStateError("the watch is closed")
        left = self._subscription.until - now()
        if self._broken or left <= 0:
            raise NotConnected("the watch has lapsed, so it may have missed notifies", errno.ENOTCONN)
        return datetime.timedelta(seconds=LEASE - left)

    def close(self) -> None:
        """Removes the watch, and waits for a callback that is running."""
        if not self._closed:
            self._closed = True
            self._subscription.close()
            if threading.current_thread() is not self._thread and not self._network.predates_patch():
                self._thread.join()


def notify_in_background(pool: Pool, name: str, payload: bytes, timeout: float | None) -> Result:
    """Executes Ioctx.aio_notify."""
    watchers, error = pool._notify(name, payload, timeout)
    code = -errno.ETIMEDOUT if error else 0
    acks = [(w.gid, w.cookie, w.reply) for w in watchers if not w.lapsed and not w.late]
    return code, (code, acks, [(w.gid, w.cookie) for w in watchers if w.lapsed or w.late])
