"""Connections that fail before their session starts."""
import socket
import unittest
from unittest import mock

import zmq

from zeph._network import Peer, _Link
from zeph._wire import Class


class TestLink(unittest.TestCase):
    def test_a_daemon_that_dies_before_the_hello(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as daemon, zmq.Context() as context:
            context.sndtimeo = 5000     # makes a blocking send raise instead of hang
            link = _Link.__new__(_Link)

            def hello() -> bytes:
                daemon.accept()[0].close()
                self.assertTrue(link.monitor.poll(60000))
                while link.socket.poll(0, zmq.POLLOUT):     # until libzmq has discarded the connection's queue
                    pass
                return b"hello"

            peer = Peer(f"tcp://127.0.0.1:{daemon.getsockname()[1]}", Class.DATA, "osd.1")
            try:
                _Link.__init__(link, context, peer, mock.Mock(hello=hello))
            finally:
                link.close(Exception())
