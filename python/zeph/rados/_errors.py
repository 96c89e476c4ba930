"""The exceptions of Ceph's rados module. As in Ceph, some shadow built-in names."""
from __future__ import annotations

import errno as _errno
from contextlib import contextmanager
from typing import Any, Callable, Iterator, Mapping, NoReturn

from zeph import errors


class Error(Exception):
    """Base class of this module's errors."""

    def __init__(self, message: str, errno: int | None = None) -> None:
        super().__init__(message)
        self.errno = errno

    def __str__(self) -> str:
        text = super().__str__()
        return text if self.errno is None else f"[errno {self.errno}] {text}"

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.args[0], self.errno)


class InvalidArgumentError(Error):
    """An argument is invalid."""


class RadosStateError(Error):
    """The cluster is not connected, or was shut down."""


class IoctxStateError(Error):
    """The Ioctx was closed."""


class ObjectStateError(Error):
    """The object was removed."""


class LogicError(Error):
    """A reply was not as expected."""


class InProgress(Error):
    """The operation has not completed."""


class IsConnected(Error):
    """The cluster is already connected."""


class OSError(Error):
    """A request failed."""


class InterruptedOrTimeoutError(OSError):
    """The operation was interrupted."""


class PermissionError(OSError):
    """The operation is not permitted."""


class PermissionDeniedError(OSError):
    """The key does not permit the request."""


class ObjectNotFound(OSError):
    """There is no such object or pool."""


class NoData(OSError):
    """There is no such attribute."""


class ObjectExists(OSError):
    """The object or pool exists."""


class ObjectBusy(OSError):
    """The object is locked."""


class IOError(OSError):
    """The object is corrupt."""


class NoSpace(OSError):
    """The pool or the cluster is full."""


class TimedOut(OSError):
    """The timeout expired. A write may have happened."""


# Maps Zeph's error classes to an exception and errno. The first matching class applies.
_TRANSLATED: list[tuple[type[errors.Error], type[Error], int]] = [
    (errors.NotFound, ObjectNotFound, _errno.ENOENT),
    (errors.Exists, ObjectExists, _errno.EEXIST),
    (errors.Mismatch, OSError, _errno.ERANGE),
    (errors.Full, NoSpace, _errno.ENOSPC),
    (errors.NoAccess, PermissionDeniedError, _errno.EACCES),
    (errors.Damaged, IOError, _errno.EIO),
    (errors.TooLarge, OSError, _errno.EFBIG),
    (errors.Striped, OSError, _errno.EOPNOTSUPP),
    (errors.BadName, InvalidArgumentError, _errno.EINVAL),
    (errors.Denied, PermissionError, _errno.EPERM),
    (errors.Failed, InvalidArgumentError, _errno.EINVAL),
    (errors.Error, TimedOut, _errno.ETIMEDOUT),  # TryAgain and Unknown
]


def translate(error: errors.Error) -> Error:
    """Translates a Zeph error to this module's exception."""
    for kind, translated, number in _TRANSLATED:
        if isinstance(error, kind):
            return translated(str(error), number)
    raise AssertionError(error)


@contextmanager
def translated() -> Iterator[None]:
    """Translates Zeph's errors to this module's exceptions."""
    try:
        yield
    except errors.Error as error:
        raise translate(error) from error


def unsupported(what: str) -> OSError:
    """Returns the error for something that Ceph does and Zeph cannot."""
    return OSError(what, _errno.EOPNOTSUPP)


def invalid(what: str) -> InvalidArgumentError:
    """Returns the error for an invalid argument."""
    return InvalidArgumentError(what, _errno.EINVAL)


def refusal(kind: str, name: str, missing: Mapping[str, str]) -> Callable[..., NoReturn]:
    """Returns a stub that raises an error, for a Ceph function that Zeph cannot offer. missing gives the reason."""
    if name not in missing:
        raise AttributeError(f"'{kind}' object has no attribute '{name}'")

    def refuse(*_: Any, **__: Any) -> NoReturn:
        raise unsupported(f"{name}: Zeph has no {missing[name]}")

    return refuse
