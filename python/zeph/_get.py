"""Reads objects and verifies their checksums."""
from __future__ import annotations

import io
from typing import BinaryIO, Callable, Iterator, TypeVar

from xxhash import xxh64

from zeph import _steps as steps
from zeph._checksum import checksum
from zeph._connection import Step
from zeph._put import PARALLEL
from zeph._record import PIECE, SUM, Manifest, Record, Records, piece_name
from zeph._retry import Retries
from zeph._tasks import Task
from zeph._wire import Op
from zeph._workers import Team
from zeph.errors import Changed, Damaged, Mismatch, NoPool, NotFound

FIRST = 128 << 10                    # bytes read along with an object's record; enough for most objects
_AGAIN = 1 << 20                     # size from which reading those bytes again is cheaper than joining two parts
_ANSWER = (16 << 20) - (64 << 10)    # maximum bytes read by one request, not counting attributes
_GONE = "the object was changed or removed after it was opened (open it again)"

T = TypeVar("T")


class _Replaced(Exception):
    """The object was replaced while it was being read."""


def get(records: Records, name: str, file: BinaryIO | None = None, limit: int | None = None,
        expect: int = 0) -> Task[tuple[bytes, Record]]:
    """Reads a whole object into file, or returns its bytes if there is no file.

    If the object is replaced during the read, the read restarts, provided that nothing has been written to the file.
    Of an object with more than limit bytes, only the record is returned. The first request reads at least expect bytes.
    """
    if file is not None and (not hasattr(file, "write") or isinstance(file, io.TextIOBase) or hasattr(file, "writable") and not file.writable()):
        raise TypeError('the file must be open for writing in binary mode: open(path, "wb")')
    first, retries = max(FIRST, expect), Retries(records.timeout)
    while True:
        record, results = yield from records.find_task(name, Step(Op.READ, length=first, verifies=first > FIRST))
        if limit is not None and record.size > limit:
            return b"", record
        if record.manifest is None and first == FIRST and _AGAIN < record.size <= PIECE:
            first = PIECE
            continue
        if record.manifest is None and file is None and len(results[0]) == record.size:
            check_sum(record, checksum(results[0]))
            return results[0], record
        yield None
        small = record.manifest is None and record.size <= _ANSWER
        memory = io.BytesIO()
        out = memory if file is None or small else file
        total, size = xxh64(), 0
        try:
            for part in _parts(records, name, record, results[0], first):
                total.update(part)
                size += len(part)
                _write(out, part)
        except _Replaced:
            if out is file and size:
                raise Changed("the object was replaced after part of it had been written to the file") from None
            if record.manifest is None:
                # It may grow; one request cannot be interrupted.
                first = min(_ANSWER, record.size + record.size // 8 + FIRST)
            retries.pause()
            continue
        if size != record.size:
            raise Damaged(f"{size} bytes of {record.size}")
        check_sum(record, total.hexdigest())
        if file is None:
            return memory.getvalue(), record
        _write(file, memory.getbuffer())
        return b"", record


def check_sum(record: Record, found: str) -> None:
    """Raises Damaged unless found is the object's checksum, or it has none."""
    if record.sum and record.sum != found:
        raise Damaged(f"the object's checksum is {found}, not {record.sum}")


def _write(file: BinaryIO, data: bytes | memoryview) -> None:
    """Writes all of data, even to an unbuffered file."""
    rest = memoryview(data)
    while rest:
        n = file.write(rest)
        if n is None and isinstance(file, io.RawIOBase):  # wrote nothing; from other objects, None means all
            raise BlockingIOError("the file cannot take data now: it must not be in non-blocking mode")
        rest = rest[len(rest) if n is None else n:]


def _parts(records: Records, name: str, record: Record, first: bytes, length: int) -> Iterator[bytes]:
    """Yields an object's content in parts. first holds the bytes, at most length, that were read with the record."""
    if record.manifest:
        manifest = record.manifest
        yield from _in_order(manifest.pieces(), lambda i: _piece(records, name, manifest, i))
        return
    yield first
    guard = steps.is_version(record.version)
    rest = range(length, record.size, PIECE)

    def read(i: int) -> bytes:
        try:
            return records.read(name, guard, steps.read_range(rest[i], PIECE)).parts[-1]
        except NoPool:
            raise
        except (Mismatch, NotFound):
            raise _Replaced from None

    yield from _in_order(len(rest), read)


def _piece(records: Records, name: str, manifest: Manifest, i: int) -> bytes:
    """Reads a chunk and verifies its checksum."""
    for verifies in True, False:    # an OSD that verifies the data itself can repair it
        try:
            reply = records.pieces().read(piece_name(manifest.generation, i, name), Step(Op.GET_XATTR, name=SUM),
                                          Step(Op.READ, length=manifest.piece_size, verifies=verifies))
        except NotFound:
            raise _missing(records, name, manifest, i) from None
        total, data = reply.parts
        if len(data) == manifest.length(i) and checksum(data).encode() == total:
            return data
        if not reply.unverified:
            break
    raise Damaged(f"piece {i} does not match its checksum")


def _missing(records: Records, name: str, manifest: Manifest, i: int) -> Exception:
    """Returns the error for a missing chunk: either the object was replaced, or the chunk was lost."""
    record, _ = records.look(name)
    if record.manifest and record.manifest.generation == manifest.generation:
        return Damaged(f"piece {i} of {manifest.pieces()} is missing")
    return _Replaced()


class Snapshot:
    """Reads parts of one version of an object, and raises Changed when that version is gone."""

    def __init__(self, records: Records, name: str, record: Record) -> None:
        self._records, self._name, self._record = records, name, record

    def chunk(self, i: int) -> bytes:
        """Reads a chunk and verifies its checksum. For an unstriped object, it reads the corresponding range."""
        if not self._record.manifest:
            return self.range(i * PIECE, PIECE)
        try:
            return _piece(self._records, self._name, self._record.manifest, i)
        except _Replaced:
            raise Changed(_GONE) from None

    def range(self, offset: int, length: int) -> bytes:
        """Reads a range, which is short only at the end of the object."""
        try:
            data = _read(self._records, self._name, self._record, b"", offset, length)
        except _Replaced:
            raise Changed(_GONE) from None
        if len(data) != min(length, self._record.size - offset):
            raise Damaged(f"part of the data at offset {offset} is missing")
        return data


def _in_order(n: int, fetch: Callable[[int], T]) -> Iterator[T]:
    """Fetches n parts, a few at a time, and returns them in order."""
    return map(fetch, range(n)) if n <= 1 else Team(PARALLEL).map(fetch, range(n))


def read(records: Records, name: str, offset: int, length: int | None) -> Task[tuple[bytes, Record]]:
    """Reads a range of an object and also returns its record. The result is short at the end of the object."""
    most, retries = PIECE, Retries(records.timeout)
    while True:
        try:
            size = most if length is None else max(1, min(length, most))
            record, results = yield from records.find_task(name, Step(Op.READ, offset=offset, length=size, verifies=offset == 0))
            if record.manifest or size != length:   # more requests may follow
                yield None
            return _read(records, name, record, results[0], offset, length), record
        except _Replaced:
            most = _ANSWER  # a single request cannot conflict with a write
            retries.pause()


def _read(records: Records, name: str, record: Record, first: bytes, offset: int, length: int | None) -> bytes:
    """Makes one attempt to read a range. first is the part of it that was read together with the record."""
    end = record.size if length is None else min(record.size, offset + length)
    if offset >= end:
        return b""
    if not record.manifest:
        first = first[:end - offset]
        if offset + len(first) == end:
            return first
        guard = steps.is_version(record.version)
        rest = range(offset + len(first), end, PIECE)

        def part(i: int) -> bytes:
            try:
                return records.read(name, guard, steps.read_range(rest[i], min(PIECE, end - rest[i]))).parts[-1]
            except NoPool:
                raise
            except (Mismatch, NotFound):
                raise _Replaced from None

        return b"".join([first, *_in_order(len(rest), part)])
    manifest = record.manifest
    begin = offset // manifest.piece_size

    def of_piece(i: int) -> bytes:
        i += begin
        low = max(0, offset - i * manifest.piece_size)
        high = min(manifest.piece_size, end - i * manifest.piece_size)
        try:
            return records.pieces().read(piece_name(manifest.generation, i, name), steps.read_range(low, high - low)).parts[-1]
        except NotFound:
            raise _missing(records, name, manifest, i) from None

    return b"".join(_in_order((end - 1) // manifest.piece_size - begin + 1, of_piece))
