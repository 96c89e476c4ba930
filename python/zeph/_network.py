"""Sends the requests of all threads, over one session per daemon and class.

A ZeroMQ socket belongs to one thread, so the Network's own thread holds all sockets and callers wait for their replies.
If that thread cannot be started, as in an atexit function, the callers take turns to serve the sockets while they wait.
"""
from __future__ import annotations

import collections
import contextlib
import os
import socket
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple, Optional, Union

import zmq

from zeph import errors
from zeph._noise import Unsealed
from zeph._session import Answer, Call, Lost, Refused, Sender, Session
from zeph._tunnel import Tunnel
from zeph._wire import Class, Malformed

# Seconds for a daemon to reply to the hello; with thousands of clients, new connections queue up.
HELLO_TIMEOUT = 10.0
SILENCE = 5.0           # seconds without a sign of progress after which a request counts as lost
LOOK_AFTER = 1.5        # seconds without a reply before checking whether another daemon has taken over
DEAD_AFTER = 15         # seconds after which a connection to an unresponsive host is closed
TURN = 0.01             # seconds for which a caller serves the sockets, if the network has no thread
GONE = zmq.EVENT_DISCONNECTED | zmq.EVENT_CLOSED | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL


class Peer(NamedTuple):
    """A daemon, and the class of the session with it."""

    endpoint: str       # such as tcp://10.0.0.1:7101
    of: Class
    entity: str         # such as osd.3
    gid: int = 0        # the incarnation that is meant; 0 for any

    def __str__(self) -> str:
        return f"{self.entity} at {self.endpoint}"


class _Link:
    """A connection to a daemon, and the session on it."""

    def __init__(self, context: zmq.Context[Any], to: Peer, session: Session, has_threads: bool = True) -> None:
        self.to, self.session, self.began = to, session, time.monotonic()
        self._has_threads = has_threads
        self.socket = s = context.socket(zmq.DEALER)
        s.linger, s.sndhwm, s.rcvhwm = 0, 0, 0      # the session limits what is in flight
        s.reconnect_ivl = -1                        # a new connection needs a new hello
        s.ipv6 = "[" in to.endpoint
        s.tcp_keepalive, s.tcp_keepalive_idle, s.tcp_keepalive_intvl, s.tcp_keepalive_cnt = 1, DEAD_AFTER // 3, DEAD_AFTER // 3, 2
        s.tcp_maxrt = DEAD_AFTER * 1000
        self.monitor = s.get_monitor_socket(GONE)
        s.connect(to.endpoint)
        # If the daemon has died since it accepted, a blocking send would wait forever. self.monitor reports that.
        with contextlib.suppress(zmq.Again):
            s.send(session.hello(), zmq.NOBLOCK)

    def interests(self) -> list[tuple[Any, int]]:
        """Returns the sockets to poll, each with its events."""
        return [(self.socket, zmq.POLLIN), (self.monitor, zmq.POLLIN)]

    def serve(self, ready: dict[Any, int]) -> None:
        """Handles the events of a poll. Raises Lost if the connection has ended."""
        if self.socket in ready or self.monitor in ready:
            with contextlib.suppress(zmq.Again):
                while True:
                    _take(self.session, self.socket.recv(zmq.NOBLOCK))
            self.send()
        if self.monitor in ready:
            raise Lost(f"the connection to {self.to} has ended" if self.session.open else f"cannot connect to {self.to}")

    def send(self) -> None:
        """Sends the requests for which there is credit."""
        for frame in self.session.outgoing():
            # To send without a copy, pyzmq needs a thread that keeps the frame alive, and it stops that thread at exit.
            zero_copy = len(frame) >= 1 << 16 and self._has_threads and threading.main_thread().is_alive()
            self.socket.send(frame, zmq.NOBLOCK, copy=not zero_copy)

    def close(self, error: Exception) -> None:
        """Closes the connection and fails its requests with the error."""
        self.socket.disable_monitor()
        self.monitor.close()
        self.socket.close()
        self.session.end(error)


