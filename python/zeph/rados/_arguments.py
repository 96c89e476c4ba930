"""Checks arguments when a call is made, so that a mistake raises there and not later in the background."""
from __future__ import annotations

import operator
from typing import Iterable, Mapping, Union

from zeph.rados._errors import invalid, unsupported

Text = Union[str, bytes]


def check_bytes(**arguments: object) -> None:
    """Requires bytes. Like Ceph's module it rejects mutable buffers, which could change while a write is in flight."""
    for name, value in arguments.items():
        if not isinstance(value, bytes):
            raise TypeError(f"{name} must be bytes, not {type(value).__name__}" + ("; text needs .encode()" if isinstance(value, str) else ""))


def check_text(**arguments: object) -> None:
    """Requires strings."""
    for name, value in arguments.items():
        if not isinstance(value, str):
            raise TypeError(f"{name} must be a string, not {type(value).__name__}")


def check_sizes(**arguments: int) -> None:
    """Requires integers that can be offsets or lengths."""
    for name, value in arguments.items():
        if not 0 <= operator.index(value) < 1 << 64:
            raise ValueError(f"{name} {value}: it must not be negative, and must fit into 64 bits")


def check_repetition(data: bytes, length: int) -> None:
    """Requires that repeating data gives exactly length bytes."""
    if not data or length % len(data):
        raise invalid(f"writesame: {length} bytes are not a multiple of the {len(data)} that are repeated")


def as_bytes(value: Text, name: str, encoding: str = "utf-8") -> bytes:
    """Requires a string or bytes, and returns bytes."""
    if not isinstance(value, (str, bytes)):
        raise TypeError(f"{name} must be a string or bytes, not {type(value).__name__}")
    return value.encode(encoding) if isinstance(value, str) else value


def omap_key(key: Text) -> str:
    """Returns an omap key, or a bound for keys, as a string."""
    try:
        return as_bytes(key, "an omap key").decode()
    except UnicodeDecodeError:
        raise unsupported(f"omap key {key!r}: Zeph's keys must be valid UTF-8; encode binary keys, for example with .hex()") from None


# Helpers that Ceph's module exports.

def cstr(val: Text | None, name: str, encoding: str = "utf-8", opt: bool = False) -> bytes | None:
    """Returns a string as bytes. name is for errors, and opt permits None."""
    return None if val is None and opt else as_bytes(val, name, encoding)  # type: ignore[arg-type]


def cstr_list(list_str: Iterable[Text], name: str, encoding: str = "utf-8") -> list[bytes]:
    """Returns strings as bytes."""
    return [as_bytes(text, name, encoding) for text in list_str]


def decode_cstr(val: bytes | None, encoding: str = "utf-8") -> str | None:
    """Returns bytes as a string."""
    return None if val is None else val.decode(encoding)


def flatten_dict(d: Mapping[str, str], name: str) -> bytes:
    """Returns keys and values in turn, each followed by a zero byte."""
    return b"".join(as_bytes(text, name) + b"\0" for pair in d.items() for text in pair)
