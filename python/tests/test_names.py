"""Tests name lookups against a fake resolver."""
from __future__ import annotations

import socket
import threading
import time
import unittest
from unittest import mock

from zeph._names import Names
from zeph._session import Lost

ENDPOINT = "tcp://mon.test:7100"
V4, V6 = (socket.AF_INET, 0, 0, "", ("127.0.0.1", 0)), (socket.AF_INET6, 0, 0, "", ("::1", 0, 0, 0))


class TestNames(unittest.TestCase):
    def setUp(self) -> None:
        self.names = Names()

    def resolve(self, answer: object) -> str:
        with mock.patch("socket.getaddrinfo", side_effect=[answer]), mock.patch("zeph._names.FRESH_WAIT", 600):
            self.names.look_up(ENDPOINT, time.monotonic() + 600)
        return self.names.resolved(ENDPOINT)

    def test_it_follows_the_name(self) -> None:
        self.assertEqual(self.resolve([V6]), "tcp://[::1]:7100")
        self.assertEqual(self.resolve([V6, V4]), "tcp://127.0.0.1:7100")
        self.assertEqual(self.resolve(socket.gaierror(socket.EAI_AGAIN, "down")), "tcp://127.0.0.1:7100")
        with self.assertRaisesRegex(Lost, "lookup of mon.test failed.*unknown"):
            self.resolve(socket.gaierror(socket.EAI_NONAME, "unknown"))

    def test_a_slow_answer_serves_the_next_attempt(self) -> None:
        replied = threading.Event()
        with mock.patch("socket.getaddrinfo", lambda *_: replied.wait() and [V6]):
            with self.assertRaisesRegex(Lost, "no reply from DNS"):
                self.names.look_up(ENDPOINT, 0)
            replied.set()
            self.names._lookups["mon.test"].done.wait()
        self.assertEqual(self.names.resolved(ENDPOINT), "tcp://[::1]:7100")
