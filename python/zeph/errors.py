"""Zeph's errors, classified by what the caller should do about them.

    try:
        pool.append("log", line)
    except zeph.Unknown:    # the write may have happened: check before you retry
        ...
    except zeph.TryAgain:   # nothing happened, and the same call may succeed later
        ...
    except zeph.Failed:     # nothing happened, and the same call would fail again
        ...

Calls retry automatically when an OSD fails or comes back, so TryAgain means that the timeout has expired.
"""
from __future__ import annotations

import errno
import os
from typing import Any, TypeVar

_E = TypeVar("_E", bound="_FileError")


class Error(Exception):
    """Base class of Zeph's errors. Every error is also a Failed, a TryAgain or an Unknown."""

    code: int = 0  #: the wire error code (docs/reference/wire.md); 0 if the error comes from this library
    step: int = -1  #: index of the step that failed because of the object's state; -1 if none did


class Failed(Error):
    """Nothing happened, and the same call would fail again."""


class TryAgain(Error):
    """Nothing happened, and never will. The same call may succeed later."""


class Unknown(Error):
    """A write may have happened, or may still happen. Reads never raise this error."""


class _FileError(OSError):
    """An OSError with a fixed errno. Its args and text are those of a plain Exception, as for Zeph's other errors."""

    _ERRNO: int

    def __new__(cls: type[_E], *args: Any, **keywords: Any) -> _E:
        self = super().__new__(cls)
        self.args, self.errno, self.strerror = args, cls._ERRNO, os.strerror(cls._ERRNO)
        return self

    def __init__(self, *args: object) -> None:
        self.args = args

    def __str__(self) -> str:
        return Exception.__str__(self)


class NotFound(Failed, _FileError, FileNotFoundError):
    """There is no such object, attribute, omap key, or pool."""

    _ERRNO = errno.ENOENT


class NoPool(NotFound):
    """The pool was removed, or never existed."""


class NoSnapshot(Failed):
    """The snapshot was removed, or never existed."""


class Exists(Failed, _FileError, FileExistsError):
    """The object or pool exists."""

    _ERRNO = errno.EEXIST


class Mismatch(Failed):
    """The object does not have the expected version or attribute."""


class Full(Failed):
    """The pool or the cluster is full."""


class TooLarge(Failed):
    """An unstriped object or a request would exceed the size limit."""


class Denied(Failed):
    """The request is invalid, or would do harm."""


class NoAccess(Failed):
    """The client's key does not permit the request, or the cluster requires authentication."""


class Damaged(Failed):
    """The object's data is corrupt, or part of it is missing."""

    names: tuple[str, ...] = ()  #: after a listing: the objects skipped because their records are corrupt
    # Only OSDs of release 0.9 set these two.
    replaceable: bool = False  #: the object is lost for certain, and accepts a write that replaces all of its data
    omap_lost: bool = False  #: such a write also has to clear the omap, which is unreadable


class Striped(Failed):
    """The operation does not work on a striped object."""


class Changed(TryAgain):
    """Another client changed the object while it was being read."""


class BadName(Failed, ValueError):
    """The name of an object, namespace or attribute is invalid."""


class NewCluster(Error):
    """A new cluster has replaced the one that was connected to. All later calls fail too, so connect again.

    It is also an Unknown if the old cluster may have executed the call, and otherwise a Failed.
    """


class _NewClusterFailed(NewCluster, Failed):
    """The call had no effect on either cluster."""


class _NewClusterUnknown(NewCluster, Unknown):
    """The call may have had an effect on the old cluster."""


class Closed(Failed):
    """The connection was closed by this program."""


# The class for each code, as in pkg/wire/errors.go. Other codes are Unknown, because a newer daemon may send them.
_CLASSES: dict[int, type[Error]] = {
    **dict.fromkeys((1, 2, 3, 4, 5, 6, 8, 9, 11, 13, 18, 33, 34), Failed),
    7: TooLarge, 19: NotFound, 20: Exists, 21: Mismatch, 25: NoPool, 26: Full, 29: Denied, 32: Damaged, 35: NoAccess,
    37: NoSnapshot,
    **dict.fromkeys((14, 15, 22, 27, 28, 30, 36), TryAgain),
}


# What a code means as the result of a step, which has no text of its own.
_RESULTS = {7: "it would be too large", 19: "not found", 20: "the object exists", 21: "the condition does not hold", 26: "no space"}


def unknown_after(cause: Error, text: str) -> Unknown:
    """Returns the error for a call that may have had an effect before cause ended it."""
    return _NewClusterUnknown(text) if isinstance(cause, NewCluster) else Unknown(text)


def without_effect(cause: Error, text: str) -> Error:
    """Returns the error for a call that had no visible effect, although cause may be an Unknown."""
    return _NewClusterFailed(text) if isinstance(cause, NewCluster) else TryAgain(text)


def of_code(code: int, text: str, step: int = -1) -> Error:
    """Returns the error for a wire error code. If a step failed, text describes that step."""
    if step >= 0:
        text = f"{_RESULTS.get(code, f'error {code}')} ({text})"
    error = _CLASSES.get(code, Unknown)(text)
    error.code, error.step = code, step
    return error
