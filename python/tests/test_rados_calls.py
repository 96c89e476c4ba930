"""Order, flags and errors of the calls of zeph.rados.

Unless a comment says otherwise, Ceph 16 gives the same results.
"""
from __future__ import annotations

import errno
import itertools
import subprocess
import sys
import threading
import time
import unittest
from typing import Any, Callable, Optional
from unittest import mock

import zeph
import zeph.rados as rados
from tests import lab
from tests.fake import FakeConnection
from zeph.rados import _background
from zeph.rados._locks import Locks

EXCL, FAILOK = rados.LIBRADOS_OP_FLAG_EXCL, rados.LIBRADOS_OP_FLAG_FAILOK


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.osds, self.background = FakeConnection(), _background.Background()
        self.io = self.another()

    def another(self) -> rados.Ioctx:
        """Returns an Ioctx of the same connection, with its own identity for locks."""
        io = rados.Ioctx(mock.Mock(), zeph.Pool(self.osds, 1, "demo", "", 30), Locks(), self.background)  # type: ignore[arg-type]
        self.addCleanup(io.close)
        return io

    def content(self) -> dict[str, bytes]:
        return {f"{namespace}/{name}".lstrip("/"): found.data for (namespace, name), found in self.osds.objects.items()}

    def hold(self) -> threading.Event:
        """Holds back asynchronous requests until the returned event is set."""
        gate, caller = threading.Event(), threading.current_thread()
        self.addCleanup(gate.set)
        self.osds.before_read = self.osds.before_write = lambda *_: threading.current_thread() is caller or gate.wait()
        return gate


