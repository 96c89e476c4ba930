"""Executes the calls of a write operation atomically, on objects of any size.

An operation always takes effect in one request. If that request depends on what was read before, it is conditional on
that being unchanged, and the operation starts over if another client got there first.
"""
from __future__ import annotations

import errno
from itertools import groupby

from zeph import Error, Exists, NoPool, NotFound, Pool, TooLarge, Version, _get, _put
from zeph import _steps as steps
from zeph._connection import Step
from zeph._record import KIND, NOTE, PLAIN, STRIPED, SUM, VOID, Record, Records
from zeph._retry import Retries, is_conflict
from zeph._tasks import run
from zeph._wire import Op
from zeph.rados import _reads
from zeph.rados._errors import Error as RadosError
from zeph.rados._errors import OSError
from zeph.rados._limits import KEY_OVERHEAD, MOST_REMOVALS
from zeph.rados._plan import Call, NeedsRecord, Plan

_LONGEST = 16_000_000       # maximum bytes in a request that has object data
_LARGEST = 128 << 20        # maximum size of an object in Ceph, and of an unstriped one in Zeph


class _Stale(Exception):
    """The object has changed since its record was read."""


def execute(pool: Pool, name: str, calls: list[Call], mtime: int = 0) -> Version | None:
    """Executes calls. Returns the object's version, or None if there is no object afterwards.

    Most objects are unstriped, so the first attempt assumes that this one is. A write then takes one round trip.
    """
    if [(call.op, call.exclusive, call.may_fail) for call in calls] == [(Op.REMOVE, False, False)]:
        pool.remove(name)   # also works if the object is corrupt
        return None
    with pool._doing("write", name):
        write, retries = _Write(pool._records, name, calls, mtime), Retries(pool._timeout)
        try:
            return write.attempt(None)
        except (NeedsRecord, _Stale):
            pass
        while True:
            try:
                return write.attempt(pool._records.look(name)[0])
            except _Stale:
                retries.pause()


def check_size(size: int, current: int = 0) -> None:
    """Raises an error if a call would pad an object beyond Ceph's limit, which would take that much memory here."""
    if size > max(current, _LARGEST):
        raise OSError(f"the object would grow to {size} bytes, the limit is {_LARGEST}", errno.EFBIG)


