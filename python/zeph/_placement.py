"""Computes the placement group (PG) of an object, as Ceph and pkg/placement do."""
from __future__ import annotations

import struct

MASK = 0xFFFFFFFF
GOLDEN = 0x9E3779B9


def pg_of(namespace: str, name: str, pg_num: int) -> int:
    """Returns the number of the PG that holds the object, in a pool with pg_num PGs."""
    return stable_mod(object_hash(namespace, name), pg_num)


def object_hash(namespace: str, name: str) -> int:
    """Returns the 32-bit hash that determines an object's PG."""
    return _rjenkins((f"{namespace}\x1f{name}" if namespace else name).encode())


def stable_mod(x: int, n: int) -> int:
    """Returns x modulo n in a way that changes few results when n grows."""
    mask = (1 << (n - 1).bit_length()) - 1
    return x & mask if x & mask < n else x & mask >> 1


def next_span(pg: int, pg_num: int) -> int | None:
    """Returns the first hash after a PG's range, in listing order, or None if the PG is the last one.

    Listings sort hashes by their reversed bits, so each PG covers one range, and a split only divides that range.
    """
    bits = (pg_num - 1).bit_length()
    if bits and stable_mod(pg | 1 << bits - 1, pg_num) == pg < 1 << bits - 1:
        bits -= 1   # it has not split yet, so it is twice as large as the others
    end = _reversed(pg) + (1 << 32 - bits)
    return _reversed(end) if end <= MASK else None


def _reversed(n: int) -> int:
    """Returns the 32 bits of a number in the opposite order."""
    return int(f"{n:032b}"[::-1], 2)


def _rjenkins(text: bytes) -> int:
    """Returns Jenkins' 1996 hash (burtleburtle.net/bob/hash/evahash.html)."""
    a, b, c = GOLDEN, GOLDEN, 0
    whole = len(text) // 12 * 12
    for x, y, z in struct.iter_unpack("<III", text[:whole]):
        a, b, c = _mix(a + x, b + y, c + z)
    x, y, z = struct.unpack("<III", text[whole:].ljust(12, b"\0"))
    return _mix(a + x, b + y, c + (z << 8 & MASK) + len(text))[2]  # the low byte is reserved for the length


def _mix(a: int, b: int, c: int) -> tuple[int, int, int]:
    a = (a - b - c & MASK) ^ (c & MASK) >> 13
    b = (b - c - a & MASK) ^ a << 8 & MASK
    c = (c - a - b & MASK) ^ b >> 13
    a = (a - b - c & MASK) ^ c >> 12
    b = (b - c - a & MASK) ^ a << 16 & MASK
    c = (c - a - b & MASK) ^ b >> 5
    a = (a - b - c & MASK) ^ c >> 3
    b = (b - c - a & MASK) ^ a << 10 & MASK
    c = (c - a - b & MASK) ^ b >> 15
    return a, b, c
