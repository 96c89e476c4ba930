"""A connection waits for an OSD's old address at most once, however many PGs the OSD led."""
import time
import unittest
from typing import Any, Callable
from unittest import mock

from zeph import errors
from zeph._connection import Connection
from zeph._link import Peer
from zeph._placement import pg_of
from zeph._places import Places
from zeph._request import Request
from zeph._session import Call
from zeph._tasks import run
from zeph._wire import Type

PGS, OSDS = 12, 3


class Moved(unittest.TestCase):
    def setUp(self) -> None:
        self.addresses = [f"tcp://old:{osd}" for osd in range(OSDS)]
        self.epoch = self.lookups = self.misses = 0
        self.miss: Callable[[Callable[[], bool]], object] = lambda moved: None  # what a send to an old address does
        monitors = mock.Mock(query=self.query)
        self.hints = monitors.hints = mock.Mock(poll=lambda: 0.0, confirms=lambda epoch: False)
        self.connection = Connection.__new__(Connection)
        self.connection._places, self.connection._client = Places(monitors), mock.Mock(send=self.send, offer=lambda *_: ())
        self.ask_all()

    def query(self, name: str, args: dict[str, str], deadline: float) -> Any:
        if name == "pool ls":
            return {"pools": [{"id": 1, "name": "demo", "pg_num": PGS}]}
        self.lookups += 1
        led = [{"primary": osd, "primary_addrs": {"public.data": address}, "pg_seeds": range(osd, PGS, OSDS)}
               for osd, address in enumerate(self.addresses)]
        neighbors = {"neighbors": led} if "neighbors" in args else {}
        return {"pool_id": 1, "epoch": self.epoch, **led[pg_of("", args["object"], PGS) % OSDS], **neighbors}

    def send(self, to: Peer, call: Call, request: Request, silence: float, moved: Callable[[], bool]) -> Any:
        if to.endpoint in self.addresses:
            return mock.Mock(body={}, header=mock.Mock(epoch=self.epoch))
        self.misses += 1
        self.miss(moved)
        return None

    def move(self, *osds: int) -> None:
        self.epoch, self.lookups = self.epoch + 1, 0
        for osd in osds:
            self.addresses[osd] = f"tcp://new:{osd}"

    def ask_all(self) -> None:
        for pg in range(PGS):
            run(self.connection._ask_osd(Type.LIST, 1, pg, {}, request=Request(1, False, time.monotonic() + 60)))

    def test_several_silent_osds(self) -> None:
        self.miss = lambda moved: self.assertTrue(moved())
        self.move(0, 1, 2)
        self.ask_all()
        self.assertEqual(1, self.misses)

    def test_a_timeout_before_the_monitors_are_asked(self) -> None:
        self.miss = mock.Mock(side_effect=errors.TryAgain("no answer in time"))
        self.move(1)
        self.assertRaises(errors.TryAgain, self.ask_all)
        self.ask_all()
        self.assertEqual(1, self.misses)

    def test_a_rejected_connection(self) -> None:
        self.assertEqual(1, self.lookups)
        self.move(1)
        self.ask_all()
        self.assertEqual((1, 1), (self.misses, self.lookups))

    def test_stalled_requests_share_one_lookup_for_each_hint(self) -> None:
        places, request = self.connection._places, Request(1, False, time.monotonic() + 60)
        stalled = {pg: places.place(1, pg, request) for pg in range(PGS)}

        def moved() -> list[int]:
            return [pg for pg, place in stalled.items() if places.heard_of_move(pg, place, request)]

        self.move(1)
        self.assertEqual(([], 0), (moved(), self.lookups))
        self.hints.poll = mock.Mock(return_value=time.monotonic())
        for _ in range(2):
            self.assertEqual(([1, 4, 7, 10], 1), (moved(), self.lookups))
        self.hints.confirms = lambda epoch: epoch == self.epoch
        with mock.patch("zeph._places.CONFIRMED_FOR", 3600):
            self.assertEqual((False, 1), (places.has_moved(0, stalled[0]), self.lookups))
