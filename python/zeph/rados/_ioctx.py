"""Ioctx: the objects of a pool, with the API of Ceph's module."""
from __future__ import annotations

import errno
import operator
import threading
import time
from types import TracebackType
from typing import Any, Callable, NoReturn, Sequence

from zeph import Cluster, Pool, Version
from zeph._connection import Step
from zeph._steps import view
from zeph._wire import Op
from zeph.rados._arguments import Text, check_bytes, check_repetition, check_sizes, check_text, omap_key
from zeph.rados._background import Background, key_of
from zeph.rados._completion import Callback, Completion, Result
from zeph.rados._errors import (MAX_ERRNO, Error, IoctxStateError, NoData, ObjectNotFound, OSError, PermissionError, invalid, refusal,
                                refuses, translated, unsupported)
from zeph.rados._flags import check_operation_flags
from zeph.rados._limits import check_limits
from zeph.rados._locks import Locks
from zeph.rados._object import ObjectIterator, XattrIterator
from zeph.rados._objects import execute
from zeph.rados._operations import KeyType, OmapIterator, ReadOp, WriteOp, number_of
from zeph.rados._reads import Scan, compare_extent, size_and_time
from zeph.rados._snaps import Snap, SnapIterator, describe
from zeph.rados._watch import Watch, notify_in_background

LIBRADOS_ALL_NSPACES = "\001"
LIBRADOS_SNAP_HEAD = 2 ** 64 - 2

# Milliseconds. It exceeds a watch's lease, which is how long a notify waits after a watcher has crashed or a PG has peered.
_NOTIFY_TIMEOUT = 10_000

_MISSING = {
    **dict.fromkeys(("create_self_managed_snap", "remove_self_managed_snap", "set_self_managed_snap_write",
                     "rollback_self_managed_snap"), "self-managed snapshots"),
    **dict.fromkeys(("execute", "aio_execute"), "object classes"),
    **dict.fromkeys(("application_metadata_get", "application_metadata_set", "application_metadata_remove", "application_metadata_list"),
                    "metadata for applications"),
    "set_osdmap_full_try": "way to write to a full pool; removals always work",
}


