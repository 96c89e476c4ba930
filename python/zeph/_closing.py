"""Finds out from the call stack whether a file is being closed because its with block has failed.

A wrapper such as io.TextIOWrapper calls close at the end of its with block, and does not say whether the block has
failed. Neither does sys.exc_info, which also reports an exception while an except or finally clause closes the file on
purpose. But the interpreter has an instruction that calls __exit__ only after an exception, and while it runs, the
frame that has the with statement is stopped at it.

In doubt, the file is stored: a program that leaves a fragment has failed visibly, but one that loses a file succeeds.
"""
from __future__ import annotations

import contextlib
import dis
import sys
from types import FrameType

_EXIT_AFTER_EXCEPTION = dis.opmap.get("WITH_EXCEPT_START")
# In an async with statement, these instructions follow that one, and await the result of __aexit__.
_AWAITING = {dis.opmap.get(name) for name in (
    "CACHE", "EXTENDED_ARG", "GET_AWAITABLE", "LOAD_COMMON_CONSTANT", "LOAD_CONST", "PUSH_NULL", "RESUME", "SEND",
    "YIELD_FROM", "YIELD_VALUE")}
_INSTRUCTION = 2    # bytes
_EXIT_STACKS = contextlib.ExitStack.__exit__.__code__, contextlib.AsyncExitStack.__aexit__.__code__
# These packages close a half-written file from an except or finally clause, as to_excel and to_stata do.
_CLOSE_ON_ERROR = {"pandas", "pyarrow"}
# These pass a close on to the file below. An event loop instead runs unrelated callbacks while it shuts down.
_WRAPPERS = {*sys.stdlib_module_names, *_CLOSE_ON_ERROR, "fsspec", "zeph"} - {"asyncio"}


def is_failure(error: BaseException | None) -> bool:
    """Reports whether the exception that has ended a block, if any, shows that the block has failed."""
    status = error.code if isinstance(error, SystemExit) else getattr(error, "exit_code", 1)
    asks_for_success = status == 0 or isinstance(error, SystemExit) and status is None
    return error is not None and not asks_for_success and not isinstance(error, GeneratorExit)


def block_error() -> BaseException | None:
    """Returns the exception of the with block on whose behalf the caller runs, or None if that is not certain."""
    error = sys.exc_info()[1]
    callee = sys._getframe()
    while frame := callee.f_back:
        if (passed := _passed_error(frame)) is not None:
            return passed
        package = _package(frame)
        has_caught = error is not None and error.__traceback__ is not None and error.__traceback__.tb_frame is frame
        if _is_unwinding(frame) or has_caught and package in _CLOSE_ON_ERROR:
            return error
        if package not in _WRAPPERS or frame.f_code.co_name == "__del__":
            break
        if package == "contextlib":
            is_other_callback = frame.f_code.co_name == "_exit_wrapper" and callee.f_code.co_name != "close"
            if is_other_callback or frame.f_locals.get("suppressed_exc"):   # both are an ExitStack's
                break
        callee = frame
    return None


def is_for_pandas() -> bool:
    """Reports whether the caller runs on behalf of pandas, which leaves a file unclosed only if it has failed."""
    frame = sys._getframe().f_back
    while frame and (package := _package(frame)) in _WRAPPERS:
        if package == "pandas":
            return True
        frame = frame.f_back
    return False


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _passed_error(frame: FrameType) -> BaseException | None:
    """Returns the exception with which an ExitStack or fsspec's OpenFile is ending a block, if the frame is theirs.

    No with statement shows it if another member of the stack has raised it, or if a class has passed it on to __exit__.
    """
    is_open_file = (frame.f_globals.get("__name__"), frame.f_code.co_name) == ("fsspec.core", "__exit__")
    if not is_open_file and frame.f_code not in _EXIT_STACKS:
        return None
    variables = frame.f_locals
    if "exc" in variables:  # an ExitStack since Python 3.13
        candidates = [variables["exc"]]
    else:
        candidates = variables.get("args" if is_open_file else "exc_details", ())
    return next((one for one in candidates if isinstance(one, BaseException)), None)


def _is_unwinding(frame: FrameType) -> bool:
    """Reports whether a frame is calling __exit__ or __aexit__ because of an exception."""
    code, at = frame.f_code.co_code, frame.f_lasti
    while at > 0 and code[at] in _AWAITING:
        at -= _INSTRUCTION
    return at >= 0 and code[at] == _EXIT_AFTER_EXCEPTION
