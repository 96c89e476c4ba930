"""Tests watch and notify against a real cluster."""
from __future__ import annotations

import concurrent.futures
import errno
import json
import queue
import threading
import unittest
from typing import Any, Iterator
from unittest import mock

import zeph
import zeph.rados as rados
from tests import lab
from zeph import _watch
from zeph._request import Request


def next_of(events: Iterator[zeph.WatchEvent], *kinds: str) -> zeph.WatchEvent:
    """Returns the next event of one of the kinds. On a loaded machine, the watch may lapse in between."""
    return next(event for event in events if event.kind in kinds)


class Watching(unittest.TestCase):
    def test_events(self) -> None:
        with zeph.connect(lab.start().file) as cluster, concurrent.futures.ThreadPoolExecutor() as threads:
            pool = cluster.pool("demo").in_namespace("watched")
            events = pool.watch("config")
            self.assertEqual(zeph.WatchEvent("started", None), next(events))
            version = pool.put("config", b"x").version
            self.assertEqual(version, next_of(events, "changed", "started").version)

            printed = threads.submit(lab.start().zeph, "notify", "-n", "watched", "demo/config", "-", "-o", "json", data=b"\xff")
            event = next_of(events, "notified")
            self.assertEqual((b"\xff", "client.admin"), (event.payload, event.sender))
            self.assertRaisesRegex(zeph.TooLarge, "the limit is 4096", event.reply, bytes(4097))
            event.reply(b"ok")
            events.close()
            self.assertEqual(["ok"], [watcher["reply"] for watcher in json.loads(printed.result())["watchers"]])
            self.assertEqual(([], []), (pool.watchers("config"), pool.notify("config")))
            self.assertRaisesRegex(zeph.TooLarge, "the limit is 65536", pool.notify, "config", bytes(65537))

    def test_rados(self) -> None:
        calls: queue.Queue[tuple[Any, ...]] = queue.Queue()
        gate = threading.Event()

        def callback(*args: Any) -> None:
            calls.put(args)
            gate.wait()

        with rados.Rados(conffile=lab.start().file) as cluster, cluster.open_ioctx("demo") as io:
            with io.watch("watched", callback) as watch:
                gate.set()
                self.assertIs(True, io.notify("watched", "hello", 60_000))
                self.assertEqual((cluster.get_instance_id(), watch.get_id(), b"hello"), calls.get()[1:])
                gate.clear()
                io.aio_notify("watched", lambda _, *args: calls.put(args), timeout_ms=200).wait_for_complete_and_cb()
                results = [calls.get(), calls.get()]
                gate.set()
                self.assertIn((-errno.ETIMEDOUT, [], [(cluster.get_instance_id(), watch.get_id())]), results)
            self.assertRaises(rados.IoctxStateError, watch.check)

    def test_rados_replies_and_shutdown(self) -> None:
        results: queue.Queue[tuple[Any, ...]] = queue.Queue()
        with rados.Rados(conffile=lab.start().file) as cluster, cluster.open_ioctx("demo") as io:
            with rados.Rados(conffile=lab.start().file) as other:
                watch = other.open_ioctx("demo").watch("replied", lambda *_: "pong")
                io.aio_notify("replied", lambda _, *args: results.put(args), timeout_ms=60_000)
                self.assertEqual((0, [(other.get_instance_id(), watch.get_id(), b"pong")], []), results.get())
            io.aio_notify("replied", lambda _, *args: results.put(args), timeout_ms=60_000)
            self.assertEqual((0, [], []), results.get())
            self.assertRaises(TypeError, cluster.create_pool, 42)

    def test_rados_callback_results(self) -> None:
        """No result of a callback is an error, and only text and bytes are replies."""
        sent: list[tuple[Any, bytes]] = [("\xe9", b"\xc3\xa9"), (b"a", b"a"), (bytearray(b"b"), b"b"), (memoryview(b"c"), b"c")]
        ignored = [None, 0, 7, True, False, 1.5, [1], {"a": 1}, object()]
        unsendable = [bytes(4097), "x" * 4097, "\udc80"]
        returned: queue.Queue[Any] = queue.Queue()
        with rados.Rados(conffile=lab.start().file) as cluster, cluster.open_ioctx("demo") as io, zeph.connect(lab.start().file) as other:
            with mock.patch("threading.excepthook") as traceback, self.assertLogs("zeph") as logged:
                with io.watch("results", lambda *_: returned.get()):
                    for result, reply in sent + [(result, b"") for result in [*ignored, *unsendable]]:
                        returned.put(result)
                        self.assertEqual([reply], [watcher.reply for watcher in other.pool("demo").notify("results")])
        traceback.assert_not_called()
        self.assertEqual(len(unsendable), len(logged.output))

    def test_resends_and_lapses(self) -> None:
        """Plays the primary's replies, each after a delay in seconds."""
        notify = {2: {1: 9, 2: 7}, 3: "client.x", 4: 7}
        script = [(0, notify), (0, notify), (4, {}), (1, {}), (0, {**notify, 2: {1: 9, 2: 8}, 4: 8}), (0, notify), (0, {1: {1: 2, 2: 1}})]
        clock, acks = [1.0], []

        def about_watchers(*args: Any) -> tuple[Any, bytes]:
            request, body, bulk = args[-3:]
            acks.append(bulk)
            delay, reply = script.pop(0) if script else (0, {})
            request.sent = clock[0]
            clock[0] += delay
            return reply, b""

        connection = mock.Mock(about_watchers=about_watchers, new_request=lambda _: Request(1, False, 0))
        with mock.patch.object(_watch, "now", lambda: clock[0]), mock.patch("time.monotonic", lambda: clock[0]):
            kinds = []
            for event in _watch.Subscription(connection, (1, "", "a")).events():
                kinds.append(event.kind)
                if event.kind == "notified":
                    event.reply(b"%d" % event.notify_id[1])
                if event.kind == "changed":
                    break
        self.assertEqual(["started", "notified", "lapsed", "started", "notified", "changed"], kinds)
        self.assertEqual([b"", b"7", b"7", b"", b"", b"8", b"", b""], acks)