@refuses(_MISSING)
class Ioctx:
    """The objects of a pool."""

    name = state = nspace = locator_key = ""
    # Ceph's module tracks callbacks in these attributes. They stay empty here.
    lock = threading.Lock()
    safe_completions: Sequence[Completion] = ()
    complete_completions: Sequence[Completion] = ()

    def __init__(self, cluster: Cluster, pool: Pool, locks: Locks, background: Background | None = None) -> None:
        self.name, self.state, self.nspace = pool.name, "open", pool.namespace
        self._cluster, self._pool, self._locks = cluster, pool, locks
        self._background, self._version = background or Background(), Version()

    def __enter__(self) -> Ioctx:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        """Closes the I/O context, after all asynchronous operations have completed."""
        self._background.flush(self)
        self.state = "closed"

    def dup(self) -> Ioctx:
        """Returns another I/O context for the same pool and namespace."""
        return Ioctx(self._cluster, self._open(), self._locks, self._background)

    def require_ioctx_open(self) -> None:
        """Raises IoctxStateError after close()."""
        if self.state != "open":
            raise IoctxStateError(f"the Ioctx of pool {self.name} is {self.state}")

    def _open(self) -> Pool:
        self.require_ioctx_open()
        return self._pool

    def _in_turn(self, name: str) -> Pool:
        """Returns the current namespace, after the operations that were started on an object in it have completed."""
        check_text(key=name)
        pool = self._open()
        self._background.wait_for(key_of(pool, name))
        return pool

    def _check_name(self, name: str) -> None:
        """Raises an error if no object can have this name."""
        with translated(), self._open()._doing("access", name):
            pass

    def get_pool_id(self) -> int:
        """Returns the id of the pool."""
        return self._pool.id

    def get_pool_name(self) -> str:
        """Returns the name of the pool."""
        return self.name

    def get_last_version(self) -> int:
        """Returns the version of the object that the last synchronous call read or wrote."""
        self.require_ioctx_open()
        return number_of(self._version)

    def set_namespace(self, nspace: str | None) -> None:
        """Selects a namespace."""
        self.require_ioctx_open()
        if nspace == LIBRADOS_ALL_NSPACES:
            raise unsupported("set_namespace: Zeph uses and lists one namespace at a time")
        with translated():
            self._pool = self._pool.in_namespace(nspace or "")
        self.nspace = self._pool.namespace

    def get_namespace(self) -> str:
        """Returns the selected namespace."""
        return self.nspace

    def of_namespace(self, nspace: str) -> Ioctx:
        """Returns an Ioctx of a namespace, for an Object that was found there."""
        with translated():
            return self if nspace == self.nspace else Ioctx(self._cluster, self._pool.in_namespace(nspace), self._locks, self._background)

    # Features that Zeph does not have can be asked about, and turned off.

    def alignment(self) -> None:
        """Returns None, because writes need no alignment, even in erasure-coded pools."""

    def get_locator_key(self) -> str:
        """Returns the locator key, which is always empty."""
        return self.locator_key

    def set_locator_key(self, loc_key: str) -> None:
        """Accepts only the empty locator key."""
        if loc_key:
            raise unsupported("set_locator_key: Zeph has no locator keys")

    def unset_osdmap_full_try(self) -> None:
        """Does nothing, because set_osdmap_full_try is unsupported."""

    # Pool snapshots

    def create_snap(self, snap_name: str) -> None:
        """Creates a snapshot of the pool."""
        check_text(snap_name=snap_name)
        with translated():
            self._open().create_snap(snap_name)

    def remove_snap(self, snap_name: str) -> None:
        """Removes a snapshot."""
        check_text(snap_name=snap_name)
        with translated():
            self._open().remove_snap(snap_name)

    def list_snaps(self) -> SnapIterator:
        """Returns the pool's snapshots."""
        return SnapIterator(self)

    def lookup_snap(self, snap_name: str) -> Snap:
        """Returns the snapshot with a name."""
        check_text(snap_name=snap_name)
        return Snap(self, snap_name, describe(self, snap_name).id)

    def set_read(self, snap_id: int) -> None:
        """Selects the snapshot to read from, or LIBRADOS_SNAP_HEAD for the current data. Writes to a snapshot fail."""
        self._pool = self._open()._at(0 if snap_id == LIBRADOS_SNAP_HEAD else describe(self, operator.index(snap_id)).id)

    def snap_rollback(self, oid: str, snap_name: str) -> None:
        """Restores an object from a snapshot, or removes it if the snapshot does not contain it."""
        check_text(snap_name=snap_name)
        pool = self._in_turn(oid)
        with translated():
            pool.rollback(oid, snap_name)

    # Bytes

    def _execute(self, key: str, work: Callable[[Pool], Version | None]) -> int:
        """Executes a synchronous call that returns the object's version, if it knows it."""
        pool = self._in_turn(key)
        with translated():
            self._version = work(pool) or self._version
        return 0

    def write(self, key: str, data: bytes, offset: int = 0) -> int:
        """Writes data at an offset. Creates the object if there is none."""
        check_bytes(data=data)
        return self._execute(key, _single(key, WriteOp.write, data, offset))

    def append(self, key: str, data: bytes) -> int:
        """Writes data at the end. Creates the object if there is none."""
        check_bytes(data=data)
        return self._execute(key, _single(key, WriteOp.append, data))

    def trunc(self, key: str, size: int) -> int:
        """Sets the size of an object. Does nothing if there is none."""
        return self._execute(key, _single(key, WriteOp.truncate, size))

    def writesame(self, key: str, data: bytes, write_len: int, offset: int = 0) -> None:
        """Fills write_len bytes at an offset by repeating data. Creates the object if there is none."""
        check_repetition(data, write_len)
        self._execute(key, _single(key, WriteOp.writesame, data, write_len, offset))

    def cmpext(self, key: str, cmp_buf: bytes, offset: int = 0) -> int:
        """Compares the bytes at an offset. Returns 0, or -MAX_ERRNO minus the index of the first byte that differs."""
        check_bytes(cmp_buf=cmp_buf)
        try:
            compare_extent(self.read(key, len(cmp_buf), offset), cmp_buf)
        except Error as error:
            if not error.errno or error.errno < MAX_ERRNO:
                raise
            return -error.errno
        return 0

    def write_full(self, key: str, data: bytes) -> int:
        """Replaces an object, or creates it."""
        check_bytes(data=data)
        return self._execute(key, lambda pool: pool.put(key, data).version)

    def read(self, key: str, length: int = 8192, offset: int = 0) -> bytes:
        """Reads a range of an object, by default its first 8192 bytes."""
        pool = self._in_turn(key)
        with translated():
            data, record = pool._read(key, offset, length)
        self._version = record.version
        return data

    def stat(self, key: str) -> tuple[int, time.struct_time]:
        """Returns the size of an object, and the local time of its last write."""
        pool = self._in_turn(key)
        with translated():
            info = pool.stat(key)
        self._version = info.version
        return size_and_time(info)

    def remove_object(self, key: str) -> bool:
        """Removes an object."""
        self._execute(key, lambda pool: pool.remove(key))
        return True

    def list_objects(self) -> ObjectIterator:
        """Returns the objects of the namespace."""
        return ObjectIterator(self)

    def get_stats(self) -> dict[str, int]:
        """Returns the pool's usage statistics. The read and write counters restart when a primary does."""
        pool = self._open()
        with translated():
            use = next((use for use in self._cluster.command("df")["pools"] if use["id"] == pool.id), None)
            if use is None:
                raise ObjectNotFound(f"pool {self.name} was removed", errno.ENOENT)
            [settings] = self._cluster.command("pool get", name=use["name"])["pools"]
            pgs = self._cluster.command("pg ls", pool=use["name"])["pgs"]

        def total(key: str) -> int:
            return sum(pg.get(key, 0) for pg in pgs)

        def kib(size: int) -> int:
            return -(-size // 1024)

        return {"num_bytes": use["stored_bytes"], "num_kb": kib(use["stored_bytes"]), "num_objects": use["objects"], "num_object_clones": 0,
                "num_object_copies": use["objects"] * settings["size"],
                "num_objects_missing_on_primary": total("unfound_objects"),  # primaries report only those that no OSD has
                "num_objects_unfound": total("unfound_objects"), "num_objects_degraded": total("degraded_copies"),
                "num_rd": total("read_ops"), "num_rd_kb": kib(total("read_bytes")),
                "num_wr": total("write_ops"), "num_wr_kb": kib(total("write_bytes"))}

    # Attributes

    def _xattrs(self, key: str) -> dict[str, bytes]:
        pool = self._in_turn(key)
        with translated():
            record = pool._record(key)
        self._version = record.version
        return record.xattrs

    def get_xattr(self, key: str, xattr_name: str) -> bytes:
        """Returns the value of an attribute."""
        check_text(xattr_name=xattr_name)
        value = self._xattrs(key).get(xattr_name)
        if value is None:
            raise NoData(f"object {key} has no attribute '{xattr_name}'", errno.ENODATA)
        return value

    def get_xattrs(self, oid: str) -> XattrIterator:
        """Returns the names and values of all attributes."""
        return XattrIterator(self, oid)

    def set_xattr(self, key: str, xattr_name: str, xattr_value: bytes) -> bool:
        """Sets an attribute."""
        check_bytes(xattr_value=xattr_value)
        self._execute(key, _single(key, WriteOp.set_xattr, xattr_name, xattr_value))
        return True

    def rm_xattr(self, key: str, xattr_name: str) -> bool:
        """Removes an attribute, if the object has it."""
        self._execute(key, _single(key, WriteOp.rm_xattr, xattr_name))
        return True

    # Several operations at a time, and the omap

    def create_write_op(self) -> WriteOp:
        """Returns a new list of writes."""
        return WriteOp()

    def create_read_op(self) -> ReadOp:
        """Returns a new list of reads."""
        return ReadOp()

    def release_write_op(self, write_op: WriteOp) -> None:
        """Releases a list of writes."""
        write_op.release()

    def release_read_op(self, read_op: ReadOp) -> None:
        """Releases a list of reads."""
        read_op.release()

    def set_omap(self, write_op: WriteOp, keys: Sequence[Text], values: Sequence[Text]) -> None:
        """Adds a step that sets omap keys."""
        if len(keys) != len(values):
            raise OSError(f"the numbers of keys ({len(keys)}) and values ({len(values)}) differ", errno.EINVAL)
        steps = [Step(Op.SET_OMAP, name=omap_key(key), data=value.encode() if isinstance(value, str) else bytes(view(value)))
                 for key, value in zip(keys, values)]
        if not all(step.name for step in steps):
            raise unsupported("set_omap: Zeph's omap keys must not be empty")
        write_op._add(Op.SET_OMAP, steps)

    def remove_omap_keys(self, write_op: WriteOp, keys: Sequence[Text]) -> None:
        """Adds a step that removes omap keys."""
        write_op._add(Op.REMOVE_OMAP, [Step(Op.REMOVE_OMAP, name=omap_key(key)) for key in keys])

    def remove_omap_range2(self, write_op: WriteOp, key_begin: Text, key_end: Text) -> None:
        """Adds a step that removes the omap keys from key_begin up to, but not including, key_end."""
        write_op._add(Op.REMOVE_OMAP_RANGE, [Step(Op.REMOVE_OMAP_RANGE, name=omap_key(key_begin), data=omap_key(key_end).encode())])

    def clear_omap(self, write_op: WriteOp) -> None:
        """Adds a step that removes all omap keys."""
        write_op._add(Op.CLEAR_OMAP, [Step(Op.CLEAR_OMAP)])

    def _submit(self, write_op: WriteOp, oid: str, mtime: int, flags: int) -> Callable[[Pool], Version | None]:
        check_text(oid=oid)
        self._check_name(oid)
        check_operation_flags(flags)
        if not 0 <= mtime < 1 << 32:
            raise invalid(f"{oid}: mtime {mtime}: expected seconds since 1970 that fit into 32 bits, or 0 for the current time")
        return write_op._submit(self._open(), oid, int(mtime))

    def operate_write_op(self, write_op: WriteOp, oid: str, mtime: int = 0, flags: int = 0) -> None:
        """Executes the writes atomically. mtime is the modification time in seconds since 1970; 0 means now."""
        self._execute(oid, self._submit(write_op, oid, mtime, flags))

    def get_omap_vals(self, read_op: ReadOp, start_after: Text | None, filter_prefix: Text | None, max_return: int,
                      omap_key_type: KeyType = bytes.decode) -> tuple[OmapIterator, int]:
        """Adds a read of at most max_return keys and values after a key; a negative limit means all."""
        return read_op.add(OmapIterator(self, [_scan(start_after, filter_prefix, max_return)], omap_key_type))

    def get_omap_keys(self, read_op: ReadOp, start_after: Text | None, max_return: int,
                      omap_key_type: KeyType = bytes.decode) -> tuple[OmapIterator, int]:
        """Adds a read of keys. Their values are None."""
        return read_op.add(OmapIterator(self, [_scan(start_after, None, max_return)], omap_key_type, values=False))

    def get_omap_vals_by_keys(self, read_op: ReadOp, keys: Sequence[Text],
                              omap_key_type: KeyType = bytes.decode) -> tuple[OmapIterator, int]:
        """Adds a read of the given keys' values, in key order. Missing keys are omitted."""
        scans = [Scan(key, last=key, limit=1) for key in sorted(set(map(omap_key, keys)))]
        return read_op.add(OmapIterator(self, scans, omap_key_type))

    def operate_read_op(self, read_op: ReadOp, oid: str, flag: int = 0) -> None:
        """Executes the reads."""
        check_operation_flags(flag)
        self._execute(oid, read_op._submit(oid))

    # Watch and notify

    def watch(self, obj: str, callback: Callback, error_callback: Callback | None = None, timeout: int | None = None) -> Watch:
        """Calls callback(notify_id, notifier_id, watch_id, data) for each notify, and error_callback(watch_id, error)
        if the watch lapses. A string or bytes of up to 4 KiB that callback returns is its reply to the notifier. A longer
        one is logged instead of sent, and a result of any other type is ignored.
        """
        if timeout not in (None, 0, 5):
            raise unsupported(f"watch: timeout {timeout}: Zeph's watches always lapse after 5 s")
        return Watch(self._in_turn(obj), obj, callback, error_callback)

    def notify(self, obj: str, msg: str = "", timeout_ms: int = _NOTIFY_TIMEOUT) -> bool:
        """Sends a message to the watchers of an object. Raises TimedOut if one does not acknowledge it in time."""
        check_text(msg=msg)
        with translated():
            self._in_turn(obj).notify(obj, msg.encode(), timeout=timeout_ms / 1000 or None)
        return True

    def aio_notify(self, obj: str, oncomplete: Callback, msg: str = "", timeout_ms: int = _NOTIFY_TIMEOUT) -> Completion:
        """Notifies, in the background. Calls oncomplete(completion, result, acknowledgements, timeouts)."""
        check_text(obj=obj, msg=msg)
        self._check_name(obj)
        pool, completion = self._in_turn(obj), Completion(oncomplete, None)
        completion.ioctx = self
        # Notifies have their own queue, because the watchers that they wait for may use the object.
        self._background.start(self, key_of(pool, obj + "\0"), completion,
                               lambda: notify_in_background(pool, obj, msg.encode(), timeout_ms / 1000 or None), (-errno.EIO, None, None))
        return completion

    # Locks

    def lock_exclusive(self, key: str, name: str, cookie: str, desc: str = "", duration: int | None = None, flags: int = 0) -> None:
        """Takes an exclusive lock, which expires after duration seconds. Raises ObjectBusy if another client holds
        it."""
        self._execute(key, lambda pool: self._locks.take(pool, key, name, cookie, None, desc, duration, flags))

    def lock_shared(self, key: str, name: str, cookie: str, tag: str, desc: str = "", duration: int | None = None, flags: int = 0) -> None:
        """Takes a lock that clients with the same tag may share."""
        self._execute(key, lambda pool: self._locks.take(pool, key, name, cookie, tag, desc, duration, flags))

    def unlock(self, key: str, name: str, cookie: str) -> None:
        """Releases a lock."""
        self._execute(key, lambda pool: self._locks.release(pool, key, name, cookie))

    # The pool's application, such as rbd

    def application_enable(self, app_name: str, force: bool = False) -> None:
        """Sets the application of the pool. A pool has only one, so force is needed to replace another."""
        check_text(app_name=app_name)
        if (current := self.application_list()) not in ([], [app_name]) and not force:
            raise PermissionError(f"pool {self.name} has the application {current[0]}; force=True replaces it", errno.EPERM)
        with translated():
            self._cluster.command("pool set", name=self._current_name(), application=app_name)

    def application_list(self) -> list[str]:
        """Returns the application of the pool, in a list."""
        self.require_ioctx_open()
        with translated():
            [pool] = self._cluster.command("pool get", name=self._current_name())["pools"]
        return [pool["application"]] if pool.get("application") else []

    def _current_name(self) -> str:
        """Returns the pool's name now. The name that it was opened with may belong to another pool."""
        return self._pool._connection.pool_name(self._pool.id)

    # Asynchronous operations. The arguments, the namespace and the order on the object are fixed at the time of the
    # call.

    def _start(self, name: str, work: Callable[[Pool], Result], completion: Completion, failed: tuple[None, ...] = ()) -> Completion:
        check_text(object_name=name)
        self._check_name(name)
        pool, completion.ioctx = self._open(), self
        with translated():  # now, because a completion has only an errno, and no reason
            pool._connection._check_patch()
        self._background.start(self, key_of(pool, name), completion, lambda: work(pool), failed)
        return completion

    def _start_plain(self, name: str, work: Callable[[Pool], object], completion: Completion) -> Completion:
        """Starts an operation whose callbacks get only the completion."""
        def run(pool: Pool) -> Result:
            work(pool)
            return 0, ()

        return self._start(name, run, completion)

    def aio_write(self, object_name: str, to_write: bytes, offset: int = 0, oncomplete: Callback | None = None,
                  onsafe: Callback | None = None) -> Completion:
        """Writes at an offset, in the background."""
        check_bytes(to_write=to_write)
        return self._start_plain(object_name, _single(object_name, WriteOp.write, to_write, offset), Completion(oncomplete, onsafe))

    def aio_write_full(self, object_name: str, to_write: bytes, oncomplete: Callback | None = None,
                       onsafe: Callback | None = None) -> Completion:
        """Replaces an object, in the background."""
        check_bytes(to_write=to_write)
        return self._start_plain(object_name, lambda pool: pool.put(object_name, to_write), Completion(oncomplete, onsafe))

    def aio_append(self, object_name: str, to_append: bytes, oncomplete: Callback | None = None,
                   onsafe: Callback | None = None) -> Completion:
        """Writes at the end, in the background."""
        check_bytes(to_append=to_append)
        return self._start_plain(object_name, _single(object_name, WriteOp.append, to_append), Completion(oncomplete, onsafe))

    def aio_writesame(self, object_name: str, to_write: bytes, write_len: int, offset: int = 0, oncomplete: Callback | None = None) -> Completion:
        """Fills a range by repeating to_write, in the background."""
        check_repetition(to_write, write_len)
        return self._start_plain(object_name, _single(object_name, WriteOp.writesame, to_write, write_len, offset), Completion(oncomplete, None))

    def aio_cmpext(self, object_name: str, cmp_buf: bytes, offset: int = 0, oncomplete: Callback | None = None) -> Completion:
        """Compares the bytes at an offset, in the background. The completion's return value is that of cmpext."""
        check_bytes(cmp_buf=cmp_buf)
        check_sizes(offset=offset)
        return self._start_plain(object_name, lambda pool: compare_extent(pool._read(object_name, offset, len(cmp_buf))[0], cmp_buf),
                                 Completion(oncomplete, None))

    def aio_setxattr(self, object_name: str, xattr_name: str, xattr_value: bytes, oncomplete: Callback | None = None) -> Completion:
        """Sets an attribute, in the background."""
        check_bytes(xattr_value=xattr_value)
        return self._start_plain(object_name, _single(object_name, WriteOp.set_xattr, xattr_name, xattr_value), Completion(oncomplete, None))

    def aio_rmxattr(self, object_name: str, xattr_name: str, oncomplete: Callback | None = None) -> Completion:
        """Removes an attribute, in the background."""
        return self._start_plain(object_name, _single(object_name, WriteOp.rm_xattr, xattr_name), Completion(oncomplete, None))

    def aio_remove(self, object_name: str, oncomplete: Callback | None = None, onsafe: Callback | None = None) -> Completion:
        """Removes an object, in the background."""
        return self._start_plain(object_name, lambda pool: pool.remove(object_name), Completion(oncomplete, onsafe))

    def operate_aio_write_op(self, write_op: WriteOp, oid: str, oncomplete: Callback | None = None, onsafe: Callback | None = None,
                             mtime: int = 0, flags: int = 0) -> Completion:
        """Executes writes, in the background."""
        completion = Completion(oncomplete, onsafe)  # may raise, so it comes before the steps are consumed
        return self._start_plain(oid, self._submit(write_op, oid, mtime, flags), completion)

    def operate_aio_read_op(self, read_op: ReadOp, oid: str, oncomplete: Callback | None = None, onsafe: Callback | None = None,
                            flag: int = 0) -> Completion:
        """Executes reads, in the background."""
        check_operation_flags(flag)
        return self._start_plain(oid, read_op._submit(oid), Completion(oncomplete, onsafe))

    def aio_read(self, object_name: str, length: int, offset: int, oncomplete: Callback | None = None) -> Completion:
        """Reads a range, in the background. Calls oncomplete(completion, data), with None after an error."""
        def run(pool: Pool) -> Result:
            data, _ = pool._read(object_name, offset, length)
            return len(data), (data,)

        check_sizes(length=length, offset=offset)
        return self._start(object_name, run, Completion(oncomplete, None), (None,))

    def aio_stat(self, object_name: str, oncomplete: Callback) -> Completion:
        """Describes an object, in the background.

        Calls oncomplete(completion, size, time), with None after an error.
        """
        return self._start(object_name, lambda pool: (0, size_and_time(pool.stat(object_name))), Completion(oncomplete, None), (None, None))

    def aio_flush(self) -> None:
        """Waits for the operations that this Ioctx has started, and for their callbacks."""
        self._background.flush(self)

    def __getattr__(self, name: str) -> Callable[..., NoReturn]:
        return refusal("Ioctx", name, _MISSING)


def _single(name: str, call: Callable[..., None], *args: Any) -> Callable[[Pool], Version | None]:
    """Returns a function that executes one call of WriteOp. The call's arguments are checked right away."""
    op = WriteOp()
    call(op, *args)
    check_limits(name, op._calls)
    return lambda pool: execute(pool, name, op._calls)


def _scan(start_after: Text | None, filter_prefix: Text | None, max_return: int) -> Scan:
    """Returns a read of the first entries after a key whose keys start with a prefix."""
    after, prefix = omap_key(start_after or ""), omap_key(filter_prefix or "")
    return Scan(max(after and after + "\0", prefix), prefix=prefix, limit=max_return if 0 <= operator.index(max_return) < 1 << 63 else None)
