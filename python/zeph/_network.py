"""Sends the requests of all threads, over one session per daemon and class.

A ZeroMQ socket belongs to one thread, so the Network's own thread holds all sockets and callers wait for their replies.
"""
from __future__ import annotations

import collections
import contextlib
import os
import socket
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple, Optional

import zmq

from zeph import errors
from zeph._noise import Unsealed
from zeph._session import Answer, Call, Lost, Refused, Sender, Session
from zeph._wire import Class, Malformed

# Seconds for a daemon to reply to the hello; with thousands of clients, new connections queue up.
HELLO_TIMEOUT = 10.0
SILENCE = 5.0           # seconds without a sign of progress after which a request counts as lost
LOOK_AFTER = 1.5        # seconds without a reply before checking whether another daemon has taken over
DEAD_AFTER = 15         # seconds after which a connection to an unresponsive host is closed
GONE = zmq.EVENT_DISCONNECTED | zmq.EVENT_CLOSED | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL


class Peer(NamedTuple):
    """A daemon, and the class of the session with it."""

    endpoint: str       # such as tcp://10.0.0.1:7101
    of: Class
    entity: str         # such as osd.3

    def __str__(self) -> str:
        return f"{self.entity} at {self.endpoint}"


class _Link:
    """A connection to a daemon, and the session on it."""

    def __init__(self, context: zmq.Context[Any], to: Peer, session: Session) -> None:
        self.to, self.session, self.began = to, session, time.monotonic()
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

    def receive(self) -> None:
        """Handles the frames that have arrived."""
        while True:
            try:
                frame = self.socket.recv(zmq.NOBLOCK)
            except zmq.Again:
                return
            if self.session.open:
                self.session.take(frame)
            else:
                self.session.welcomed(frame)

    def send(self) -> None:
        """Sends the requests for which there is credit."""
        for frame in self.session.outgoing():
            self.socket.send(frame, zmq.NOBLOCK, copy=len(frame) < 1 << 16)

    def close(self, error: Exception) -> None:
        """Closes the connection and fails its requests with the error."""
        self.socket.disable_monitor()
        self.monitor.close()
        self.socket.close()
        self.session.end(error)


class Network:
    """The connections of one client."""

    def __init__(self, sender: Sender) -> None:
        self.sender = sender
        self._process = os.getpid()
        self._context: zmq.Context[Any] = zmq.Context()
        self._links: dict[Peer, _Link] = {}
        self._jobs: collections.deque[Callable[[], None]] = collections.deque()     # queued for the network thread
        self._wake, self._woken = socket.socketpair()
        self._wake.setblocking(False)
        self._closed = False
        self._thread = threading.Thread(target=self._run, name="zeph", daemon=True)
        self._thread.start()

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
            while not call.ended.wait(max(0.0, min(until, call.sign + silence, look) - time.monotonic())):
                if time.monotonic() >= min(until, call.sign + silence) or moved and moved():
                    break
                look = time.monotonic() + LOOK_AFTER
        finally:    # also on KeyboardInterrupt
            if not call.ended.is_set():
                self._do(lambda: self._cancel(to, call))
        call.ended.wait()
        if call.error:
            raise call.error
        assert call.answer
        return call.answer

    def _do(self, job: Callable[[], None]) -> None:
        """Passes a job to the thread."""
        if os.getpid() != self._process:
            raise errors.Closed("the connection belongs to the parent process: connect again after a fork")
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
            self._drop(link, Lost(f"{to} does not reply to the hello"))
            link = None
        if link is None and ticket is None:
            call.end(error=Lost(f"the session with {to} has ended"))
            return
        if link is None:
            try:
                link = self._links[to] = _Link(self._context, to, Session(self.sender, to.of, to.entity, ticket or b""))
            except zmq.ZMQError as e:
                call.end(error=errors.Failed(f"connect to {to}: {e}"))
                return
        link.session.post(call)
        self._use(link, link.send)

    def _cancel(self, to: Peer, call: Call) -> None:
        if not call.ended.is_set():
            if to in self._links:
                self._links[to].session.cancel(call)
            call.end(error=Lost(f"{to} does not answer"))

    def _use(self, link: _Link, *steps: Callable[[], None]) -> None:
        """Runs steps on a link, and drops the link if one fails."""
        try:
            for step in steps:
                step()
        except (Lost, Refused) as e:
            self._drop(link, e)
        except (Malformed, Unsealed) as e:
            self._drop(link, Lost(f"{link.to} sent an invalid message: {e}"))
        except zmq.ZMQError as e:
            self._drop(link, Lost(f"send to {link.to.endpoint}: {e}"))

    def _drop(self, link: _Link, error: Exception) -> None:
        if self._links.get(link.to) is link:
            del self._links[link.to]
            link.close(error)

    def _run(self) -> None:
        """Serves the sockets until close."""
        try:
            while not self._closed:
                self._serve(list(self._links.values()))
        finally:
            self._closed = True
            for link in list(self._links.values()):
                self._drop(link, errors.Closed("the connection was closed"))
            while self._jobs:
                self._jobs.popleft()()
            self._context.term()
            self._wake.close()
            self._woken.close()

    def _serve(self, links: list[_Link]) -> None:
        """Handles jobs, frames and disconnects until the set of links changes."""
        poller = zmq.Poller()
        poller.register(self._woken, zmq.POLLIN)
        for link in links:
            poller.register(link.socket, zmq.POLLIN)
            poller.register(link.monitor, zmq.POLLIN)
        while links == list(self._links.values()) and not self._closed:
            ready = dict(poller.poll())
            if self._woken.fileno() in ready:
                self._woken.recv(4096)
                while self._jobs:
                    self._jobs.popleft()()
            for link in links:
                if link.socket in ready or link.monitor in ready:
                    self._use(link, link.receive, link.send)
                if link.monitor in ready:
                    self._drop(link, Lost(f"the connection to {link.to} has ended" if link.session.open else f"cannot connect to {link.to}"))

    def close(self) -> None:
        """Closes all connections. Requests in flight fail with errors.Closed."""
        if os.getpid() != self._process:
            return
        self._closed = True
        self._wake_up()
        if threading.current_thread() is not self._thread:
            self._thread.join()
