"""Requests to a daemon that never replies, or that dies during the connection setup."""
import os
import socket
import tempfile
import threading
import time
import unittest
from concurrent import futures
from unittest import mock

import zmq

from zeph import errors
from zeph._link import Peer, ZmqLink
from zeph._network import Network
from zeph._request import Client, Request
from zeph._session import Call, Lost, Sender
from zeph._tickets import Tickets
from zeph._wire import Class, Flag, Header, Type, dumps, parse


class TestNetwork(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.peer = Peer(f"ipc://{os.path.join(folder.name, 'osd')}", Class.DATA, "osd.1")
        self.received = threading.Event()
        sender = Sender("client.a", 7)
        self.network = Network(sender)
        self.addCleanup(self.network.close)
        self.client = Client(self.network, Tickets(sender, None), "")

    def serve(self) -> None:
        """Replies to a hello and waits for a request."""
        context = zmq.Context()
        self.addCleanup(context.destroy)
        daemon = context.socket(zmq.ROUTER)
        self.addCleanup(daemon.close)
        daemon.bind(self.peer.endpoint)

        def run() -> None:
            client, _ = daemon.recv_multipart()
            session, body = b"s" * 16, dumps({1: b"s" * 16, 4: 1 << 20, 5: 1 << 20, 6: 1 << 20})
            welcome = Header(type=Type.HELLO, flags=Flag.REPLY, session=session, counter=1, request=1, gid=9, entity="osd.1")
            daemon.send_multipart([client, welcome.encode(len(body), 0) + body])
            _, frame = daemon.recv_multipart()
            if parse(frame).type == Type.WRITE:
                self.received.set()

        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)

    def send(self) -> errors.Error:
        """Sends a write, and returns its error."""
        request = Request(1, True, time.monotonic() + 60)
        try:
            self.client.send(self.peer, Call(Type.WRITE, {}, request=1), request, 60)
        except errors.Error as e:
            return request.outcome(e)
        raise AssertionError("the write has an answer")

    def test_closed_during_a_write(self) -> None:
        self.serve()
        with futures.ThreadPoolExecutor() as team:
            write = team.submit(self.send)
            self.received.wait()
            self.network.close()
            self.assertIsInstance(write.result(), errors.Unknown)
        self.assertIsInstance(self.send(), errors.Closed)

    def test_silence(self) -> None:
        self.serve()
        call = Call(Type.WRITE, {}, request=1)
        with mock.patch("zeph._network.LOOK_AFTER", 0.01), self.assertRaisesRegex(Lost, "does not answer"):
            self.network.call(self.peer, call, time.monotonic() + 60, 60, b"", self.received.is_set)
        self.assertTrue(call.sent)

    def test_a_new_map_ends_the_wait(self) -> None:
        self.serve()
        call = Call(Type.WRITE, {}, request=1)
        call.heard_of_move = self.received.is_set
        self.assertRaises(Lost, self.network.call, self.peer, call, time.monotonic() + 60, 60, b"", lambda: False)
        self.assertTrue(call.is_misdirected)

    def test_no_connection(self) -> None:
        call = Call(Type.WRITE, {}, request=1)
        with self.assertRaisesRegex(Lost, "cannot connect to osd.1"):
            self.network.call(self.peer, call, time.monotonic() + 60, 60, b"")
        with self.assertRaisesRegex(Lost, "has ended"):     # a new session may need a ticket
            self.network.call(self.peer, call := Call(Type.WRITE, {}, request=1), time.monotonic() + 60, 60, None)
        self.assertFalse(call.sent)


class TestLink(unittest.TestCase):
    def test_a_daemon_that_dies_before_the_hello(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as daemon, zmq.Context() as context:
            context.sndtimeo = 5000     # makes a blocking send raise instead of hang
            link = ZmqLink.__new__(ZmqLink)

            def hello() -> bytes:
                daemon.accept()[0].close()
                self.assertTrue(link.monitor.poll(60000))
                while link.socket.poll(0, zmq.POLLOUT):     # until libzmq has discarded the connection's queue
                    pass
                return b"hello"

            peer = Peer(f"tcp://127.0.0.1:{daemon.getsockname()[1]}", Class.DATA, "osd.1")
            try:
                ZmqLink.__init__(link, context, peer, mock.Mock(hello=hello))
            finally:
                link.close(Exception())
