"""Pool: the objects of a pool, or of one of its namespaces."""
from __future__ import annotations

import io
import operator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any, BinaryIO, Generator, Iterator, Literal, Mapping, Sequence, cast, overload

from zeph import _copy, _get, _list, _put, _snap, _watch
from zeph._connection import Connection, Step
from zeph._put import Conditions, Data, Stored
from zeph._reader import ObjectReader, open_stream
from zeph._record import PIECE, PIECES, Record, Records, parse_pairs
from zeph._snap import Snap
from zeph._tasks import Task, run
from zeph._upload import Upload
from zeph._watch import Watcher, WatchEvent
from zeph._wire import Bytes, Op, Version
from zeph._write import Write, apply, check_xattr
from zeph._writer import ObjectWriter, TextWriter
from zeph.errors import BadName, Denied, Error, NoPool, NoSnapshot, NotFound, TryAgain

_MAX_NAME = 1024 - 42       # bytes; the names of chunks are 42 bytes longer
_MAX_NAMESPACE = 255 - len(PIECES)
_MODES = ("r", "rt", "rb", "w", "wt", "wb", "x", "xt", "xb")


@dataclass(frozen=True)
class Info:
    """Describes an object."""

    name: str
    size: int                   #: in bytes
    #: Version of the last write; it only increases, even if the object is removed and recreated.
    version: Version
    modified: datetime | None   #: None after a put
    striped: bool = False       #: the object is stored in several chunks
    sum: str = ""               #: hexadecimal xxhash64 of the data; empty if unknown
    corrupt: bool = False       #: part of it is known to be corrupt beyond repair; not set for chunks or by listings


