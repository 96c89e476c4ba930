"""A Connection whose objects are in memory, for tests of what happens between two requests."""
from __future__ import annotations

import itertools
import threading
from datetime import datetime, timezone
from functools import partial
from typing import Any, Callable, Sequence

from zeph._connection import Reply, Step
from zeph._tasks import Task, blocking
from zeph._wire import COMPARES, Op, Version, dumps
from zeph.errors import of_code

NOT_FOUND, EXISTS, MISMATCH, NO_ACCESS = 19, 20, 21, 35


class Object:
    def __init__(self) -> None:
        self.data, self.xattrs, self.omap, self.version = b"", {}, {}, Version()

    def copy(self) -> Object:
        o = Object()
        o.data, o.xattrs, o.omap, o.version = self.data, dict(self.xattrs), dict(self.omap), self.version
        return o


class FakeConnection:
    """Executes steps as an OSD does.

    before_read, before_write and after_write are called with each request, and may raise an error or change objects.
    """

    fsid = bytes(16)

    def __init__(self) -> None:
        self.objects: dict[tuple[str, str], Object] = {}
        self.before_read: Callable[[str, Sequence[Step]], None] = lambda name, todo: None
        self.before_write: Callable[[str, Sequence[Step]], None] = lambda name, todo: None
        self.after_write: Callable[[str, Sequence[Step]], None] = lambda name, todo: None
        self.write_only = False     # the client may not read
        self._lock, self._writes = threading.RLock(), itertools.count(1)

    def _check_patch(self) -> None:
        """Does nothing, because there is no network thread that a patch could block."""

    def another(self) -> FakeConnection:
        """Returns a connection to the same objects, with its own hooks."""
        other = FakeConnection()
        other.objects, other._lock, other._writes = self.objects, self._lock, self._writes
        return other

    def read_task(self, *args: Any, **options: Any) -> Task[Reply]:
        return blocking(partial(self.read, *args, **options))

    def write_task(self, *args: Any) -> Task[Reply]:
        return blocking(partial(self.write, *args))

    def read(self, pool: int, namespace: str, name: str, todo: Sequence[Step], *, expect: int = 0, snap: int = 0) -> Reply:
        assert not snap, "the fake has no snapshots"
        self.before_read(name, todo)
        if self.write_only:
            raise of_code(NO_ACCESS, "client.a may not read from pool demo")
        with self._lock:
            found = self.objects.get((namespace, name))
            if found is None:
                raise of_code(NOT_FOUND, "no such object", 0)
            parts = [_read(found, step, i) for i, step in enumerate(todo)]
            return Reply(found.version, len(found.data), datetime.now(timezone.utc), parts)

    def write(self, pool: int, namespace: str, name: str, todo: Sequence[Step]) -> Reply:
        self.before_write(name, todo)
        if self.write_only:
            todo = [Step(Op.SET_XATTR, name=step.name, data=step.data) if step.or_set else step for step in todo]
            if any(step.op in COMPARES for step in todo):
                raise of_code(NO_ACCESS, "client.a may not read and write in one request in pool demo")
        with self._lock:
            found = self.objects.get((namespace, name))
            new = found.copy() if found else None
            for i, step in enumerate(todo):
                new = _write(new, step, i)
            version = Version(1, next(self._writes))
            self.objects.pop((namespace, name), None)
            if new:
                new.version = version
                self.objects[namespace, name] = new
        self.after_write(name, todo)
        return Reply(version, len(new.data) if new else 0, None, [])


def _check(condition: bool, code: int, i: int) -> None:
    if not condition:
        raise of_code(code, {NOT_FOUND: "not found", EXISTS: "exists", MISMATCH: "mismatch"}[code], i)


def _compare(o: Object | None, s: Step, i: int) -> bool:
    """Executes a comparison step. Returns False for any other kind of step."""
    if s.op == Op.ABSENT:
        _check(o is None, EXISTS, i)
        return True
    if s.op in COMPARES - {Op.ROLLBACK}:    # the fake has no snapshots
        _check(o is not None, NOT_FOUND, i)
        assert o is not None
        _check(s.op != Op.IS_VERSION or o.version == s.version, MISMATCH, i)
        _check(s.op != Op.IS_XATTR or o.xattrs.get(s.name) == s.data, MISMATCH, i)
        _check(s.op != Op.COUNT_XATTRS or sum(name.startswith(s.name) for name in o.xattrs) == s.length, MISMATCH, i)
        _check(s.op != Op.HAD_OMAP or o.omap.get(s.name, b"") == s.data, MISMATCH, i)
        _check(s.op != Op.HAD_DATA or o.data[s.offset:][:len(s.data)].ljust(len(s.data), b"\0") == s.data, MISMATCH, i)
        return True
    return False


def _read(o: Object, s: Step, i: int) -> bytes:
    if _compare(o, s, i):
        return b""
    if s.op == Op.READ:
        return o.data[s.offset:s.offset + s.length if s.length else None]
    if s.op in (Op.GET_XATTR, Op.GET_OMAP):
        rows = o.xattrs if s.op == Op.GET_XATTR else o.omap
        _check(s.name in rows, NOT_FOUND, i)
        return rows[s.name]
    rows = o.xattrs if s.op == Op.LIST_XATTRS else {k: v for k, v in o.omap.items() if k > s.name}
    page = sorted(rows.items())[:s.length or (None if s.op == Op.SCAN_OMAP else 1000)]
    return dumps({1: [{1: k, 2: v} for k, v in page], 2: len(page) < len(rows)})


def _write(o: Object | None, s: Step, i: int) -> Object | None:
    if s.op == Op.REMOVE_VOID:
        return None if o and o.xattrs == {"zeph.kind": b"void"} else o
    if s.op == Op.INIT_XATTR and o:
        return o
    if s.op == Op.INIT_XATTR or s.or_set and (not o or o.xattrs.get(s.name, b"void") == b"void"):
        s = Step(Op.SET_XATTR, name=s.name, data=s.data)
    if _compare(o, s, i):
        return o
    if s.op == Op.REMOVE:
        _check(o is not None, NOT_FOUND, i)
        return None
    o, data = o or Object(), bytes(s.data)
    if s.op == Op.WRITE_FULL:
        o.data = data
    elif s.op == Op.APPEND:
        o.data += data
    elif s.op == Op.WRITE:
        o.data = o.data[:s.offset].ljust(s.offset, b"\0") + data + o.data[s.offset + len(data):]
    elif s.op == Op.TRUNCATE:
        o.data = o.data[:s.offset].ljust(s.offset, b"\0")
    elif s.op == Op.SET_XATTR:
        o.xattrs[s.name] = data
    elif s.op == Op.REMOVE_XATTR:
        _check(s.name in o.xattrs, NOT_FOUND, i)
        del o.xattrs[s.name]
    elif s.op == Op.SET_OMAP:
        o.omap[s.name] = data
    elif s.op == Op.REMOVE_OMAP:
        o.omap.pop(s.name, None)
    elif s.op == Op.CLEAR_OMAP:
        o.omap.clear()
    else:
        assert s.op == Op.CREATE, s
    return o
