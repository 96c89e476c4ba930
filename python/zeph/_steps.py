"""Builds the steps of a request, which an OSD executes in order and atomically. See docs/reference/wire.md."""
from __future__ import annotations

import os

from zeph._connection import Step
from zeph._wire import Bytes, Op, Version


def view(data: Bytes, expected: str = "bytes") -> memoryview:
    """Returns a byte view of data, which may also be an array. Raises TypeError if it is not bytes-like."""
    try:
        return memoryview(data).cast("B")
    except TypeError:
        advice = "; text needs .encode()" if isinstance(data, str) else ""
        if "file" in expected and isinstance(data, (str, os.PathLike)):
            advice += '; a file needs open(path, "rb")'
        raise TypeError(f"the data must be {expected}, not {type(data).__name__}{advice}") from None


def with_data(op: Op, data: Bytes, name: str = "", offset: int = 0) -> Step:
    """Returns a step that sends data."""
    return Step(op, name=name, offset=offset, data=view(data))


def is_version(version: Version) -> Step:
    """Returns the condition that the object has a version."""
    return Step(Op.IS_VERSION, version=version)


def is_xattr(name: str, value: Bytes) -> Step:
    """Returns the condition that an attribute has a value."""
    return with_data(Op.IS_XATTR, value, name)


def set_xattr(name: str, value: Bytes) -> Step:
    """Returns a step that sets an attribute."""
    return with_data(Op.SET_XATTR, value, name)


def count_xattrs(prefix: str, n: int) -> Step:
    """Returns a condition on the number of attributes whose names start with a prefix."""
    return Step(Op.COUNT_XATTRS, name=prefix, length=n)


def read_range(offset: int, length: int) -> Step:
    """Returns a step that reads a range."""
    return Step(Op.READ, offset=offset, length=length)
