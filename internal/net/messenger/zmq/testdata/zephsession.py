"""One end of a session, as docs/reference/wire.md describes it in the section "Sessions".

It opens no sockets. Frames are passed as bytes, so it works with any event loop.

    s = Session("client.py", gid=7)          # dialling side     s = Session("osd.1", gid=9)    # listening side
    send(s.hello("data"))                                        send(s.welcome(receive(), "data"))
    s.welcomed(receive())
    s.post(ECHO, {1: "hi"}, request=1)       # both sides, after that
    for frame in s.outgoing(): send(frame)
    message = s.take(receive())              # (header, body, bulk), or None if the session used it
"""
import collections
import os
import struct
import time

from zephwire import CLASSES, CREDIT, FAILED, HELLO, LAYOUT, MAGIC, MUST_UNDERSTAND, PUBLISHED, REPLY, VERSION
from zephwire import Header, Malformed, dumps, pack, unpack

SOFTWARE = "zephpy"
LONGEST = (16 << 20) + (64 << 10)  # longest message that this side accepts, in bytes
WINDOW = 32 << 20                  # bytes that the peer may have in flight; more than the longest message
ALLOWANCE = 128 + 4096             # bytes that a reply may have in addition to the expected bulk


class Refused(Exception):
    """The peer replied with an error. docs/reference/wire.md lists the codes."""

    def __init__(self, body):
        self.code, self.text = body[1], body.get(2, "")
        super().__init__(f"error {self.code}: {self.text}")


class Session:
    """One end of a session. Messages wait in it until the peer's window has space for them."""

    def __init__(self, entity, gid, fsid=b"", longest=LONGEST, holds=WINDOW):
        self.entity, self.gid, self.fsid = entity, gid, fsid
        self.longest, self.holds = longest, holds
        self.id, self.peer = bytes(16), None            # set by the welcome
        self.counter = self.last_received = 0                   # of the last message sent, and received
        # Bytes sent; of these, bytes that the peer has credited; its window.
        self.sent = self.done = self.window = 0
        self.received = self.credited = 0                   # bytes received; of these, bytes that were credited
        # Reply bytes queued by the peer, and expected by calls in flight.
        self.replies = self.expected = 0
        self.calls = {}                                 # by request id: maximum size of its reply
        self.queue = collections.deque()

    def hello(self, of, to="", to_gid=0, features=0):
        """Returns the first frame of the dialling side."""
        body = {1: CLASSES[of], 2: self.fsid, 3: features, 4: self.longest, 5: self.holds, 6: to, 7: to_gid, 8: SOFTWARE}
        return self._stamp(Header(type=HELLO, request=1), _without_empty(body))

    def welcomed(self, frame):
        """Handles the reply to the hello, which opens the session."""
        header, body, _ = unpack(frame)
        if header.type != HELLO or not header.flags & REPLY or header.request != 1 or header.counter != 1:
            raise Malformed(f"expected a welcome, received {header}")
        if header.flags & FAILED:
            raise Refused(body)
        if header.session != body[1] or body[1] == bytes(16):
            raise Malformed("the welcome names no session, or two")
        self._open(header, body[1], body[5], body[6])

    def welcome(self, frame, of):
        """Handles a hello for a class, and returns the reply."""
        header, body, _ = unpack(frame)
        if header.type != HELLO or header.flags & ~MUST_UNDERSTAND or not header.request or header.counter != 1 or any(header.session):
            raise Malformed(f"expected a hello, received {header}")
        if body[1] != CLASSES[of]:
            raise Malformed(f"hello for class {body[1]}")
        self._open(header, os.urandom(16), body[5], 0)
        answer = {1: self.id, 2: self.fsid, 4: self.longest, 5: self.holds, 6: self.holds, 7: SOFTWARE}
        return self._stamp(Header(type=HELLO, flags=REPLY, request=header.request), _without_empty(answer))

    def _open(self, header, session, window, replies):
        self.id, self.peer, self.last_received = session, (header.entity, header.gid), 1
        self.window, self.replies = window, replies

    def post(self, type, body, bulk=b"", request=0, flags=0, expect=0, need=0, epoch=0):
        """Queues a message. For a request, expect is the maximum bulk size of its reply."""
        self.queue.append((Header(type=type, request=request, flags=flags, need=need, epoch=epoch), body, bulk, expect))

    def outgoing(self):
        """Yields the frames for which there is credit."""
        while self.queue:
            header, body, bulk, expect = self.queue[0]
            size = LAYOUT.size + len(dumps(body)) + len(bulk)
            cost = ALLOWANCE + expect if header.request and not header.flags & REPLY else 0
            if not self._may_send(size, cost):
                break
            self.queue.popleft()
            self.sent += size
            if cost:
                self.calls[header.request] = cost
                self.expected += cost
            yield self._stamp(header, body, bulk)
        if self.received - self.credited >= self.holds // 4:
            self.credited = self.received
            yield self._stamp(Header(type=CREDIT), {1: self.credited})

    def _may_send(self, size, cost):
        """Reports whether there is credit. One message and one call are always allowed."""
        in_flight = self.sent - self.done
        return (not in_flight or in_flight + size <= self.window) and (not cost or not self.expected or self.expected + cost <= self.replies)

    def take(self, frame):
        """Checks a frame and returns its parts. Returns None for a credit, which the session handles."""
        header, body, bulk = unpack(frame)
        if (header.session, header.entity, header.gid) != (self.id, *self.peer) or header.mode or header.counter <= self.last_received:
            raise Malformed(f"message of another session: {header}")
        self.last_received = header.counter
        if header.type == CREDIT:
            if not self.done <= body[1] <= self.sent:
                raise Malformed(f"credit for {body[1]} bytes of {self.sent}")
            self.done = body[1]
            return None
        self.received += len(frame)
        if header.flags & REPLY:
            if header.flags & FAILED and not header.request:
                raise Refused(body)  # this error ends the session
            self.expected -= self.calls.pop(header.request, 0)
        return header, body, bulk

    def _stamp(self, header, body, bulk=b""):
        self.counter += 1
        header.counter, header.session = self.counter, self.id
        header.entity, header.gid, header.clock = self.entity, self.gid, int(time.time() * 1000)
        return pack(header, body, bulk)

    def report(self, counter, type, body, bulk=b""):
        """Returns a report that names this session, which must be of class control.

        Reports have a counter of their own.
        """
        header = Header(type=type, session=self.id, counter=counter, entity=self.entity, gid=self.gid)
        return pack(header, body, bulk)


def _without_empty(body):
    """Returns a body without its empty fields. The first field stays."""
    return {k: v for k, v in body.items() if v or k == 1}


def hint(entity, gid, counter, type, body, bulk=b""):
    """Returns the frame of a hint from the given incarnation of a daemon."""
    session = gid.to_bytes(8, "little") + bytes(8)
    header = Header(mode=PUBLISHED, type=type, session=session, counter=counter, entity=entity, gid=gid)
    return pack(header, body, bulk)


def topic(type):
    """Returns the topic of the hints of a type."""
    return struct.pack("<4sBBH", MAGIC, VERSION, PUBLISHED, type)
