"""Objects as files, and copies, on objects in memory."""
from __future__ import annotations

import copy
import errno
import gc
import io
import pickle
import random
import threading
import unittest
import zipfile

import zeph
from tests.fake import FakeConnection
from zeph._record import PIECE, PIECES
from zeph._wire import Op

BIG = random.Random(1).randbytes(1_000_003) * 22    # six chunks


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.osds = FakeConnection()
        self.pool = zeph.Pool(self.osds, 1, "demo", "", 0.05)  # type: ignore[arg-type]

    def chunks(self) -> list:
        return [found for (namespace, _), found in sorted(self.osds.objects.items()) if namespace == PIECES]

    def raising(self, error: BaseException, prefix: str = ""):
        """Returns a hook that fails requests for chunks whose index starts with a prefix."""
        def hook(name: str, _) -> None:
            if name[32:].startswith("." + prefix):
                raise error
        return hook


class Reading(Case):
    def test_random_calls_agree_with_bytesio(self) -> None:
        self.pool.put("empty", b"")
        self.pool.put("small", BIG[:1000])
        self.pool.put("striped", BIG)
        self.pool.append("appended", BIG[:2 * PIECE + 5])
        for name in "empty", "small", "striped", "appended":
            rng, want = random.Random(name), io.BytesIO(self.pool.get(name))
            with self.subTest(name), self.pool.open(name, "rb") as file:
                for _ in range(200):
                    call, *args = rng.choice([("seek", rng.randrange(file.size + 9)), ("seek", rng.randrange(3) * PIECE), ("seek", 1, 1),
                                              ("seek", -min(3, file.size), 2), ("read", rng.randrange(1 << rng.randrange(24))),
                                              ("readline",), ("readline", 7), ("readinto", bytearray(9)), ("tell",)])
                    self.assertTrue(getattr(want, call)(*args) == getattr(file, call)(*args), (call, args))
                self.assertRaises(OSError, file.seek, -1)
                self.assertRaises(io.UnsupportedOperation, file.write, b"x")
            self.assertRaises(ValueError, file.read)

    def test_random_reads_are_small_and_sequential_reads_fetch_each_chunk_once(self) -> None:
        self.pool.put("film", BIG)
        lengths, ahead = [], threading.Event()

        def watch(name: str, todo) -> None:
            lengths.append(todo[-1].length)
            if ".00000003." in name:
                ahead.set()

        with self.pool.open("film", "rb") as file:
            self.osds.before_read = watch
            file.seek(PIECE + 5)
            file.read(10)
            self.assertEqual([128 << 10], lengths)
            file.seek(0)
            start = b"".join(file.read(8192) for _ in range(PIECE // 8192 + 1))
            self.assertTrue(ahead.wait(60))
            self.assertEqual(5, len(lengths))
            self.assertTrue(BIG == start + file.read())
        self.assertEqual([PIECE] * 6, lengths[1:])

    def test_a_file_never_mixes_versions(self) -> None:
        for store in self.pool.put, self.pool.append:
            for change in (lambda: self.pool.put("a", BIG[1:])), (lambda: self.pool.remove("a")):
                self.osds.objects.clear()
                store("a", BIG)
                with self.pool.open("a", "rb") as file:
                    file.read(1)
                    change()
                    self.assertEqual(BIG[1:9], file.read(8))
                    self.assertRaisesRegex(zeph.Changed, "read demo/a: .*open it again", file.read)

    def test_a_failed_read_can_be_retried(self) -> None:
        self.pool.put("film", BIG)
        with self.pool.open("film", "rb") as file:
            self.osds.before_read = self.raising(zeph.TryAgain("no answer"), "00000002")
            self.assertRaises(zeph.TryAgain, file.read)
            self.osds.before_read = lambda *_: None
            self.assertTrue(BIG == file.read())

    def test_corruption_is_reported(self) -> None:
        self.pool.put("small", b"hello")
        self.osds.objects["", "small"].data = b"jello"
        self.assertRaises(zeph.Damaged, self.pool.open, "small")
        self.pool.put("film", BIG)
        first, second = self.chunks()[:2]
        for corrupt in "data", "xattrs":    # with the attribute, the chunk matches its own checksum
            setattr(second, corrupt, getattr(first, corrupt))
            with self.pool.open("film", "rb") as file:
                self.assertRaises(zeph.Damaged, file.read)


class Writing(Case):
    def test_the_layout_is_that_of_put(self) -> None:
        for size in 0, 5, PIECE, PIECE + 1, 2 * PIECE:
            self.pool.put("a", b"old")
            with self.pool.open("a", "wb", xattrs={"k": b"v"}) as file:
                for at in range(0, size, 3_000_001):
                    file.write(BIG[at:min(size, at + 3_000_001)])
                file.flush()
                self.assertEqual((size, b"old"), (file.tell(), self.pool.get("a")))
            file.close()
            data, info = self.pool.get_with_info("a")
            self.assertTrue(data == BIG[:size])
            self.assertEqual((size > PIECE, file.info.version, {"k": b"v"}), (info.striped, info.version, self.pool.xattrs("a")))

    def test_text_and_zip(self) -> None:
        with self.pool.open("a", "w") as file:
            print("größe\r\nend", file=file)
        self.assertEqual("größe\r\nend\n".encode(), self.pool.get("a"))
        with self.pool.open("a") as file:
            self.assertEqual(["größe\n", "end\n"], list(file))
        with self.pool.open("a.zip", "wb") as file, zipfile.ZipFile(file, "w") as archive:
            archive.writestr("inner", "data")
        with self.pool.open("a.zip", "rb") as file:
            self.assertEqual(b"data", zipfile.ZipFile(file).read("inner"))

    def test_an_exception_commits_nothing(self) -> None:
        for mode, data in ("wb", b"new"), ("wb", BIG), ("w", "new"), ("w", "x" * (PIECE + 1)):
            with self.assertRaises(KeyboardInterrupt), self.pool.open("a", mode) as file:
                file.write(data)
                raise KeyboardInterrupt
            file.close()
            self.assertEqual({}, self.osds.objects)

    def test_garbage_collection_commits_nothing(self) -> None:
        for opener, data in ((lambda: self.pool.open("a", "wb"), BIG), (lambda: self.pool.open("a", "w"), "new"),
                             (lambda: io.TextIOWrapper(self.pool.open("a", "wb")), "new")):
            for in_cycle in False, True:
                with self.assertLogs("zeph") as logs:
                    file = opener()
                    file.write(data)
                    file.cycle = file if in_cycle else None
                    del file
                    gc.collect()
                self.assertIn("never closed", logs.output[0])
                self.assertEqual({}, self.osds.objects)

    def test_a_collected_wrapper_leaves_the_commit_to_the_with_block(self) -> None:
        with self.pool.open("a", "wb") as file:
            io.TextIOWrapper(file).write("text")
        self.assertEqual(b"text", self.pool.get("a"))

    def test_close_fails_after_a_failed_write(self) -> None:
        file = self.pool.open("a", "wb")
        self.osds.before_write = lambda name, todo: todo[0].op == Op.WRITE_FULL and self.raising(zeph.Unknown("no answer"))(name, todo)
        self.assertRaisesRegex(zeph.TryAgain, "write demo/a: no answer", file.write, BIG)
        self.assertRaisesRegex(zeph.Failed, "nothing was stored", file.close)
        self.assertEqual({}, self.osds.objects)

    def test_conditions_are_checked_at_open_and_at_close(self) -> None:
        late = self.pool.open("a", "x")
        old = self.pool.put("a", b"first")
        self.assertRaises(FileExistsError, late.close)
        self.assertRaises(FileExistsError, self.pool.open, "a", "xb")
        late = self.pool.open("a", "wb", if_version=old.version)
        self.pool.put("a", b"second")
        self.assertRaises(zeph.Mismatch, late.close)

    def test_invalid_arguments_change_nothing(self) -> None:
        for error, mode, options in ((ValueError, "a", {}), (ValueError, "r+", {}), (ValueError, "wb", {"encoding": "ascii"}),
                                     (LookupError, "w", {"encoding": "none"}), (TypeError, "r", {"xattrs": {}}),
                                     (TypeError, "w", {"buffering": 0}), (FileNotFoundError, "r", {})):
            self.assertRaises(error, self.pool.open, "a", mode, **options)
        self.assertEqual({}, self.osds.objects)


class Copying(Case):
    def test_a_source_that_changes_is_copied_again(self) -> None:
        self.pool.put("a", BIG)

        def replace(*_) -> None:
            self.osds.before_write = lambda *_: None
            self.pool.put("a", b"new")

        self.osds.before_write = replace
        self.pool.copy("a", "b", if_absent=True)
        self.assertEqual((b"new", []), (self.pool.get("b"), self.chunks()))

    def test_an_incomplete_copy_is_reported(self) -> None:
        self.pool.set_omap("a", {str(n): b"" for n in range(1001)})

        def fill(*_) -> None:
            if "b" in self.pool:
                raise zeph.Full("no space")

        self.osds.before_write = fill
        self.assertRaisesRegex(zeph.Unknown, "copy demo/a to demo/b: .*may be missing.*no space", self.pool.copy, "a", "b")


class Errors(unittest.TestCase):
    def test_file_errors_behave_like_the_others(self) -> None:
        for kind, base, number in ((zeph.NotFound, FileNotFoundError, errno.ENOENT), (zeph.NoPool, FileNotFoundError, errno.ENOENT),
                                   (zeph.Exists, FileExistsError, errno.EEXIST)):
            for args in (), ("text",), (1, "two"), (1, 2, 3):
                error = kind(*args)
                error.step = 4
                for e in error, copy.copy(error), pickle.loads(pickle.dumps(error)):
                    self.assertIsInstance(e, base)
                    self.assertEqual((kind, args, str(Exception(*args)), number, 4), (type(e), e.args, str(e), e.errno, e.step))
