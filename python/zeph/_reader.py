"""Reads one version of an object as a seekable file."""
from __future__ import annotations

import io
import operator
import threading
from concurrent.futures import Future
from typing import TYPE_CHECKING, Callable, ContextManager

from xxhash import xxh64

from zeph import _steps as steps
from zeph._get import Snapshot
from zeph._record import PIECE, Record, Records
from zeph._workers import Team
from zeph.errors import Damaged

if TYPE_CHECKING:
    from zeph.pool import Info

_AHEAD = 2              # chunks that are fetched ahead of a sequential reader
_SEQUENTIAL = 1 << 20   # bytes of consecutive reads after which a reader counts as sequential
_LEAST = 128 << 10      # minimum bytes fetched for a random read

Context = Callable[[], ContextManager[None]]    # adds the operation and the object's name to errors


class Stream:
    """Fetches the data of one version of an object: whole chunks for sequential reads, and small ranges otherwise."""

    def __init__(self, records: Records, name: str, record: Record, first: bytes) -> None:
        """first is the data that was read along with the record."""
        self._snapshot, self._record = Snapshot(records, name, record), record
        self.xattrs = record.xattrs
        self._chunk = record.manifest.piece_size if record.manifest else PIECE
        self._team = Team(_AHEAD)
        self._ahead: dict[int, Future[bytes]] = {}  # by chunk index
        self._start, self._data = 0, b""            # the range that was fetched last
        self._run = 0                               # consecutive bytes fetched, up to the end of that range
        self._sum, self._summed = xxh64(), 0        # checksum and length of the prefix that has been fetched
        if not record.manifest:
            self._keep(0, first)

    def at(self, offset: int, wanted: int) -> tuple[bytes, int]:
        """Returns a range that contains an offset, and the offset's index in it. wanted is the size of the read."""
        if not 0 <= offset - self._start < len(self._data):
            self._fetch(offset, wanted)
        return self._data, offset - self._start

    def _fetch(self, offset: int, wanted: int) -> None:
        if offset != self._start + len(self._data):
            self._run = 0
        i, sequential = offset // self._chunk, self._run + wanted >= _SEQUENTIAL
        current = self._ahead.pop(i, None)
        following = range(i + 1, min(i + 1 + _AHEAD, -(-self._record.size // self._chunk)))
        for stale in self._ahead.keys() - following:
            self._ahead.pop(stale).cancel()
        if not (current or sequential or offset == self._summed):
            self._keep(offset, self._snapshot.range(offset, min(max(wanted, _LEAST), (i + 1) * self._chunk - offset)))
            return
        for j in following:
            if sequential and j not in self._ahead:
                self._ahead[j] = self._team.submit(self._snapshot.chunk, j)
        # A read-ahead may have failed during an outage that has since ended, so its error is not reported.
        self._keep(i * self._chunk, current.result() if current and not current.exception() else self._snapshot.chunk(i))

    def _keep(self, start: int, data: bytes) -> None:
        """Makes data the current range. Verifies the object's checksum if this completes a read from the start."""
        if start <= self._summed < start + len(data):
            self._sum.update(memoryview(data)[self._summed - start:])
            self._summed = start + len(data)
        if self._summed == self._record.size and self._record.sum not in ("", self._sum.hexdigest()):
            raise Damaged(f"the object's checksum is {self._sum.hexdigest()}, not {self._record.sum}")
        self._start, self._data, self._run = start, data, self._run + len(data)

    def close(self) -> None:
        """Stops the read-ahead and frees the buffers."""
        for chunk in self._ahead.values():
            chunk.cancel()
        self._team, self._ahead, self._data = Team(_AHEAD), {}, b""    # a team refers to its latest results


def open_stream(records: Records, name: str) -> tuple[Stream, Record]:
    """Opens the current version of an object. An unstriped object of up to one chunk is read in the same request."""
    record, results = records.find(name, steps.read_range(0, PIECE))
    return Stream(records, name, record, results[0]), record


class ObjectReader(io.BufferedIOBase):
    """A seekable binary file that reads one version of an object; see Pool.open.

    A read that fails leaves the position unchanged, so it can be retried.
    """

    mode = "rb"

    def __init__(self, stream: Stream, info: Info, context: Context) -> None:
        self.name, self.size = info.name, info.size
        self.info = info    #: the version that this file reads
        self._stream, self._context = stream, context
        self._lock = threading.Lock()   # guards _stream and _position
        self._position = 0

    def __repr__(self) -> str:
        return f"<zeph.ObjectReader name={self.name!r}>"

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = io.SEEK_SET, /) -> int:
        with self._lock:
            self._check_open()
            origins = {io.SEEK_SET: 0, io.SEEK_CUR: self._position, io.SEEK_END: self.size}
            if whence not in origins:
                raise ValueError(f"whence {whence}: expected 0, 1 or 2")
            position = origins[whence] + operator.index(offset)
            if position < 0:
                # Files raise OSError here, which zipfile relies on, and BytesIO raises ValueError. This class is both.
                raise io.UnsupportedOperation(f"seek to {position}: the position must not be negative")
            self._position = position
            return position

    def read(self, size: int | None = -1, /) -> bytes:
        return self._read(size)

    def read1(self, size: int | None = -1, /) -> bytes:
        return self._read(_LEAST if size is None or size < 0 else size, once=True)

    def readline(self, size: int | None = -1, /) -> bytes:
        return self._read(size, line=True)

    def peek(self, size: int = 0, /) -> bytes:
        """Returns some of the following bytes without advancing the position."""
        return self._read(max(size, 512), once=True, advance=False)

    def _read(self, size: int | None, *, once: bool = False, line: bool = False, advance: bool = True) -> bytes:
        """Reads up to size bytes. It stops after one fetch if once is set, and after a newline if line is set."""
        with self._lock:
            self._check_open()
            at, out = self._position, io.BytesIO()
            end = self.size if size is None or size < 0 else min(self.size, at + operator.index(size))
            while at < end:
                try:
                    data, i = self._stream.at(at, 1 if line else end - at)
                except Exception:
                    with self._context():   # entered only on errors, because it would slow down short reads
                        raise
                newline = data.find(b"\n", i, i + end - at) if line else -1
                at += out.write(memoryview(data)[i:i + end - at if newline < 0 else newline + 1])
                if once or newline >= 0:
                    break
            if advance:
                self._position = at
            return out.getvalue()

    def close(self) -> None:
        with self._lock:
            self._stream.close()
            super().close()

    def _check_open(self) -> None:
        if self.closed:
            raise ValueError("I/O operation on closed file")
