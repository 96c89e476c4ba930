"""Watch and notify: the client's side of section 24 in docs/internals/protocol.md."""
from __future__ import annotations

import contextlib
import dataclasses
import threading
import time
from typing import Iterator, Literal, Optional

from zeph import errors
from zeph._connection import CLOSE_TIMEOUT, Connection, _version, _version_body
from zeph._request import Request
from zeph._wire import Body, Bytes, Type, Version

MAX_PAYLOAD, MAX_REPLY = 64 << 10, 4 << 10      # bytes
LEASE = 4.95            # seconds: 5, less the permitted clock drift
_REMEMBER = 600.0       # seconds for which a notifier is remembered after its notify has timed out

Kind = Literal["started", "notified", "changed", "lapsed"]
Target = tuple[int, str, str]   # pool, namespace and name of an object


def now() -> float:
    """Returns the time on a clock that keeps running while the machine is suspended, if there is such a clock."""
    clock = getattr(time, "CLOCK_BOOTTIME", None)
    return time.monotonic() if clock is None else time.clock_gettime(clock)


@dataclasses.dataclass
class WatchEvent:
    """Something that a watcher learns. Pool.watch describes the kinds."""

    kind: Kind
    version: Optional[Version]              #: newest known version of the object; None if it does not exist
    payload: bytes = b""                    #: the notify's payload
    sender: str = ""                        #: name of the notifier, such as client.admin
    notify_id: tuple[int, int] = (0, 0)     #: the notifier's gid and request id
    _reply: bytes = dataclasses.field(default=b"", repr=False)

    def reply(self, data: Bytes) -> None:
        """Sets up to 4 KiB that the notifier receives. Call it in the loop body that received the event."""
        if self.kind != "notified":
            raise errors.Denied(f"only a notify can be replied to, and this event is '{self.kind}'")
        self._reply = _limited(data, MAX_REPLY, "the reply to a notify")


@dataclasses.dataclass(frozen=True)
class Watcher:
    """Identifies a watch. In the result of Pool.notify, it has acknowledged the notify unless lapsed is set."""

    client: str             #: name of the client, such as client.admin
    gid: int
    cookie: int
    reply: bytes = b""
    lapsed: bool = False    #: the watch expired before it acknowledged the notify
    late: bool = False      #: the notify timed out first


@dataclasses.dataclass
class _Notifier:
    """The notifies from one client that a watch has handled."""

    floor: int = 0      # notifies with a lower request id have completed
    until: float = 0.0  # when this record may be dropped
    replies: dict[int, bytes] = dataclasses.field(default_factory=dict)


