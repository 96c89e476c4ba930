"""Lets a file do its last work when it is garbage-collected, or when the program exits.

A finalizer can run on any thread, between any two instructions. If it has interrupted the client, as on the network's
thread, then waiting for a request would be a deadlock. So its work runs in another thread, which it waits for only if
that is safe, and only for a while. The program does not exit before that work is done.
"""
from __future__ import annotations

import _thread
import atexit
import collections
import contextlib
import gc
import itertools
import os
import sys
import threading
from types import FrameType
from typing import Callable, Iterator

from zeph._closing import is_failure

# All requests pass through these modules, which call no code of the program.
_CLIENT = {"zeph._connection", "zeph._monitors", "zeph._network"}
_GRACE = 1.0    # seconds for which a signal handler may hold up the client


def _frames(innermost: FrameType | None = None) -> Iterator[FrameType]:
    frame: FrameType | None = innermost or sys._getframe(1)
    while frame:
        yield frame
        frame = frame.f_back


def is_in_finalizer() -> bool:
    """Reports whether the caller runs on behalf of a __del__ method, or of after_collection."""
    return any(frame.f_code.co_name in ("__del__", _end_collection.__name__) for frame in _frames())


def interrupts_client() -> bool:
    """Reports whether a finalizer or a signal handler has interrupted the client, so that the caller must not use it."""
    return any(frame.f_globals.get("__name__") in _CLIENT for frame in _frames())


class _Job:
    """Work that runs once, in the first thread that gets to it."""

    def __init__(self, work: Callable[[], None]) -> None:
        self._work, self._turn = work, threading.Lock()
        self.process, self.done = os.getpid(), threading.Event()

    def run(self) -> None:
        with self._turn:
            if not self.done.is_set():
                try:
                    self._work()
                finally:
                    _unfinished.discard(self)
                    self.done.set()


_unfinished: set[_Job] = set()


def run_apart(work: Callable[[], None], patience: float) -> None:
    """Runs work in another thread, and if that is safe, waits up to patience seconds for it."""
    job, is_interrupting = _Job(work), interrupts_client()
    _unfinished.add(job)
    try:
        _thread.start_new_thread(job.run, ())   # Thread.start takes locks that the interrupted code may hold
    except RuntimeError:
        if not is_interrupting:
            job.run()
        return
    if is_interrupting and is_in_finalizer():
        return
    with contextlib.suppress(AssertionError, RuntimeError):     # the event loop of gevent or eventlet cannot wait
        job.done.wait(_GRACE if is_interrupting else patience)


_postponed: collections.deque[Callable[[], None]] = collections.deque()


def after_collection(work: Callable[[], None]) -> None:
    """Calls work once the running collection has finalized all its objects, which it does in no useful order."""
    _postponed.append(work)
    if _end_collection not in gc.callbacks:
        gc.callbacks.append(_end_collection)


def _end_collection(*_: object) -> None:
    gc.callbacks.remove(_end_collection)    # a permanent callback would swallow any Ctrl-C that arrives in it
    while _postponed:
        _postponed.popleft()()


class _LastAtExit:
    """Runs after all atexit functions, which may still close files, because atexit then releases their arguments."""

    def __init__(self, work: Callable[[bool], None]) -> None:
        self._work, self._process, self._has_run = work, os.getpid(), False
        self._child = _child_frame()
        if self._child and not _is_spawned(self._child):
            # A forked child ends with os._exit, and before Python 3.13 it skips the atexit functions.
            from multiprocessing.util import Finalize
            Finalize(None, self._run_after_threads, exitpriority=-sys.maxsize)

    def _run_after_threads(self) -> None:
        if threading.main_thread().is_alive():  # multiprocessing is about to do this, but the threads may still write
            threading._shutdown()   # type: ignore[attr-defined]
        self._run()

    def _has_failed(self) -> bool:
        if self._child:     # it catches all exceptions, and sets the variable once it has handled them
            return bool(self._child.f_locals.get("exitcode", is_failure(sys.exc_info()[1])))
        is_interactive = hasattr(sys, "ps1")
        return hasattr(sys, "last_value") and not is_interactive

    def _run(self) -> None:
        if self._process != os.getpid() or self._has_run:
            return
        self._has_run = True
        try:
            self._work(self._has_failed())
        finally:
            for job in list(_unfinished):
                if job.process == self._process:
                    job.run()

    def __del__(self) -> None:
        self._run()


def _child_frame() -> FrameType | None:
    """Returns the frame from which multiprocessing runs this process, if it is one of its children."""
    # A local variable that held this function's own frame would be a cycle, and keep its callers' variables alive.
    return next((frame for innermost in sys._current_frames().values() for frame in _frames(innermost)
                 if (frame.f_globals.get("__name__"), frame.f_code.co_name) == ("multiprocessing.process", "_bootstrap")), None)


def _is_spawned(child: FrameType) -> bool:
    """Reports whether a child is a new interpreter. Only the nearest callers count, because a fork inherits the others."""
    return any(frame.f_code.co_name == "spawn_main" for frame in itertools.islice(_frames(child), 3))


_registered: set[int] = set()   # process ids


def at_exit(work: Callable[[bool], None]) -> None:
    """Calls work when this process exits, with whether an exception has ended it. Only the first call counts."""
    if os.getpid() not in _registered:
        _registered.add(os.getpid())
        atexit.register(id, _LastAtExit(work))
