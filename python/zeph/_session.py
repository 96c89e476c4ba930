"""The client side of a session, as described under "Sessions" in docs/reference/wire.md.

It opens no socket. Frames are passed as bytes:

    s = Session(Sender("client.app", gid=7), Class.DATA, "osd.3")
    send(s.hello())
    s.welcomed(receive())
    s.post(Call(Type.PING, {1: 0}, request=1))
    for frame in s.outgoing(): send(frame)
    s.take(receive())                        # settles the call that the frame replies to
"""
from __future__ import annotations

import collections
import dataclasses
import hashlib
import math
import threading
import time
from collections.abc import Callable, Iterator
from typing import Optional

from zeph import _buffers, errors
from zeph._keyring import Key
from zeph._noise import GREETING, Channel, Handshake, Unsealed
from zeph._release import PROTOCOL, why_too_old
from zeph._wire import HEADER, LONGEST_FRAME, Body, Bytes, Class, Flag, Header, Malformed, Mode, Type, body_of, dumps, parse

WINDOW = 64 << 20       # bytes that the daemon may have in flight; more than the longest frame
ALLOWANCE = 128 + 4096  # bytes that a reply may have in addition to the expected bulk
# A call keeps its room in the daemon's reply queue even while it waits in a stuck PG. To leave room for others, small
# calls have a limit of their own, and the spare parts of all calls count only against the limit plus an overdraft.
SMALL = ALLOWANCE + (128 << 10)     # the highest cost of a small call, which covers the first request of a get
OVERDRAFT = 80 << 20
SOFTWARE = "zeph-python"
FEATURES = 1 << 1 | 1 << 2 | 1 << 3     # pg_split, pg_upmap_primaries and snapshots: see osdmap.Features
SEALED = 1              # feature bit in a welcome: all later messages are sealed
OPEN, FULL, ARRIVED, SLOW = 2, 3, 60, 61    # keys of a credit


@dataclasses.dataclass
class Sender:
    """What a hello says about this client."""

    entity: str         # such as client.app
    gid: int
    fsid: bytes = b""   # the cluster's fsid; empty if unknown
    key: Optional[Key] = None
    osds_prove: bool = False    # OSDs must authenticate, according to the monitors' last ticket reply

    def insists(self, peer: str) -> bool:
        """Reports whether a daemon must authenticate. If it need not, anyone on the path could impersonate it."""
        return self.key is not None and (self.osds_prove or peer.startswith("mon."))


@dataclasses.dataclass
class Answer:
    """The reply to a request."""

    header: Header
    body: Body
    bulk: Bytes


class Refused(Exception):
    """The daemon replied with an error."""

    def __init__(self, body: Body, epoch: int = 0) -> None:
        self.epoch = epoch                          # of the daemon's osdmap; 0 if unknown
        self.code: int = body.get(1) or 0
        self.text: str = body.get(2) or ""
        self.wants_key: bool = bool(body.get(3))
        self.attempts: int = body.get(55) or 0      # sends of a write that have expired together
        self.is_final: bool = bool(body.get(58))    # no send of the request has had an effect, or ever will
        self._omap_lost, self._replaceable = bool(body.get(80)), bool(body.get(81))
        super().__init__(self.text or f"error {self.code}")

    def error(self) -> errors.Error:
        """Returns the error for the caller of the library."""
        error = errors.of_code(self.code, self.text)
        if isinstance(error, errors.Damaged):
            error.omap_lost, error.replaceable = self._omap_lost, self._replaceable
        return error


class Lost(Exception):
    """A request got no reply, or its session was closed."""


