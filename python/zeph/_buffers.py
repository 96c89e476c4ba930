"""Reuses the buffers of large replies, because a new one costs more in zeroing and page faults than filling it does."""
from __future__ import annotations

import collections

from zeph._wire import Bytes

_GRAIN = 64 << 10               # sizes are multiples of this, so that one buffer fits frames of almost the same size
_LARGEST = (4 << 20) + _GRAIN   # bytes of a buffer that is kept: a chunk with its frame
_spare: collections.deque[bytearray] = collections.deque(maxlen=4)  # pop and append are atomic


def take(size: int) -> memoryview:
    """Returns a buffer with arbitrary content."""
    try:
        buffer = _spare.pop()
    except IndexError:
        buffer = bytearray()
    if len(buffer) < size:
        buffer = bytearray(-(-size // _GRAIN) * _GRAIN)
    return memoryview(buffer)[:size]


def recycle(data: Bytes) -> None:
    """Allows the buffer behind a view from take to be reused. Call it at most once, after the last use of any view."""
    if isinstance(data, memoryview) and isinstance(data.obj, bytearray) and len(data.obj) <= _LARGEST:
        _spare.append(data.obj)
