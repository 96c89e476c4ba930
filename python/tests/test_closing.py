"""Which ways of closing a file replace its object. This depends on bytecode, so run it with every version of Python."""
from __future__ import annotations

import asyncio
import codecs
import contextlib
import gc
import gzip
import io
import logging
import sys
import threading
import unittest
import weakref
import zipfile
from typing import Any, AsyncIterator, Callable, Iterator
from unittest import mock

import zeph
from tests.fake import FakeConnection
from zeph import _closing, _finalizers
from zeph._record import PIECE


class Owner:
    """Closes a file at the end of its block, as the classes of many libraries do."""

    def __init__(self, close: Callable[[], object]) -> None:
        self.close = close

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        self.close()


class Careful(Owner):
    def __del__(self) -> None:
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
        file: Any = self.pool.open("a", "wb")
        file._patience = 60     # a finalizer would wait only for the pool's short timeout
        return file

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
            self.interrupt()

    def test_another_member_of_an_exit_stack_fails(self) -> None:
        with self.leaves(b"old"), contextlib.ExitStack() as stack:
            stack.enter_context(self.text())
            stack.enter_context(Owner(self.interrupt))

    def test_a_class_passes_the_error_on_to_an_exit_stack(self) -> None:
        stack = contextlib.ExitStack()

        class Resources(Owner):
            def __exit__(self, *ending: Any) -> None:
                stack.__exit__(*ending)

        with self.leaves(b"old"), Resources(list):
            stack.enter_context(self.text())
            self.interrupt()

    def test_context_manager_from_a_generator(self) -> None:
        @contextlib.contextmanager
        def by_with() -> Iterator[None]:
            with self.text():
                yield

        with self.leaves(b"old"), by_with():
            self.interrupt()

    def test_an_exit_with_an_error(self) -> None:
        for status in 1, "message", "":
            with self.assertRaises(SystemExit), self.text():
                sys.exit(status)
            self.assertEqual(b"old", self.pool.get("a"))

    def test_a_block_that_fails_inside_a_handler(self) -> None:
        def report() -> None:
            with self.text():
                self.interrupt()

        with self.leaves(b"old"), Owner(report):
            raise KeyError

    def test_async_with(self) -> None:
        @contextlib.asynccontextmanager
        async def by_generator() -> AsyncIterator[None]:
            with self.text():
                yield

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

        for make in by_generator, by_stack:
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
            with mock.patch("zeph._upload.Upload.write", side_effect=self.error):
                file.write(bytes(1 << 20))


class DeliberateCloses(Case):
    def test_a_context_manager_of_the_program(self) -> None:
        """It may have handled the error, or keep a log of it."""
        @contextlib.contextmanager
        def by_finally() -> Iterator[None]:
            file = self.text()
            try:
                yield
            finally:
                file.close()

        for make in by_finally, lambda: Owner(self.text().close):
            with self.leaves(b"new"), make():
                self.interrupt()

    def test_a_framework_that_closes_its_resources(self) -> None:
        resources = contextlib.ExitStack()
        with self.leaves(b"new"), Owner(resources.close):
            resources.enter_context(self.text())
            self.interrupt()

    def test_an_exception_that_asks_for_exit_status_zero(self) -> None:
        class Done(Exception):
            exit_code = 0

        for error in SystemExit(), SystemExit(0), Done():
            for opener, data in (self.text, ""), (self.raw, b"new"), (lambda: self.pool.open("a", "w"), "new"):
                self.pool.put("a", b"old")
                with self.assertRaises(type(error)), opener() as file:
                    file.write(data)
                    raise error
                self.assertEqual(b"new", self.pool.get("a"))

    def test_a_generator_that_is_closed(self) -> None:
        def rows() -> Iterator[None]:
            with self.text():
                yield

        first = rows()
        next(first)
        first.close()
        self.assertEqual(b"new", self.pool.get("a"))
        abandoned = rows()
        next(abandoned)
        self.pool.put("a", b"retry")
        del abandoned
        self.assertEqual(b"retry", self.pool.get("a"))

    def test_a_callback_of_an_event_loop_that_shuts_down(self) -> None:
        async def record() -> None:
            file = self.text()
            try:
                await asyncio.Event().wait()
            finally:
                asyncio.get_running_loop().call_soon(file.close)
                await asyncio.sleep(0)

        with self.leaves(b"new"):
            self.interrupt_beside(record)

    def test_in_a_finalizer(self) -> None:
        Careful(self.text().close)
        self.assertEqual(b"new", self.pool.get("a"))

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
    def test_only_the_file_s_own_block_discards(self) -> None:
        with mock.patch.object(_closing, "_EXIT_AFTER_EXCEPTION", None):
            with self.leaves(b"new"), self.text():
                self.interrupt()
            with self.leaves(b"old"), self.pool.open("a", "w"):
                self.interrupt()


