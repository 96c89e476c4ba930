"""Tests how long a call waits on a slow connection, in virtual time."""
from __future__ import annotations

import functools
import sys
import unittest
from collections.abc import Callable
from unittest import mock

import zmq

from zeph._link import Peer, PlainLink, ZmqLink
from zeph._network import SILENCE, Network
from zeph._progress import LONGEST_PAUSE, TRUST_FOR, Motion, Progress
from zeph._session import ARRIVED, FULL, OPEN, SLOW, Call, Sender, Session
from zeph._window import LAPSE_AFTER, LEAST_CALLS, TARGET_LATENCY, Window
from zeph._wire import Body, Class, Type

SIZE, TIMEOUT = 4_000_000, 30.0


def gives_up_at(carried: Callable[[float], float], *, is_default: bool = True, kind: type = PlainLink,
                credit: Body | None = None, is_receiving: bool = False, is_write: bool = False) -> float:
    """Returns when a call of SIZE bytes stops waiting. carried gives the bytes that have moved by a time."""
    now, to = 0.0, Peer("tcp://127.0.0.1:1", Class.DATA, "osd.1")
    session = Session(Sender("client.a", 1), to.of, to.entity)
    session.window = 1

    def wait(_: Call, until: float | None) -> bool:
        nonlocal now
        now = until or now
        if credit:
            session._credit(credit)
        return False

    link = mock.Mock(kind, to=to, session=session, carried=lambda: int(carried(now)), is_receiving=is_receiving,
                     hides_progress=kind is ZmqLink)
    clock = mock.Mock(monotonic=lambda: now)
    with mock.patch("zeph._network.time", clock), mock.patch("zeph._progress.time", clock):
        with mock.patch("zeph._session.time", clock):
            call = Call(Type.WRITE, {}, bytes(SIZE), request=1) if is_write else Call(Type.READ, {}, request=1, expect=SIZE)
            session.calls[1], session.expected = call, call.cost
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

    def test_a_write_through_libzmq_gains_no_time(self) -> None:
        self.assertEqual(gives_up_at(lambda now: 0, kind=ZmqLink, is_write=True), SILENCE)

    def test_only_reports_of_a_slow_link_extend_the_timeout(self) -> None:
        self.assertEqual(gives_up_at(lambda now: 0, credit={OPEN: [1]}), TIMEOUT)
        for credit in {OPEN: [1], SLOW: True}, {FULL: True, ARRIVED: 1}:
            self.assertAlmostEqual(gives_up_at(lambda now: 0, credit=credit), TRUST_FOR + TIMEOUT, delta=2)

    @unittest.skipUnless(sys.platform == "linux", "needs TCP_INFO")
    def test_the_kernel_shows_what_libzmq_hides(self) -> None:
        context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.addCleanup(context.destroy, 0)
        osd = context.socket(zmq.DEALER)
        self.addCleanup(osd.close, 0)
        to = Peer(f"tcp://127.0.0.1:{osd.bind_to_random_port('tcp://127.0.0.1')}", Class.DATA, "osd.1")
        link = ZmqLink(context, to, Session(Sender("client.a", 1), to.of, to.entity))
        self.addCleanup(link.close, Exception())
        for is_first in True, False:
            osd.send(bytes(SIZE))
            link.socket.poll()
            self.assertEqual((link.hides_progress, link.is_receiving), (is_first, not is_first))
            link._receive()
        self.assertFalse(link.is_receiving)
        self.assertGreater(link.carried(), 2 * SIZE)


class TestWindow(unittest.TestCase):
    def setUp(self) -> None:
        self.now, self.window = 1.0, Window()
        self.posted: list[Call] = []
        for module in "_window", "_progress":
            patch = mock.patch(f"zeph.{module}.time", mock.Mock(monotonic=lambda: self.now))
            patch.start()
            self.addCleanup(patch.stop)

    def add(self, count: int, osd: str = "osd.1", pool: int = 1) -> list[Call]:
        calls = [Call(Type.READ, {}, request=1, expect=SIZE) for _ in range(count)]
        for call in calls:
            call.osd, call.pool = osd, pool
            self.window.add(call, functools.partial(self.posted.append, call))
        return calls

    def finish(self, after: float) -> None:
        """Completes the posted calls as a slow link would."""
        self.now = self.window.moved_at = self.now + after
        for call in self.posted:
            call.progressed_at = self.now
            call.end(mock.Mock())
        self.posted.clear()
        self.window.advance()

    def fill(self) -> list[Call]:
        """Shrinks the window to its minimum, and returns two calls that it holds."""
        self.add(1)
        self.finish(after=60)
        return self.add(LEAST_CALLS + 2)[LEAST_CALLS:]

    def test_it_follows_the_rate(self) -> None:
        self.assertEqual(self.add(20), self.posted)
        self.finish(after=4 * TARGET_LATENCY)
        calls = self.add(20)
        self.assertEqual(self.posted, calls[:5])
        self.finish(after=TARGET_LATENCY / 2)
        self.assertEqual(self.posted, calls[5:15])

    def test_it_holds_only_what_joins_a_backlog(self) -> None:
        calls = self.fill() + self.add(1, osd="osd.2") + self.add(1, pool=2)
        self.assertEqual([call.is_held for call in calls], [True, True, False, False])

    def test_it_notices_the_clients_own_link(self) -> None:
        self.add(1, osd="osd.2")
        self.fill()
        self.assertTrue(self.add(1, osd="osd.3")[0].is_held)

    def test_a_hung_osd_does_not_keep_it_shut(self) -> None:
        canceled, waiting = self.fill()
        canceled.end(error=Exception())
        self.now += LAPSE_AFTER + 1
        self.assertTrue(self.window.advance())
        self.assertEqual(self.posted[LEAST_CALLS:], [waiting])

    def test_a_held_call_shares_the_progress_of_the_others(self) -> None:
        progress = Progress({}, self.window, mock.Mock(), self.fill()[0])
        self.now = self.window.moved_at = self.now + 1
        self.assertEqual([progress.look(), progress.look()], [Motion.SEEN, Motion.NONE])

    def test_closing_fails_the_held_calls(self) -> None:
        held, error = self.fill(), Exception()
        self.window.end(error)
        self.assertEqual([call.error for call in held], [error, error])
