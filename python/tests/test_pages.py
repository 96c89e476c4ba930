"""Tests how the client collects a reply of several pages, from fake monitors."""
import hashlib
import itertools
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Optional

from zeph import errors
from zeph._link import Peer
from zeph._monitors import Monitors
from zeph._pages import Turns
from zeph._request import Request
from zeph._session import Answer, Call, Refused
from zeph._wire import Code, Header, Type, loads

PATIENCE = 600.0


class FakeClient:
    """Replies to "echo" one byte at a time, and keeps only the latest reply, as a monitor of release 0.11 does."""

    def __init__(self, *, losses: int = 0, mixups: int = 0, has_checksum: bool = False) -> None:
        self.ids, self._lock, self._kept = itertools.count(1), threading.Lock(), b""
        self.losses, self.mixups, self._has_checksum = losses, mixups, has_checksum

    def send(self, to: Peer, call: Call, request: Request, *_: Any) -> Optional[Answer]:
        time.sleep(0)   # lets the other threads in
        body = loads(call.body)
        if body[1] == "mon ls":
            raise errors.NoAccess("not needed")
        args = {arg[1]: arg[2] for arg in body[2]}
        with self._lock:
            if "offset" not in args:
                self._kept = args["json"].encode()
            elif self.losses:
                self.losses -= 1
                request.refused(call, to, Refused({1: Code.OVERTAKEN}))
                return None
            elif self.mixups:
                self.mixups -= 1
                self._kept = bytes(len(self._kept))
            checksum = int.from_bytes(hashlib.sha256(self._kept).digest()[:8], "big") | 1 if self._has_checksum else 0
            return Answer(Header(type=Type.COMMAND), {3: len(self._kept), 5: checksum}, self._kept[int(args.get("offset", 0)):][:1])

    def monitors(self) -> Monitors:
        return Monitors(self, {"mon.a": "tcp://a:1"})   # type: ignore[arg-type]


def echo(monitors: Monitors, text: str, timeout: float = PATIENCE) -> str:
    return monitors.command("echo", {"json": text}, time.monotonic() + timeout).raw.decode()


class TestPages(unittest.TestCase):
    def test_threads_get_their_own_reply_from_an_old_monitor(self) -> None:
        monitors, texts = FakeClient(losses=2).monitors(), [str(i) * 50 for i in range(10)]
        with ThreadPoolExecutor(len(texts)) as threads:
            self.assertEqual(list(threads.map(lambda text: echo(monitors, text), texts)), texts)

    def test_checksum_reveals_a_foreign_page(self) -> None:
        client = FakeClient(mixups=2, has_checksum=True)
        self.assertEqual((echo(client.monitors(), "1234"), client.mixups), ("1234", 0))

    def test_restarts_end(self) -> None:
        with self.assertRaisesRegex(errors.TryAgain, "no longer have the rest"):
            echo(FakeClient(losses=10**9).monitors(), "12", 0.05)

    def test_wait_for_a_turn_ends(self) -> None:
        turns = Turns()
        with turns.take("a", False, 0.0):
            with self.assertRaises(errors.TryAgain), turns.take("a", True, 0.0):
                pass
            with turns.take("a", False, 0.0), turns.take("b", True, 0.0):
                pass
