"""Partial writes to objects of any size, for both synchronous and asynchronous calls."""
from __future__ import annotations

import time
from typing import Callable

from zeph import Error, Info, NoPool, NotFound, Pool, Striped, Version
from zeph._retry import Retries

_LONGEST = 16_000_000   # maximum object bytes in one request


def write(pool: Pool, name: str, data: bytes, offset: int) -> Version:
    """Writes data at an offset."""
    def change(old: bytearray) -> None:
        old.extend(bytes(max(0, offset - len(old))))
        old[offset:offset + len(data)] = data

    return _change(pool, name, lambda: pool.write(name, data, offset), change, len(data))


def append(pool: Pool, name: str, data: bytes) -> Version:
    """Writes data at the end."""
    return _change(pool, name, lambda: pool.append(name, data), lambda old: old.extend(data), len(data))


def truncate(pool: Pool, name: str, size: int) -> Version | None:
    """Sets the size of an object. Returns None if there is none."""
    def change(old: bytearray) -> None:
        old.extend(bytes(max(0, size - len(old))))
        del old[size:]

    try:
        return _change(pool, name, lambda: pool.truncate(name, size), change, 0, creates=False)
    except NoPool:
        raise
    except NotFound:
        return None


def _change(pool: Pool, name: str, in_place: Callable[[], Version], change: Callable[[bytearray], None], length: int,
            creates: bool = True) -> Version:
    """Writes length bytes into an object.

    If they do not fit into a request, or the object is striped, it is read, changed in memory, and replaced.
    """
    if length <= _LONGEST:
        try:
            return in_place()
        except Striped:
            pass
    retries = Retries(pool._timeout)
    while True:
        content, version = bytearray(), None
        try:
            data, info = pool.get_with_info(name)
            content, version = bytearray(data), info.version
        except NotFound:
            if not creates:
                raise
        change(content)
        try:
            return pool.cas(name, version, content).version
        except Error as error:
            retries.after(error)


def size_and_time(info: Info) -> tuple[int, time.struct_time]:
    """Returns the size of an object, and the local time of its last write."""
    return info.size, time.localtime(info.modified.timestamp() if info.modified else 0)
