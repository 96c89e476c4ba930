"""Sends the requests of all threads, over one session per daemon and class.

A link belongs to one thread at a time, so the Network's own thread holds the links and callers wait for their replies.
If that thread cannot be started, as in an atexit function, the callers take turns to serve the sockets while they wait.

Handing a request to that thread and back takes about as long as a small read. So while the requests to an OSD do not
overlap, the thread lends its link to the callers for their reads; see zeph._loan.

Under gevent or eventlet, the thread is a greenlet; see zeph._green.
"""
from __future__ import annotations

import collections
import contextlib
import math
import os
import select
import socket
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, Optional

import zmq

from zeph import _green, _zmtp, errors
from zeph._link import READABLE, WRITABLE, Link, Peer, PlainLink, ZmqLink
from zeph._loan import Loan
from zeph._names import Names
from zeph._noise import Unsealed
from zeph._progress import Motion, Progress
from zeph._session import Answer, Call, Lost, Refused, Sender, Session
from zeph._window import LARGE, Window
from zeph._wire import Class, Malformed, Type
from zeph._workers import check_interrupt

# Seconds for a daemon to reply to the hello; with thousands of clients, new connections queue up.
HELLO_TIMEOUT = 10.0
SILENCE = 5.0           # seconds without a sign of progress after which a request counts as lost
LOOK_AFTER = 1.5        # seconds without a reply before checking whether another daemon has taken over
LISTEN_AFTER = 0.15     # seconds without a reply before listening for new osdmaps
LISTEN_EVERY = 0.05     # seconds between checks for them
TURN = 0.01             # seconds for which a caller serves the sockets, if the network has no thread
REMIND_AFTER = 0.05     # seconds without a reply after which a caller makes sure that the thread is awake
LEND_AFTER = 4          # consecutive requests that must have had a link to themselves before it is lent
LEND_FOR = 1.0          # seconds after which all links are recalled, so that disconnects are noticed


