"""Runs jobs in threads, also while the program is exiting.

ThreadPoolExecutor rejects jobs once the main thread has returned, and Python 3.12 starts no thread in an atexit
function. These classes accept jobs at any time, and run them in the caller's thread if they cannot start another.
"""
from __future__ import annotations

import collections
import contextlib
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, wait
from contextvars import ContextVar
from typing import Any, Optional, TypeVar

from zeph import _green

A = TypeVar("A")
T = TypeVar("T")

_is_interrupted: ContextVar[Optional[Callable[[], bool]]] = ContextVar("zeph_is_interrupted", default=None)


@contextlib.contextmanager
def interrupted_when(condition: Optional[Callable[[], bool]]) -> Iterator[None]:
    """Passes Ctrl-C on to the code in the block, because Python raises it only in the main thread."""
    token = _is_interrupted.set(condition)
    try:
        yield
    finally:
        _is_interrupted.reset(token)


def check_interrupt() -> None:
    """Raises KeyboardInterrupt if the condition of interrupted_when holds. It does so once, so that cleanups can run."""
    condition = _is_interrupted.get()
    if condition and condition():
        _is_interrupted.set(None)
        raise KeyboardInterrupt


class Workers:
    """Runs jobs in order of arrival, in threads that exist only while there is work."""

    def __init__(self, most: int, name: str, daemon: bool) -> None:
        """Unless daemon is set, the interpreter waits for the jobs before it exits."""
        self._most, self._name, self._daemon = most, name, daemon
        self._green = _green.patched_by("threading")
        self._lock = threading.Lock()   # guards the fields below
        self._jobs: collections.deque[Callable[[], None]] = collections.deque()
        self._threads: set[threading.Thread] = set()

    def submit(self, job: Callable[[], None]) -> None:
        """Queues a job. The caller must then release its locks and call run_stranded."""
        may_start = self._green == _green.patched_by("threading")   # a greenlet would deadlock on an unpatched lock
        with self._lock:
            if may_start and len(self._threads) < self._most:
                thread = threading.Thread(target=self._run, name=self._name, daemon=self._daemon)
                with contextlib.suppress(RuntimeError):
                    thread.start()
                    self._threads.add(thread)
            self._jobs.append(job)

    def run_stranded(self) -> None:
        """Runs the queued jobs in the caller's thread, if no other thread will.

        A job may wait for one that it has submitted, so jobs nest, unless they have to run one at a time.
        """
        caller = threading.current_thread()
        with self._lock:
            may_nest = self._most > 1 and self._threads == {caller}
            is_served = bool(self._threads) and not may_nest
            if is_served or not self._jobs:
                return
            self._threads.add(caller)
        try:
            self._run()
        except BaseException:   # such as KeyboardInterrupt
            with self._lock:
                self._threads.discard(caller)
            raise

    def is_current(self) -> bool:
        """Reports whether the caller is one of the jobs."""
        return threading.current_thread() in self._threads

    def _run(self) -> None:
        thread = threading.current_thread()     # a monkey patch changes what this returns
        while True:
            with self._lock:
                if not self._jobs:
                    self._threads.discard(thread)
                    return
                job = self._jobs.popleft()
            job()


class Team:
    """Runs the parts of one operation concurrently. Only one thread at a time may use it."""

    def __init__(self, size: int) -> None:
        self._size, self._workers = size, Workers(size, "zeph-worker", daemon=True)
        self._pending: list[Future[Any]] = []

    def submit(self, function: Callable[..., T], *args: Any) -> Future[T]:
        """Starts a call, or queues it if all threads are busy."""
        future: Future[T] = Future()
        is_interrupted = _is_interrupted.get()

        def job() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    with interrupted_when(is_interrupted):
                        future.set_result(function(*args))
                except BaseException as error:
                    future.set_exception(error)

        self._pending = [*(other for other in self._pending if not other.done()), future]
        self._workers.submit(job)
        self._workers.run_stranded()
        return future

    def map(self, function: Callable[[A], T], items: Iterable[A]) -> Iterator[T]:
        """Yields the function's result for each item, in order. It works ahead by at most the team's size."""
        running: collections.deque[Future[T]] = collections.deque()
        try:
            for item in items:
                running.append(self.submit(function, item))
                if running[-1].done() and running[-1].exception():
                    break
                if len(running) == self._size:
                    yield running.popleft().result()
            while running:
                yield running.popleft().result()
        finally:
            self.stop()

    def stop(self) -> None:
        """Cancels the queued calls, and waits for those that are running."""
        if not sys.is_finalizing():     # by then, the threads are frozen
            wait([future for future in self._pending if not future.cancel()])
            self._pending = []