class Background(Case):
    def test_the_call_fixes_the_namespace(self) -> None:
        for namespace in ("keep", "trash"):
            self.io.set_namespace(namespace)
            for i in range(40):
                self.io.write_full(f"f{i}", b"1")
        gate, read = self.hold(), []
        for i in range(40):
            self.io.aio_read(f"f{i}", 1, 0, lambda _, data: read.append(data))
            self.io.aio_remove(f"f{i}")
            self.io.aio_append(f"f{i}", b"2")
        self.io.set_namespace("keep")
        gate.set()
        self.io.aio_flush()
        self.assertEqual([b"1"] * 40, read)
        self.assertEqual({**{f"keep/f{i}": b"1" for i in range(40)}, **{f"trash/f{i}": b"2" for i in range(40)}}, self.content())

    def test_a_synchronous_call_waits_for_earlier_ones_of_any_ioctx(self) -> None:
        calls: dict[str, Callable[[rados.Ioctx], Any]] = {
            "write_full": lambda io: io.write_full("a", b"2"), "write": lambda io: io.write("a", b"2"), "append": lambda io: io.append("a", b"2"),
            "trunc": lambda io: io.trunc("a", 0), "read": lambda io: io.read("a"), "stat": lambda io: io.stat("a"),
            "remove": lambda io: io.remove_object("a"), "set_xattr": lambda io: io.set_xattr("a", "x", b""),
            "get_xattrs": lambda io: io.get_xattrs("a"), "lock": lambda io: io.lock_exclusive("a", "l", "c"),
            "read op": lambda io: io.operate_read_op(rados.ReadOp(), "a"), "write op": lambda io: io.operate_write_op(rados.WriteOp(), "a"),
            "Object": lambda io: rados.Object(io, "a").read()}
        for name, call in calls.items():
            with self.subTest(name):
                gate = self.hold()
                first = self.io.aio_write_full("a", b"1")
                self.io.write_full("unrelated", b"")
                with mock.patch.object(first, "wait_for_complete", lambda: (gate.set(), first.wait_for_safe())):
                    call(self.another())
                self.assertTrue(first.is_complete())

    def test_the_call_fixes_the_steps_and_their_data(self) -> None:
        gate, buffer = self.hold(), bytearray(b"1")
        with rados.WriteOpCtx() as op:
            op.append(buffer)  # type: ignore[arg-type]  # Ceph accepts only bytes
            buffer[:] = b"changed"
            self.io.operate_aio_write_op(op, "a")
            op.append(b"2")
            self.io.operate_aio_write_op(op, "b")
            self.io.operate_aio_write_op(op, "b")
            self.io.operate_aio_write_op(op, "c")  # Ceph does nothing here
        gate.set()
        self.io.aio_flush()
        self.assertEqual({"a": b"1", "b": b"2", "c": b"2"}, self.content())

    def test_the_call_fixes_the_reads(self) -> None:
        for name in "ab":
            with rados.WriteOpCtx() as op:
                self.io.set_omap(op, ("j", "k", "k1", "l"), (name,) * 4)
                self.io.operate_write_op(op, name)
        gate, keys = self.hold(), ["l", "j", "l", "missing"]
        with rados.ReadOpCtx() as op:
            first, _ = self.io.get_omap_vals_by_keys(op, keys)
            self.io.operate_aio_read_op(op, "a")
            keys.clear()
            second, _ = self.io.get_omap_vals(op, "", "k", -1)
            self.io.operate_aio_read_op(op, "b")
        gate.set()
        self.io.aio_flush()
        self.assertEqual([("j", b"a"), ("l", b"a"), ("k", b"b"), ("k1", b"b")], [*first, *second])

    def test_mistakes_raise_at_the_call(self) -> None:
        io: Any = self.io
        for error, call, *args in ((TypeError, io.aio_write_full, "a", "text"), (TypeError, io.aio_write, "a", bytearray(1)),
                                   (TypeError, io.aio_append, "a", None), (TypeError, io.aio_remove, 5), (TypeError, io.aio_remove, "a", 5),
                                   (ValueError, io.aio_write, "a", b"", -1), (TypeError, io.aio_read, "a", 1.5, 0)):
            with self.subTest(args):
                self.assertRaises(error, call, *args)

    def test_callbacks_may_use_their_object(self) -> None:
        gate, seen = self.hold(), []

        def complete(_: rados.Completion) -> None:
            self.io.aio_append("a", b"3")
            self.io.aio_flush()
            seen.append(self.io.read("a"))

        self.io.aio_append("a", b"1", complete)
        self.io.aio_append("a", b"2", lambda _: seen.append(b"second"))
        gate.set()
        self.io.aio_flush()
        self.assertEqual([b"123", b"second"], seen)

    def test_no_exception_is_swallowed(self) -> None:
        reported, safe = [], mock.Mock()
        with mock.patch("threading.excepthook", lambda args: reported.append(args.exc_type)), self.assertLogs("zeph") as logs:
            self.io.aio_write_full("a", b"", mock.Mock(side_effect=KeyError), safe).wait_for_complete_and_cb()
            for error, number in ((MemoryError(), errno.EIO), (zeph.Full("the pool is full"), errno.ENOSPC)):
                self.osds.before_write = mock.Mock(side_effect=error)
                completion = self.io.aio_write_full("a", b"", safe)
                completion.wait_for_complete_and_cb()
                self.assertEqual(-number, completion.get_return_value())
        self.assertEqual(([KeyError, MemoryError], 3), (reported, safe.call_count))
        self.assertIn("the pool is full", logs.output[0])

    def test_a_write_over_a_limit_raises_when_it_is_submitted(self) -> None:
        def submit(fill: Callable[[rados.WriteOp], object]) -> None:
            with rados.WriteOpCtx() as op:
                fill(op)
                self.io.operate_aio_write_op(op, "a")

        def keys(n: int, size: int) -> Callable[[rados.WriteOp], None]:
            return lambda op: self.io.set_omap(op, [str(i) for i in range(n)], [bytes(size)] * n)

        for text, call, *args in (
                ("omap value for '0' is 65537", submit, keys(1, 65537)),
                ("omap key is 1026", submit, lambda op: self.io.set_omap(op, ["é" * 513], [b""])),
                ("number of omap keys", submit, keys(63_001, 0)),
                ("size of the omap entries", submit, keys(257, 65536)),
                ("number of steps", submit, lambda op: [op.append(b"1") for _ in range(1021)]),
                ("size of the attributes", submit, lambda op: [op.set_xattr(name, bytes(40_000)) for name in "xy"]),
                ("size of the attributes", self.io.aio_setxattr, "a", "x", bytes(65536)),
                ("attribute's name", self.io.aio_setxattr, "a", "x" * 256, b"")):
            with self.subTest(text), self.assertRaisesRegex(rados.OSError, rf"errno {errno.EFBIG}\].*{text}"):
                call(*args)
        self.assertRaises(rados.InvalidArgumentError, self.io.aio_write_full, "a" * 1024, b"")
        self.io.aio_flush()
        self.assertEqual({}, self.content())

    def test_the_timeout_includes_the_time_in_the_queue(self) -> None:
        gate = self.hold()
        self.io.aio_append("a", b"1")
        self.background.timeout = 2
        late = self.io.aio_append("a", b"2")
        with mock.patch("time.monotonic", return_value=time.monotonic() + 3), self.assertLogs("zeph"):
            gate.set()
            self.io.aio_flush()
        self.assertEqual((-errno.ETIMEDOUT, {"a": b"1"}), (late.get_return_value(), self.content()))

    def test_a_full_queue_blocks_the_caller(self) -> None:
        with mock.patch.object(_background, "_MOST_IN_FLIGHT", 2):
            started = []
            for _ in range(50):
                started.append(self.io.aio_append("a", b"."))
                self.assertLessEqual(sum(not completion.is_complete() for completion in started), 2)
        self.assertEqual(50, self.io.stat("a")[0])

    def test_operations_complete_before_the_interpreter_exits(self) -> None:
        program = """if True:
            import threading
            from tests.test_rados_calls import Case
            case = Case()
            case.setUp()
            case.osds.before_write = lambda *_: threading.main_thread().join()
            for _ in range(3):
                case.io.aio_append("a", b"1", lambda done: print(done.get_return_value()))"""
        done = subprocess.run([sys.executable, "-Bc", program], cwd=lab.ROOT / "python", capture_output=True, text=True, check=True)
        self.assertEqual(("0\n0\n0\n", ""), (done.stdout, done.stderr))

    def test_only_synchronous_calls_set_the_last_version(self) -> None:
        self.io.write_full("a", b"1")
        version = self.io.get_last_version()
        self.io.aio_write_full("b", b"2").wait_for_complete()
        self.assertEqual(version, self.io.get_last_version())
        for read in (self.io.read, self.io.get_xattrs, lambda name: self.io.operate_read_op(rados.ReadOp(), name)):
            self.io.set_xattr("b", "x", b"")
            self.assertNotEqual(version, self.io.get_last_version())
            read("a")
            self.assertEqual(version, self.io.get_last_version())


