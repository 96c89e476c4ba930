"""Which ways of closing a file replace its object. This depends on bytecode, so run it with every version of Python."""
from __future__ import annotations

import asyncio
import codecs
import contextlib
import gc
import gzip
import io
import logging
import unittest
import zipfile
from typing import Any, AsyncIterator, Callable, Iterator
from unittest import mock

import zeph
from tests.fake import FakeConnection
from zeph import _closing
from zeph._record import PIECE


class Owner:
    """Closes a file at the end of its block, as the classes of many libraries do."""

    def __init__(self, close: Callable[[], object]) -> None:
        self.close = close

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> None:
        pass

    async def __aexit__(self, *_: object) -> None:
        await asyncio.sleep(0)
        self.close()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.osds = FakeConnection()
        self.pool = zeph.Pool(self.osds, 1, "demo", "", 0.05)  # type: ignore[arg-type]
        self.pool.put("a", b"old")
        self.error = KeyboardInterrupt()
        quiet = logging.NullHandler()
        logging.getLogger("zeph").addHandler(quiet)
        self.addCleanup(logging.getLogger("zeph").removeHandler, quiet)

    def raw(self) -> Any:
        return self.pool.open("a", "wb")

    def text(self) -> io.TextIOWrapper:
        """Returns a standard wrapper to which "new" has been written."""
        file = io.TextIOWrapper(self.raw())
        file.write("new")
        return file

    def interrupt(self) -> None:
        raise self.error

    def interrupt_beside(self, background: Callable[[], Any]) -> None:
        """Interrupts the main task of asyncio.run, which then cancels a background task."""
        async def main() -> None:
            task = asyncio.create_task(background())
            await asyncio.sleep(0)
            self.assertFalse(task.done())
            self.interrupt()

        asyncio.run(main())

    @contextlib.contextmanager
    def leaves(self, content: bytes) -> Iterator[None]:
        """Checks that a block raises self.error unchanged, and what the object then contains."""
        self.pool.put("a", b"old")
        self.error = KeyboardInterrupt()
        with self.assertRaises(KeyboardInterrupt) as raised:
            yield
        self.assertIs(self.error, raised.exception)
        gc.collect()
        self.assertEqual((content, 1), (self.pool.get("a"), len(self.osds.objects)))


class FailedBlocks(Case):
    def test_wrappers(self) -> None:
        wrappers: dict[str, tuple[Callable[[Any], Any], Any]] = {
            "text": (io.TextIOWrapper, "x"),
            "buffered": (io.BufferedWriter, b"x"),
            "both": (lambda file: io.TextIOWrapper(io.BufferedWriter(file)), "x"),
            "codecs": (codecs.getwriter("utf-8"), "x"),
            "closing": (contextlib.closing, b"x"),
            "gzip": (lambda file: gzip.open(file, "wt"), "x"),
        }
        for name, (wrap, data) in wrappers.items():
            for size in 1, 2 * PIECE + 1:
                with self.subTest(name, size=size), self.leaves(b"old"):
                    with contextlib.closing(self.raw()) as raw, wrap(raw) as file:
                        file.write(data * size)
                        self.interrupt()

    def test_the_discard_is_logged(self) -> None:
        with self.assertLogs("zeph") as logs, self.leaves(b"old"), self.text():
            self.interrupt()
        self.assertIn("'a' was not stored", logs.output[0])

    def test_zip(self) -> None:
        with self.leaves(b"old"), io.BufferedWriter(self.raw()) as file, zipfile.ZipFile(file, "w") as archive:
            archive.writestr("first", "data")
            self.interrupt()

    def test_optimized_bytecode(self) -> None:
        for _ in range(200):    # the interpreter rewrites the instructions of code that runs often
            with contextlib.suppress(KeyError), self.text():
                raise KeyError
        self.assertEqual(b"old", self.pool.get("a"))

    def test_exit_stack(self) -> None:
        with self.leaves(b"old"), contextlib.ExitStack() as stack:
            stack.enter_context(self.text())
            self.interrupt()
        with self.leaves(b"old"), contextlib.ExitStack() as stack:
            stack.callback(self.text().close)
            stack.callback(self.interrupt)

    def test_context_manager_from_a_generator(self) -> None:
        @contextlib.contextmanager
        def by_with() -> Iterator[None]:
            with self.text():
                yield

        @contextlib.contextmanager
        def by_finally() -> Iterator[None]:
            file = self.text()
            try:
                yield
            finally:
                file.close()

        for manager in by_with, by_finally:
            with self.subTest(manager.__name__), self.leaves(b"old"), manager():
                self.interrupt()

    def test_an_exit_method_that_handles_another_error(self) -> None:
        def close() -> None:
            try:
                raise OSError
            except OSError:
                file.close()

        file = self.text()
        with self.leaves(b"old"), Owner(close):
            self.interrupt()

    def test_a_block_that_fails_inside_a_handler(self) -> None:
        def report() -> None:
            with self.text():
                self.interrupt()

        with self.leaves(b"old"), Owner(report):
            raise KeyError

    def test_an_abandoned_generator(self) -> None:
        def rows() -> Iterator[None]:
            with self.text():
                yield

        next(rows())
        gc.collect()
        self.assertEqual(b"old", self.pool.get("a"))

    def test_async_with(self) -> None:
        @contextlib.asynccontextmanager
        async def by_generator() -> AsyncIterator[None]:
            file = self.text()
            try:
                yield
            finally:
                await asyncio.sleep(0)
                file.close()

        async def write(manager: Any, end: str) -> None:
            async with manager:
                if end == "error":
                    raise KeyError
                if end == "cancel":
                    asyncio.current_task().cancel()     # type: ignore[union-attr]
                    await asyncio.sleep(0)

        def by_stack() -> contextlib.AsyncExitStack:
            stack = contextlib.AsyncExitStack()
            stack.enter_context(self.text())
            return stack

        for make in (lambda: Owner(self.text().close)), by_generator, by_stack:
            self.pool.put("a", b"old")
            self.assertRaises(KeyError, asyncio.run, write(make(), "error"))
            self.assertRaises(asyncio.CancelledError, asyncio.run, write(make(), "cancel"))
            self.assertEqual(b"old", self.pool.get("a"))
            asyncio.run(write(make(), "success"))
            self.assertEqual(b"new", self.pool.get("a"))

    def test_a_block_in_a_task_that_asyncio_run_cancels(self) -> None:
        async def record() -> None:
            with self.text():
                await asyncio.Event().wait()

        with self.leaves(b"old"):
            self.interrupt_beside(record)

    def test_a_flush_does_not_hide_an_interrupted_write(self) -> None:
        with self.leaves(b"old"), contextlib.closing(self.raw()) as raw, gzip.open(raw, "wb", 0) as file:
            with mock.patch("zeph._writer.Upload.write", side_effect=self.error):
                file.write(bytes(1 << 20))

    def test_finalizers(self) -> None:
        class Careful(Owner):
            def __del__(self) -> None:
                self.close()

        Careful(self.text().close)
        io.TextIOWrapper(io.BufferedWriter(self.raw())).write("new")
        gc.collect()
        self.assertEqual(b"old", self.pool.get("a"))
        Careful(lambda: self.text().close())    # this file is opened by the finalizer
        gc.collect()
        self.assertEqual(b"new", self.pool.get("a"))


