"""Executes pkg/client/testdata/races.txt, which the Go client must pass too."""
from __future__ import annotations

import itertools
import re
import threading
import unittest
from typing import Sequence
from unittest import mock

import zeph
from tests import lab
from tests.fake import FakeConnection
from zeph._connection import Step
from zeph._record import KIND, MANIFEST, NOTE, PIECE, STRIPED, parse_manifest
from zeph._wire import Op

SIZES = {"empty": 0, "small": 5, "medium": 200_000, "full": PIECE, "large": PIECE + 1}
ERRORS = {zeph.NotFound: "not-found", zeph.Exists: "exists", zeph.Mismatch: "mismatch", zeph.Striped: "striped", zeph.TryAgain: "swept",
          zeph.NoAccess: "no-access"}


class Racer:
    """A client in a test case. The other client uses the same objects through a connection without hooks."""

    def __init__(self, test: unittest.TestCase, other: Racer | None = None) -> None:
        self.test, self.other, self.requests = test, other, 0
        self.osds: FakeConnection = other.osds.another() if other else FakeConnection()
        self.versions: dict[str, zeph.Version] = other.versions if other else {}
        self.pool = zeph.Pool(self.osds, 1, "demo", "", 30)  # type: ignore[arg-type]

    def run(self, text: str) -> None:
        for line, meanwhile in re.findall(r"^(\S.*)\n((?:  .*\n)*)", text, re.MULTILINE):
            call, _, want = line.partition(" -> ")
            verb, *words = call.split()
            args = {key: value for key, _, value in (word.rpartition("=") for word in words)}
            self.osds.write_only, self.requests = args.get("caps") == "w", 0
            reached = self.interrupt(args.get("at", ""), re.sub(r"(?m)^  ", "", meanwhile))
            try:
                got = self.call(verb, args)
            except zeph.Error as error:
                got = ERRORS.get(type(error), repr(error))
            self.test.assertEqual(want or "ok", got, line)
            if "requests" in args:
                self.test.assertEqual(int(args["requests"]), self.requests, f"{line}: the number of requests")
            self.test.assertEqual("at" in args, reached.is_set(), f"{line}: the call did not reach that point")

    def interrupt(self, point: str, text: str) -> threading.Event:
        """Makes the other client run text when this one reaches the point. Returns an event that is set then."""
        reached, lock, reads = threading.Event(), threading.Lock(), 0

        def before(name: str, steps: Sequence[Step], read: bool) -> None:
            nonlocal reads
            with lock:
                if self.other and not reached.is_set() and point_of(name, steps[-1], read, reads) == point:
                    reached.set()
                    self.other.run(text)
                reads += read
                self.requests += name == "doc"

        self.osds.before_read = lambda name, steps: before(name, steps, True)
        self.osds.before_write = lambda name, steps: before(name, steps, False)
        return reached

    def call(self, verb: str, args: dict[str, str]) -> str:
        letter, _, size = args.get("", "").partition(":")
        pool, data, condition = self.pool, letter.encode() * SIZES.get(size, 0), args.get("if", "")
        record = self.osds.objects.get(("", "doc"))
        notes = [name for name in record.xattrs if name.startswith(NOTE)] if record else []
        match verb:
            case "put":
                info = pool.put("doc", data, if_absent=condition == "absent", if_exists=condition == "exists",
                                if_version=self.versions.get(condition), xattrs={args["xattr"]: b""} if "xattr" in args else None)
                if f"put {info.version}" in self.versions:
                    return "the version of another put"
                self.versions[f"put {info.version}"] = self.versions[args.get("as", "unnamed")] = info.version
            case "get":
                data, info = pool.get_with_info("doc")
                self.versions[args.get("as", "unnamed")] = info.version
                return content(data)
            case "read":
                return content(pool.read("doc", 0, 2 * PIECE))
            case "append":
                pool.append("doc", data)
            case "setxattr":
                pool.set_xattr("doc", args[""], b"")
            case "remove":
                pool.remove("doc")
            case "xattrs":
                return ",".join(sorted(pool.xattrs("doc"))) or "none"
            case "foreign":
                self.osds.write(1, "", "doc", [Step(Op.WRITE_FULL, data=data)])
            case "sweep":
                for note in notes:
                    self.osds.write(1, "", "doc", [Step(Op.REMOVE_XATTR, name=note)])
                record = self.osds.objects[("", "doc")]
                used = parse_manifest(record.xattrs[MANIFEST]).generation if record.xattrs[KIND] == STRIPED else None
                for key in [key for key in self.osds.objects if key[0] and key[1].split(".")[0] != used]:
                    del self.osds.objects[key]
            case "stored":
                return str(len(self.osds.objects) + len(notes))
            case _:
                return "unknown call"
        return "ok"


def point_of(name: str, last: Step, read: bool, reads: int) -> str | None:
    """Returns the name that races.txt uses for a request, given the number of reads before it."""
    if name != "doc":
        return "chunk"
    if read:
        return "reread" if reads else None
    if last.op == Op.SET_XATTR and last.name.startswith(NOTE):
        return "note"
    return "commit" if reads else "blind"


def content(data: bytes) -> str:
    """Describes data as races.txt does, such as a:small+b:small."""
    names, runs = {size: name for name, size in SIZES.items()}, []
    while data:
        rest = data.lstrip(data[:1])
        runs.append(f"{chr(data[0])}:{names.get(len(data) - len(rest))}")
        data = rest
    return "+".join(runs) or "empty"


class Races(unittest.TestCase):
    def test_table(self) -> None:
        cases = (lab.ROOT / "pkg/client/testdata/races.txt").read_text(encoding="utf-8").split("\ncase ")[1:]
        self.assertTrue(cases)
        for case in cases:
            title, _, text = case.partition("\n")
            with self.subTest(title):
                Racer(self, Racer(self)).run(text)

    def test_cleanup_outlasts_other_writers(self) -> None:
        """A rejected put removes its chunks, even if the removal of its note meets conflicts for most of the timeout."""
        racer, conflicts = Racer(self, Racer(self)), list(range(25))
        racer.interrupt("chunk", "put a:small\n")
        interrupt = racer.osds.before_write

        def before(name: str, steps: Sequence[Step]) -> None:
            interrupt(name, steps)
            if steps[-1].op == Op.REMOVE_XATTR and conflicts:
                conflicts.pop()
                raise zeph.Mismatch("another client has changed the object")

        racer.osds.before_write = before
        clock = mock.Mock(monotonic=itertools.count(1).__next__)  # each reading takes a second, and sleep returns at once
        with mock.patch("zeph._retry.time", clock), self.assertRaises(zeph.Exists):
            racer.pool.put("doc", bytes(SIZES["large"]), if_absent=True)
        self.assertEqual([], conflicts)
        self.assertEqual([("", "doc")], list(racer.osds.objects))