class Subscription:
    """One watch. One thread iterates over its events, and any thread may close it."""

    def __init__(self, connection: Connection, target: Target) -> None:
        self._connection, self._target = connection, target
        self.cookie = connection.new_request(0).id
        self.until = 0.0                    # when the lease expires; 0 before the start and after a lapse
        self._started = False
        self._version = Version()
        self._ack: Optional[tuple[tuple[int, int], bytes]] = None   # the notify to acknowledge, and the reply
        self._notifiers: dict[int, _Notifier] = {}
        self._lock = threading.Lock()       # guards the two fields below
        self._closed = False
        self._request: Optional[Request] = None
        self._orphaned = False              # the connection was closed first
        connection.at_close(self._orphan)

    def events(self) -> Iterator[WatchEvent]:
        """Yields events until the watch is closed."""
        try:
            while not self._closed:
                for event in self._renew():
                    try:
                        yield event
                    finally:
                        if event.kind == "notified":
                            gid, request = event.notify_id
                            self._notifiers[gid].replies[request] = event._reply
                            self._ack = event.notify_id, event._reply
            if self._orphaned:
                raise errors.Closed("the connection is closed")
        finally:
            self.close()

    def _orphan(self, timeout: float) -> None:
        """Removes the watch before its connection closes, so that notifies do not wait for its lease to expire."""
        if not self._closed:
            self._orphaned = True
            self.close(timeout)

    def close(self, timeout: float = CLOSE_TIMEOUT) -> None:
        """Removes the watch, which also ends a renewal that is waiting at the primary."""
        with self._lock:
            self._closed = True
            if self._request:
                self._request.deadline = 0.0    # prevents a resend
        with contextlib.suppress(errors.Error):
            self._send(self._connection.new_request(timeout), {10: True})

    def _send(self, request: Request, body: Body) -> tuple[Body, bytes]:
        body[6], reply = self.cookie, b""
        if ack := self._ack:
            (gid, number), reply = ack
            body[9] = {1: gid, 2: number}
        return self._connection.about_watchers(Type.WATCH, *self._target, request, body, reply)

    def _renew(self) -> list[WatchEvent]:
        """Sends one request, and returns the resulting events."""
        reply: Optional[Body] = None
        if not self.until or now() < self.until:
            with self._lock:
                if self._closed:
                    return []
                timeout = self.until - now() if self.until else self._connection.osd_timeout
                request = self._request = self._connection.new_request(timeout)
            offset = now() - time.monotonic()   # taken before the send, so that a suspension shortens the lease
            try:
                reply, payload = self._send(request, {7: _version_body(self._version), 8: not self.until})
            except errors.TryAgain:
                if not self._started:
                    raise
        if self.until and now() >= self.until:
            self.until = 0.0
            return [self._event("lapsed")]
        # The lease counts from the request, because the primary may have replied at any time since.
        if reply is None or now() >= request.sent + offset + LEASE:
            return []
        return self._granted(request.sent + offset + LEASE, reply, payload)

    def _granted(self, until: float, reply: Body, payload: bytes) -> list[WatchEvent]:
        before, self._version = self._version, _version(reply.get(1))
        events = []
        if not self.until or self._version != before:
            events.append(self._event("changed" if self.until else "started"))
        self._started, self.until, self._ack = True, until, None
        if not reply.get(2):
            return events
        gid, number = reply[2][1], reply[2][2]
        sender = self._note_notifier(gid, reply.get(4) or 0, (reply.get(5) or 0) / 1000)
        if number in sender.replies or number < sender.floor:   # a resend
            self._ack = (gid, number), sender.replies.get(number, b"")
            return events
        return [*events, dataclasses.replace(self._event("notified"), payload=payload, sender=reply[3], notify_id=(gid, number))]

    def _event(self, kind: Kind) -> WatchEvent:
        return WatchEvent(kind, self._version if self._version != Version() else None)

    def _note_notifier(self, gid: int, floor: int, left: float) -> _Notifier:
        """Updates and returns the record of a notify's sender, and drops the oldest records that have expired."""
        sender = self._notifiers.pop(gid, None) or _Notifier()
        sender.until, sender.floor = max(sender.until, now() + left + _REMEMBER), max(sender.floor, floor)
        sender.replies = {number: reply for number, reply in sender.replies.items() if number >= sender.floor}
        self._notifiers[gid] = sender
        while self._notifiers[oldest := next(iter(self._notifiers))].until < now():
            del self._notifiers[oldest]
        return sender


def notify(connection: Connection, target: Target, payload: Bytes,
           timeout: Optional[float]) -> tuple[list[Watcher], Optional[errors.Unknown]]:
    """Sends a notify. Returns the watchers, and an error if it timed out while waiting for them.

    timeout limits only the wait for the watchers; the connection's timeout applies to the wait for the cluster.
    """
    data = _limited(payload, MAX_PAYLOAD, "the payload")
    if timeout is not None and not timeout > 0:
        raise ValueError(f"timeout {timeout}: expected a positive number of seconds")
    with connection.notifying(connection.osd_timeout + (timeout or 0)) as (request, floor):
        request.longest_wait = timeout
        while True:
            reply, _ = connection.about_watchers(Type.NOTIFY, *target, request, {6: floor}, data)
            watchers = _watchers(reply)
            if not reply.get(2):
                return watchers, None
            request.open += 1
            if timeout is None or any(watcher.late for watcher in watchers) or time.monotonic() + timeout >= request.deadline:
                return watchers, errors.Unknown(f"timed out, and some watchers may have received it; it waited {reply[2]}")


def list_watchers(connection: Connection, target: Target) -> list[Watcher]:
    """Returns the watchers of an object."""
    reply, _ = connection.about_watchers(Type.WATCHERS, *target, connection.new_request(connection.osd_timeout), {}, b"")
    return _watchers(reply)


def _watchers(reply: Body) -> list[Watcher]:
    return [Watcher(w[1], w[2], w[3], w.get(4) or b"", bool(w.get(5)), bool(w.get(6))) for w in reply.get(1) or []]


def _limited(data: Bytes, limit: int, what: str) -> bytes:
    copied = bytes(memoryview(data))
    if len(copied) > limit:
        raise errors.TooLarge(f"{what} has {len(copied)} bytes, and the limit is {limit}")
    return copied