class Flags(Case):
    def test_steps(self) -> None:
        new, exists, missing = b"new", errno.EEXIST, errno.ENOENT
        # Each row: the calls, the resulting content or error if the object is missing, and the same if it exists.
        table: list[tuple[list[tuple[Any, ...]], Optional[bytes] | int, Optional[bytes] | int]] = [
            ([("new", 0), ("set_flags", EXCL), ("write_full", new)], new, exists),
            ([("new", 0), ("set_flags", 1)], b"", exists),
            ([("new", 2)], b"", exists),
            # Ceph overwrites.
            ([("write_full", new), ("set_flags", EXCL | rados.LIBRADOS_OPERATION_SKIPRWLOCKS)], new, exists),
            ([("set_flags", EXCL), ("write_full", new)], new, exists),  # Ceph aborts
            ([("write_full", new), ("set_flags", rados.LIBRADOS_OPERATION_BALANCE_READS)], new, new),
            ([("new", 1), ("set_flags", FAILOK), ("write_full", new)], new, new),
            ([("rm_xattr", "x"), ("set_flags", FAILOK), ("append", new)], new, b"oldnew"),
            ([("assert_version", 5), ("set_flags", FAILOK), ("append", new)], new, b"oldnew"),
            ([("remove",), ("set_flags", FAILOK)], None, None),
            ([("remove",)], missing, None),
            ([("truncate", 1)], None, b"o"),
            ([("truncate", 1), ("append", new)], new, b"onew"),
            ([("assert_exists",), ("append", new)], missing, b"oldnew"),
            ([], None, b"old"),
        ]
        for calls, *wanted in table:
            for old, want in zip((None, b"old"), wanted):
                with self.subTest(calls=calls, old=old), rados.WriteOpCtx() as op:
                    self.osds.objects.clear()
                    if old:
                        self.io.write_full("a", old)
                    for name, *args in calls:
                        getattr(op, name)(*args)
                    completion = self.io.operate_aio_write_op(op, "a")
                    completion.wait_for_complete()
                    self.assertEqual((-want, old) if isinstance(want, int) else (0, want), (completion.get_return_value(), self.content().get("a")))

    def test_a_failed_operation_can_be_repeated(self) -> None:
        with rados.WriteOpCtx() as op:
            op.assert_exists()
            op.append(b"2")
            self.assertRaises(rados.ObjectNotFound, self.io.operate_write_op, op, "a")
            self.io.write_full("a", b"1")
            self.io.operate_write_op(op, "a")
        self.assertEqual({"a": b"12"}, self.content())

    def test_an_operation_can_be_mirrored_to_another_cluster(self) -> None:
        other = Case()
        other.setUp()
        with rados.WriteOpCtx() as op:
            op.append(b"1")
            for case in (self, other):
                case.io.operate_write_op(op, "a")
                self.assertEqual({"a": b"1"}, case.content())

    def test_what_cannot_be_honored_is_rejected(self) -> None:
        with rados.WriteOpCtx() as op:
            op.write_full(b"new")
            for operate in (self.io.operate_write_op, self.io.operate_aio_write_op):
                for how in ({"flags": EXCL}, {"flags": 128}, {"mtime": -1}):
                    self.assertRaises(rados.Error, operate, op, "a", **how)
            self.assertRaises(rados.OSError, op.set_flags, 1 << 20)
        self.assertRaises(rados.OSError, self.io.operate_read_op, rados.ReadOp(), "a", 512)
        self.assertRaisesRegex(rados.OSError, "locator", rados.Object, self.io, "a", "locator")
        self.assertEqual({}, self.content())

    def test_renewing_a_lock(self) -> None:
        lock, may, must = self.io.lock_exclusive, 1, 2
        self.assertRaises(rados.ObjectNotFound, lock, "a", "l", "c", flags=must)
        self.assertEqual({}, self.content())
        lock("a", "l", "c", "why", 1000, may)
        lock("a", "l", "c", "why", 1000, must)
        self.assertIn(b"why", self.io.get_xattr("a", "lock.l"))
        self.assertRaises(rados.ObjectBusy, self.another().lock_exclusive, "a", "l", "c", flags=may)
        self.assertRaises(rados.ObjectBusy, self.io.lock_shared, "a", "l", "c", "tag", flags=may)
        with mock.patch("time.time", return_value=time.time() + 2000):
            self.assertRaises(rados.ObjectNotFound, lock, "a", "l", "c", flags=must)
        for how in ({"flags": may | must}, {"flags": 4}, {"duration": -1}):  # Ceph accepts the last two
            self.assertRaises(rados.InvalidArgumentError, lock, "a", "l", "c", **how)

    def test_a_removed_pool_is_an_error(self) -> None:
        self.osds.before_read = self.osds.before_write = mock.Mock(side_effect=zeph.NoPool("pool 1 was removed"))
        self.assertRaisesRegex(rados.ObjectNotFound, "was removed", self.io.trunc, "a", 0)
        self.assertRaisesRegex(rados.ObjectNotFound, "was removed", self.io.lock_exclusive, "a", "l", "c")


