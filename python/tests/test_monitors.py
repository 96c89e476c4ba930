"""Tests which monitors the client contacts when the cluster file lists a removed monitor and omits a current one."""
import json
import os
import tempfile
import threading
import unittest
from typing import Any, Optional
from unittest import mock

from zeph import _cluster
from zeph._link import Peer
from zeph._moncache import MonitorCache
from zeph._monitors import Monitors
from zeph._session import Answer, Call
from zeph._wire import Header, Type, loads

FSID, STORE = "6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11", "0a000000-0000-4000-8000-000000000001"


class FakeClient:
    """Delivers requests to fake monitors that share one monitor list."""

    def __init__(self) -> None:
        self.ids, self.up, self.asked = iter(range(1, 100)), {"mon.b"}, [""]

    def send(self, to: Peer, call: Call, *_: Any) -> Optional[Answer]:
        self.asked.append(to.entity)
        known = [{"name": name, "store": STORE, "addrs": {"control": f"tcp://{name}:1"}} for name in "bc"]
        content = {"version": 3, "mons": known} if loads(call.body)[1] == "mon ls" else "fine"
        return Answer(Header(type=Type.COMMAND), {}, json.dumps(content).encode()) if to.entity in self.up else None


class TestMonitors(unittest.TestCase):
    def test_monitors_change(self) -> None:
        client = FakeClient()
        monitors = Monitors(client, {"mon.a": "tcp://a:1", "mon.b": "tcp://b:1"})  # type: ignore[arg-type]
        for up, asked in (("mon.b", ["mon.a", "mon.b", "mon.b"]), ("mon.b", ["mon.b"]), ("mon.c", ["mon.b", "mon.a", "mon.c", "mon.c"])):
            client.up, client.asked = {up}, []
            self.assertEqual(monitors.query("status", {}, 0.0), "fine")
            self.assertEqual(client.asked, asked)

    def connect(self, directory: str, mons: str, up: str) -> list[str]:
        """Sends a query from a new client with these monitors in its cluster file. Returns the monitors asked."""
        path, client, closed = os.path.join(directory, "zeph.yaml"), FakeClient(), threading.Event()
        self.addCleanup(closed.set)
        with open(path, "w") as f:
            f.write(f"fsid: {FSID}\nmons:\n{mons}")
        file = _cluster.find(path)
        monitors = Monitors(client, file.monitors)  # type: ignore[arg-type]
        with mock.patch.dict(os.environ, XDG_STATE_HOME=directory):
            monitors.follow(MonitorCache(file), closed)
        client.up, client.asked = {up}, []
        monitors.query("status", {}, 0.0)
        return client.asked

    def test_later_clients_use_the_cache(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            self.connect(directory, '  b: {control: "tcp://b:1"}\n', "mon.b")
            # TestCache in internal/run/moncache expects the same name.
            self.assertEqual(os.listdir(os.path.join(directory, "zeph", "monitors")), [FSID + ".db656e3c7515b1b6.json"])
            self.assertEqual(self.connect(directory, '  b: {control: "tcp://b:1"}\n', "mon.c")[:2], ["mon.b", "mon.c"])

    def test_a_copy_does_not_cache_the_original(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            self.connect(directory, f'  b: {{control: "tcp://copy:1", store: {STORE}}}\n', "mon.b")
            self.assertEqual(os.listdir(directory), ["zeph.yaml"])
