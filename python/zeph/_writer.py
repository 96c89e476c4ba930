"""Writes an object as a file, which replaces the object atomically when it is closed."""
from __future__ import annotations

import contextlib
import gc
import io
import logging
import os
import sys
import threading
import weakref
from functools import partial
from types import TracebackType
from typing import TYPE_CHECKING, Any, Callable, cast

from zeph import _finalizers as finalizers
from zeph import _steps as steps
from zeph._closing import block_error, is_failure
from zeph._put import Stored
from zeph._reader import Context
from zeph._upload import Upload
from zeph.errors import Error, Exists, Failed, Mismatch, NoPool, NotFound

if TYPE_CHECKING:
    from zeph.pool import Info

_NEVER_CLOSED = "its file was never closed"

_writers: weakref.WeakSet[ObjectWriter] = weakref.WeakSet()
# The last writer of each object, by the id of its connection, its pool, its namespace and its name.
_newest: weakref.WeakValueDictionary[tuple[int, int, str, str], ObjectWriter] = weakref.WeakValueDictionary()


def log_interrupted(name: str) -> None:
    logging.getLogger("zeph").warning("zeph: %r was not stored, because an exception interrupted it", name)


def _log_lost(name: str, cause: str) -> None:
    logging.getLogger("zeph").error("zeph: %r was not stored, because %s", name, cause)


class ObjectWriter(io.BufferedIOBase):
    """A binary file that replaces an object when it is closed; see Pool.open. Until then, even flush stores nothing."""

    mode = "wb"

    def __init__(self, upload: Upload, describe: Callable[[Stored], Info], context: Context) -> None:
        self.name = upload.name
        self.info: Info | None = None   #: describes the object after a successful close
        self._describe, self._context = describe, context
        self._process, self._patience = os.getpid(), upload.records.timeout
        self._lock = threading.RLock()  # guards the fields below
        self._upload: Upload | None = upload    # None after it was committed or aborted
        self._position = 0
        self._flushed_at: int | None = None     # the position of the last flush
        self._is_used = False           # write or flush has been called
        self._ends_in_failure = False   # the last write came from the end of a failed with block, as a gzip trailer does
        self._failure: str | None = None        # the error of a failed write
        self._ignore_close = False      # the next close comes from a wrapper's finalizer
        self._deferred = False          # close does not commit, because an fsspec transaction will
        self._stores_unclosed = False   # it follows fsspec's convention
        self._is_superseded = False     # the object has been opened for writing again
        self._is_reported = False       # the program has exited without storing it

        key = id(upload.records.connection), upload.records.pool, upload.records.namespace, upload.name
        earlier, _newest[key] = _newest.get(key), self
        # It may be a failed attempt. It stays alive, because even its cleanup would count as a change of the object.
        self._earlier = earlier if earlier is not None and not earlier.closed else None
        if self._earlier:
            self._earlier._is_superseded = True
        _writers.add(self)
        finalizers.at_exit(_settle_all)

    def __repr__(self) -> str:
        return f"<zeph.ObjectWriter name={self.name!r}>"

    def writable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._position

    def write(self, data: Any, /) -> int:
        """Writes all of a bytes-like object. If that fails, the file discards its data, and close fails too."""
        view = steps.view(data)
        with self._lock:
            if self.closed:
                raise ValueError("I/O operation on closed file")
            self._is_used = True
            self._ends_in_failure = sys.exc_info()[1] is not None and is_failure(block_error())
            try:
                self._check_intact()
                cast(Upload, self._upload).write(view)
            except BaseException as error:
                self._failure = self._failure or str(error) or type(error).__name__
                self._discard()
                # A wrapper flushes before it closes, and an error from that would hide the one that ended its block.
                if not (isinstance(error, Exception) and self._ends_in_failure):
                    with self._context():   # entered only on errors, because it would slow down short writes
                        raise
            self._position += len(view)
        return len(view)

    def flush(self) -> None:
        super().flush()
        self._flushed_at, self._is_used = self._position, True

    def close(self) -> None:
        """Commits the object. It raises the same errors as Pool.put, and the file is closed either way.

        If close is called because a with block has failed, such as a wrapper's, it acts like abort.
        """
        with self._lock:
            is_ignored, self._ignore_close = self._ignore_close, False
            if self.closed or is_ignored:
                return
            error = block_error()
            if is_failure(error):
                log_interrupted(self.name)
            self._end(error)

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self._end(error)

    def _end(self, error: BaseException | None) -> None:
        """Closes the file. error is the exception that has ended its block, if any."""
        with self._lock:
            if self.closed:
                return
            if is_failure(error):
                self.abort()
            elif self._deferred:
                super().close()
            elif isinstance(error, GeneratorExit) or finalizers.is_in_finalizer() or finalizers.interrupts_client():
                self._commit_late()
            else:
                super().close()
                self._commit()

    def _commit(self) -> None:
        with self._lock, self._context():
            self._check_intact()
            upload, self._upload = self._upload, None
            try:
                if upload:
                    self.info = self._describe(upload.commit())
            finally:
                self._earlier = None

    def _commit_late(self) -> None:
        """Closes the file for a finalizer. That may run long after a retry has stored the object, and cannot fail."""
        super().close()
        is_ours = self._process == os.getpid()
        if not self._upload or self._is_superseded or not is_ours or sys.is_finalizing():
            return  # __del__ reports it
        upload, self._upload = self._upload, None
        finalizers.run_apart(partial(self._commit_unchanged, upload), self._patience)

    def _commit_unchanged(self, upload: Upload) -> None:
        try:
            self.info = self._describe(upload.commit(if_unchanged=True))
        except Error as error:
            has_changed = isinstance(error, (Exists, Mismatch, NotFound)) and not isinstance(error, NoPool)
            if has_changed:
                _log_lost(self.name, "the object changed before its file was garbage-collected")
            else:
                logging.getLogger("zeph").error("zeph: storing the garbage-collected file %r failed: %s", self.name, error)

    def abort(self) -> None:
        """Closes the file and leaves the object unchanged. It does nothing after close."""
        with self._lock:
            super().close()
            self._discard()

    def _discard(self) -> None:
        upload, self._upload = self._upload, None
        if upload and upload.striped and (finalizers.is_in_finalizer() or finalizers.interrupts_client()):
            if not sys.is_finalizing():     # otherwise the chunks stay until `zeph gc`
                finalizers.run_apart(upload.abort, self._patience)
        elif upload:
            upload.abort()

    def _check_intact(self) -> None:
        if self._failure:
            raise Failed(f"nothing was stored, because an earlier write failed: {self._failure}")

    def _dealloc_warn(self, wrapper: object) -> None:
        """Leaves the file open if a TextIOWrapper or BufferedWriter is garbage-collected. They call this before close."""
        self._ignore_close = True

    def __del__(self) -> None:
        """The inherited finalizer would call close, and so commit what may be incomplete."""
        if not self._upload or self._is_reported or self._process != os.getpid():
            return
        if self in _writers:
            self._settle()
        else:   # only the collector of cycles clears weak references first, and wrappers in the cycle have yet to flush
            finalizers.after_collection(self._settle)

    def _may_store_unclosed(self) -> bool:
        """An unused file does not count, because pyarrow and fsspec drop one if they then reject their arguments."""
        return self._stores_unclosed and not self._deferred and self._is_used and not self._ends_in_failure

    def _settle(self) -> None:
        """Stores or discards a file that nothing refers to."""
        if self._may_store_unclosed() and not self.closed:
            self._commit_late()
        if self._upload:
            _log_lost(self.name, f"{_NEVER_CLOSED}, and the object was opened again" if self._is_superseded else _NEVER_CLOSED)
            self.abort()

    def _settle_at_exit(self, has_failed: bool) -> None:
        """Stores a file that is still open if it looks complete, like a zip archive after its close."""
        is_flushed = self._flushed_at == self._position
        if self._may_store_unclosed() and is_flushed and not has_failed:
            _flush_wrappers(self)
            with self._lock:
                self._commit_late()
        if self._upload:
            self._is_reported = True
            _log_lost(self.name, "its file was still open when the program ended (close it earlier; a __del__ runs too late)")


