"""The exceptions of Ceph's rados module. As in Ceph, some shadow built-in names."""
from __future__ import annotations

import errno as _errno
from contextlib import contextmanager
from typing import Any, Callable, Iterator, Mapping, NoReturn, TypeVar

from zeph import errors
from zeph._wire import Code

MAX_ERRNO = 4095    # higher numbers report the offset of a mismatch

C = TypeVar("C", bound=type)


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


class ExtendMismatch(Error):
    """The object's data differs from what cmpext expected, first at this offset into the compared range."""

    def __init__(self, message: str, errno: int | None, offset: int) -> None:
        super().__init__(message, errno)
        self.offset = offset

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.args[0], self.errno, self.offset)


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


class NotConnected(OSError):
    """A watch has lapsed."""


class ConnectionShutdown(OSError):
    """The client was blocklisted. Zeph never raises this."""


class TimedOut(OSError):
    """The timeout expired. A write may have happened."""


# Maps Zeph's error classes to an exception and errno. The first matching class applies.
_TRANSLATED: list[tuple[type[errors.Error], type[Error], int]] = [
    (errors.NotFound, ObjectNotFound, _errno.ENOENT),
    (errors.NoSnapshot, ObjectNotFound, _errno.ENOENT),
    (errors.Exists, ObjectExists, _errno.EEXIST),
    (errors.Mismatch, OSError, _errno.ERANGE),
    (errors.Full, NoSpace, _errno.ENOSPC),
    (errors.NoAccess, PermissionDeniedError, _errno.EACCES),
    (errors.Damaged, IOError, _errno.EIO),
    (errors.TooLarge, OSError, _errno.EFBIG),
    (errors.Striped, OSError, _errno.EOPNOTSUPP),
    (errors.BadName, InvalidArgumentError, _errno.EINVAL),
    (errors.Denied, PermissionError, _errno.EPERM),
    (errors.NewCluster, OSError, _errno.ESTALE),
    (errors.Failed, InvalidArgumentError, _errno.EINVAL),
    (errors.Error, TimedOut, _errno.ETIMEDOUT),  # TryAgain and Unknown
]


def translate(error: errors.Error) -> Error:
    """Translates a Zeph error to this module's exception."""
    if error.code in (Code.UNKNOWN_STEP, Code.UNKNOWN_TYPE):
        return unsupported(f"{error} (this call needs the current release on all OSDs that store the object)")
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
    return OSError(f"unsupported: {what}", _errno.EOPNOTSUPP)


def invalid(what: str) -> InvalidArgumentError:
    """Returns the error for an invalid argument."""
    return InvalidArgumentError(what, _errno.EINVAL)


def stub(name: str, missing: str) -> Callable[..., NoReturn]:
    """Returns a function that raises an error, in place of one that needs something that Zeph does not have."""
    def refuse(*_: Any, **__: Any) -> NoReturn:
        raise unsupported(f"{name}: Zeph has no {missing}")

    refuse.__name__, refuse.__doc__ = name, f"Unsupported: Zeph has no {missing}."
    return refuse


def refuses(missing: Mapping[str, str]) -> Callable[[C], C]:
    """Returns a decorator that adds a stub to a class for each method in missing, which gives the reasons."""
    def decorate(cls: C) -> C:
        for name, what in missing.items():
            setattr(cls, name, stub(name, what))
        return cls

    return decorate


def refusal(kind: str, name: str, missing: Mapping[str, str]) -> Callable[..., NoReturn]:
    """Implements __getattr__, which lets type checkers accept the methods that refuses adds."""
    if name not in missing:
        raise AttributeError(f"'{kind}' object has no attribute '{name}'")
    return stub(name, missing[name])