class _Write:
    """The execution of a write operation."""

    def __init__(self, records: Records, name: str, calls: list[Call], mtime: int) -> None:
        self._records, self._name, self._calls = records, name, calls
        self._stamp = [Step(Op.SET_MODIFIED, offset=1000 * mtime)] if mtime else []

    def attempt(self, record: Record | None) -> Version | None:
        """Plans the calls for a record, and sends them. Raises _Stale if the object does not match the record."""
        plan = Plan(record, self._read, self._read_omap)
        try:
            plan.add(self._calls)
        except (Exists, NotFound):
            if record is None:  # the assumption may be wrong
                raise NeedsRecord from None
            raise
        except RadosError:
            self._confirm(plan, record)
            raise
        try:
            return self._send(plan, record)
        except Error as error:
            if not is_conflict(error):
                raise
            raise _Stale from None

    def _confirm(self, plan: Plan, record: Record | None) -> None:
        """Checks that several comparisons saw one version, for an operation that sends no request that would check."""
        if record and len(plan.seen) + plan.exact > 1 and self._records.look(self._name)[0].version != record.version:
            raise _Stale

    def _send(self, plan: Plan, record: Record | None) -> Version | None:
        if not plan.touched or not plan.exists and not plan.existed:
            if record is None:
                raise NeedsRecord
            self._confirm(plan, record)
            return record.version if record.exists else None
        others = [*plan.others, *self._omap_steps(plan, record), *self._stamp]
        size = sum(len(step.data) + len(step.name) + KEY_OVERHEAD for step in (*plan.seen, *plan.data, *others))
        if record is None:
            if plan.data and size > _LONGEST:
                raise NeedsRecord
            return self._records.write(self._name, steps.is_xattr(KIND, PLAIN), *_data_steps(plan), *others)
        striped = record.manifest and not plan.removed
        if plan.data and (size > _LONGEST or striped):
            return self._replace(plan, record, others)
        todo = self._guard(plan, record)
        if plan.removed and record.stored:  # the notes of puts in progress are kept, so that those can finish
            todo += [Step(Op.REMOVE), *(steps.set_xattr(note, value) for note, value in record.notes.items())]
        if plan.exists:
            todo += [steps.set_xattr(KIND, STRIPED if striped else PLAIN), *_data_steps(plan), *others]
        elif record.notes:
            todo.append(steps.set_xattr(KIND, VOID))
        version = self._records.write(self._name, *todo)
        if record.manifest and plan.removed:
            _put.remove_pieces(self._records, self._name, record.manifest)
        return version if plan.exists else None

    @staticmethod
    def _guard(plan: Plan, record: Record) -> list[Step]:
        """Returns the weakest conditions under which a plan holds, so that unrelated writes do not make it fail."""
        if plan.exact or not record.stored:
            return [record.unchanged()]
        guard = [*record.same_layout(True), *plan.seen]
        if plan.removed:
            guard += [steps.count_xattrs(NOTE, len(record.notes)), *(steps.is_xattr(note, value) for note, value in record.notes.items())]
        return guard

    def _replace(self, plan: Plan, record: Record, others: list[Step]) -> Version:
        """Stores the new data with a put, and executes the other steps in the request that makes the data visible."""
        content = bytearray()
        if plan.removed:    # the put needs its record, so the object is emptied instead
            others = [Step(Op.CLEAR_OMAP), *(Step(Op.REMOVE_XATTR, name=name) for name in record.xattrs), *others]
        elif record.exists and plan.data[0].op != Op.WRITE_FULL:
            plan.exact = True
            content += self._read(record, 0, record.size)
        for step in plan.data:
            _apply(content, step)
        exact = record.exists and (plan.exact or plan.removed or plan.seen)
        conditions = _put.Conditions(not record.exists, record.exists, record.version if exact else None, more=tuple(others))
        return run(_put.put(self._records, self._name, content, conditions)).version

    def _omap_steps(self, plan: Plan, record: Record | None) -> list[Step]:
        """Returns the changes to omap keys in the form that lets an OSD accept the most."""
        changes = [plan.omap[key] for key in sorted(plan.omap)]
        removals = [step for step in changes if step.op == Op.REMOVE_OMAP]
        if len(removals) > MOST_REMOVALS:
            if record is None:
                raise NeedsRecord
            plan.exact = True
            removals = self._as_ranges(record, [step.name for step in removals]) if record.exists and not plan.removed else []
        return [*removals, *(step for step in changes if step.op == Op.SET_OMAP)]

    def _as_ranges(self, record: Record, keys: list[str]) -> list[Step]:
        """Returns steps that remove the sorted keys, one for each run of keys that are adjacent in the omap."""
        scan, doomed = _reads.Scan(keys[0], last=keys[-1]), set(keys)
        if _reads.read_omap(self._records, self._name, [scan]).version != record.version:
            raise _Stale
        runs = [list(run) for remove, run in groupby(scan.rows, doomed.__contains__) if remove]
        if len(runs) > MOST_REMOVALS:
            raise TooLarge(f"one operation can remove at most {MOST_REMOVALS} omap keys that are not adjacent, not {len(runs)}")
        return [Step(Op.REMOVE_OMAP_RANGE, name=run[0], data=run[-1].encode() + b"\0") for run in runs]

    def _read(self, record: Record, offset: int, length: int) -> bytes:
        try:
            data, now = run(_get.read(self._records, self._name, offset, length))
        except NoPool:
            raise
        except NotFound:
            raise _Stale from None
        if now.manifest != record.manifest:
            raise _Stale
        return data

    def _read_omap(self, key: str) -> bytes:
        scan = _reads.Scan(key, last=key, limit=1)
        try:
            _reads.read_omap(self._records, self._name, [scan])
        except NoPool:
            raise
        except NotFound:
            raise _Stale from None
        return scan.rows.get(key, b"")


def _data_steps(plan: Plan) -> list[Step]:
    """Returns the changes to an unstriped object's data. The first step makes sure that there is a change."""
    return [steps.set_xattr(SUM, b""), *plan.data] if plan.data else [Step(Op.CREATE)]


def _apply(content: bytearray, step: Step) -> None:
    """Executes a step on data in memory."""
    start = len(content) if step.op == Op.APPEND else step.offset
    data = bytes(step.length) if step.op == Op.ZERO else step.data
    if data or step.op == Op.TRUNCATE:
        check_size(start, len(content))
        content.extend(bytes(max(0, start - len(content))))
        content[start:None if step.op == Op.TRUNCATE else start + len(data)] = data