class Call:
    """A request and, once it has completed, its reply or error."""

    def __init__(self, type: Type, body: Body, bulk: Bytes = b"", *, request: int, expect: int = 0, spare: int = 0,
                 need: int = 0, epoch: int = 0) -> None:
        self.type, self.body, self.bulk, self.request = type, dumps(body), bulk, request
        self.expect, self.need, self.epoch = expect, need, epoch
        self.cost = ALLOWANCE + expect      # size of the reply, apart from spare
        self.reserve = self.cost + spare    # its maximum size; spare is for results that are usually small, such as an omap's page
        self.is_small = self.cost <= SMALL
        self.size = len(bulk) + expect      # bytes of data in both directions
        self.pool, self.osd = 0, ""         # where it goes, if it is for an OSD
        self.is_ahead = False               # it was sent before its caller started to wait; see zeph._tasks
        self.deadline = 0.0                 # when its request times out, if it was sent ahead
        self.is_held = False                # it waits for room in the client's window
        self.session: Optional[Session] = None
        self.sent = False                   # the daemon may have received the request
        self.sign = time.monotonic()        # when the daemon last showed progress on the request
        self.moved_at = 0.0                 # when it last reported that data for the request is moving slowly
        self.patience = 0.0                 # seconds that the caller waits after any progress, even past its deadline
        self.progressed_at = 0.0            # when the caller last saw such progress; 0 if it never has
        self.heard_of_move: Optional[Callable[[], bool]] = None     # see Network.call
        self.is_misdirected = False         # it has ended because of a newer osdmap, so a resend need not back off
        self.has_ended = False
        self._pending = threading.Lock()    # held until the call ends; an Event costs several times as much
        self._pending.acquire()
        self.answer: Optional[Answer] = None
        self.error: Optional[Exception] = None

    def end(self, answer: Optional[Answer] = None, error: Optional[Exception] = None) -> None:
        """Sets the result, unless there is one, and wakes the thread that waits for it."""
        if not self.has_ended:
            self.settle(answer, error)
            self.wake()

    def settle(self, answer: Optional[Answer] = None, error: Optional[Exception] = None) -> None:
        """Sets the result of a call that has none. If another thread waits for it, wake must follow."""
        self.answer, self.error = answer, error
        self.has_ended = True

    def wake(self) -> None:
        """Wakes the thread that waits for a settled call."""
        self._pending.release()

    def wait(self, timeout: Optional[float]) -> bool:
        """Waits for the call to end, for some seconds or without a limit. Only one thread may wait."""
        return self.has_ended or self._pending.acquire(timeout=-1 if timeout is None else max(0.0, timeout))


