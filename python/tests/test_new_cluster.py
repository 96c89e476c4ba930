"""Tests when a client concludes that a new cluster has replaced its own. internal/core/objecter has the same cases."""
import itertools
import json
import time
import unittest
from typing import Any
from unittest import mock

from zeph import errors
from zeph._link import Peer
from zeph._monitors import CREATED, REPLY_CREATED, Monitors
from zeph._put import _before_the_switch
from zeph._request import Client, Request
from zeph._session import Answer, Call, Lost, Refused
from zeph._wire import Code, Header, Type, loads

OLD, NEW = 1000, 2000


class Addresses:
    """A network of fake monitors. Each letter of `at` says what is at one address: a monitor of the client's cluster
    (o), one of a new cluster (n), one with another fsid (f), or nothing (-)."""

    def __init__(self, at: str) -> None:
        self.at = at
        self.executed: list[tuple[str, str]] = []   # the monitor's letter and the command
        self._endpoints = {f"mon.{i}": str(i) for i in range(len(at))}
        self.monitors = Monitors(Client(self, mock.Mock(), ""), self._endpoints)    # type: ignore[arg-type]
        self.list_pools()

    def list_pools(self) -> None:
        self.monitors.query("pool ls", {}, time.monotonic() + 30)

    def is_connected(self, _: Peer) -> bool:
        return True

    def call(self, to: Peer, call: Call, *_: Any) -> Answer:
        kind, body = self.at[int(to.endpoint)], loads(call.body)
        created = NEW if kind == "n" else OLD
        if kind == "-":
            raise Lost("nothing listens there")
        call.sent = kind != "f"
        if kind == "f" or body.get(CREATED, created) != created:
            raise Refused({1: int(Code.WRONG_CLUSTER)})
        self.executed.append((kind, body[1]))
        mons = [{"name": entity[4:], "addrs": {"control": at}} for entity, at in self._endpoints.items()]
        content = json.dumps({"mons": mons}).encode()
        return Answer(Header(type=Type.COMMAND), {REPLY_CREATED: created}, content)


class TestNewCluster(unittest.TestCase):
    def setUp(self) -> None:
        clock = mock.Mock(monotonic=itertools.count(step=0.1).__next__)
        for module in (__name__, "zeph._monitors", "zeph._request"):
            patch = mock.patch(module + ".time", clock)
            patch.start()
            self.addCleanup(patch.stop)
        quiet = mock.patch.object(Request, "waits")
        quiet.start()
        self.addCleanup(quiet.stop)

    def test_proof(self) -> None:
        for want, cases in ((None, "noo no- no nno nnoo foo"), (errors.TryAgain, "n-- nn--- f- ff- ---"),
                            (errors.NewCluster, "n nnn nn- n- n-n- nf- f ff")):
            for at in {"".join(order) for case in cases.split() for order in itertools.permutations(case)}:
                with self.subTest(at):
                    net = Addresses("o" * len(at))
                    net.at = at
                    if want:
                        with self.assertRaises(want) as raised:
                            net.list_pools()
                        self.assertEqual("new cluster" in str(raised.exception), "n" in at or want is errors.NewCluster)
                        net.at = "o" * len(at)
                    if want is errors.NewCluster:
                        self.assertRaises(errors.Failed, net.list_pools)
                    else:
                        net.list_pools()
                    self.assertEqual({kind for kind, _ in net.executed}, {"o"})

    def test_stale_rejections_do_not_add_up(self) -> None:
        net = Addresses("ooo")
        for net.at in ("n--", "-n-", "--n", "-n-", "n--"):
            self.assertRaises(errors.TryAgain, net.list_pools)

    def test_command_to_one_monitor(self) -> None:
        net = Addresses("ooo")
        net.at = "nnn"
        with self.assertRaises(errors.NewCluster):
            net.monitors.command("status", {}, time.monotonic() + 30, only="mon.1")

    def test_write_in_flight(self) -> None:
        request = Request(1, True, 0)
        request.open = 1
        error = request.outcome(errors._NewClusterFailed("replaced"))
        self.assertIsInstance(error, errors.NewCluster)
        self.assertIsInstance(error, errors.Unknown)
        self.assertNotIsInstance(error, errors.Failed)
        with self.assertRaises(errors.NewCluster) as raised, _before_the_switch():
            raise error
        self.assertIsInstance(raised.exception, errors.Failed)