class Pool:
    """The objects of a pool, or of one of its namespaces. Thread-safe.

    An error's class says what happened; see zeph.errors. Each call is limited by the connection's timeout.
    """

    def __init__(self, connection: Connection, pool_id: int, name: str, namespace: str, timeout: float, snap: int = 0) -> None:
        self.id, self.name, self.namespace = pool_id, name, namespace
        self._connection, self._timeout = connection, timeout
        self._records = Records(connection, pool_id, namespace, timeout, snap)

    def __repr__(self) -> str:
        return f"<zeph.Pool {self.name}{self.namespace and '/' + self.namespace}>"

    def __contains__(self, name: str) -> bool:
        """Reports whether an object exists. Unlike exists, it returns False for a name that is not valid."""
        try:
            return self.exists(name)
        except BadName:
            return False

    def __iter__(self) -> Iterator[str]:
        """Yields the names of all objects, in the same way as list."""
        return (info.name for info in self.list())

    def in_namespace(self, namespace: str) -> Pool:
        """Returns a namespace of the pool; the default one is "". Each namespace has its own set of object names."""
        if len(_encoded(namespace)) > _MAX_NAMESPACE or namespace.startswith(".zeph"):
            raise BadName(f"namespace '{namespace}': it is too long, or starts with .zeph")
        return Pool(self._connection, self.id, self.name, namespace, self._timeout, self._records.snap)

    # Whole objects, of any size.

    def put(self, name: str, data: Data, *, if_absent: bool = False, if_exists: bool = False, if_version: Version | None = None,
            xattrs: Mapping[str, bytes] | None = None) -> Info:
        """Stores bytes, or the rest of an open binary file, as an object.

        If the object exists, its data is replaced and its attributes and omap are kept. Readers see either the old data
        or the new, at any size and even if this program crashes. Only a few chunks of a file are in memory at a time.

        A put without conditions needs only write permission. A client that may not read leaves the chunks of a large
        object that it replaces for `zeph gc`.

        A put without conditions or attributes may be replaced by a concurrent large put before anyone can read it. It
        then returns a version that no cas accepts, which may be zero.

        if_absent:  raise Exists if the object exists
        if_exists:  raise NotFound if it does not exist
        if_version: raise Mismatch if it has another version
        xattrs:     attributes to set in the same step
        """
        return run(self._put_task(name, data, Conditions(if_absent, if_exists, if_version, dict(xattrs or {}))))

    def _put_task(self, name: str, data: Data, conditions: Conditions) -> Task[Info]:
        with self._doing("put", name):
            for key in conditions.xattrs:
                check_xattr(key)
            done = yield from _put.put(self._records, name, data, conditions)
        return _stored(name, done)

    def cas(self, name: str, version: Version | None, data: Data) -> Info:
        """Compare-and-set: replaces an object only if it still has this version, or is absent if version is None.

        Raises Mismatch, Exists or NotFound if another client got there first. After Unknown, check whether the write
        happened.
        """
        return self.put(name, data, if_absent=version is None, if_version=version)

    def get(self, name: str) -> bytes:
        """Reads an object and verifies its checksum."""
        return self.get_with_info(name)[0]

    def get_with_info(self, name: str) -> tuple[bytes, Info]:
        """Reads an object along with its Info as of that read. The version can be passed to cas."""
        with self._doing("get", name):
            data, record = run(_get.get(self._records, name))
        return data, _info(name, record)

    def _get_at_most(self, name: str, limit: int, expect: int = 0) -> Task[tuple[bytes, dict[str, bytes]] | None]:
        """Like get, but also returns the attributes. Returns None for an object of more than limit bytes.

        An object of up to expect bytes takes only one request.
        """
        with self._doing("get", name):
            data, record = yield from _get.get(self._records, name, limit=limit, expect=expect)
        return (data, record.xattrs) if record.size <= limit else None

    def get_to(self, name: str, file: BinaryIO) -> Info:
        """Writes an object to an open binary file. Only a few chunks are in memory at a time.

        Raises Changed if a large object is replaced during the read.
        """
        with self._doing("get", name):
            _, record = run(_get.get(self._records, name, file))
        return _info(name, record)

    def read(self, name: str, offset: int = 0, length: int | None = None) -> bytes:
        """Reads a range of an object, to the end if length is None. The result is short at the end of the object."""
        return self._read(name, offset, length)[0] if length != 0 or offset < 0 else b""

    def _read(self, name: str, offset: int, length: int | None) -> tuple[bytes, Record]:
        return run(self._read_task(name, offset, length))

    def _read_task(self, name: str, offset: int, length: int | None) -> Task[tuple[bytes, Record]]:
        with self._doing("read", name):
            offset, length = operator.index(offset), None if length is None else operator.index(length)
            if offset < 0 or length is not None and length < 0:
                raise ValueError(f"offset {offset}, length {length}: they must not be negative")
            return (yield from _get.read(self._records, name, offset, length))

    def copy(self, name: str, to_name: str, *, pool: Pool | None = None, if_absent: bool = False, if_version: Version | None = None) -> Info:
        """Copies the data, attributes and omap of one version of an object, and describes the copy.

        An existing destination is replaced, but keeps the attributes that the source does not have. The copy appears
        atomically, except that attributes and omap entries beyond the first 1,000 or the first MiB are written
        afterwards; if that fails, it raises Unknown. The data passes through this process, a few chunks at a time.

        pool:                  the destination's pool or namespace, which may be in another cluster. Default: this one
        if_absent, if_version: conditions on the destination, as for put
        """
        return run(self._copy_task(name, pool or self, to_name, Conditions(if_absent, if_version=if_version)))

    def _copy_task(self, name: str, to: Pool, to_name: str, conditions: Conditions, expect: int = PIECE) -> Task[Info]:
        with to._doing("copy to", to_name):
            pass    # checks the name
        with self._doing("copy", name, f" to {to._path(to_name)}"):
            return _stored(to_name, (yield from _copy.copy(self._records, name, to._records, to_name, conditions, expect)))

    @overload
    def open(self, name: str, mode: Literal["rb"]) -> ObjectReader: ...

    @overload
    def open(self, name: str, mode: Literal["r", "rt"] = "r", *, encoding: str | None = None, errors: str | None = None,
             newline: str | None = None) -> io.TextIOWrapper: ...

    @overload
    def open(self, name: str, mode: Literal["wb", "xb"], *, if_version: Version | None = None,
             xattrs: Mapping[str, bytes] | None = None) -> ObjectWriter: ...

    @overload
    def open(self, name: str, mode: Literal["w", "wt", "x", "xt"], *, encoding: str | None = None, errors: str | None = None,
             newline: str | None = None, if_version: Version | None = None, xattrs: Mapping[str, bytes] | None = None) -> TextWriter: ...

    @overload
    def open(self, name: str, mode: str, **options: Any) -> Any: ...

    def open(self, name: str, mode: str = "r", **options: Any) -> Any:
        """Opens an object as a file, in mode "r", "rb", "w" or "wb". "x" and "xb" raise Exists if the object exists.

        A file for reading is seekable, and reads only the version that it opened. If the object is changed or removed,
        reads of data that is not already buffered raise Changed.

        A file for writing replaces the object atomically when it is closed, as put does. The object stays unchanged if
        the with block of the file or of a standard wrapper such as io.TextIOWrapper fails, if its abort method is
        called, or if it is never closed. Any call to close in the program's own code stores it, even after an error.

        encoding, errors, newline: as for the built-in open, except that the default encoding is always UTF-8
        if_version, xattrs:        as for put
        """
        if mode not in _MODES:
            raise ValueError(f"mode {mode!r}: expected r, w or x, with b for binary data (to modify an object, use append or write)")
        given = {key: value for key, value in options.items() if value is not None}
        text = {key: given.pop(key) for key in ("encoding", "errors", "newline") if key in given}
        if text and "b" in mode:
            raise ValueError(f"mode {mode!r} does not take the argument {next(iter(text))}")
        if unknown := given.keys() - (() if "r" in mode else ("if_version", "xattrs")):
            raise TypeError(f"mode {mode!r} does not take the argument {min(unknown)}")
        file = self._reader(name) if "r" in mode else self._writer(name, "x" in mode, **given)
        if "b" in mode:
            return file
        wrap = io.TextIOWrapper if "r" in mode else TextWriter
        try:
            wrapper = wrap(cast(BinaryIO, file), text.get("encoding", "utf-8"), text.get("errors"), text.get("newline"))
        except BaseException:
            getattr(file, "abort", file.close)()
            raise
        vars(wrapper)["mode"] = mode
        return wrapper

    def _reader(self, name: str) -> ObjectReader:
        with self._doing("open", name):
            stream, record = open_stream(self._records, name)
        return ObjectReader(stream, _info(name, record), partial(self._doing, "read", name))

    def _writer(self, name: str, if_absent: bool, if_version: Version | None = None, xattrs: Mapping[str, bytes] | None = None) -> ObjectWriter:
        return self._writer_with(name, Conditions(if_absent, False, if_version, dict(xattrs or {})))

    def _writer_with(self, name: str, conditions: Conditions) -> ObjectWriter:
        with self._doing("open", name):
            for key in conditions.xattrs:
                check_xattr(key)
            upload = Upload(self._records, name, conditions)
        return ObjectWriter(upload, partial(_stored, name), partial(self._doing, "write", name))

    def stat(self, name: str) -> Info:
        """Describes an object."""
        return run(self._stat_task(name))

    def _stat_task(self, name: str) -> Task[Info]:
        with self._doing("stat", name):
            record, _ = yield from self._records.find_task(name)
        return _info(name, record)

    def exists(self, name: str) -> bool:
        """Reports whether an object exists."""
        try:
            self.stat(name)
        except NoPool:
            raise
        except NotFound:
            return False
        return True

    def remove(self, name: str, *, if_version: Version | None = None) -> None:
        """Removes an object with its attributes and omap.

        That also works if it is corrupt on every replica, unless an OSD that is down may have it intact.

        if_version: only if the object still has this version; otherwise it raises Mismatch
        """
        run(self._remove_task(name, if_version))

    def _remove_task(self, name: str, if_version: Version | None) -> Task[None]:
        with self._doing("remove", name):
            yield from _put.remove(self._records, name, if_version)

    def list(self, prefix: str = "", *, after: str = "", limit: int = 0) -> Iterator[Info]:
        """Returns the objects whose names start with a prefix, in hash order.

        Objects are read page by page, so those created or removed during the listing may or may not appear; every other
        object appears exactly once. The relative order of objects never changes, so a program can resume later from the
        last object that it saw. The sum is set only for striped and empty objects.

        If records are corrupt, it returns the other objects and then raises Damaged, whose names attribute lists the
        corrupt ones.

        after: only objects that follow the one with this name, even if that one was removed
        limit: maximum number of objects to return; 0 means all
        """
        with self._doing("list", after or "*"):
            for name, record in _list.objects(self._records, prefix, after, limit):
                yield _info(name, record)

    # Unstriped objects of at most 128 MiB. Others raise Striped.

    def append(self, name: str, data: Bytes) -> Version:
        """Writes data at the end of an object. Creates the object if there is none."""
        return self.apply(name, Write().append(data))

    def write(self, name: str, data: Bytes, offset: int = 0) -> Version:
        """Writes data into an object at an offset. Creates the object if there is none."""
        return self.apply(name, Write().write(data, offset))

    def truncate(self, name: str, size: int) -> Version:
        """Sets the size of an object, truncating it or padding it with zeros."""
        return self.apply(name, Write().exists().truncate(size))

    def apply(self, name: str, write: Write) -> Version:
        """Executes the steps of a Write in order and atomically."""
        with self._doing("write", name):
            return apply(self._records, name, write)

    # Attributes: a few small values that belong to an object.

    def xattrs(self, name: str) -> dict[str, bytes]:
        """Returns an object's attributes."""
        return self._record(name).xattrs

    def _record(self, name: str) -> Record:
        with self._doing("read the attributes of", name):
            return self._records.find(name)[0]

    def get_xattr(self, name: str, key: str) -> bytes:
        """Returns the value of an attribute."""
        with self._doing(f"read attribute '{key}' of", name):
            return bytes(self._records.read(name, Step(Op.GET_XATTR, name=check_xattr(key))).parts[0])

    def set_xattr(self, name: str, key: str, value: bytes) -> None:
        """Sets an attribute. Creates the object if there is none."""
        self.apply(name, Write().set_xattr(key, value))

    def remove_xattr(self, name: str, key: str) -> None:
        """Removes an attribute."""
        self.apply(name, Write().remove_xattr(key))

    # The omap: any number of key-value pairs that belong to an object, sorted by key.

    def omap(self, name: str, after: str = "") -> Iterator[tuple[str, bytes]]:
        """Returns the keys and values of an object's omap, starting after a key: dict(pool.omap("index")).

        They are read page by page, so entries that change during the iteration may or may not appear.
        """
        more = True
        while more:
            with self._doing("list the omap of", name):
                rows, more = parse_pairs(self._records.read(name, Step(Op.LIST_OMAP, name=after)).parts[0])
            yield from rows.items()
            after = next(reversed(rows), after)
            more = more and bool(rows)

    def get_omap(self, name: str, key: str) -> bytes:
        """Returns the value of a key."""
        with self._doing(f"read omap key '{key}' of", name):
            return bytes(self._records.read(name, Step(Op.GET_OMAP, name=key)).parts[0])

    def set_omap(self, name: str, rows: Mapping[str, bytes]) -> None:
        """Sets keys atomically. Creates the object if there is none."""
        write = Write()
        for key, value in rows.items():
            write.set_omap(key, value)
        self.apply(name, write)

    def remove_omap(self, name: str, *keys: str) -> None:
        """Removes keys atomically."""
        write = Write()
        for key in keys:
            write.remove_omap(key)
        self.apply(name, write)

    # Watch and notify.

    def watch(self, name: str) -> Generator[WatchEvent, None, None]:
        """Yields the events of an object, which need not exist. Once started, the watch survives any outage.

        started:  the watch is in effect, at first and after each lapse; read the state that it protects now
        notified: a notify has arrived; it is yielded at most once, and acknowledged when the loop body finishes
        changed:  the object was written or removed; several changes may be reported as one
        lapsed:   the watch was not renewed in time, so events may be missed until it has started again

        The loop renews the watch, so a body that takes more than 3 s may be followed by a lapse.
        """
        with self._doing("watch", name):
            yield from _watch.Subscription(self._connection, self._target(name)).events()

    def notify(self, name: str, payload: Bytes = b"", *, timeout: float | None = None) -> Sequence[Watcher]:
        """Sends up to 64 KiB to the watchers of an object, and returns once each has acknowledged it or has lapsed.

        Raises Unknown if a watcher has done neither within timeout seconds, or within the connection's timeout.
        """
        watchers, error = self._notify(name, payload, timeout)
        if error:
            with self._doing("notify", name):
                raise error
        return watchers

    def _notify(self, name: str, payload: Bytes, timeout: float | None) -> tuple[Sequence[Watcher], Error | None]:
        with self._doing("notify", name):
            return _watch.notify(self._connection, self._target(name), payload, timeout)

    def watchers(self, name: str) -> Sequence[Watcher]:
        """Lists the watchers of an object. A client that has crashed stays in the list for about 5 s."""
        with self._doing("list watchers of", name):
            return _watch.list_watchers(self._connection, self._target(name))

    def _target(self, name: str) -> _watch.Target:
        if self._records.snap:
            raise Denied("a snapshot never changes and has no watchers; use the pool itself")
        return self.id, self.namespace, name

    # Snapshots of the whole pool, with all of its namespaces.

    def create_snap(self, name: str, *, yes: bool = False) -> Snap:
        """Creates a snapshot without copying data. Raises Exists if the name is taken, and Denied for an erasure pool.

        The snapshot contains every write that returned before the call, and none that starts after it. If a PG stays
        inactive, the call raises Unknown: the snapshot exists, but may include later writes to that PG.

        yes: confirms the cluster's first snapshot, although a recently seen client is too old for snapshots
        """
        return _snap.create(self._records, name, yes)

    def snaps(self) -> Sequence[Snap]:
        """Returns the pool's snapshots, oldest first."""
        return _snap.snaps(self._records)

    def remove_snap(self, name: str) -> None:
        """Removes a snapshot. The OSDs free its space in the background."""
        _snap.command(self._records, "snap rm", snap=name)
        self._connection.forget_map()   # so that OSDs know of the removal before they serve our next read

    def at(self, snap: str) -> Pool:
        """Returns the pool as it was in a snapshot, read-only. Its calls raise NoSnapshot once that is removed."""
        reply = _snap.command(self._records, "snap ls")
        for one in reply["snapshots"]:
            if one["name"] == snap:
                return self._at(one["id"])
        if reply.get("doubt"):
            raise TryAgain(f"cannot tell whether pool '{self.name}' has the snapshot '{snap}': {reply['doubt']}")
        raise NoSnapshot(f"pool '{self.name}' has no snapshot '{snap}' (to list them: zeph snap ls)")

    def _at(self, snap: int) -> Pool:
        return Pool(self._connection, self.id, self.name, self.namespace, self._timeout, snap)

    def rollback(self, name: str, snap: str) -> Info | None:
        """Restores an object's data, attributes, omap and modification time from a snapshot, atomically.

        If the snapshot does not contain the object, it removes the object and returns None.
        """
        with self._doing("roll back", name):
            done = _snap.rollback(self._records, self.at(snap)._records, name)
        return _stored(name, done) if done else None

    @contextmanager
    def _doing(self, verb: str, name: str, suffix: str = "") -> Iterator[None]:
        """Checks the name of an object, and adds the operation and the name to errors."""
        try:
            if not 1 <= len(_encoded(name)) <= _MAX_NAME:
                raise BadName(f"the name of an object has 1 to {_MAX_NAME} bytes")
            yield
        except Error as error:
            error.args = (f"{verb} {self._path(name)}{suffix}: {error}",)
            raise

    def _path(self, name: str) -> str:
        return f"{self.name}/{self.namespace and self.namespace + '/'}{name}"


def _encoded(name: str) -> bytes:
    """Returns a name as bytes."""
    if not isinstance(name, str):
        raise TypeError(f"a name must be a string, not {type(name).__name__}")
    try:
        return name.encode()
    except UnicodeEncodeError:
        raise BadName("the name is not valid Unicode") from None


def _stored(name: str, done: Stored) -> Info:
    return Info(name, done.size, done.version, None, done.striped, done.sum)


def _info(name: str, record: Record) -> Info:
    return Info(name, record.size, record.version, record.modified, record.manifest is not None, record.sum,
                record.corrupt)
