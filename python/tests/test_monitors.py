"""Tests which monitors the client contacts when the cluster file lists a removed monitor and omits a current one."""
import json
import unittest
from typing import Any, Optional

from zeph._monitors import Monitors
from zeph._network import Peer
from zeph._session import Answer, Call
from zeph._wire import Header, Type, loads


class FakeClient:
    """Delivers requests to fake monitors that share one monitor list."""

    def __init__(self) -> None:
        self.ids, self.up, self.asked = iter(range(1, 100)), {"mon.b"}, [""]

    def send(self, to: Peer, call: Call, *_: Any) -> Optional[Answer]:
        self.asked.append(to.entity)
        known = [{"name": name, "addrs": {"control": f"tcp://{name}:1"}} for name in "bc"]
        content = {"mons": known} if loads(call.body)[1] == "mon ls" else "fine"
        return Answer(Header(type=Type.COMMAND), {}, json.dumps(content).encode()) if to.entity in self.up else None


class TestMonitors(unittest.TestCase):
    def test_monitors_change(self) -> None:
        client = FakeClient()
        monitors = Monitors(client, {"mon.a": "tcp://a:1", "mon.b": "tcp://b:1"})  # type: ignore[arg-type]
        for up, asked in (("mon.b", ["mon.a", "mon.b", "mon.b"]), ("mon.b", ["mon.b"]), ("mon.c", ["mon.b", "mon.a", "mon.c", "mon.c"])):
            client.up, client.asked = {up}, []
            self.assertEqual(monitors.query("status", {}, 0.0), "fine")
            self.assertEqual(client.asked, asked)