def _flush_wrappers(file: io.IOBase) -> None:
    """Collects what has been written to the standard wrappers of a file since their last flush."""
    for wrapper in gc.get_referrers(file):
        if isinstance(wrapper, (io.BufferedWriter, io.TextIOWrapper)):
            _flush_wrappers(wrapper)
            with contextlib.suppress(Error, ValueError):    # the file then has no upload
                wrapper.flush()


def _settle_all(has_failed: bool) -> None:
    def unsettled() -> list[ObjectWriter]:
        return [file for file in list(_writers) if file._upload and file._process == os.getpid()]

    if not has_failed and unsettled():
        gc.collect()    # some may be garbage, whose wrappers finish them
    for file in unsettled():
        file._settle_at_exit(has_failed)


class TextWriter(io.TextIOWrapper):
    """The text file over an ObjectWriter, which commits and aborts in the same way."""

    def abort(self) -> None:
        """Closes the file and leaves the object unchanged. It does nothing after close."""
        cast(ObjectWriter, self.buffer).abort()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        if is_failure(error):
            self.abort()
        elif not self.closed:
            try:
                self.flush()
            except BaseException:
                self.abort()
                raise
            self.buffer.__exit__(kind, error, trace)    # unlike close, this tells it how the block has ended

    def __del__(self) -> None:
        """Passes on the buffered text, and leaves the rest to the ObjectWriter's finalizer."""
        with contextlib.suppress(ValueError):   # it is closed or detached
            self.flush()