class DeliberateCloses(Case):
    def test_in_except(self) -> None:
        with self.leaves(b"new"):
            file = self.text()
            try:
                self.interrupt()
            except KeyboardInterrupt:
                file.close()
                raise

    def test_in_finally(self) -> None:
        with self.leaves(b"new"), self.text() as file:
            try:
                self.interrupt()
            finally:
                file.close()

    def test_in_a_task_that_asyncio_run_cancels(self) -> None:
        async def by_finally() -> None:
            file = self.text()
            try:
                await asyncio.Event().wait()
            finally:
                file.close()

        async def by_with() -> None:
            with self.text(), contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()

        for record in by_finally, by_with:
            with self.subTest(record.__name__), self.leaves(b"new"):
                self.interrupt_beside(record)

    def test_a_block_that_ends_normally_inside_a_handler(self) -> None:
        for is_open in False, True:
            with self.leaves(b"new"):
                file = self.text() if is_open else None
                try:
                    self.interrupt()
                finally:
                    with file or self.text():
                        pass

    def test_an_exit_method_writes_a_report(self) -> None:
        with self.leaves(b"new"), Owner(lambda: self.text().close()):
            self.interrupt()
        with self.leaves(b"new"), contextlib.ExitStack() as stack:
            stack.callback(lambda: self.text().close())
            stack.callback(self.interrupt)

    def test_an_exit_method_ends_the_file_s_own_block(self) -> None:
        def finish() -> None:
            with file:
                file.write(data)

        for mode, data in ("w", "new"), ("wb", b"new"):
            file = self.pool.open("a", mode)
            with self.leaves(b"new"), Owner(finish):
                self.interrupt()

    def test_an_error_that_is_suppressed_inside_the_block(self) -> None:
        @contextlib.contextmanager
        def by_generator() -> Iterator[None]:
            with self.text():
                try:
                    yield
                except KeyError:
                    pass

        def by_stack() -> contextlib.ExitStack:
            stack = contextlib.ExitStack()
            stack.enter_context(self.text())
            stack.enter_context(contextlib.suppress(KeyError))
            return stack

        for manager in by_generator, by_stack:
            self.pool.put("a", b"old")
            with manager():
                raise KeyError
            self.assertEqual(b"new", self.pool.get("a"), manager.__name__)


class UnknownBytecode(Case):
    def setUp(self) -> None:
        super().setUp()
        patch = mock.patch.object(_closing, "_EXIT_AFTER_EXCEPTION", None)
        patch.start()
        self.addCleanup(patch.stop)
        _closing._can_read_frames.cache_clear()
        self.addCleanup(_closing._can_read_frames.cache_clear)

    def test_a_doubtful_close_fails(self) -> None:
        with self.assertRaisesRegex(zeph.Failed, "demo/a: nothing was stored.*version of Python"), self.text():
            raise KeyError
        self.assertEqual(b"old", self.pool.get("a"))

    def test_other_closes_are_unaffected(self) -> None:
        self.text().close()
        self.assertEqual(b"new", self.pool.get("a"))
        with self.leaves(b"new"), Owner(lambda: self.text().close()):
            self.interrupt()
        with self.leaves(b"old"), self.pool.open("a", "w"):
            self.interrupt()
