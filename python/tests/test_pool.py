"""Tests the state of an object when requests fail partway through a call."""
from __future__ import annotations

import io
import os
import pathlib
import unittest
from datetime import datetime
from typing import Callable, Sequence

import zeph
from tests.fake import FakeConnection
from zeph._connection import Listed, Page, Step
from zeph._record import PIECE
from zeph._wire import Bytes, Op

BIG = b"a" * PIECE + b"b"


class Objects(unittest.TestCase):
    def setUp(self) -> None:
        self.osds = FakeConnection()
        self.pool = self.another()

    def another(self) -> zeph.Pool:
        """Returns the same pool as opened by another client."""
        return zeph.Pool(self.osds, 1, "demo", "", 0.05)  # type: ignore[arg-type]

    def on_write(self, op: Op, name: str, do, *, after: bool = False) -> None:
        """Calls a function once, on the first write that has a step with the given operation and name."""
        def watch(_: str, steps: Sequence[Step]) -> None:
            if any(step.op == op and step.name == name for step in steps):
                self.osds.before_write = self.osds.after_write = lambda *_: None
                do()

        setattr(self.osds, "after_write" if after else "before_write", watch)

    def raising(self, error: BaseException):
        def do() -> None:
            raise error
        return do

    def test_a_large_put_whose_last_answer_is_lost_has_happened(self) -> None:
        self.on_write(Op.SET_XATTR, "zeph.manifest", self.raising(zeph.Unknown("no answer")), after=True)
        self.assertTrue(self.pool.put("film", BIG).striped)
        self.assertEqual(BIG, self.pool.get("film"))

    def test_a_large_put_whose_last_request_is_lost_will_never_happen(self) -> None:
        self.pool.put("film", b"old")
        self.on_write(Op.SET_XATTR, "zeph.manifest", self.raising(zeph.Unknown("no answer")))
        with self.assertRaisesRegex(zeph.TryAgain, "put demo/film: .* was canceled"):
            self.pool.put("film", BIG)
        self.assertEqual(b"old", self.pool.get("film"))
        self.assertEqual([("", "film")], list(self.osds.objects))
        self.assertEqual({"zeph.kind", "zeph.xxh64"}, set(self.osds.objects["", "film"].xattrs))

    def test_a_large_put_that_is_interrupted_after_its_last_request_has_happened(self) -> None:
        self.on_write(Op.SET_XATTR, "zeph.manifest", self.raising(KeyboardInterrupt()), after=True)
        with self.assertRaises(KeyboardInterrupt):
            self.pool.put("film", BIG)
        self.assertEqual(BIG, self.pool.get("film"))

    def test_a_write_only_client_removes_chunks_only_if_they_are_unused(self) -> None:
        self.osds.write_only = True
        for error, raised in ((zeph.Unknown("no answer"), zeph.TryAgain), (KeyboardInterrupt(), KeyboardInterrupt)):
            self.on_write(Op.SET_XATTR, "zeph.manifest", self.raising(error))
            self.assertRaises(raised, self.pool.put, "film", BIG)
            self.assertEqual({}, self.osds.objects)
        for error in (zeph.Unknown("no answer"), KeyboardInterrupt()):
            self.on_write(Op.SET_XATTR, "zeph.manifest", self.raising(error), after=True)
            self.assertRaises(type(error), self.pool.put, "film", BIG)
            self.assertTrue(BIG == zeph.Pool(self.osds.another(), 1, "demo", "", 1).get("film"))  # type: ignore[arg-type]

    def test_a_large_put_over_an_unknown_kind_leaves_nothing(self) -> None:
        self.pool.put("film", b"old")
        xattrs = self.osds.objects["", "film"].xattrs
        xattrs["zeph.kind"] = b"future"
        before = dict(xattrs)
        self.assertRaisesRegex(zeph.Failed, "unknown kind", self.pool.put, "film", BIG)
        self.assertEqual([("", "film")], list(self.osds.objects))
        self.assertEqual(before, self.osds.objects["", "film"].xattrs)

    def test_a_small_put_without_an_answer_is_unknown(self) -> None:
        self.on_write(Op.WRITE_FULL, "", self.raising(zeph.Unknown("no answer")), after=True)
        with self.assertRaises(zeph.Unknown):
            self.pool.put("hello", b"Hello!")

    def test_a_put_that_cannot_read_its_file_leaves_nothing(self) -> None:
        class Broken(io.BytesIO):
            def read(self, size: int = -1, /) -> bytes:
                data = super().read(size)
                if not data:
                    raise OSError("bad disk")
                return data

        with self.assertRaisesRegex(OSError, "bad disk"):
            self.pool.put("film", Broken(b"a" * 3 * PIECE))
        self.assertEqual({}, self.osds.objects)

    def test_a_swept_put_fails(self) -> None:
        def sweep() -> None:
            [note] = [name for name in self.osds.objects["", "film"].xattrs if name.startswith("zeph.put.")]
            del self.osds.objects["", "film"].xattrs[note]

        self.on_write(Op.WRITE_FULL, "", sweep)
        with self.assertRaisesRegex(zeph.TryAgain, "garbage collection"):
            self.pool.put("film", BIG)

    def test_a_conflict_is_repeated(self) -> None:
        self.pool.put("film", BIG)
        self.on_write(Op.REMOVE_XATTR, "zeph.manifest", lambda: self.another().put("film", b"other"))
        self.pool.put("film", b"small")
        self.assertEqual(b"small", self.pool.get("film"))
        self.assertEqual([("", "film")], list(self.osds.objects))

    def test_a_put_that_another_large_one_overtakes_counts_as_done_before(self) -> None:
        self.pool.put("film", BIG)
        self.on_write(Op.REMOVE_XATTR, "zeph.manifest", lambda: self.another().put("film", BIG + b"c"))
        self.pool.put("film", b"small")
        self.assertEqual(BIG + b"c", self.pool.get("film"))

    def test_remove_keeps_a_put_that_is_under_way(self) -> None:
        self.pool.put("film", b"old")
        self.on_write(Op.SET_XATTR, "zeph.manifest", lambda: self.another().remove("film"))
        self.pool.put("film", BIG)
        self.assertEqual(BIG, self.pool.get("film"))

    def test_conditions(self) -> None:
        pool = self.pool
        with self.assertRaises(zeph.NotFound):
            pool.put("a", b"1", if_exists=True)
        for content in (b"1", BIG):
            version = pool.put("a", content).version
            with self.assertRaises(zeph.Exists):
                pool.put("a", b"2", if_absent=True)
            with self.assertRaises(zeph.Exists):
                pool.cas("a", None, BIG)
            self.assertEqual(version, pool.stat("a").version)
            newer = pool.cas("a", version, content + b"!").version
            with self.assertRaises(zeph.Mismatch):
                pool.cas("a", version, content)
            self.assertEqual((content + b"!", newer), (pool.get("a"), pool.stat("a").version))

    def test_damage_is_noticed(self) -> None:
        self.pool.put("a", b"good")
        self.osds.objects["", "a"].data = b"evil"
        with self.assertRaisesRegex(zeph.Damaged, "get demo/a: the object's checksum is"):
            self.pool.get("a")
        self.pool.put("b", BIG)
        [last] = [name for name in self.osds.objects if ".00000001." in name[1]]
        self.osds.objects[last].data = b"!"
        with self.assertRaisesRegex(zeph.Damaged, "piece 1 does not match"):
            self.pool.get("b")
        del self.osds.objects[last]
        with self.assertRaisesRegex(zeph.Damaged, "piece 1 of 2 is missing"):
            self.pool.get("b")

    def on_second_read(self, do: Callable[[], object]) -> None:
        """Calls a function once, just before the second read request."""
        reads = []

        def watch(name: str, _: Sequence[Step]) -> None:
            reads.append(name)
            if len(reads) == 2:
                do()

        self.osds.before_read = watch

    def test_an_object_that_is_replaced_is_read_again(self) -> None:
        for old, new in ((b"a" * 200_000, b"b" * 300_000), (BIG, BIG + b"c"), (BIG, b"small"), (b"a" * 200_000, BIG)):
            for read in (self.pool.get, self.pool.read):
                self.pool.put("film", old)
                self.on_second_read(lambda: self.another().put("film", new))
                self.assertIn(read("film"), (old, new))

    def test_a_large_object_in_one_piece(self) -> None:
        for letter in b"abc":
            self.pool.append("log", bytes([letter]) * 7_000_000)
        data = b"a" * 7_000_000 + b"b" * 7_000_000 + b"c" * 7_000_000
        file = io.BytesIO()
        self.assertFalse(self.pool.get_to("log", file).striped)
        self.assertTrue(data == file.getvalue() == self.pool.get("log") == self.pool.read("log"))
        self.assertEqual(b"ab", self.pool.read("log", 6_999_999, 2))

    def test_a_file_gets_no_mixture(self) -> None:
        self.pool.put("film", b"a" * 20_000_000)
        wrote = io.BytesIO()

        class File(io.BytesIO):
            def write(this, data: Bytes) -> int:  # noqa: N805
                self.another().put("film", b"b" * 20_000_000)
                return wrote.write(data)

        with self.assertRaises(zeph.Changed):
            self.pool.get_to("film", File())
        self.assertEqual({ord("a")}, set(wrote.getvalue()))

    def test_a_file_that_would_block_is_an_error(self) -> None:
        self.pool.put("film", BIG)
        out, into = os.pipe()
        os.set_blocking(into, False)
        with open(out, "rb"), open(into, "wb", buffering=0) as file:
            self.assertRaises(BlockingIOError, self.pool.get_to, "film", file)

    def test_large_objects_cannot_be_changed_in_part(self) -> None:
        self.pool.put("film", BIG)
        with self.assertRaises(zeph.Striped):
            self.pool.append("film", b"c")
        self.pool.set_xattr("film", "year", b"1927")
        self.assertEqual((BIG, {"year": b"1927"}), (self.pool.get("film"), self.pool.xattrs("film")))

    def test_an_object_of_another_program(self) -> None:
        self.osds.write(1, "", "a", [Step(Op.WRITE_FULL, data=b"raw")])
        self.assertEqual(b"raw", self.pool.get("a"))
        self.pool.append("a", b"!")
        self.assertEqual(b"raw!", self.pool.get("a"))
        self.pool.truncate("a", 2)
        self.assertEqual(b"ra", self.pool.read("a"))

    def test_a_removed_pool_is_not_a_missing_object(self) -> None:
        self.osds.before_read = self.osds.before_write = lambda *_: self.raising(zeph.NoPool("pool 1 was removed"))()
        for call in (self.pool.exists, self.pool.get, lambda name: self.pool.put(name, b""), lambda name: self.pool.append(name, b"")):
            self.assertRaises(zeph.NoPool, call, "a")

    def corrupt(self, name: str) -> None:
        """Corrupts a record as in a pool of size 1: it has version zero and can only be removed."""
        self.pool.put(name, b"old")
        record = self.osds.objects["", name]
        record.version = zeph.Version()

        def check(at: str, steps: Sequence[Step]) -> None:
            if self.osds.objects.get(("", at)) is record and steps[-1].op != Op.REMOVE:
                raise zeph.Damaged("the record is corrupt")

        self.osds.before_read = self.osds.before_write = check

    def test_a_corrupt_object_can_be_removed_or_replaced(self) -> None:
        self.corrupt("a")
        self.assertRaises(zeph.Damaged, self.pool.put, "a", b"new", if_exists=True)
        self.assertRaises(zeph.Damaged, self.pool.cas, "a", zeph.Version(), b"new")
        self.pool.remove("a")
        self.assertEqual({}, self.osds.objects)
        for data in (b"new", BIG):
            self.corrupt("a")
            self.pool.put("a", data)
            self.assertEqual(data, self.pool.get("a"))

    def test_an_object_that_is_set_aside_can_be_removed_unconditionally(self) -> None:
        def check(_: str, steps: Sequence[Step]) -> None:
            if [step.op for step in steps] != [Op.REMOVE]:
                raise zeph.Damaged("it cannot be copied")

        for hook in (check, lambda *_: None):   # the primary is missing the object, or the replicas are
            self.osds.before_read = self.osds.before_write = lambda *_: None
            self.pool.put("a", b"old")
            self.osds.before_read, self.osds.before_write = check, hook
            self.assertRaises(zeph.Damaged, self.pool.remove, "a", if_version=zeph.Version())
            self.assertEqual(b"old", self.osds.objects["", "a"].data)
            self.pool.remove("a")
            self.assertEqual({}, self.osds.objects)

    def test_a_listing_names_corrupt_objects_after_the_others(self) -> None:
        self.corrupt("unmarked")
        listed = [Listed(name, size, zeph.Version(), datetime.min, name == "marked")
                  for name, size in (("marked", 1), ("a", 1), ("unmarked", 0), ("gone", 0), ("b", 1))]
        self.osds.list = lambda *_: Page(listed, None)  # type: ignore[attr-defined]
        for limit, good, bad in ((0, ["a", "b"], ("marked", "unmarked")), (1, ["a"], ("marked",))):
            names = []
            with self.assertRaisesRegex(zeph.Damaged, "'marked'") as caught:
                for info in self.pool.list(limit=limit):
                    names.append(info.name)
            self.assertEqual((good, bad), (names, caught.exception.names))
        self.assertEqual(["a"], [info.name for info in self.pool.list("a")])

    def test_a_failed_cleanup_is_logged(self) -> None:
        self.pool.put("film", BIG)
        self.on_write(Op.REMOVE, "", self.raising(zeph.TryAgain("no answer")))
        with self.assertLogs("zeph") as logs:
            self.pool.put("film", b"small")
        self.assertIn("zeph gc", logs.output[0])

    def test_mistakes(self) -> None:
        pool = self.pool
        with self.assertRaisesRegex(TypeError, r"text needs \.encode\(\)"):
            pool.put("a", "text")  # type: ignore[arg-type]
        with self.assertRaisesRegex(TypeError, "binary mode"):
            pool.put("a", io.StringIO("text"))  # type: ignore[arg-type]
        for path in ("film.mkv", pathlib.Path("film.mkv")):
            with self.assertRaisesRegex(TypeError, r'a file needs open\(path, "rb"\)'):
                pool.put("a", path)  # type: ignore[arg-type]
        with open(__file__, "rb") as only_read:
            for file in ("film.mkv", io.StringIO(), only_read):
                with self.assertRaisesRegex(TypeError, r'open\(path, "wb"\)'):
                    pool.get_to("a", file)  # type: ignore[arg-type]
        with self.assertRaisesRegex(TypeError, "bytes, not str"):
            pool.append("a", "text")  # type: ignore[arg-type]
        with self.assertRaisesRegex(TypeError, "name must be a string, not int"):
            pool.set_omap("a", {1: b"one"})  # type: ignore[dict-item]
        with self.assertRaisesRegex(ValueError, "offset -1"):
            pool.write("a", b"x", -1)
        for name in ("", "x" * 983, "\udc80"):
            with self.assertRaises(zeph.BadName):
                pool.get(name)
        with self.assertRaisesRegex(zeph.BadName, "reserved"):
            pool.set_xattr("a", "zeph.kind", b"void")
        with self.assertRaises(zeph.BadName):
            pool.in_namespace(".zeph.pieces")
        with self.assertRaisesRegex(zeph.NotFound, "write demo/a"):
            pool.truncate("a", 1)
        with self.assertRaises(ValueError):
            pool.read("a", -1)
        self.assertEqual({}, self.osds.objects)
