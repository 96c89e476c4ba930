"""Completion: the result of an operation that runs in the background."""
from __future__ import annotations

import errno
import logging
import threading
from typing import Any, Callable

from zeph.rados._errors import MAX_ERRNO, Error, translated

Callback = Callable[..., Any]
Result = tuple[int, tuple[Any, ...]]    # the return value of an operation, and further arguments for its callbacks

# Errors that programs provoke on purpose, to test for an object, a version or a value.
_EXPECTED = (errno.ENOENT, errno.EEXIST, errno.ERANGE, errno.EOVERFLOW, errno.ECANCELED)


class Completion:
    """An operation that runs in the background."""

    ioctx: Any = None   #: the Ioctx that started it
    oncomplete: Callback | None = None
    onsafe: Callback | None = None

    def __init__(self, oncomplete: Callback | None, onsafe: Callback | None) -> None:
        for callback in (oncomplete, onsafe):
            if callback and not callable(callback):
                raise TypeError(f"a callback must be callable, not {type(callback).__name__}")
        self.oncomplete, self.onsafe = oncomplete, onsafe
        self._done, self._called, self._value = threading.Event(), threading.Event(), 0
        self._results: tuple[Any, ...] = ()

    def run(self, work: Callable[[], Result], failed: tuple[Any, ...]) -> None:
        """Executes the operation. If it fails, the callbacks get the arguments in failed."""
        try:
            with translated():
                self._value, self._results = work()
        except Error as error:
            self._value, self._results = -(error.errno or errno.EINVAL), failed
            if error.errno not in _EXPECTED and self._value > -MAX_ERRNO:
                # The number alone does not give the cause, and the program may never look at it.
                logging.getLogger("zeph").warning("zeph: an asynchronous operation failed: %s", error)
        except BaseException as error:
            self._value, self._results = -errno.EIO, failed
            _report(error)
        finally:
            self._done.set()

    def _call_back(self) -> None:
        for callback in filter(None, (self.oncomplete, self.onsafe)):
            try:
                callback(self, *self._results)
            except BaseException as error:
                _report(error)
        self._results = ()
        self._called.set()

    def is_complete(self) -> bool:
        """Reports whether the operation has completed."""
        return self._done.is_set()

    def wait_for_complete(self) -> None:
        """Waits until the operation has completed."""
        self._done.wait()

    def wait_for_complete_and_cb(self) -> None:
        """Waits until the operation has completed and its callbacks have returned."""
        self._called.wait()

    # A write completes only when it is on all disks, so it is complete and safe at the same time.
    is_safe, wait_for_safe, wait_for_safe_and_cb = is_complete, wait_for_complete, wait_for_complete_and_cb

    def get_return_value(self) -> int:
        """Returns the number of bytes read, 0 for a write, or a negative errno."""
        return self._value


def _report(error: BaseException) -> None:
    """Reports an exception that no caller can catch the way threading does: by default, as a traceback on stderr."""
    threading.excepthook(threading.ExceptHookArgs((type(error), error, error.__traceback__, threading.current_thread())))
