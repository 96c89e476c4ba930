"""The errors of Zeph, by what a program has to do about them.

    try:
        pool.append("log", line)
    except zeph.Unknown:    # the write may have happened: look, before you repeat it
        ...
    except zeph.TryAgain:   # nothing happened, and the same call may succeed later
        ...
    except zeph.Failed:     # nothing happened, and the same call would fail again
        ...

Calls repeat a request by themselves when an OSD fails or returns. So TryAgain means that the time limit is over.
"""
from __future__ import annotations


class Error(Exception):
    """Any error of Zeph. Its class is Failed, TryAgain or Unknown, or one derived from them."""

    code: int = 0  #: the number of the error in messages (docs/reference/wire.md); 0: the error comes from this library
    step: int = -1  #: the index of the step that failed, if an object's state did not permit it; -1: no step did


class Failed(Error):
    """Nothing happened, and the same call would fail again."""


class TryAgain(Error):
    """Nothing happened, and never will. The same call may succeed later."""


class Unknown(Error):
    """A write may have happened, or may still happen. Reads never raise this error."""


class NotFound(Failed):
    """There is no such object, attribute, key of the omap, or pool."""


class NoPool(NotFound):
    """The pool was removed, or never existed."""


class Exists(Failed):
    """The object exists."""


class Mismatch(Failed):
    """The object does not have the expected version or attribute."""


class Full(Failed):
    """The pool or the cluster is full."""


class TooLarge(Failed):
    """An object in one piece, or a request, would be larger than is permitted."""


class Denied(Failed):
    """The request is invalid, or would do harm."""


class NoAccess(Failed):
    """The key of this program does not permit the request, or the cluster demands a key."""


class Damaged(Failed):
    """The object's bytes are damaged, or a part of them is missing."""

    names: tuple[str, ...] = ()  #: after a listing: the objects that it left out, because their records are corrupt


class Striped(Failed):
    """The operation needs an object in one piece, and this one is in several."""


class Changed(TryAgain):
    """Other programs changed the object while it was read."""


class BadName(Failed, ValueError):
    """The name of an object, namespace or attribute cannot be used."""


class Closed(Failed):
    """The connection was closed by this program."""


# The class for each code, as in pkg/wire/errors.go. Other codes are Unknown, because a newer daemon may send them.
_CLASSES: dict[int, type[Error]] = {
    **dict.fromkeys((1, 2, 3, 4, 5, 6, 8, 9, 11, 13, 18, 33, 34), Failed),
    7: TooLarge, 19: NotFound, 20: Exists, 21: Mismatch, 25: NoPool, 26: Full, 29: Denied, 32: Damaged, 35: NoAccess,
    **dict.fromkeys((14, 15, 22, 27, 28, 30, 36), TryAgain),
}


# What a code means as the result of a step, which has no text of its own.
_RESULTS = {7: "it would be too large", 19: "not found", 20: "the object exists", 21: "the condition does not hold", 26: "no space"}


def of_code(code: int, text: str, step: int = -1) -> Error:
    """Returns the error for a code of a message. If it is that of a step, the text is the step."""
    if step >= 0:
        text = f"{_RESULTS.get(code, f'error {code}')} ({text})"
    error = _CLASSES.get(code, Unknown)(text)
    error.code, error.step = code, step
    return error