class Races(Case):
    """Another client writes between two requests of an operation."""

    def setUp(self) -> None:
        super().setUp()
        self.rival = zeph.Pool(self.osds.another(), 1, "demo", "", 30)  # type: ignore[arg-type]

    def write_before(self, hook: str, request: int, write: zeph.Write) -> None:
        numbers = itertools.count(1)
        setattr(self.osds, hook, lambda name, _: next(numbers) == request and self.rival.apply("a", write))

    def test_a_comparison_holds_when_the_write_is_applied(self) -> None:
        for condition, number in ((("omap_cmp", "k", "1"), errno.ECANCELED), (("cmpext", b"old"), rados.MAX_ERRNO + 1)):
            for data in (b"new", bytes(17 << 20)):
                with self.subTest(condition=condition, size=len(data)), rados.WriteOpCtx() as op:
                    self.rival.apply("a", zeph.Write().write(b"old").set_omap("k", b"1"))
                    self.write_before("before_write", 1, zeph.Write().write(b"oth").set_omap("k", b"2"))
                    getattr(op, condition[0])(*condition[1:])
                    op.write_full(data)
                    with self.assertRaises(rados.Error) as raised:
                        self.io.operate_write_op(op, "a")
                    self.assertEqual((number, {"a": b"oth"}), (raised.exception.errno, self.content()))

    def test_a_large_write_becomes_visible_with_its_other_steps(self) -> None:
        self.rival.put("a", b"old")
        seen = set()
        self.osds.after_write = lambda *_: seen.add((self.rival.stat("a").size, *dict(self.rival.omap("a"))))
        with rados.WriteOpCtx() as op:
            self.io.set_omap(op, ("k",), (b"v",))
            op.write_full(bytes(17 << 20))
            self.io.operate_write_op(op, "a")
        self.assertEqual({(3,), (17 << 20, "k")}, seen)

    def test_a_long_read_sees_one_version(self) -> None:
        keys = [f"{i:04}" for i in range(1500)]
        self.rival.set_omap("a", dict.fromkeys(keys, b"old"))
        self.write_before("before_read", 2, zeph.Write().set_omap(keys[0], b"new").set_omap(keys[-1], b"new"))
        with rados.ReadOpCtx() as op:
            rows, _ = self.io.get_omap_vals(op, "", "", -1)
            self.io.operate_read_op(op, "a")
        self.assertEqual([b"new", *[b"old"] * 1498, b"new"], [value for _, value in rows])

    def test_an_unknown_step_gives_a_clear_error(self) -> None:
        self.osds.before_write = mock.Mock(side_effect=zeph.errors.of_code(18, "step 2 is step 24"))
        with rados.WriteOpCtx() as op, self.assertRaisesRegex(rados.OSError, "unsupported: .* needs the current release"):
            self.io.remove_omap_range2(op, "a", "b")
            self.io.operate_write_op(op, "a")
