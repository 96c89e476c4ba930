"""Compresses the files that the fsspec file system writes."""
from __future__ import annotations

import io
from types import TracebackType
from typing import Any

from fsspec.compression import compr

from zeph._closing import is_failure
from zeph._writer import ObjectWriter

# By the id of their file. If they were garbage along with it, they might be finalized before they have finished.
_compressors: dict[int, object] = {}


class _Spool(io.RawIOBase):
    """Collects a compressor's output."""

    def __init__(self) -> None:
        self.parts: list[bytes] = []

    def writable(self) -> bool:
        return True

    def write(self, data: Any, /) -> int:
        self.parts.append(bytes(data))
        return len(self.parts[-1])


class Compressed(io.BufferedIOBase):
    """Compresses into an ObjectWriter.

    The compressor never sees that file, because some would not close it, and others would close it when collected.
    """

    def __init__(self, file: ObjectWriter, compression: str) -> None:
        self._file, self._spool = file, _Spool()
        self._compressor = compr[compression](self._spool, mode="w")
        _compressors[id(self)] = self._compressor

    @property
    def closed(self) -> bool:
        return self._file.closed

    def writable(self) -> bool:
        return True

    def write(self, data: Any, /) -> int:
        self._compressor.write(data)
        self._drain()
        return memoryview(data).nbytes

    def _drain(self) -> None:
        while self._spool.parts:
            self._file.write(self._spool.parts.pop(0))

    def close(self) -> None:
        self._finish()
        self._file.close()

    def _finish(self) -> None:
        """Writes the end of the compressed data."""
        if self.closed:
            return
        try:
            self._compressor.close()
            self._drain()
        except BaseException:
            self._file.abort()
            raise

    def abort(self) -> None:
        self._file.abort()
        self._compressor.close()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        if is_failure(error):
            self.abort()
        else:
            self._finish()
            self._file.__exit__(kind, error, trace)     # unlike close, this tells it how the block has ended

    def _dealloc_warn(self, wrapper: object) -> None:
        self._file._dealloc_warn(wrapper)

    def __del__(self) -> None:
        """Completes the data, and leaves the rest to the file's own finalizer."""
        if _compressors.pop(id(self), None) is not None:
            self._finish()
            self._compressor.close()
