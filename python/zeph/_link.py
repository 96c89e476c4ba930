"""A connection to a daemon with the session on it, either through libzmq or on a plain socket."""
from __future__ import annotations

import contextlib
import select
import socket
import threading
import time
from typing import Any, NamedTuple, Optional, Union

import zmq

from zeph._meter import Meter, meter_of
from zeph._session import Call, Lost, Session
from zeph._wire import Bytes, Class
from zeph._zmtp import Dealer, Socket, is_from_signal_handler

DEAD_AFTER = 15         # seconds after which a connection to an unresponsive host is closed
FULL_LASTS = 5          # seconds for which a daemon counts as full after it has said so
HANDSHAKE = 1024        # bytes that the ZMTP handshake stays below
GONE = zmq.EVENT_DISCONNECTED | zmq.EVENT_CLOSED | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
# Events to poll for. They are integers, because operators are slow on pyzmq's enums.
READABLE, WRITABLE, FAILED = int(zmq.POLLIN), int(zmq.POLLOUT), int(zmq.POLLERR)


class Peer(NamedTuple):
    """A daemon, and the class of the session with it."""

    endpoint: str       # such as tcp://10.0.0.1:7101
    of: Class
    entity: str         # such as osd.3
    gid: int = 0        # the incarnation that is meant; 0 for any

    def __str__(self) -> str:
        return f"{self.entity} at {self.endpoint}"


class _Pause:
    """Keeps a connection open while it waits for the daemon's memory. Linux would close it after DEAD_AFTER."""

    def __init__(self, session: Session) -> None:
        self._session, self._is_allowed = session, False

    def update(self, connection: Socket) -> None:
        is_allowed = time.monotonic() - self._session.full_at < FULL_LASTS
        if is_allowed != self._is_allowed and hasattr(socket, "TCP_USER_TIMEOUT"):
            self._is_allowed = is_allowed
            try:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 0 if is_allowed else DEAD_AFTER * 1000)
            except OSError as e:    # a sandbox or emulator may not implement the option
                if is_from_signal_handler(e):
                    raise


class ZmqLink:
    """A connection to a daemon through libzmq, and the session on it."""

    def __init__(self, context: zmq.Context[Any], to: Peer, session: Session, has_threads: bool = True, resolved: str = "") -> None:
        endpoint = resolved or to.endpoint
        self.to, self.session, self.began = to, session, time.monotonic()
        self._has_threads = has_threads
        self._meter: Optional[Meter] = None
        self._pause = _Pause(session)
        self._taken = 0                             # bytes of the frames received, with their ZMTP headers
        self.socket = s = context.socket(zmq.DEALER)
        s.linger, s.sndhwm, s.rcvhwm = 0, 0, 0      # the session limits what is in flight
        s.reconnect_ivl = -1                        # a new connection needs a new hello
        s.ipv6 = "[" in endpoint
        s.tcp_keepalive, s.tcp_keepalive_idle, s.tcp_keepalive_intvl, s.tcp_keepalive_cnt = 1, DEAD_AFTER // 3, DEAD_AFTER // 3, 2
        s.tcp_maxrt = DEAD_AFTER * 1000
        self.monitor = s.get_monitor_socket(GONE)
        s.connect(endpoint)
        # If the daemon has died since it accepted, a blocking send would wait forever. self.monitor reports that.
        with contextlib.suppress(zmq.Again):
            s.send(session.hello(), zmq.NOBLOCK)

    def interests(self) -> list[tuple[Any, int]]:
        """Returns the sockets to poll, each with its events."""
        return [(self.socket, READABLE), (self.monitor, READABLE)]

    def serve(self, ready: dict[Any, int], settled: list[Call]) -> None:
        """Handles the events of a poll, and collects the calls that got a reply. Raises Lost after a disconnect."""
        if self.socket in ready or self.monitor in ready:
            with contextlib.suppress(zmq.Again):
                while True:
                    _take(self.session, self._receive(), settled)
            self.send()
        if self.monitor in ready:
            raise Lost(_ended(self.to, self.session))

    def _receive(self) -> bytes:
        if not self._taken and self.to.of == Class.DATA:
            first = self.socket.recv(zmq.NOBLOCK, copy=False)
            self._meter = meter_of(first)
            frame: bytes = first.bytes
        else:
            frame = self.socket.recv(zmq.NOBLOCK)
        self._taken += len(frame) + (2 if len(frame) < 256 else 9)
        return frame

    def send(self) -> None:
        """Sends the requests for which there is credit."""
        if self._meter:
            self._pause.update(self._meter.socket)
        for frame in self.session.outgoing():
            # To send without a copy, pyzmq needs a thread that keeps the frame alive, and it stops that thread at exit.
            zero_copy = len(frame) >= 1 << 16 and self._has_threads and threading.main_thread().is_alive()
            self.socket.send(frame, zmq.NOBLOCK, copy=not zero_copy)

    def carried(self) -> int:
        """Returns the bytes that are known to have arrived at either end."""
        return sum(self._meter.read()) if self._meter else self.session.done + self.session.received

    @property
    def hides_progress(self) -> bool:
        """Whether the link may be slow, and carried counts only whole frames."""
        return self._meter is None and self.to.endpoint.startswith("tcp://")

    @property
    def is_receiving(self) -> bool:
        """Whether a frame is known to have partly arrived."""
        return self._meter is not None and self._meter.read()[1] > self._taken + HANDSHAKE

    def close(self, error: Exception) -> None:
        """Closes the connection and fails its requests with the error."""
        if self._meter:
            self._meter.close()
        self.socket.disable_monitor()
        self.monitor.close()
        self.socket.close()
        self.session.end(error)