class _ProxiedLink:
    """Like _Link, for a connection through a proxy."""

    def __init__(self, proxy: str, to: Peer, session: Session) -> None:
        self.to, self.session, self.began = to, session, time.monotonic()
        self._tunnel = Tunnel(proxy, to.endpoint, DEAD_AFTER)
        self._tunnel.send(session.hello())

    def interests(self) -> list[tuple[Any, int]]:
        return [(self._tunnel.socket.fileno(), zmq.POLLIN | zmq.POLLERR | (zmq.POLLOUT if self._tunnel.wants_write else 0))]

    def serve(self, ready: dict[Any, int]) -> None:
        if self._tunnel.socket.fileno() in ready:
            for frame in self._tunnel.receive():
                _take(self.session, frame)
            self.send()

    def send(self) -> None:
        for frame in self.session.outgoing():
            self._tunnel.send(frame)
        self._tunnel.flush()

    def close(self, error: Exception) -> None:
        self._tunnel.socket.close()
        self.session.end(error)


_AnyLink = Union[_Link, _ProxiedLink]


def _take(session: Session, frame: bytes) -> None:
    """Passes a received frame to its session."""
    if session.open:
        session.take(frame)
    else:
        session.welcomed(frame)


class Network:
    """The connections of one client."""

    def __init__(self, sender: Sender, proxy: str = "") -> None:
        """If proxy, a socks5://HOST:PORT, is given, every connection goes through it."""
        self.sender, self.proxy = sender, proxy
        self._process = os.getpid()
        self._context: zmq.Context[Any] = zmq.Context()
        self._links: dict[Peer, _AnyLink] = {}
        self._jobs: collections.deque[Callable[[], None]] = collections.deque()     # queued for the network thread
        self._wake, self._woken = socket.socketpair()
        self._wake.setblocking(False)
        self._closed = False
        self._turn = threading.Lock()   # held by the caller that serves the sockets, if there is no thread
        self._thread: Optional[threading.Thread] = threading.Thread(target=self._run, name="zeph", daemon=True)
        try:
            self._thread.start()
        except RuntimeError:
            self._thread = None

    def is_connected(self, to: Peer) -> bool:
        """Reports whether there is a session with a daemon, or one that is being opened."""
        return to in self._links

    def drop(self, to: Peer, session: Optional[Session]) -> None:
        """Closes a session with a daemon, unless it has already been replaced."""
        def drop() -> None:
            link = self._links.get(to)
            if link and link.session is session:
                self._drop(link, Lost(f"the session with {to} was replaced"))
        self._do(drop)

    def call(self, to: Peer, call: Call, until: float, silence: float, ticket: Optional[bytes], moved: Optional[Callable[[], bool]] = None) -> Answer:
        """Sends a request and waits for the reply, until a deadline on the time.monotonic() clock.

        It also gives up when the daemon has shown no progress for a while, or when moved, which is called every
        LOOK_AFTER seconds, returns True. The ticket is presented if a session has to be opened; if it is None, the
        request needs an existing session. Raises Refused if the reply is an error, and Lost if there is no reply.
        call.sent tells whether the daemon may have received the request.
        """
        self._do(lambda: self._post(to, call, ticket))
        try:
            look = time.monotonic() + LOOK_AFTER if moved else until
            while not self._wait(call, min(until, call.sign + silence, look)):
                if time.monotonic() >= min(until, call.sign + silence) or moved and moved():
                    break
                look = time.monotonic() + LOOK_AFTER
        finally:    # also on KeyboardInterrupt
            if not call.ended.is_set():
                self._do(lambda: self._cancel(to, call))
        self._wait(call, None)
        if call.error:
            raise call.error
        assert call.answer
        return call.answer

    def _wait(self, call: Call, until: Optional[float]) -> bool:
        """Waits for a call to end, until a deadline if there is one. Reports whether it has ended."""
        if self._thread:
            return call.ended.wait(None if until is None else max(0.0, until - time.monotonic()))
        while not call.ended.is_set() and (until is None or time.monotonic() < until):
            if self._turn.acquire(timeout=TURN):
                try:
                    if self._closed:
                        self._end()
                    else:
                        self._serve(TURN)
                finally:
                    self._turn.release()
        return call.ended.is_set()

    def _do(self, job: Callable[[], None]) -> None:
        """Passes a job to the thread."""
        if os.getpid() != self._process:
            raise errors.Closed("the connection belongs to the parent process: connect again after a fork")
        if sys.is_finalizing():     # the thread is frozen
            raise errors.Closed("the interpreter is shutting down: use the connection before that, such as in an atexit function")
        self._jobs.append(job)  # before the check, because the thread runs all queued jobs after it sees the flag
        if self._closed:
            raise errors.Closed("the connection is closed")
        self._wake_up()

    def _wake_up(self) -> None:
        try:
            self._wake.send(b"\0")
        except OSError:
            pass  # the thread has exited, or already has plenty of wakeups pending

    def _post(self, to: Peer, call: Call, ticket: Optional[bytes]) -> None:
        if self._closed:
            call.end(error=errors.Closed("the connection is closed"))
            return
        link = self._links.get(to)
        if link and not link.session.open and time.monotonic() - link.began > HELLO_TIMEOUT:
            self._drop(link, Lost(f"{self._describe(to)} does not reply to the hello"))
            link = None
        if link is None and ticket is None:
            call.end(error=Lost(f"the session with {to} has ended"))
            return
        if link is None:
            session = Session(self.sender, to.of, to.entity, ticket or b"", to.gid)
            try:
                link = _ProxiedLink(self.proxy, to, session) if self.proxy else _Link(self._context, to, session, bool(self._thread))
                self._links[to] = link
            except Lost as e:
                call.end(error=e)
                return
            except zmq.ZMQError as e:
                call.end(error=errors.Failed(f"connect to {to}: {e}"))
                return
        link.session.post(call)
        self._use(link, link.send)

    def _cancel(self, to: Peer, call: Call) -> None:
        if not call.ended.is_set():
            if to in self._links:
                self._links[to].session.cancel(call)
            call.end(error=Lost(f"{self._describe(to)} does not answer"))

    def _describe(self, to: Peer) -> str:
        """Names a daemon that is silent, and the proxy, which may be the cause."""
        return f"{to} through the proxy {self.proxy}" if self.proxy else str(to)

    def _use(self, link: _AnyLink, step: Callable[..., None], *args: Any) -> None:
        """Runs a step on a link, and drops the link if it fails."""
        try:
            step(*args)
        except (Lost, Refused) as e:
            self._drop(link, e)
        except (Malformed, Unsealed) as e:
            self._drop(link, Lost(f"{link.to} sent an invalid message: {e}"))
        except zmq.ZMQError as e:
            self._drop(link, Lost(f"send to {link.to.endpoint}: {e}"))

    def _drop(self, link: _AnyLink, error: Exception) -> None:
        if self._links.get(link.to) is link:
            del self._links[link.to]
            link.close(error)

    def _run(self) -> None:
        """Serves the sockets until close."""
        try:
            while not self._closed:
                self._serve()
        finally:
            self._end()

    def _end(self) -> None:
        """Closes the sockets and fails all requests. It may be called again."""
        self._closed = True
        for link in list(self._links.values()):
            self._drop(link, errors.Closed("the connection was closed"))
        while self._jobs:
            self._jobs.popleft()()
        self._context.term()
        self._wake.close()
        self._woken.close()

    def _serve(self, timeout: Optional[float] = None) -> None:
        """Waits for jobs, frames and disconnects, and handles them. timeout is in seconds."""
        links = list(self._links.values())
        interests = [(self._woken.fileno(), zmq.POLLIN), *(interest for link in links for interest in link.interests())]
        ready: dict[Any, int] = dict(zmq.zmq_poll(interests, -1 if timeout is None else int(1000 * timeout)))
        if self._woken.fileno() in ready:
            self._woken.recv(4096)
            while self._jobs:
                self._jobs.popleft()()
        for link in links:
            if self._links.get(link.to) is link:    # a job may have dropped it
                self._use(link, link.serve, ready)

    def close(self) -> None:
        """Closes all connections. Requests in flight fail with errors.Closed."""
        if os.getpid() != self._process or sys.is_finalizing():
            return
        self._closed = True
        self._wake_up()
        if self._thread is None:
            if self._turn.acquire(blocking=False):  # otherwise a caller is waiting, and will see the flag
                try:
                    self._end()
                finally:
                    self._turn.release()
        elif threading.current_thread() is not self._thread:
            self._thread.join()
