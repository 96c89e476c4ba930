"""Writes an object as a file, which replaces the object atomically when it is closed."""
from __future__ import annotations

import contextlib
import io
import logging
import sys
import threading
from types import TracebackType
from typing import TYPE_CHECKING, Any, Callable, cast

from zeph import _steps as steps
from zeph._closing import Cause, Opening
from zeph._put import Conditions, Stored, StripedPut, put_plain
from zeph._reader import Context
from zeph._record import PIECE, Records
from zeph._tasks import run
from zeph.errors import Damaged, Failed, NoAccess

if TYPE_CHECKING:
    from zeph.pool import Info


class Upload:
    """A put whose data arrives in parts of any size."""

    def __init__(self, records: Records, name: str, conditions: Conditions) -> None:
        """Checks the pool and the conditions, so that the caller does not produce its data in vain."""
        try:
            conditions.check(records.look(name)[0])
        except Damaged:
            pass    # commit decides whether a corrupt record may be replaced
        except NoAccess:
            if not conditions.unconditional:
                raise
        self._records, self.name, self._conditions = records, name, conditions
        self._buffer = bytearray()      # at most one chunk; a full one waits, because it may be the whole object
        self.striped: StripedPut | None = None

    def write(self, data: memoryview) -> None:
        while data:
            if len(self._buffer) == PIECE:
                self.striped = self.striped or StripedPut(self._records, self.name, self._conditions)
                self.striped.add(self._take())
            room = PIECE - len(self._buffer)
            self._buffer += data[:room]
            data = data[room:]

    def commit(self) -> Stored:
        if self.striped:
            return self.striped.run(iter([self._take()]))
        return run(put_plain(self._records, self.name, self._take(), self._conditions))

    def abort(self) -> None:
        self._take()
        striped, self.striped = self.striped, None
        if striped:
            striped.abandon()

    def _take(self) -> memoryview:
        chunk, self._buffer = self._buffer, bytearray()
        return memoryview(chunk)


def log_interrupted(name: str) -> None:
    logging.getLogger("zeph").warning("zeph: %r was not stored, because an exception interrupted it", name)


class ObjectWriter(io.BufferedIOBase):
    """A binary file that replaces an object when it is closed; see Pool.open. Until then, even flush stores nothing."""

    mode = "wb"

    def __init__(self, upload: Upload, describe: Callable[[Stored], Info], context: Context) -> None:
        self.name = upload.name
        self.info: Info | None = None   #: describes the object after a successful close
        self._describe, self._context = describe, context
        self._opening = Opening()
        self._lock = threading.RLock()  # guards the fields below
        self._upload: Upload | None = upload    # None after it was committed or aborted
        self._position = 0
        self._failure: str | None = None        # the error of a failed write
        self._ignore_close = False      # the next close comes from a wrapper's finalizer
        self._deferred = False          # close does not commit, because an fsspec transaction will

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
            try:
                self._check_intact()
                cast(Upload, self._upload).write(view)
            except BaseException as error:
                self._failure = self._failure or str(error) or type(error).__name__
                self._discard()
                # A wrapper flushes before it closes, and an error from that would hide the one that ended its block.
                if not isinstance(error, Exception) or self._opening.cause_of_close() is not Cause.FAILURE:
                    with self._context():   # entered only on errors, because it would slow down short writes
                        raise
            self._position += len(view)
        return len(view)

    def close(self) -> None:
        """Commits the object. It raises the same errors as Pool.put, and the file is closed either way.

        If close is called because a with block has failed, such as a wrapper's, it acts like abort.
        """
        with self._lock:
            if self.closed:
                return
            cause = Cause.FINALIZER if self._ignore_close else self._opening.cause_of_close()
            self._ignore_close = False
            if cause is Cause.REQUEST:
                self._finish()
            elif cause is Cause.FAILURE:
                self.abort()
                log_interrupted(self.name)
            elif cause is Cause.UNKNOWN:
                self.abort()
                with self._context():
                    raise Failed("nothing was stored, because the file was closed during an exception, and on this "
                                 "version of Python, zeph cannot tell whether it is complete; upgrade zeph, or close "
                                 "the file after the handler")

    def _finish(self) -> None:
        with self._lock:
            if not self.closed:
                super().close()
                if not self._deferred:
                    self._commit()

    def _commit(self) -> None:
        with self._lock, self._context():
            self._check_intact()
            upload, self._upload = self._upload, None
            if upload:
                self.info = self._describe(upload.commit())

    def abort(self) -> None:
        """Closes the file and leaves the object unchanged. It does nothing after close."""
        with self._lock:
            super().close()
            self._discard()

    def _discard(self) -> None:
        upload, self._upload = self._upload, None
        if upload:
            upload.abort()

    def _check_intact(self) -> None:
        if self._failure:
            raise Failed(f"nothing was stored, because an earlier write failed: {self._failure}")

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        (self.abort if kind else self._finish)()

    def _dealloc_warn(self, wrapper: object) -> None:
        """Keeps a garbage-collected TextIOWrapper or BufferedWriter from committing. They call this before close."""
        self._ignore_close = True

    def __del__(self) -> None:
        """Discards the data. The inherited finalizer would call close, and so commit what may be incomplete."""
        upload, self._upload = self._upload, None
        if upload is None:
            return
        super().close()
        logging.getLogger("zeph").warning("zeph: %r was not stored, because its file was never closed", self.name)
        if upload.striped and not sys.is_finalizing():
            # A finalizer may run on the thread that serves the network, so it must not wait for requests.
            with contextlib.suppress(RuntimeError):     # no thread can be started, so the chunks stay until `zeph gc`
                threading.Thread(target=upload.abort, name="zeph-abort", daemon=True).start()


class TextWriter(io.TextIOWrapper):
    """The text file over an ObjectWriter, which commits and aborts in the same way."""

    def abort(self) -> None:
        """Closes the file and leaves the object unchanged. It does nothing after close."""
        cast(ObjectWriter, self.buffer).abort()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        if kind:
            self.abort()
        elif not self.closed:
            with self.buffer:   # unlike close, this tells it that the block has succeeded
                self.flush()

    def __del__(self) -> None:
        """Leaves the ObjectWriter to its own finalizer. The inherited one would flush, which may send requests."""