class Network:
    """The connections of one client."""

    def __init__(self, sender: Sender, proxy: str = "") -> None:
        """If proxy, a socks5://HOST:PORT, is given, every connection goes through it."""
        self.sender, self.proxy = sender, proxy
        self._process = os.getpid()
        self._context: zmq.Context[Any] = zmq.Context()
        self._links: dict[Peer, Link] = {}
        self._window = Window()
        self._names = Names()
        self._loans: dict[Peer, Loan] = {}      # the links that are lent; only the thread changes this
        self._recall_at = 0.0                   # when they are due
        self._settled: list[Call] = []          # calls that have a reply, and whose callers have yet to be woken
        self._jobs: collections.deque[Callable[[], None]] = collections.deque()     # queued for the network thread
        self._green = _green.patched_by("threading")    # the library whose greenlet the thread is, if any
        self._wait_green = _green.waiter(self._green) if self._green else None
        self._os_thread = threading.get_native_id()     # where that greenlet runs
        self._wake, self._woken = (_zmtp.Socket(fileno=end.detach()) for end in socket.socketpair())
        self._wake.setblocking(False)
        self._is_awake = False          # the thread is running or being woken, so it will look at the jobs
        self._closed = False
        self._turn = threading.Lock()   # held by the caller that serves the sockets, if there is no thread
        self._thread: Optional[threading.Thread] = _green.daemon(self._run, "zeph")
        try:
            self._thread.start()
        except RuntimeError:
            self._thread = None

    def is_connected(self, to: Peer) -> bool:
        """Reports whether there is a session with a daemon, or one that is being opened."""
        return to in self._links

    def can_send_ahead(self, to: Peer) -> bool:
        """Reports whether a request to a daemon would be sent and completed without any help from its caller."""
        link = self._links.get(to)
        return bool(self._thread and link and link.session.open)

    def send_ahead(self, to: Peer, call: Call) -> None:
        """Sends a request on an existing session. The caller must later pass it to call or to abandon."""
        self._do(lambda: self._admit(to, call, None), is_urgent=False)
        call.is_ahead = True

    def abandon(self, to: Peer, call: Call) -> None:
        """Forgets a request that was sent ahead. It may still be executed."""
        if call.is_ahead and not call.has_ended:
            with contextlib.suppress(errors.Closed):
                self._do(lambda: self._cancel(to, call))

    def drop(self, to: Peer, session: Optional[Session]) -> None:
        """Closes a session with a daemon, unless it has already been replaced."""
        def drop() -> None:
            link = self._own_link(to)
            if link and link.session is session:
                self._drop(link, Lost(f"the session with {to} was replaced"))
        self._do(drop)

    def call(self, to: Peer, call: Call, until: float, silence: float, ticket: Optional[bytes], moved: Optional[Callable[[], bool]] = None) -> Answer:
        """Sends a request and waits for the reply, until a deadline on the time.monotonic() clock.

        It also gives up when the daemon has shown no progress for a while, or when moved, which is called every
        LOOK_AFTER seconds without progress, returns True. So it does for call.heard_of_move, which must be cheap,
        because it is called every LISTEN_EVERY seconds while the connection stalls. The ticket is presented if a
        session has to be opened; if it is None, the request needs an existing session.

        Raises Refused if the reply is an error, and Lost if there is no reply.
        call.sent tells whether the daemon may have received the request. Progress extends the deadline by call.patience.
        """
        if call.is_ahead:
            call.sign = time.monotonic()    # nobody has looked for progress so far
            if call.moved_at:
                call.progressed_at = call.sign
                until = max(until, call.progressed_at + call.patience)
        else:
            self._send(to, call, min(until, call.sign + silence), ticket)
        if not call.has_ended:
            self._await(to, call, until, silence, moved)
        if call.error:
            raise call.error
        assert call.answer
        return call.answer

    def _send(self, to: Peer, call: Call, until: float, ticket: Optional[bytes]) -> None:
        link = self._links.get(to)
        if not (link and link.session.open) and not self.proxy and not self._closed:
            self._check_process()
            self._names.look_up(to.endpoint, until)
            call.sign = time.monotonic()
        if not self._send_directly(to, call):
            self._do(lambda: self._admit(to, call, ticket), is_urgent=False)

    def _send_directly(self, to: Peer, call: Call) -> bool:
        """Sends a read from this thread if the link is lent. Reports whether it has dealt with the call.

        Writes always go through the thread: an interrupt closes a lent link, and the next write could then overtake.
        """
        loan = self._loans.get(to)
        if loan is None or call.type != Type.READ or self._closed:
            return False
        self._check_process()
        if not loan.use(call):
            return False
        if not call.has_ended:
            self._do(lambda: self._resume(to, call))
        return True

    def _await(self, to: Peer, call: Call, until: float, silence: float, moved: Optional[Callable[[], bool]]) -> None:
        """Waits until a call has ended, and cancels it if that takes too long."""
        try:
            look = time.monotonic() + LOOK_AFTER if moved else until
            listen = time.monotonic() + LISTEN_AFTER if call.heard_of_move else math.inf
            if self._wait(call, min(until, call.sign + REMIND_AFTER)):
                return
            self._wake_up()     # in case the caller that was about to do so has been interrupted
            progress = Progress(self._links, self._window, to, call)
            while not self._wait(call, min(until, call.sign + silence, look, listen)):
                check_interrupt()
                if call.heard_of_move and time.monotonic() < min(until, call.sign + silence, look):
                    if progress.is_stalled() and call.heard_of_move():
                        call.is_misdirected = True
                        break
                    listen = time.monotonic() + LISTEN_EVERY
                    continue
                motion = progress.look()
                if motion != Motion.NONE:
                    call.sign = call.progressed_at = time.monotonic()
                    until = max(until, call.progressed_at + call.patience)
                if time.monotonic() >= min(until, call.sign + silence):
                    break
                if moved and motion != Motion.SEEN and moved():     # the question would share the slow link
                    break
                look = time.monotonic() + LOOK_AFTER
        finally:    # also on KeyboardInterrupt
            if not call.has_ended:
                self._do(lambda: self._cancel(to, call))
        self._wait(call, None)

    def _wait(self, call: Call, until: Optional[float]) -> bool:
        """Waits for a call to end, until a deadline if there is one. Reports whether it has ended."""
        if self._thread:
            return call.wait(None if until is None else until - time.monotonic())
        while not call.has_ended and (until is None or time.monotonic() < until):
            if self._turn.acquire(timeout=TURN):
                try:
                    if self._closed:
                        self._end()
                    else:
                        self._serve(TURN)
                finally:
                    self._turn.release()
        return call.has_ended

    def _check_process(self) -> None:
        """Raises Closed if the threads do not run in this process."""
        if os.getpid() != self._process:
            raise errors.Closed("the connection belongs to the parent process: connect again after a fork")
        if sys.is_finalizing():     # the thread is frozen
            raise errors.Closed("the interpreter is shutting down: use the connection before that, such as in an atexit function")
        self.check_patch()
        if self._is_other_loop():
            raise errors.Closed(f"with {self._green}, a connection belongs to the OS thread that has opened it: connect again in this one")

    def predates_patch(self) -> bool:
        """Reports whether threading has been monkey-patched since the connection was opened."""
        return not self._green and bool(_green.patched_by("threading"))

    def check_patch(self) -> None:
        """Raises Closed if the connection was opened before a monkey patch."""
        if self.predates_patch():
            raise errors.Closed(f"the connection was opened before {_green.patched_by('threading')}'s monkey patch, "
                                "so it would block all greenlets: apply the patch first, or connect again after it")

    def _is_other_loop(self) -> bool:
        """Reports whether the thread is a greenlet that the caller's event loop does not run."""
        return bool(self._green) and threading.get_native_id() != self._os_thread

    def _do(self, job: Callable[[], None], is_urgent: bool = True) -> None:
        """Passes a job to the thread. Unless it is urgent, this relies on another caller that is waking the thread."""
        self._check_process()
        self._jobs.append(job)  # before the check, because the thread runs all queued jobs after it sees the flag
        if self._closed:
            raise errors.Closed("the connection is closed")
        if is_urgent or not self._is_awake:
            self._is_awake = True
            self._wake_up()

    def _wake_up(self) -> None:
        try:
            self._wake.send(b"\0")
        except OSError as e:    # the thread has exited, or already has plenty of wakeups pending
            if _zmtp.is_from_signal_handler(e):
                raise

    def _admit(self, to: Peer, call: Call, ticket: Optional[bytes]) -> None:
        if call.size >= LARGE and to.of == Class.DATA:
            self._window.add(call, lambda: self._post(to, call, ticket))
        else:
            self._post(to, call, ticket)

    def _post(self, to: Peer, call: Call, ticket: Optional[bytes]) -> None:
        if self._closed:
            call.end(error=errors.Closed("the connection is closed"))
            return
        is_contended = call.type == Type.READ and to in self._loans     # or else the caller would have borrowed it
        link = self._own_link(to)
        if link and not link.session.open and time.monotonic() - link.began > HELLO_TIMEOUT:
            self._drop(link, Lost(f"{self._describe(to)} does not reply to the hello"))
            link = None
        if link is None and ticket is None:
            call.end(error=Lost(f"the session with {to} has ended"))
            return
        if link is None:
            session = Session(self.sender, to.of, to.entity, ticket or b"", to.gid)
            try:
                link = self._links[to] = self._connect(to, session)
            except Lost as e:
                call.end(error=e)
                return
            except zmq.ZMQError as e:
                call.end(error=errors.Failed(f"connect to {to}: {e}"))
                return
        if isinstance(link, PlainLink):
            link.streak = link.streak + 1 if link.session.is_idle and not is_contended else 0
        link.session.post(call)

    def _connect(self, to: Peer, session: Session) -> Link:
        """Starts to connect.

        Links to host names are left to libzmq, with the address that the caller has looked up. So are the links that
        callers have to serve, because libzmq sends a write in full even if its caller is interrupted. On Windows, a
        plain socket would seem connected too early, because getpeername succeeds during the TCP handshake.
        """
        is_osd_address = to.of == Class.DATA and _zmtp.is_numeric(to.endpoint)
        if self.proxy or (is_osd_address and self._thread and sys.platform != "win32"):
            return PlainLink(self.proxy, to, session)
        has_threads = bool(self._thread) and not _green.patched_by("threading")
        return ZmqLink(self._context, to, session, has_threads, self._names.resolved(to.endpoint))

    def _own_link(self, to: Peer) -> Optional[Link]:
        """Returns the link to a daemon for the thread's use. If it is lent, this waits until it has been returned."""
        if loan := self._loans.pop(to, None):
            if loan.recall():
                self._use(loan.link, loan.resume, self._settled)
            else:
                del self._links[to]
        return self._links.get(to)

    def _resume(self, to: Peer, call: Call) -> None:
        """Takes over a call that its caller has sent directly."""
        link = self._own_link(to)
        if link is None or link.session is not call.session:
            call.end(error=Lost(f"the session with {to} has ended"))

    def _cancel(self, to: Peer, call: Call) -> None:
        if not call.has_ended:
            if link := self._own_link(to):
                link.session.cancel(call)
            why = "it waited for earlier requests on a slow link" if call.is_held else f"{self._describe(to)} does not answer"
            call.end(error=Lost(why))

    def _describe(self, to: Peer) -> str:
        """Names a daemon that is silent, and the proxy, which may be the cause."""
        return f"{to} through the proxy {self.proxy}" if self.proxy else str(to)

    def _use(self, link: Link, step: Callable[..., None], *args: Any) -> None:
        """Runs a step on a link, and drops the link if it fails."""
        try:
            step(*args)
        except (Lost, Refused) as e:
            self._drop(link, e)
        except (Malformed, Unsealed) as e:
            self._drop(link, Lost(f"{link.to} sent an invalid message: {e}"))
        except zmq.ZMQError as e:
            self._drop(link, Lost(f"send to {link.to.endpoint}: {e}"))

    def _drop(self, link: Link, error: Exception) -> None:
        if self._links.get(link.to) is link:
            del self._links[link.to]
            link.close(error)

    def _run(self) -> None:
        """Serves the sockets until close."""
        try:
            while not self._closed:
                self._serve()
        finally:
            if os.getpid() == self._process:    # otherwise the sockets are the parent's
                self._end()

    def _end(self) -> None:
        """Closes the sockets and fails all requests. It may be called again."""
        self._closed = True
        for to in list(self._links):
            if link := self._own_link(to):
                self._drop(link, errors.Closed("the connection was closed"))
        while self._jobs:
            self._jobs.popleft()()
        self._window.end(errors.Closed("the connection was closed"))
        self._wake_callers()
        self._context.term()
        self._wake.close()
        self._woken.close()

    def _serve(self, timeout: Optional[float] = None) -> None:
        """Waits for jobs, frames and disconnects, and handles them. timeout is in seconds."""
        ready = self._poll(timeout)
        try:
            for _ in range(len(self._jobs)):
                self._jobs.popleft()()
            if self._loans and time.monotonic() >= self._recall_at:
                for to in list(self._loans):
                    self._own_link(to)
            for link in self._own_links():
                self._serve_link(link, ready)
            if self._window.advance():
                for link in self._own_links():
                    self._use(link, link.send)
        finally:
            self._wake_callers()

    def _own_links(self) -> list[Link]:
        """Returns the links that are not lent."""
        return [link for to, link in self._links.items() if to not in self._loans]

    def _poll(self, timeout: Optional[float]) -> dict[Any, int]:
        """Waits until there is work, and returns the events by socket."""
        interests = [(self._woken.fileno(), READABLE)]
        for link in self._own_links():
            interests += link.interests()
        if self._loans:
            timeout = max(0.0, self._recall_at - time.monotonic())
        self._is_awake = False  # before the check, because callers add their job before they read the flag
        if self._jobs:
            timeout = 0
        if self._wait_green and timeout != 0:
            self._yield_until_ready(self._wait_green, interests, timeout)
            timeout = 0
        ready: dict[Any, int] = dict(zmq.zmq_poll(interests, -1 if timeout is None else math.ceil(1000 * timeout)))
        self._is_awake = True
        if self._woken.fileno() in ready:
            self._woken.recv(4096)
        return ready

    def _yield_until_ready(self, wait: _green.Wait, interests: list[tuple[Any, int]], timeout: Optional[float]) -> None:
        """Lets other greenlets run until a socket may be ready."""
        if zmq.zmq_poll(interests, 0):  # first, because a ZeroMQ socket's descriptor signals only what happens after a poll
            return
        descriptors = [(source if isinstance(source, int) else source.fileno(), events) for source, events in interests]
        try:
            wait({d for d, events in descriptors if events & READABLE}, {d for d, events in descriptors if events & WRITABLE}, timeout)
        finally:
            if os.getpid() != self._process:    # unlike a thread, a greenlet survives a fork, so it has to stop by itself
                threading.Event().wait()

    def _serve_link(self, link: Link, ready: dict[Any, int]) -> None:
        """Handles the events of a poll on a link, sends what the jobs have posted, and lends it after a lone read."""
        before = len(self._settled)
        self._use(link, link.serve, ready, self._settled)
        if link.session.queue:  # a link that was dropped has none
            self._use(link, link.send)
        has_read = len(self._settled) > before and self._settled[-1].type == Type.READ
        if has_read and isinstance(link, PlainLink) and self._may_lend(link):
            if not self._loans:
                self._recall_at = time.monotonic() + LEND_FOR
            self._loans[link.to] = Loan(link)

    def _may_lend(self, link: PlainLink) -> bool:
        """Reports whether a link on which a read has just ended may be lent.

        The streak proves that the read was the last request, so the OSD has also received any write that was canceled.
        """
        is_supported = self._thread is not None and hasattr(select, "poll")
        if _green.patched_by("threading") or _green.patched_by("select"):   # a borrower must not switch greenlets
            return False
        return is_supported and self._links.get(link.to) is link and link.session.is_idle and link.streak >= LEND_AFTER

    def _wake_callers(self) -> None:
        """Ends a round. If callers woke earlier, they would take the GIL at each system call for the other links."""
        while self._settled:
            self._settled.pop(0).wake()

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
        elif threading.current_thread() is not self._thread and not (self._is_other_loop() or self.predates_patch()):
            self._thread.join()