class Unclosed(Case):
    """Files that follow fsspec's convention. fsspec_suite.py has those that are open at a fork or at the exit."""

    SIZES = 3, 2 * PIECE + 1

    def unclosed(self, data: bytes = b"") -> Any:
        file = self.raw()
        file._stores_unclosed = True
        file.write(data)
        return file

    def holds(self, content: bytes) -> None:
        """Checks the object, and that no other chunks or notes are left."""
        self.assertTrue(content == self.pool.get("a"))
        self.assertEqual(1 + (len(content) // PIECE + 1 if len(content) > PIECE else 0), len(self.osds.objects))
        self.assertEqual({}, self.pool._record("a").notes)

    def test_it_is_stored(self) -> None:
        for size in self.SIZES:
            for old in None, b"old", bytes(PIECE + 1):
                self.pool.remove("a") if old is None else self.pool.put("a", old)
                self.unclosed(b"x" * size)
                self.holds(b"x" * size)

    def test_a_failed_block_of_a_wrapper_that_does_not_close_it(self) -> None:
        with contextlib.suppress(KeyError), gzip.open(self.unclosed(), "wt") as file:
            file.write("half")
            raise KeyError
        del file
        gc.collect()
        self.holds(b"old")

    def test_an_archive_that_goes_on_after_a_failed_member(self) -> None:
        with zipfile.ZipFile(self.unclosed(), "w") as archive:
            archive.writestr("first", "data")
            with contextlib.suppress(KeyError), archive.open("second", "w"):
                raise KeyError
        del archive
        gc.collect()
        self.assertEqual(b"data", zipfile.ZipFile(io.BytesIO(self.pool.get("a"))).read("first"))

    def test_a_wrapper_in_a_cycle_flushes_first(self) -> None:
        file: Any = io.TextIOWrapper(self.unclosed())
        file.write("new")
        file.cycle, callbacks = file, list(gc.callbacks)
        del file
        gc.collect()
        self.holds(b"new")
        self.assertEqual(callbacks, gc.callbacks)

    def test_it_does_not_undo_a_change(self) -> None:
        for size in self.SIZES:
            for exists in False, True:
                for is_early in False, True:    # before the first chunk is sent
                    with self.subTest(size=size, exists=exists, is_early=is_early):
                        self.pool.put("a", b"same") if exists else self.pool.remove("a")
                        file = self.unclosed(b"" if is_early else bytes(size))
                        self.pool.put("a", b"same")
                        file.write(bytes(size))
                        with self.assertLogs("zeph", "ERROR") as logs:
                            del file
                        self.assertIn("'a' was not stored, because the object changed", logs.output[0])
                        self.holds(b"same")

    def test_it_does_not_restore_a_removed_object(self) -> None:
        for size in self.SIZES:
            self.pool.put("a", b"old")
            file = self.unclosed(bytes(size))
            self.pool.remove("a")
            del file
            self.assertEqual({}, self.osds.objects)

    def test_it_leaves_the_object_to_an_open_retry(self) -> None:
        for size in self.SIZES:
            attempt, retry = self.unclosed(bytes(size)), self.unclosed(b"retry")
            del attempt, retry
            self.holds(b"retry")

    def test_a_finalizer_does_not_wait_inside_the_client(self) -> None:
        """The writes cannot complete until the finalizer has returned, as on the network's thread."""
        returned = threading.Event()
        data = b"x" * (PIECE + 1)

        def finish(file: Any) -> None:
            file.write(data)
            file.close()

        def by_owner() -> Any:
            file = self.unclosed()
            return Careful(lambda: finish(file))

        def by_weak_reference() -> Any:
            owner = Owner(list)
            weakref.finalize(owner, finish, self.unclosed())
            return owner

        def in_a_cycle() -> Any:
            file = self.unclosed(data)
            file.cycle = file
            return file

        for make in (lambda: self.unclosed(data)), in_a_cycle, by_owner, by_weak_reference:
            self.osds.before_write = lambda *_: None
            self.pool.put("a", b"old")
            garbage = [make()]
            returned.clear()
            self.osds.before_write = lambda *_: self.assertTrue(returned.wait(60))
            with mock.patch.object(_finalizers, "_GRACE", 0 if make is by_weak_reference else 600):
                exec("garbage.clear(); gc.collect()", {"__name__": "zeph._network", "garbage": garbage, "gc": gc})
            jobs = list(_finalizers._unfinished)
            returned.set()
            self.assertEqual([True], [job.done.wait(60) for job in jobs])
            self.holds(data)

    def test_without_threads(self) -> None:
        with mock.patch("_thread.start_new_thread", side_effect=RuntimeError):
            self.unclosed(b"new")
        self.holds(b"new")

    def test_pool_open_still_discards(self) -> None:
        self.raw().write(b"new")
        file = self.raw()
        file.write(b"new")
        file.flush()
        file._settle_at_exit(has_failed=False)
        file.abort()
        self.holds(b"old")