class PlainLink:
    """Like ZmqLink, on a plain socket. Any thread may use it, but only one at a time."""

    hides_progress = False

    def __init__(self, proxy: str, to: Peer, session: Session) -> None:
        self.to, self.session, self.began, self._proxy = to, session, time.monotonic(), proxy
        self._pause = _Pause(session)
        self.streak = 0     # consecutive requests that have had the link to themselves
        try:
            self._dealer = Dealer(proxy, to.endpoint, DEAD_AFTER)
        except Lost as e:
            raise self._explain(e) from None
        self._dealer.send(session.hello())

    def interests(self) -> list[tuple[Any, int]]:
        return [(self._dealer.socket.fileno(), READABLE | FAILED | (WRITABLE if self._dealer.wants_write else 0))]

    def serve(self, ready: dict[Any, int], settled: list[Call]) -> None:
        if self._dealer.socket.fileno() in ready:
            self._receive(settled)
            self.send()

    def catch_up(self, settled: list[Call]) -> None:
        """Handles what has arrived while no thread polled the socket. Raises Lost if the connection has ended."""
        while self._receive(settled):
            pass
        self.send()

    def exchange(self, call: Call, wait: float) -> None:
        """Sends a request on the idle session, and receives until the call has ended or some seconds have passed."""
        descriptor = self._dealer.socket.fileno()
        self.session.post(call)
        self.send()
        until, poller = time.monotonic() + wait, select.poll()
        poller.register(descriptor, select.POLLIN)
        while not call.has_ended and (left := until - time.monotonic()) > 0 and poller.poll(1000 * left):
            self._receive([])   # no thread needs waking, because the only call is this thread's

    def _receive(self, settled: list[Call]) -> bool:
        """Reads from the socket once. Returns False if nothing had arrived."""
        try:
            has_read = self._dealer.receive()
        except Lost as e:
            raise self._explain(e) from None
        while self._dealer.frames:
            _take(self.session, self._dealer.frames.popleft(), settled)
        return has_read

    def send(self) -> None:
        self._pause.update(self._dealer.socket)
        for frame in self.session.outgoing():
            self._dealer.send(frame)
        try:
            self._dealer.flush()
        except Lost as e:
            raise self._explain(e) from None

    def carried(self) -> int:
        return self._dealer.carried()

    @property
    def is_receiving(self) -> bool:
        return self._dealer.is_receiving

    def _explain(self, error: Lost) -> Lost:
        """Names the daemon in a socket's error. With a proxy, the error already says where the connection failed."""
        return error if self._proxy else Lost(f"{_ended(self.to, self.session)}: {error}")

    def close(self, error: Exception) -> None:
        self._dealer.socket.close()
        self.session.end(error)

    def disconnect(self) -> Socket:
        """Ends the connection, which is safe while another thread uses the link. Returns the socket to close later."""
        with contextlib.suppress(OSError):
            self._dealer.socket.shutdown(socket.SHUT_RDWR)
        return self._dealer.socket


Link = Union[ZmqLink, PlainLink]


def _ended(to: Peer, session: Session) -> str:
    return f"the connection to {to} has ended" if session.open else f"cannot connect to {to}"


def _take(session: Session, frame: Bytes, settled: list[Call]) -> None:
    """Passes a received frame to its session. If that settles a call, it adds the call to the list."""
    if not session.open:
        session.welcomed(bytes(frame))
    elif call := session.take(frame):
        settled.append(call)
