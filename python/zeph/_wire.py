"""Encodes and decodes messages: a 128-byte header, a CBOR body, and bulk data. See docs/reference/wire.md.

    frame = b"".join(pack(Header(type=Type.PING, entity="client.app", gid=7), dumps({1: 0})))
    header, body, bulk = unpack(frame)
"""
from __future__ import annotations

import collections
import dataclasses
import enum
import io
import struct
from typing import Any, NamedTuple, Union

import cbor2

Bytes = Union[bytes, bytearray, memoryview]
Body = dict[int, Any]

MAGIC, FORMAT = b"ZEPH", 1
HEADER = struct.Struct("<4sBBHIBBH16sQQQQ32sIIQ16s")  # magic, format, and the fields of Header
KINDS = {"mon": 1, "osd": 2, "client": 3}             # by the part of an entity's name before the dot
TAG = 16                                              # bytes that encryption adds to a body, and to bulk
SLICE = 256 << 10                                     # bytes of bulk that have one tag, in the mode SLICED
LONGEST_NAME = 32                                     # longest entity name, in bytes
LONGEST_FRAME = (16 << 20) + (64 << 10)               # on the data class, in bytes, without tags
MOST_TAGS = (2 + LONGEST_FRAME // SLICE) * TAG        # bytes of the tags of such a frame

_DEEPEST = 8                                          # levels of nesting in a body
_BYTES, _TEXT, _ARRAY, _MAP, _SIMPLE = 2, 3, 4, 5, 7  # CBOR's major types; 0 and 1 are integers

# By an item's first byte: its size if that byte is all that needs checking, as for integers, and otherwise 0.
_SIZES = bytes(([1] * 24 + [2, 3, 5, 9] + [0] * 4) * 2 + [*range(1, 25)]).ljust(256, b"\0")

# Idle encoders, because creating one takes longer than encoding a request. pop and append are atomic.
_encoders: collections.deque[Any] = collections.deque(maxlen=4)


class Mode(enum.IntEnum):
    """How body and bulk are protected."""

    NONE, SEALED, PUBLISHED, SLICED = 0, 2, 3, 6


class Type(enum.IntEnum):
    """What a body contains."""

    HELLO, CREDIT, PING = 1, 2, 3
    WRITE, READ, MAP_HINT = 6, 7, 22
    COMMAND, TICKET, LIST = 31, 37, 40
    WATCH, NOTIFY, WATCHERS = 45, 46, 47


class Flag(enum.IntEnum):
    """The flags of a header. Operators are slow on an IntFlag."""

    REPLY, FAILED = 1, 2


class Class(enum.IntEnum):
    """A category of messages, which has its own connections."""

    CONTROL, DATA = 0, 1


class Op(enum.IntEnum):
    """What a step does. docs/reference/wire.md has a table of the steps."""

    CREATE, WRITE, WRITE_FULL, APPEND, TRUNCATE, ZERO, REMOVE = 1, 2, 3, 4, 5, 6, 7
    SET_XATTR, REMOVE_XATTR, SET_OMAP, REMOVE_OMAP, CLEAR_OMAP = 8, 9, 10, 11, 12
    EXISTS, ABSENT, IS_VERSION, IS_XATTR = 13, 14, 15, 16
    READ, STAT, GET_XATTR, LIST_XATTRS, GET_OMAP, LIST_OMAP, COUNT_XATTRS = 17, 18, 19, 20, 21, 22, 23
    REMOVE_OMAP_RANGE, SET_MODIFIED, SCAN_OMAP, HAD_OMAP, HAD_DATA = 24, 25, 26, 27, 28
    ROLLBACK, INIT_XATTR, REMOVE_VOID = 32, 35, 36


# What the steps are. A test in pkg/wire holds these sets to the table there.
TAKES_DATA = {Op.WRITE, Op.WRITE_FULL, Op.APPEND, Op.SET_XATTR, Op.SET_OMAP, Op.IS_XATTR, Op.REMOVE_OMAP_RANGE,
              Op.HAD_OMAP, Op.HAD_DATA, Op.INIT_XATTR}
COMPARES = {Op.EXISTS, Op.ABSENT, Op.IS_VERSION, Op.IS_XATTR, Op.COUNT_XATTRS, Op.HAD_OMAP, Op.HAD_DATA, Op.ROLLBACK}
CREATES = {Op.CREATE, Op.WRITE, Op.WRITE_FULL, Op.APPEND, Op.TRUNCATE, Op.SET_XATTR, Op.SET_OMAP, Op.INIT_XATTR}


class Code(enum.IntEnum):
    """The error codes that this client handles. docs/reference/wire.md lists all of them."""

    BUSY, INTERNAL, NOT_FOUND, EXISTS, MISMATCH, WRONG_PRIMARY, INTERRUPTED = 14, 16, 19, 20, 21, 22, 23
    FORGOTTEN, NO_POOL, EXPIRED, NO_ACCESS, LOG_IN_AGAIN = 24, 25, 30, 35, 36
    UNKNOWN_TYPE, WRONG_CLUSTER, WRONG_PEER, UNKNOWN_STEP, OVERTAKEN = 4, 8, 9, 18, 28


class Version(NamedTuple):
    """The version of an object: the number of its last write, which increases within its placement group."""

    epoch: int = 0
    number: int = 0

    def __str__(self) -> str:
        return f"{self.epoch}'{self.number}"


class Malformed(ValueError):
    """The bytes are not a valid message."""


@dataclasses.dataclass
class Header:
    """The header of a message, with its fields in wire order. pack sets payload, kind and body."""

    mode: int = Mode.NONE
    type: int = 0
    payload: int = 0            # bytes of body and bulk, without tags
    need: int = 0               # permissions that the request needs: 1 read, 2 write, 8 admin
    kind: int = 0               # the sender's entity kind
    flags: int = 0
    session: bytes = bytes(16)
    counter: int = 0
    request: int = 0            # 0 for a one-way message
    clock: int = 0              # milliseconds since 1970
    gid: int = 0                # identifies this incarnation of the sender
    entity: str = ""            # the sender's name
    epoch: int = 0
    body: int = 0               # bytes of CBOR
    trace: int = 0
    caps: bytes = bytes(16)     # prefix of the SHA-256 of the sender's ticket

    def encode(self, body: int, bulk: int) -> bytes:
        """Returns the bytes of the header, for a body and bulk of these lengths."""
        self.kind, self.body, self.payload = KINDS[self.entity.partition(".")[0]], body, body + bulk
        return HEADER.pack(MAGIC, FORMAT, self.mode, self.type, self.payload, self.need, self.kind, self.flags, self.session, self.counter,
                           self.request, self.clock, self.gid, self.entity.encode(), self.epoch, self.body, self.trace, self.caps)

    def tags(self) -> int:
        """Returns the number of tags in the frame: one for the body, and one for each part of the bulk."""
        bulk = self.payload - self.body
        if self.mode == Mode.SEALED:
            return 2 if bulk else 1
        return 1 + -(-bulk // SLICE) if self.mode == Mode.SLICED else 0


def parse(frame: Bytes) -> Header:
    """Parses the header of a frame and validates its lengths."""
    if len(frame) < HEADER.size:
        raise Malformed(f"frame of {len(frame)} bytes, expected at least {HEADER.size}")
    magic, version, *fields = HEADER.unpack_from(frame)
    if (magic, version) != (MAGIC, FORMAT):
        raise Malformed(f"the frame starts with {magic!r} and version {version}, expected {MAGIC!r} and {FORMAT}")
    h = Header(*fields)
    h.entity = fields[11].rstrip(b"\0").decode("ascii", "replace")
    if h.body > h.payload or HEADER.size + h.payload + h.tags() * TAG != len(frame):
        raise Malformed(f"body of {h.body}, payload of {h.payload}, frame of {len(frame)} bytes")
    return h


def dumps(value: Any) -> bytes:
    """Returns the deterministic CBOR of an int, bool, bytes, str, list or dict of these."""
    try:
        encoder = _encoders.pop()
    except IndexError:
        encoder = cbor2.CBOREncoder(io.BytesIO(), canonical=True)
    encoded: bytes = encoder.encode_to_bytes(value)
    _encoders.append(encoder)   # not after an error, which may leave state in it
    _check(encoded)     # cbor2 also encodes floats and integers over 64 bits, which daemons reject
    return encoded


def body_of(data: Bytes) -> Body:
    """Returns a body, which is a map with integer keys."""
    value = loads(data)
    if not isinstance(value, dict):
        raise Malformed("the body is not a map")
    return value


def loads(data: Bytes) -> Any:
    """Decodes data, which must contain exactly one value."""
    data = bytes(data)
    _check(data)
    return cbor2.loads(data)


def _check(data: bytes) -> None:
    """Raises Malformed unless data is one item in the subset of CBOR that messages use.

    cbor2 cannot be restricted to that subset. It would accept duplicate keys and trailing bytes, evaluate tags such as
    regular expressions, and in old versions allocate whatever length the input claims.
    """
    try:
        end = _skip(data, 0, _DEEPEST)[1]
    except IndexError:
        raise Malformed("CBOR is incomplete") from None
    except UnicodeDecodeError as e:
        raise Malformed(f"CBOR: {e}") from e
    if end != len(data):
        raise Malformed("CBOR is incomplete" if end > len(data) else f"{len(data) - end} bytes after the CBOR")


def _skip(data: bytes, at: int, depth: int) -> tuple[int | None, int]:
    """Checks the item at an offset, which may contain depth more levels.

    Returns its value if it is an integer, and the offset after it, which is past the end if the item is truncated.
    """
    major, n, at = data[at] >> 5, data[at] & 31, at + 1
    if major == _SIMPLE and 20 <= n <= 22:  # false, true and null
        return None, at
    if depth < 0 or major > _MAP or n > 27:
        raise Malformed("CBOR is nested too deeply, or has a type that messages do not use, such as a float or an integer over 64 bits")
    if n > 23:
        size = 1 << n - 24
        n, at = int.from_bytes(data[at:at + size], "big"), at + size
    if major < _BYTES:
        return (-1 - n if major else n), at
    if major == _TEXT:
        data[at:at + n].decode()
    if major < _ARRAY:
        return None, at + n
    keys, is_map = set(), major == _MAP
    for _ in range(n):  # small keys and simple values are the most common by far, so they need no call
        if is_map:
            key: int | None = data[at]
            if data[at] < 24 and depth:
                at += 1
            else:
                key, at = _skip(data, at, depth - 1)
            if key is None or key in keys:
                raise Malformed("a CBOR map has a duplicate key, or one that is not an integer")
            keys.add(key)
        size = _SIZES[data[at]]
        at = at + size if size and depth else _skip(data, at, depth - 1)[1]
    return None, at
