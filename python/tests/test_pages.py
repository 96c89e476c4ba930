"""Tests how the client collects a reply of several pages, from fake monitors."""
import hashlib
import itertools
import threading
import time
import unittest
from typing import Any, Optional

from zeph import errors
from zeph._link import Peer
from zeph._monitors import Monitors
from zeph._request import Request
from zeph._session import Answer, Call, Refused
from zeph._wire import Code, Header, Type, loads

PATIENCE = 600.0


class FakeClient:
    """Replies to "echo" one byte at a time."""

    def __init__(self, *, losses: int = 0, mixups: int = 0) -> None:
        self.ids, self._lock, self._kept = itertools.count(1), threading.Lock(), b""
        self.losses, self.mixups = losses, mixups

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
            checksum = int.from_bytes(hashlib.sha256(self._kept).digest()[:8], "big") | 1
            return Answer(Header(type=Type.COMMAND), {3: len(self._kept), 5: checksum}, self._kept[int(args.get("offset", 0)):][:1])

    def monitors(self) -> Monitors:
        return Monitors(self, {"mon.a": "tcp://a:1"})   # type: ignore[arg-type]


def echo(monitors: Monitors, text: str, timeout: float = PATIENCE) -> str:
    return monitors.command("echo", {"json": text}, time.monotonic() + timeout).raw.decode()


class TestPages(unittest.TestCase):
    def test_checksum_reveals_a_foreign_page(self) -> None:
        client = FakeClient(mixups=2)
        self.assertEqual((echo(client.monitors(), "1234"), client.mixups), ("1234", 0))

    def test_restarts_end(self) -> None:
        with self.assertRaisesRegex(errors.TryAgain, "no longer have the rest"):
            echo(FakeClient(losses=10**9).monitors(), "12", 0.05)
