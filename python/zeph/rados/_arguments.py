"""Checks arguments when a call is made, so that a mistake raises there and not later in the background."""
from __future__ import annotations

import operator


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
