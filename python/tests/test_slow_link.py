"""Tests how long a call waits on a slow connection, in virtual time."""
from __future__ import annotations

import unittest
from collections.abc import Callable
from unittest import mock

from zeph._link import Peer, PlainLink, ZmqLink
from zeph._network import SILENCE, Network
from zeph._progress import LONGEST_PAUSE, TRUST_FOR
from zeph._session import ARRIVED, FULL, OPEN, SLOW, Call, Sender, Session
from zeph._wire import Body, Class, Type

SIZE, TIMEOUT = 4_000_000, 30.0


def gives_up_at(carried: Callable[[float], float], *, is_default: bool = True, kind: type = PlainLink,
                credit: Body | None = None, is_receiving: bool = False) -> float:
    """Returns when a read of SIZE bytes stops waiting. carried gives the bytes that have moved by a time."""
    now, to = 0.0, Peer("tcp://127.0.0.1:1", Class.DATA, "osd.1")
    session = Session(Sender("client.a", 1), to.of, to.entity)
    session.window = 1

    def wait(_: Call, until: float | None) -> bool:
        nonlocal now
        now = until or now
        if credit:
            session._credit(credit)
        return False

    link = mock.Mock(kind, to=to, session=session, carried=lambda: int(carried(now)), is_receiving=is_receiving)
    clock = mock.Mock(monotonic=lambda: now)
    with mock.patch("zeph._network.time", clock), mock.patch("zeph._progress.time", clock):
        with mock.patch("zeph._session.time", clock):
            call = session.calls[1] = Call(Type.READ, {}, request=1, expect=SIZE)
            call.patience = TIMEOUT if is_default else 0.0
            Network._await(mock.Mock(_links={to: link}, _wait=wait), to, call, TIMEOUT, SILENCE, lambda: False)
    return now


class TestSlowLink(unittest.TestCase):
    def test_a_transfer_outlasts_the_default_timeout(self) -> None:
        self.assertEqual(gives_up_at(lambda now: min(now / 90, 1) * SIZE), 90 + SILENCE)

    def test_a_reply_may_pause_halfway(self) -> None:
        self.assertEqual(gives_up_at(lambda now: min(now, 6) * 1e5, is_receiving=True), 6 + LONGEST_PAUSE + SILENCE)

    def test_the_callers_timeout_holds(self) -> None:
        self.assertEqual(gives_up_at(lambda now: now / 90 * SIZE, is_default=False), TIMEOUT)

    def test_a_silent_peer_gains_no_time(self) -> None:
        self.assertEqual(gives_up_at(lambda now: SIZE / 2), SILENCE)

    def test_other_traffic_does_not_hide_a_lost_request(self) -> None:
        self.assertEqual(gives_up_at(lambda now: now * 10 * SIZE), SILENCE)
        self.assertEqual(gives_up_at(lambda now: now * 200), SILENCE)

    def test_libzmq_gets_the_time_that_the_slowest_link_needs(self) -> None:
        self.assertEqual(gives_up_at(lambda now: 0, kind=ZmqLink), 7.5 + SILENCE)

    def test_only_reports_of_a_slow_link_extend_the_timeout(self) -> None:
        self.assertEqual(gives_up_at(lambda now: 0, credit={OPEN: [1]}), TIMEOUT)
        for credit in {OPEN: [1], SLOW: True}, {FULL: True, ARRIVED: 1}:
            self.assertAlmostEqual(gives_up_at(lambda now: 0, credit=credit), TRUST_FOR + TIMEOUT, delta=2)
