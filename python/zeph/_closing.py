"""Finds out from the call stack why a file is being closed.

A wrapper such as io.TextIOWrapper calls close at the end of its with block, and does not say whether the block has
failed. Neither does sys.exc_info, which also reports an exception while an except or finally clause closes the file on
purpose. But the interpreter has an instruction that calls __exit__ only after an exception, and while it runs, the
frame that has the with statement is stopped at it.
"""
from __future__ import annotations

import contextlib
import dis
import enum
import functools
import inspect
import sys
from types import FrameType
from typing import Iterator


class Cause(enum.Enum):
    """Why a file is being closed."""

    REQUEST = enum.auto()       # the program has finished the file
    FAILURE = enum.auto()       # an exception has ended the block that was writing it
    FINALIZER = enum.auto()     # its wrapper is being garbage-collected
    UNKNOWN = enum.auto()       # an exception is being handled, and this interpreter does not show how


_EXIT_AFTER_EXCEPTION = dis.opmap.get("WITH_EXCEPT_START")
# In an async with statement, these instructions follow that one, and await the result of __aexit__.
_AWAITING = {dis.opmap[name] for name in dis.opmap.keys() & {
    "CACHE", "EXTENDED_ARG", "GET_AWAITABLE", "LOAD_COMMON_CONSTANT", "LOAD_CONST", "PUSH_NULL", "RESUME", "SEND",
    "YIELD_FROM", "YIELD_VALUE"}}
_INSTRUCTION = 2    # bytes
_EXIT_STACKS = contextlib.ExitStack.__exit__.__code__, contextlib.AsyncExitStack.__aexit__.__code__
# These packages close a half-written file from an except or finally clause, as to_excel and to_stata do.
_CLOSE_ON_ERROR = {"pandas", "pyarrow"}


class Opening:
    """The moment at which a file is opened. Failures that are already in progress then do not concern the file, so an
    __exit__ method can write an error report."""

    def __init__(self) -> None:
        self._frames = [frame for frame, _ in _causes()]
        self._error = None if _can_read_frames() else sys.exc_info()[1]

    def cause_of_close(self) -> Cause:
        """Returns why the caller is running, which is on behalf of a close."""
        error = sys.exc_info()[1]
        if error is not None and error is not self._error and not _can_read_frames():
            return Cause.UNKNOWN
        return next((cause for frame, cause in _causes() if frame not in self._frames), Cause.REQUEST)


def is_upload_of_failed_block() -> bool:
    """Reports whether one of fsspec's caches is uploading a file because its with block has failed.

    simplecache:: and filecache:: collect the data in a local file, and open the object only when that is closed.
    """
    frame: FrameType | None = sys._getframe(1)
    is_cached = False
    while frame and not _is_unwinding(frame):
        if _package(frame) not in {"contextlib", "fsspec", "zeph", *_CLOSE_ON_ERROR}:
            return False    # the program's own code has asked for this upload
        if _is_callback(frame) and frame.f_code.co_name != "close":
            return False    # likewise, through ExitStack.callback
        is_cached |= frame.f_globals["__name__"] == "fsspec.implementations.cached"
        frame = frame.f_back
    return is_cached and frame is not None


def _is_callback(frame: FrameType) -> bool:
    """Reports whether a frame runs a function that was passed to ExitStack.callback."""
    caller = frame.f_back
    return caller is not None and _package(caller) == "contextlib" and caller.f_code.co_name == "_exit_wrapper"


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _causes() -> Iterator[tuple[FrameType, Cause]]:
    """Yields the frames that explain a close, from the innermost to the outermost."""
    error = sys.exc_info()[1]
    caught = error.__traceback__ if error is not None else None     # starts at the last frame that has caught it
    callee = sys._getframe(1)
    frame: FrameType | None = callee
    while frame:
        if _is_unwinding(frame):
            if not _is_ending_tasks(callee):
                yield frame, Cause.FAILURE
        elif frame.f_code.co_name == "__del__":
            yield frame, Cause.FINALIZER
        elif frame.f_code in _EXIT_STACKS:
            # One callback can raise or suppress an exception for the others, which the with statement does not see.
            if frame.f_locals.get("pending_raise"):
                yield frame, Cause.FAILURE
            elif frame.f_locals.get("suppressed_exc"):
                yield frame, Cause.REQUEST
        elif caught and caught.tb_frame is frame:
            if _package(frame) in _CLOSE_ON_ERROR:
                yield frame, Cause.FAILURE
            elif (frame.f_lineno or 0) < (caught.tb_lineno or 0):
                # Handlers come after the line that has failed, so this frame is back at a with statement that ends
                # normally. It is a generator under contextlib.contextmanager, and has suppressed its caller's error.
                yield frame, Cause.REQUEST
        callee, frame = frame, frame.f_back


def _is_ending_tasks(exit_method: FrameType) -> bool:
    """Reports whether an __exit__ method is that of asyncio's Runner, which asyncio.run uses.

    It cancels the remaining tasks and runs them to their end. Their own frames show why they close a file.
    """
    return exit_method.f_globals.get("__name__") == "asyncio.runners"


def _is_unwinding(frame: FrameType) -> bool:
    """Reports whether a frame is calling __exit__ or __aexit__ because of an exception."""
    code, at = frame.f_code.co_code, frame.f_lasti
    if not 0 <= at < len(code):
        return False
    if frame.f_code.co_flags & (inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR):
        while at > 0 and code[at] in _AWAITING:
            at -= _INSTRUCTION
    return code[at] == _EXIT_AFTER_EXCEPTION


@functools.cache
def _can_read_frames() -> bool:
    """Tries _is_unwinding on this interpreter, because bytecode may change with any version of Python."""
    seen = []

    class Probe:
        def __enter__(self) -> None:
            pass

        async def __aenter__(self) -> None:
            pass

        def __exit__(self, *_: object) -> bool:
            seen.append(_is_unwinding(sys._getframe(1)))
            return True

        async def __aexit__(self, *_: object) -> bool:
            seen.append(_is_unwinding(sys._getframe(1)))
            return True

    async def probe() -> None:
        with Probe():
            raise ValueError
        async with Probe():
            raise ValueError
        try:
            raise ValueError
        except ValueError:
            with Probe():
                pass
            async with Probe():
                pass

    with contextlib.suppress(StopIteration):
        probe().send(None)
    return seen == [True, True, False, False]