class Session:
    """One session with a daemon. Requests wait in it until the daemon has space for them."""

    def __init__(self, sender: Sender, of: Class, to: str, ticket: bytes = b"", to_gid: int = 0) -> None:
        self.sender, self.of, self.to, self.ticket = sender, of, to, ticket
        self.to_gid = to_gid                        # the incarnation that the hello is for; 0 for any
        self.caps = hashlib.sha256(ticket).digest()[:16] if ticket else bytes(16)
        self.handshake: Optional[Handshake] = None
        self.channel: Optional[Channel] = None      # only if the session is sealed
        self.confirm = b""                          # the frame that authenticates this side, until it is sent
        self.id, self.gid = bytes(16), 0            # set by the welcome
        self.counter = self.last_received = 0
        self.longest = self.window = self.replies = 0   # the daemon's limits: longest frame, window and reply queue
        self.sent = self.done = 0                   # bytes sent; of these, bytes that the daemon has credited
        self.received = self.credited = 0           # bytes received; of these, bytes that were credited
        self.expected = 0                           # reply bytes that the calls in flight expect
        self._small = 0                             # of these, the bytes of small calls
        self.reserved = 0                           # the room that the calls take in the daemon's reply queue
        self.full_at = -math.inf                    # when the daemon last said that it has no memory to read more
        self.calls: dict[int, Call] = {}            # calls in flight, by request id
        self.queue: collections.deque[Call] = collections.deque()

    @property
    def open(self) -> bool:
        """Whether the daemon has replied to the hello."""
        return self.window > 0

    @property
    def is_idle(self) -> bool:
        """Whether no request is queued or in flight."""
        return not self.calls and not self.queue

    def backlog(self) -> int:
        """Returns the bytes of data that the pending calls send and expect. Any thread may call it."""
        return sum(call.size for call in (*self.calls.copy().values(), *self.queue.copy()))

    def hello(self) -> bytes:
        """Returns the first frame."""
        body: Body = {1: int(self.of), 3: FEATURES, 4: LONGEST_FRAME, 5: WINDOW, 8: SOFTWARE, 10: PROTOCOL}
        if not self.to.startswith("mon."):  # any monitor will do, such as one that has taken over this one's address
            body[6] = self.to
        if self.to_gid:
            body[7] = self.to_gid
        if self.sender.fsid:
            body[2] = self.sender.fsid
        if self.sender.key:
            body[9] = True  # a daemon can then encrypt a large reply in slices, through one small buffer
        header, encoded, key = Header(type=Type.HELLO, request=1), dumps(body), self.sender.key
        if key is None:
            return b"".join(self._stamp(header, encoded, 0))
        proof = dumps({1: key.salt, 2: self.ticket} if self.ticket else {1: key.salt})
        message = b"".join(self._stamp(header, encoded, GREETING + len(proof)))
        self.handshake = Handshake(key.private, message)
        return message + self.handshake.greet(proof)

    def welcomed(self, frame: Bytes) -> None:
        """Handles the reply to the hello, which opens the session."""
        h = parse(frame)
        end = HEADER.size + h.body
        body = body_of(frame[HEADER.size:end])
        if h.type != Type.HELLO or not h.flags & Flag.REPLY or h.request != 1 or h.counter != 1 or h.mode != Mode.NONE:
            raise Malformed(f"expected a welcome, received {h}")
        if h.flags & Flag.FAILED:
            raise Refused(body)
        if self.to.startswith("mon.") and h.entity.startswith("mon."):
            self.to = h.entity
        if h.session != body.get(1) or not any(h.session) or h.entity != self.to or not body.get(5):
            raise Malformed(f"the welcome of {h.entity} is not valid")
        if why := why_too_old(h.entity, body.get(9), body.get(7)):
            raise Lost(why)     # another monitor may have been upgraded
        self.id, self.gid, self.last_received = h.session, h.gid, 1
        self._check_proof(frame[:end], frame[end:], bool((body.get(3) or 0) & SEALED))
        self.longest, self.window, self.replies = body.get(4) or 0, body[5], body.get(6) or 0

    def _check_proof(self, welcome: Bytes, proof: Bytes, sealed: bool) -> None:
        """Verifies the daemon's credentials. Raises Lost if they are insufficient."""
        key = self.sender.key
        if key is None or self.handshake is None or not len(proof):
            if self.sender.insists(self.to):
                raise Lost(f"{self.to} has not proven that it belongs to this cluster")
            return
        try:
            payload, channel = self.handshake.finish(proof)
            shown = body_of(payload)
            if shown.get(2) != hashlib.sha256(welcome).digest():
                raise Unsealed("its welcome was modified in transit")
            if shown.get(1):
                claims = key.open_ticket(shown[1])
                if (claims.get(1), claims.get(2)) != (self.to, channel.peer):
                    raise Unsealed(f"its ticket belongs to {claims.get(1)}, with another name or key")
            elif self.sender.insists(self.to):
                raise Unsealed("it presented no ticket")
        except ValueError as e:
            raise Lost(f"{self.to} has not proven that it belongs to this cluster: {e}") from e
        header, body = self._stamp(Header(type=Type.HELLO, mode=Mode.SEALED), b"", 0)
        self.confirm = b"".join(channel.out.seal(self.counter, header, body, b""))
        self.channel = channel if sealed else None

    def post(self, call: Call) -> None:
        """Queues a request."""
        call.session = self
        self.queue.append(call)

    def cancel(self, call: Call) -> None:
        """Forgets a request. Its reply will be ignored."""
        if self.calls.get(call.request) is call:
            self._close(call.request)
        elif call in self.queue:
            self.queue.remove(call)

    def _close(self, request: int) -> Optional[Call]:
        """Removes a request that was sent."""
        call = self.calls.pop(request, None)
        if call:
            self.expected -= call.cost
            self._small -= call.cost if call.is_small else 0
            self.reserved -= call.reserve
        return call

    def outgoing(self) -> Iterator[bytes]:
        """Yields the frames that may be sent now."""
        if self.confirm:
            yield self.confirm
            self.confirm = b""
        while self.queue and self.open:
            call = self.queue[0]
            size = HEADER.size + len(call.body) + len(call.bulk)
            if size > self.longest:
                self.queue.popleft()
                call.end(error=errors.TooLarge(f"a request of {size} bytes; {self.to} accepts at most {self.longest}"))
                continue
            if not self._has_credit(size) or not self._has_room(call):
                break
            self.queue.popleft()
            self._close(call.request)
            self.calls[call.request] = call
            self.sent += size
            self.expected += call.cost
            self._small += call.cost if call.is_small else 0
            self.reserved += call.reserve
            call.sent, call.sign = True, time.monotonic()
            yield self._frame(Header(type=call.type, request=call.request, need=call.need, epoch=call.epoch), call.body, call.bulk)
        if self.received - self.credited >= WINDOW // 4:
            self.credited = self.received
            yield self._frame(Header(type=Type.CREDIT), dumps({1: self.credited}), b"")

    def _has_credit(self, size: int) -> bool:
        """Reports whether a message fits in the daemon's window. One message is always allowed."""
        in_flight = self.sent - self.done
        return not in_flight or in_flight + size <= self.window

    def _has_room(self, call: Call) -> bool:
        """Reports whether a call's reply fits in the daemon's queue. A limit applies only once it has been used."""
        if not self.reserved:
            return True
        used = self._small if call.is_small else self.expected - self._small
        fits_share = not used or used + call.cost <= self.replies
        overdraft = OVERDRAFT if self.of == Class.DATA and self.replies else 0
        return fits_share and self.reserved + call.reserve <= self.replies + overdraft

    def take(self, frame: Bytes) -> Optional[Call]:
        """Handles a frame of the open session. It settles and returns the call that the frame replies to."""
        h = parse(frame)
        modes = (Mode.SEALED, Mode.SLICED) if self.channel else (Mode.NONE,)
        late = h.counter != self.last_received + 1 if self.channel else h.counter <= self.last_received
        if (h.session, h.entity, h.gid) != (self.id, self.to, self.gid) or h.mode not in modes or late:
            raise Malformed(f"message of another session: {h}")
        self.last_received = h.counter
        rest = memoryview(frame)[HEADER.size:]
        if self.channel:
            encoded, bulk = self.channel.incoming.open(h.counter, frame[:HEADER.size], h.body, rest, h.mode == Mode.SLICED)
            _buffers.recycle(frame)
        else:
            encoded, bulk = rest[:h.body], rest[h.body:]
        body = body_of(encoded)
        if h.flags & Flag.FAILED and not h.request:
            raise Lost(f"{self.to} closed the session: {Refused(body)}")
        if h.type == Type.CREDIT:
            self._credit(body)
            return None
        self.received += HEADER.size + h.payload
        call = self._close(h.request) if h.flags & Flag.REPLY else None
        if call is None:
            return None     # a late reply, or a one-way message such as an osdmap update
        if h.flags & Flag.FAILED:
            call.settle(error=Refused(body, h.epoch))
        else:
            call.settle(Answer(h, body, bulk))
        return call

    def _credit(self, body: Body) -> None:
        done = body.get(1) or 0
        if not self.done <= done <= self.sent:
            raise Malformed(f"credit for {done} bytes of {self.sent}")
        self.done = done
        if not body.get(FULL) and not body.get(OPEN):
            return
        if body.get(FULL) and not body.get(ARRIVED):
            self.full_at = time.monotonic()
        served = [self.calls[id] for id in (self.calls if body.get(FULL) else body[OPEN]) if id in self.calls]
        for call in (*served, *self.queue):     # the queued calls wait for the credit of the others
            call.sign = time.monotonic()
            if body.get(ARRIVED) or body.get(SLOW):
                call.moved_at = call.sign

    def _frame(self, header: Header, body: bytes, bulk: Bytes) -> bytes:
        """Returns a frame of the open session."""
        if self.channel is None:
            return b"".join((*self._stamp(header, body, len(bulk)), bulk))
        header.mode = Mode.SEALED
        encoded, _ = self._stamp(header, body, len(bulk))
        return b"".join(self.channel.out.seal(self.counter, encoded, body, bulk))

    def _stamp(self, header: Header, body: bytes, bulk: int) -> tuple[bytes, bytes]:
        """Returns the header with the next counter, and the body."""
        self.counter += 1
        header.counter, header.session, header.caps = self.counter, self.id, self.caps
        header.entity, header.gid, header.clock = self.sender.entity, self.sender.gid, int(time.time() * 1000)
        return header.encode(len(body), bulk), body

    def end(self, error: Exception) -> None:
        """Fails all requests with an error."""
        for call in (*self.calls.values(), *self.queue):
            call.end(error=error)
        self.calls.clear()
        self.queue.clear()
