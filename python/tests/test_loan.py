"""Reads that callers send themselves on a lent link: under interrupts, signals, forks, disconnects and contention."""
from __future__ import annotations

import gc
import itertools
import os
import random
import select
import signal
import sys
import threading
import time
import unittest
import warnings
from concurrent import futures
from typing import Any, Callable
from unittest import mock

import zmq

from zeph import _network, errors
from zeph._link import Peer, PlainLink, ZmqLink
from zeph._session import Call, Lost, Sender
from zeph._wire import HEADER, Class, Flag, Header, Type, dumps, loads, parse


def data_of(request: int, size: int) -> bytes:
    return request.to_bytes(4, "big") * (size // 4)


class Osd:
    """Replies to each request with the number of bytes that it asks for. before_reply may return False to drop it."""

    def __init__(self) -> None:
        self.before_reply: Callable[[], bool] = lambda: True
        self._context = zmq.Context()
        self._socket = self._context.socket(zmq.ROUTER)
        self._socket.linger = 0
        self.peer = Peer(f"tcp://127.0.0.1:{self._socket.bind_to_random_port('tcp://127.0.0.1')}", Class.DATA, "osd.1")
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def _run(self) -> None:
        try:
            while True:
                client, frame = self._socket.recv_multipart()
                h = parse(frame)
                if h.type == Type.HELLO:
                    self._reply(client, h, {1: b"s" * 16, 4: 1 << 20, 5: 1 << 30, 6: 1 << 30}, b"")
                elif h.request and self.before_reply():
                    self._reply(client, h, {}, data_of(h.request, loads(frame[HEADER.size:])[1]))
        except zmq.ContextTerminated:
            self._socket.close()

    def _reply(self, client: bytes, to: Header, body: dict[int, Any], bulk: bytes) -> None:
        h = Header(type=to.type, flags=Flag.REPLY, session=b"s" * 16, counter=to.counter, request=to.request,
                   entity="osd.1")
        self._socket.send_multipart([client, h.encode(len(dumps(body)), len(bulk)) + dumps(body) + bulk])

    def stop(self) -> None:
        self._context.term()
        self._thread.join()


class Loans(unittest.TestCase):
    def setUp(self) -> None:
        for limit in "_loan.WAIT", "_loan.PATIENCE", "_network.LEND_FOR":  # each test lowers those that it is about
            self.set(limit, 600)
        self.osd, self.ids = Osd(), itertools.count(2)
        self.addCleanup(self.osd.stop)
        self.network = _network.Network(Sender("client.a", 7))
        self.addCleanup(self.network.close)
        self.lend()

    def set(self, name: str, value: Any) -> None:
        patch = mock.patch(f"zeph.{name}", value)
        patch.start()
        self.addCleanup(patch.stop)

    def ask(self, type: Type = Type.READ, size: int = 8) -> None:
        """Sends a request once, and checks that it gets its own reply."""
        call = Call(type, {1: size}, request=next(self.ids), expect=size)
        answer = self.network.call(self.osd.peer, call, time.monotonic() + 60, 60, b"")
        self.assertTrue(bytes(answer.bulk) == data_of(call.request, size))

    def lend(self) -> None:
        while self.osd.peer not in self.network._loans:
            self.ask()

    def signal_during_the_next_read(self, handler: Callable[[], object]) -> None:
        """Makes the OSD interrupt the main thread instead of replying."""
        def interrupt() -> bool:
            self.osd.before_reply = lambda: True
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGUSR1)
            return False

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, lambda *_: handler()))
        self.osd.before_reply = interrupt
        self.set("_loan.WAIT", 1)   # a signal that arrives just before a system call is handled only after it

    def reconnect(self) -> None:
        self.network.drop(self.osd.peer, self.network._links[self.osd.peer].session)
        self.ask(Type.WRITE)

    def test_windows_uses_libzmq(self) -> None:
        self.set("_network.sys", mock.Mock(wraps=sys, platform="win32"))
        self.reconnect()
        self.assertIsInstance(self.network._links[self.osd.peer], ZmqLink)

    def test_a_socket_option_that_the_kernel_rejects(self) -> None:
        self.set("_zmtp.socket.TCP_KEEPCNT", 9999)
        self.reconnect()

    def test_only_reads_bypass_the_thread(self) -> None:
        with mock.patch.object(self.network, "_post", wraps=self.network._post) as post:
            for size in 0, 300, 65_000, 66_000, 5 << 20, 8:
                self.ask(size=size)
            post.assert_not_called()
            self.ask(Type.WRITE)
            post.assert_called_once()

    def test_the_thread_takes_over_a_slow_read(self) -> None:
        self.set("_loan.WAIT", 0)
        link = self.network._links[self.osd.peer]
        self.ask(size=1 << 20)
        self.assertIs(link, self.network._links[self.osd.peer])

    def test_an_interrupt_at_every_line(self) -> None:
        self.set("_loan.PATIENCE", 0.01)
        gc.collect()    # a finalizer of an earlier test's connection would swallow the interrupt
        for line in itertools.count():
            lines = itertools.count()

            def trace(frame: Any, event: str, _: Any) -> Any:
                if event == "line" and next(lines) == line:
                    raise KeyboardInterrupt
                return trace if frame.f_globals["__name__"].startswith("zeph.") else None

            self.lend()
            call, tracer = Call(Type.READ, {1: 8}, request=next(self.ids)), sys.gettrace()
            sys.settrace(trace)
            try:
                self.network.call(self.osd.peer, call, time.monotonic() + 60, 60, b"")
                break
            except KeyboardInterrupt:
                pass
            finally:
                sys.settrace(tracer)
            self.ask(random.Random(line).choice([Type.READ, Type.WRITE]))
        self.assertGreater(line, 50)

    def test_a_signal_handler_makes_a_request(self) -> None:
        self.set("_loan.PATIENCE", 0.01)
        self.signal_during_the_next_read(lambda: self.ask(Type.WRITE))
        self.assertRaises(Lost, self.ask)   # so it will be sent again
        self.ask()

    def test_a_signal_handler_closes_the_connection(self) -> None:
        self.set("_loan.PATIENCE", 0.01)
        self.signal_during_the_next_read(self.network.close)
        self.assertRaises(errors.Closed, self.ask)

    def test_the_error_of_a_signal_handler_is_not_taken_for_the_sockets(self) -> None:
        link = self.network._links[self.osd.peer]
        assert isinstance(link, PlainLink)
        with mock.patch.object(link._dealer, "socket", wraps=link._dealer.socket) as socket:
            socket.recv.side_effect = TimeoutError("alarm")     # raised by Python code, as in a handler
            self.assertRaisesRegex(TimeoutError, "alarm", self.ask)
        self.ask()

    def test_a_write_is_not_sent_on_a_connection_that_ended_while_it_was_lent(self) -> None:
        [(descriptor, _)] = self.network._links[self.osd.peer].interests()
        self.osd.stop()
        select.select([descriptor], [], [])
        call = Call(Type.WRITE, {}, request=next(self.ids))
        self.assertRaises(Lost, self.network.call, self.osd.peer, call, time.monotonic() + 60, 60, None)
        self.assertFalse(call.sent)     # or else its outcome would be unknown

    def test_an_unused_link_is_recalled(self) -> None:
        self.set("_network.LEND_FOR", 0.01)
        self.ask(Type.WRITE)
        self.ask()
        ended = threading.Event()
        with mock.patch.object(self.network._links[self.osd.peer].session, "end", lambda _: ended.set()):
            self.osd.stop()
            self.assertTrue(ended.wait(60))

    def test_a_child_does_not_use_the_link(self) -> None:
        [(descriptor, _)] = self.network._links[self.osd.peer].interests()
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)     # about the threads
            child = os.fork()
        if not child:
            try:
                self.assertRaises(OSError, os.fstat, descriptor)
                self.assertRaisesRegex(errors.Closed, "after a fork", self.ask)
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(0, os.waitpid(child, 0)[1])
        self.ask()

    def test_threads_compete_for_the_link(self) -> None:
        self.set("_loan.WAIT", 0.001)
        self.set("_network.LEND_AFTER", 1)

        def work(seed: int) -> None:
            rand = random.Random(seed)
            for _ in range(100):
                self.ask(rand.choice([Type.READ] * 5 + [Type.WRITE]), rand.choice([8, 4096, 100_000]))

        for threads in 2, 4:
            self.lend()
            with futures.ThreadPoolExecutor(threads) as team:
                list(team.map(work, range(threads)))
