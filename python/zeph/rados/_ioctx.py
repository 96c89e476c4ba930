"""Ioctx: the objects of a pool, with the API of Ceph's module."""
from __future__ import annotations

import errno
import time
from types import TracebackType
from typing import Callable, Iterator, NoReturn, Sequence

from zeph import Cluster, Pool, Version, Write
from zeph.rados import _objects
from zeph.rados._arguments import check_bytes, check_sizes, check_text
from zeph.rados._background import Background, key_of
from zeph.rados._completion import Callback, Completion, Result
from zeph.rados._errors import (IoctxStateError, NoData, ObjectNotFound, ObjectStateError, OSError, PermissionError, refusal, translated,
                                unsupported)
from zeph.rados._flags import check_operation_flags
from zeph.rados._locks import Locks
from zeph.rados._operations import Missing, ReadOp, Rows, WriteOp, number_of, omap_page, omap_values

LIBRADOS_ALL_NSPACES = "\001"


class Ioctx:
    """The objects of a pool."""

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
        check_sizes(offset=offset)
        return self._execute(key, lambda pool: _objects.write(pool, key, data, offset))

    def append(self, key: str, data: bytes) -> int:
        """Writes data at the end. Creates the object if there is none."""
        check_bytes(data=data)
        return self._execute(key, lambda pool: _objects.append(pool, key, data))

    def trunc(self, key: str, size: int) -> int:
        """Sets the size of an object. Does nothing if there is none."""
        check_sizes(size=size)
        return self._execute(key, lambda pool: _objects.truncate(pool, key, size))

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
        return _objects.size_and_time(info)

    def remove_object(self, key: str) -> bool:
        """Removes an object."""
        self._execute(key, lambda pool: pool.remove(key))
        return True

    def list_objects(self) -> Iterator[Object]:
        """Returns the objects of the namespace."""
        return self._objects(self._open())

    def _objects(self, pool: Pool) -> Iterator[Object]:
        with translated():
            for info in pool.list():
                yield Object(self, info.name, nspace=pool.namespace)

    def get_stats(self) -> dict[str, int]:
        """Returns the pool's usage statistics."""
        pool = self._open()
        with translated():
            use = next((use for use in self._cluster.command("df")["pools"] if use["id"] == pool.id), None)
        if use is None:
            raise ObjectNotFound(f"pool {self.name} was removed", errno.ENOENT)
        return {"num_bytes": use["stored_bytes"], "num_kb": -(-use["stored_bytes"] // 1024), "num_objects": use["objects"]}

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

    def get_xattrs(self, oid: str) -> Iterator[tuple[str, bytes]]:
        """Returns the names and values of all attributes."""
        return iter(self._xattrs(oid).items())

    def set_xattr(self, key: str, xattr_name: str, xattr_value: bytes) -> bool:
        """Sets an attribute."""
        check_bytes(xattr_value=xattr_value)
        self._execute(key, lambda pool: pool.apply(key, Write().set_xattr(xattr_name, xattr_value)))
        return True

    def rm_xattr(self, key: str, xattr_name: str) -> bool:
        """Removes an attribute."""
        self._execute(key, lambda pool: pool.apply(key, Write().remove_xattr(xattr_name)))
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

    def set_omap(self, write_op: WriteOp, keys: Sequence[str], values: Sequence[bytes | str]) -> None:
        """Adds a step that sets omap keys."""
        if len(keys) != len(values):
            raise OSError(f"the numbers of keys ({len(keys)}) and values ({len(values)}) differ", errno.EINVAL)
        write = Write()
        for key, value in zip(keys, values):
            write.set_omap(key, value.encode() if isinstance(value, str) else value)
        write_op._add(write if write else write.create(), Missing.CREATE)

    def remove_omap_keys(self, write_op: WriteOp, keys: Sequence[str]) -> None:
        """Adds a step that removes omap keys."""
        write = Write()
        for key in keys:
            write.remove_omap(key)
        write_op._add(write if write else write.exists(), Missing.FAIL)

    def clear_omap(self, write_op: WriteOp) -> None:
        """Adds a step that removes all omap keys."""
        write_op._add(Write().clear_omap(), Missing.FAIL)

    def _submit(self, write_op: WriteOp, oid: str, mtime: int, flags: int) -> Callable[[Pool], Version | None]:
        check_text(oid=oid)
        check_operation_flags(flags)
        if mtime:
            raise unsupported(f"{oid}: mtime cannot be set: it is always the time of the write")
        return write_op._submit(self._open(), oid)

    def operate_write_op(self, write_op: WriteOp, oid: str, mtime: int = 0, flags: int = 0) -> None:
        """Executes the writes atomically."""
        self._execute(oid, self._submit(write_op, oid, mtime, flags))

    def get_omap_vals(self, read_op: ReadOp, start_after: str, filter_prefix: str, max_return: int) -> tuple[Rows, int]:
        """Adds a read of at most max_return keys and values after a key; a negative limit means all."""
        after, prefix = start_after or "", filter_prefix or ""
        check_text(start_after=after, filter_prefix=prefix)
        return read_op.add(lambda pool, name: omap_page(pool, name, after, prefix, max_return))

    def get_omap_keys(self, read_op: ReadOp, start_after: str, max_return: int) -> tuple[Rows, int]:
        """Adds a read of keys. Their values are None."""
        after = start_after or ""
        check_text(start_after=after)
        return read_op.add(lambda pool, name: ((key, None) for key, _ in omap_page(pool, name, after, "", max_return)))

    def get_omap_vals_by_keys(self, read_op: ReadOp, keys: Sequence[str]) -> tuple[Rows, int]:
        """Adds a read of the given keys' values, in key order. Missing keys are omitted."""
        wanted = sorted(set(keys))
        for key in wanted:
            check_text(key=key)
        return read_op.add(lambda pool, name: omap_values(pool, name, wanted))

    def operate_read_op(self, read_op: ReadOp, oid: str, flag: int = 0) -> None:
        """Executes the reads."""
        check_operation_flags(flag)
        self._execute(oid, read_op._submit(oid))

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
        if (current := self.application_list()) not in ([], [app_name]) and not force:
            raise PermissionError(f"pool {self.name} has the application {current[0]}; force=True replaces it", errno.EPERM)
        with translated():
            self._cluster.command("pool set", name=self.name, application=app_name)

    def application_list(self) -> list[str]:
        """Returns the application of the pool, in a list."""
        self.require_ioctx_open()
        with translated():
            [pool] = self._cluster.command("pool get", name=self.name)["pools"]
        return [pool["application"]] if pool.get("application") else []

    # Asynchronous operations. The arguments, the namespace and the order on the object are fixed at the time of the
    # call.

    def _start(self, name: str, work: Callable[[Pool], Result], completion: Completion, failed: tuple[None, ...] = ()) -> Completion:
        check_text(object_name=name)
        pool = self._open()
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
        check_sizes(offset=offset)
        return self._start_plain(object_name, lambda pool: _objects.write(pool, object_name, to_write, offset), Completion(oncomplete, onsafe))

    def aio_write_full(self, object_name: str, to_write: bytes, oncomplete: Callback | None = None,
                       onsafe: Callback | None = None) -> Completion:
        """Replaces an object, in the background."""
        check_bytes(to_write=to_write)
        return self._start_plain(object_name, lambda pool: pool.put(object_name, to_write), Completion(oncomplete, onsafe))

    def aio_append(self, object_name: str, to_append: bytes, oncomplete: Callback | None = None,
                   onsafe: Callback | None = None) -> Completion:
        """Writes at the end, in the background."""
        check_bytes(to_append=to_append)
        return self._start_plain(object_name, lambda pool: _objects.append(pool, object_name, to_append), Completion(oncomplete, onsafe))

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
        return self._start(object_name, lambda pool: (0, _objects.size_and_time(pool.stat(object_name))), Completion(oncomplete, None),
                           (None, None))

    def aio_flush(self) -> None:
        """Waits for the operations that this Ioctx has started, and for their callbacks."""
        self._background.flush(self)

    def __getattr__(self, name: str) -> Callable[..., NoReturn]:
        return refusal("Ioctx", name, _MISSING)


_MISSING = {
    **dict.fromkeys(("create_snap", "remove_snap", "lookup_snap", "list_snaps", "snap_rollback", "set_read", "create_self_managed_snap",
                     "remove_self_managed_snap", "set_self_managed_snap_write", "rollback_self_managed_snap"), "snapshots"),
    **dict.fromkeys(("execute", "aio_execute"), "object classes"),
    **dict.fromkeys(("watch", "notify", "aio_notify"), "notifications"),
    **dict.fromkeys(("set_locator_key", "get_locator_key"), "locator keys"),
}


class Object:
    """An object, used like a file."""

    def __init__(self, ioctx: Ioctx, key: str, locator_key: str | None = None, nspace: str | None = None) -> None:
        if locator_key:
            raise unsupported(f"object {key}: Zeph has no locator keys")
        self.ioctx, self.key, self.locator_key, self.nspace = ioctx, key, locator_key, nspace or ""
        self.offset, self.state = 0, "exists"

    def __str__(self) -> str:
        return f"rados.Object(ioctx={self.ioctx},key={self.key},nspace={self.nspace or '--default--'},locator={self.locator_key})"

    def _here(self) -> Ioctx:
        """Returns the Ioctx of the object's namespace."""
        if self.state != "exists":
            raise ObjectStateError(f"object {self.key} is {self.state}")
        self.ioctx.require_ioctx_open()
        return self.ioctx.of_namespace(self.nspace)

    def seek(self, position: int) -> None:
        """Sets the position of the next read or write."""
        self.offset = position

    def read(self, length: int = 1024 * 1024) -> bytes:
        """Reads from the current position."""
        data = self._here().read(self.key, length, self.offset)
        self.offset += len(data)
        return data

    def write(self, string_to_write: bytes) -> int:
        """Writes at the current position."""
        result = self._here().write(self.key, string_to_write, self.offset)
        self.offset += len(string_to_write)
        return result

    def remove(self) -> None:
        """Removes the object."""
        self._here().remove_object(self.key)
        self.state = "removed"

    def stat(self) -> tuple[int, time.struct_time]:
        """Returns the size of the object, and the local time of its last write."""
        return self._here().stat(self.key)

    def get_xattr(self, xattr_name: str) -> bytes:
        """Returns the value of an attribute."""
        return self._here().get_xattr(self.key, xattr_name)

    def get_xattrs(self) -> Iterator[tuple[str, bytes]]:
        """Returns the names and values of all attributes."""
        return self._here().get_xattrs(self.key)

    def set_xattr(self, xattr_name: str, xattr_value: bytes) -> bool:
        """Sets an attribute."""
        return self._here().set_xattr(self.key, xattr_name, xattr_value)

    def rm_xattr(self, xattr_name: str) -> bool:
        """Removes an attribute."""
        return self._here().rm_xattr(self.key, xattr_name)
