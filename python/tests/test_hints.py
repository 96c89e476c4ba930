"""The subscription to map hints, against libzmq's publisher and on a clock that the test owns."""
import time
import unittest
from collections.abc import Callable
from unittest import mock

import zmq

from zeph._hints import EPOCH, LEADER, LINGER, SILENCE, TOPIC, Hints
from zeph._wire import Header, Mode, Type, dumps


class TestHints(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0.0
        clock = mock.patch("zeph._hints.time", mock.Mock(monotonic=lambda: self.now))
        clock.start()
        self.addCleanup(clock.stop)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.monitors = [context.socket(zmq.XPUB) for _ in range(2)]
        self.hints = Hints("")
        self.addCleanup(self.hints.close)
        self.hints.endpoints = [f"tcp://127.0.0.1:{m.bind_to_random_port('tcp://127.0.0.1')}" for m in self.monitors]
        self.poll_until(lambda: any(m.poll(1) for m in self.monitors))
        self.other, self.chosen = sorted(self.monitors, key=lambda m: m.poll(0))
        self.assertEqual(self.chosen.recv(), b"\x01" + TOPIC)

    def poll_until(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            self.hints.poll()

    def test_only_a_new_epoch_is_news(self) -> None:
        self.assertEqual(self.hints.poll(), 0)
        for self.now, epoch, news_at in (1, 7, 1), (2, 7, 1), (3, 8, 3):
            body = dumps({EPOCH: epoch, LEADER: "mon.a"})
            self.chosen.send(Header(Mode.PUBLISHED, Type.MAP_HINT, entity="mon.a").encode(len(body), 0) + body)
            self.poll_until(lambda: self.hints._heard_at == self.now)
            self.assertEqual(self.hints.poll(), news_at)
            self.assertTrue(self.hints.confirms(epoch))
        self.now += SILENCE
        self.assertFalse(self.hints.confirms(8))

    def test_a_silent_monitor_is_replaced(self) -> None:
        self.now += SILENCE
        self.poll_until(lambda: self.other.poll(1))
        self.assertEqual(self.hints.poll(), self.now)

    def test_an_unused_subscription_ends(self) -> None:
        self.now += LINGER
        self.hints.close_if_unused()
        self.assertTrue(self.chosen.poll(60000))
        self.assertEqual(self.chosen.recv(), b"\x00" + TOPIC)
