"""xxhash64, the object checksum. xxh64() returns an object with update(data) and hexdigest(), as in hashlib.

It uses the xxhash module or the libxxhash library, whichever is available. The pure-Python fallback in this file takes
about a second for 30 MB.
"""
from __future__ import annotations

import ctypes
import ctypes.util
import struct
from typing import Callable, Protocol

from zeph._wire import Bytes


class Hash(Protocol):
    """A running checksum of the bytes passed to update()."""

    def update(self, data: Bytes, /) -> None: ...

    def hexdigest(self) -> str: ...


def checksum(data: Bytes) -> str:
    """Returns the checksum of data, as 16 hexadecimal digits."""
    h = xxh64()
    h.update(data)
    return h.hexdigest()


_P1, _P2, _P3 = 0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9
_P4, _P5 = 0x85EBCA77C2B2AE63, 0x27D4EB2F165667C5
_MASK = (1 << 64) - 1


def _rotate(x: int, n: int) -> int:
    return (x << n | x >> (64 - n)) & _MASK


def _round(lane: int, word: int) -> int:
    return _rotate((lane + word * _P2) & _MASK, 31) * _P1 & _MASK


class PythonHash:
    """xxhash64 in Python."""

    def __init__(self) -> None:
        self._lanes = ((_P1 + _P2) & _MASK, _P2, 0, -_P1 & _MASK)
        self._size = 0
        self._rest = b""  # fewer than 32 bytes not yet mixed into the lanes

    def update(self, data: Bytes, /) -> None:
        self._size += len(data)
        data = self._rest + bytes(data)
        whole = len(data) & ~31
        a, b, c, d = self._lanes
        for w, x, y, z in struct.iter_unpack("<4Q", memoryview(data)[:whole]):
            a, b, c, d = _round(a, w), _round(b, x), _round(c, y), _round(d, z)
        self._lanes, self._rest = (a, b, c, d), data[whole:]

    def hexdigest(self) -> str:
        h = _P5
        if self._size >= 32:
            h = sum(_rotate(lane, n) for lane, n in zip(self._lanes, (1, 7, 12, 18))) & _MASK
            for lane in self._lanes:
                h = ((h ^ _round(0, lane)) * _P1 + _P4) & _MASK
        h, rest = (h + self._size) & _MASK, self._rest
        while len(rest) >= 8:
            h = (_rotate(h ^ _round(0, int.from_bytes(rest[:8], "little")), 27) * _P1 + _P4) & _MASK
            rest = rest[8:]
        if len(rest) >= 4:
            h = (_rotate(h ^ int.from_bytes(rest[:4], "little") * _P1 & _MASK, 23) * _P2 + _P3) & _MASK
            rest = rest[4:]
        for byte in rest:
            h = _rotate(h ^ byte * _P5 & _MASK, 11) * _P1 & _MASK
        h = (h ^ h >> 33) * _P2 & _MASK
        h = (h ^ h >> 29) * _P3 & _MASK
        return f"{h ^ h >> 32:016x}"


def _from_library() -> Callable[[], Hash]:
    """Returns a class that uses libxxhash. Raises OSError if there is none."""
    name = ctypes.util.find_library("xxhash")
    if name is None:
        raise OSError("no libxxhash")
    lib = ctypes.CDLL(name)
    lib.XXH64_createState.restype = ctypes.c_void_p
    lib.XXH64_reset.argtypes = (ctypes.c_void_p, ctypes.c_uint64)
    lib.XXH64_update.argtypes = (ctypes.c_void_p, ctypes.c_char_p, ctypes.c_size_t)
    lib.XXH64_digest.argtypes, lib.XXH64_digest.restype = (ctypes.c_void_p,), ctypes.c_uint64
    lib.XXH64_freeState.argtypes = (ctypes.c_void_p,)

    class LibraryHash:
        def __init__(self) -> None:
            self._state = lib.XXH64_createState()
            lib.XXH64_reset(self._state, 0)

        def update(self, data: Bytes, /) -> None:
            lib.XXH64_update(self._state, bytes(data), len(data))

        def hexdigest(self) -> str:
            return f"{lib.XXH64_digest(self._state):016x}"

        def __del__(self) -> None:
            lib.XXH64_freeState(self._state)

    return LibraryHash


def _find() -> Callable[[], Hash]:
    """Returns the fastest xxhash64 available on this machine."""
    try:
        import xxhash
        return xxhash.xxh64  # type: ignore[no-any-return]
    except ImportError:
        pass
    try:
        return _from_library()
    except (OSError, AttributeError):
        return PythonHash


xxh64 = _find()
