"""Compound operations on one object. Each takes effect atomically, or reads a single version of the object."""
from __future__ import annotations

import dataclasses
from types import TracebackType
from typing import TYPE_CHECKING, Any, Callable, Iterator, Sequence

from zeph import Pool, Version, Write
from zeph._connection import Step
from zeph._retry import Retries
from zeph._steps import with_data
from zeph._wire import Op
from zeph.rados import _objects, _reads
from zeph.rados._arguments import Text, as_bytes, check_bytes, check_repetition, check_sizes, check_text, omap_key
from zeph.rados._background import Key, key_of
from zeph.rados._errors import invalid, refuses, translated, unsupported
from zeph.rados._flags import LIBRADOS_CMPXATTR_OP_EQ, LIBRADOS_OP_FLAG_EXCL, LIBRADOS_OP_FLAG_FAILOK, OperationFlag, check_op_flags
from zeph.rados._limits import check_limits
from zeph.rados._plan import Call, Plan

if TYPE_CHECKING:
    from zeph.rados._ioctx import Ioctx

LIBRADOS_CREATE_EXCLUSIVE = 1

_COUNTER_BITS = 40

KeyType = Callable[[bytes], Any]    # converts the omap keys that are read


def number_of(version: Version) -> int:
    """Returns a version as a single number, as in Ceph."""
    epoch, counter = version
    return epoch << _COUNTER_BITS | counter


class OpCtx:
    """Lets a with statement create and release an operation."""

    create: Callable[..., Any]
    release: Callable[..., None]

    def __enter__(self) -> Any:
        return self.create()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.release()


class _Operation(OpCtx):
    """Base of both operation types. A program may create and release one, or use it in a with statement.

    As in librados, executing an operation consumes its steps: a step that is added afterwards starts a new list.
    """

    def __init__(self, *_: object) -> None:  # old programs pass an Ioctx
        self._consumed = False

    def create(self) -> Any:
        """Returns the operation itself."""
        return self

    def release(self) -> None:
        """Releases the list of steps."""
        self._consumed = True

    def set_flags(self, flags: int = 0) -> None:
        """Sets the flags of the last step."""
        check_op_flags(flags)


@refuses({"execute": "object classes"})
class WriteOp(_Operation):
    """Changes to one object that are executed atomically."""

    def __init__(self, *_: object) -> None:
        super().__init__()
        self._calls: list[Call] = []
        # Connections and objects on which these steps have succeeded or are in flight.
        self._sent: set[tuple[object, Key]] = set()

    @property
    def write_steps(self) -> Write:
        """A copy of the steps, for Pool.apply."""
        write = Write()
        for call in self._calls:
            if call.check:
                raise unsupported("write_steps: a zeph.Write has no steps for cmpext, omap_cmp and writesame")
            if call.op == Op.WRITE_FULL:
                write.create().truncate(0).write(call.steps[0].data)
            elif call.op != Op.REMOVE:
                write._steps += call.steps
        return write

    @property
    def removes(self) -> bool:
        """Whether a step removes the object."""
        return any(call.op == Op.REMOVE for call in self._calls)

    def _current(self) -> list[Call]:
        if self._consumed:
            self._calls, self._sent, self._consumed = [], set(), False
        return self._calls

    def _add(self, op: Op, steps: Sequence[Step], exclusive: bool = False) -> None:
        for step in steps:
            step.data = bytes(step.data)  # the caller may reuse a buffer
        self._current().append(Call(op, tuple(steps), exclusive=exclusive))

    def _add_write(self, write: Write) -> None:
        self._add(Op(write._steps[0].op), write._steps)

    def set_flags(self, flags: int = 0) -> None:
        """Sets the flags of the last step.

        With LIBRADOS_OP_FLAG_EXCL the object must not exist. With LIBRADOS_OP_FLAG_FAILOK the step is skipped if the
        state of the object does not permit it.
        """
        super().set_flags(flags)
        if isinstance(flags, OperationFlag) or not flags & (LIBRADOS_OP_FLAG_EXCL | LIBRADOS_OP_FLAG_FAILOK):
            return  # hints; Ceph's own examples pass the flags of operations here
        calls = self._current()
        if not calls:
            if flags & LIBRADOS_OP_FLAG_FAILOK:
                raise invalid("set_flags: LIBRADOS_OP_FLAG_FAILOK applies to the last step, and there is none")
            self.new()
        if flags & LIBRADOS_OP_FLAG_FAILOK:
            calls[-1] = dataclasses.replace(calls[-1], may_fail=True)
        else:
            calls[-1] = dataclasses.replace(calls[-1], exclusive=True)

    def new(self, exclusive: int | None = None) -> None:
        """Creates the object. With LIBRADOS_CREATE_EXCLUSIVE it must not exist."""
        self._add(Op.CREATE, [Step(Op.CREATE)], bool(exclusive))

    def remove(self) -> None:
        """Removes the object."""
        self._add(Op.REMOVE, [Step(Op.REMOVE)])

    def append(self, to_write: bytes) -> None:
        """Writes at the end of the object."""
        self._add_write(Write().append(to_write))

    def write_full(self, to_write: bytes) -> None:
        """Replaces the bytes of the object."""
        self._add(Op.WRITE_FULL, [with_data(Op.WRITE_FULL, to_write)])

    def write(self, to_write: bytes, offset: int = 0) -> None:
        """Writes at an offset."""
        check_sizes(offset=offset)
        self._add_write(Write().write(to_write, offset))

    def writesame(self, to_write: bytes, write_len: int, offset: int = 0) -> None:
        """Fills write_len bytes at an offset by repeating to_write."""
        def write(plan: Plan) -> None:
            if not write_len:
                return
            check_repetition(to_write, write_len)
            _objects.check_size(offset + write_len)
            plan.write(Step(Op.WRITE, offset=offset, data=to_write * (write_len // len(to_write))))

        check_bytes(to_write=to_write)
        check_sizes(write_len=write_len, offset=offset)
        self._current().append(Call(Op.WRITE, check=write))

    def zero(self, offset: int, length: int) -> None:
        """Fills a range with zeros. If the range reaches the end of the object, the object is truncated instead."""
        check_sizes(offset=offset, length=length)
        self._add_write(Write().zero(offset, length))

    def truncate(self, offset: int) -> None:
        """Sets the size of the object."""
        check_sizes(offset=offset)
        self._add_write(Write().truncate(offset))

    def set_xattr(self, xattr_name: str, xattr_value: bytes) -> None:
        """Sets an attribute."""
        check_text(xattr_name=xattr_name)
        with translated():
            self._add_write(Write().set_xattr(xattr_name, xattr_value))

    def rm_xattr(self, xattr_name: str) -> None:
        """Removes an attribute, if the object has it."""
        check_text(xattr_name=xattr_name)
        with translated():
            self._add_write(Write().remove_xattr(xattr_name))

    def assert_exists(self) -> None:
        """Adds the condition that the object exists."""
        self._add_write(Write().exists())

    def assert_version(self, version: int) -> None:
        """Adds the condition that the object has a version, as get_last_version returns it."""
        check_sizes(version=version)
        self._add_write(Write().is_version(Version(*divmod(version, 1 << _COUNTER_BITS))))

    def cmpext(self, cmp_buf: bytes, offset: int = 0) -> None:
        """Adds the condition that the object has these bytes at an offset."""
        check_bytes(cmp_buf=cmp_buf)
        check_sizes(offset=offset)
        self._current().append(Call(Op.EXISTS, check=lambda plan: _reads.compare_extent(plan.read(offset, len(cmp_buf)), cmp_buf)))

    def omap_cmp(self, key: Text, val: Text, cmp_op: int = LIBRADOS_CMPXATTR_OP_EQ) -> None:
        """Adds the condition that a key's value is equal to, greater than or less than val. A missing key is empty."""
        name, operand = omap_key(key), as_bytes(val, "val")
        self._current().append(Call(Op.EXISTS, check=lambda plan: _reads.compare_omap(name, plan.read_omap(name), cmp_op, operand)))

    def _submit(self, pool: Pool, name: str, mtime: int = 0) -> Callable[[Pool], Version | None]:
        """Consumes the steps, and returns a function that executes them.

        They may be submitted again for another object, or after a failure, but never take effect twice on one object.
        """
        key, sent = (pool._connection, key_of(pool, name)), self._sent
        calls = [] if key in sent else self._calls
        check_limits(name, calls)
        sent.add(key)
        self._consumed = True

        def execute(pool: Pool) -> Version | None:
            try:
                return _objects.execute(pool, name, calls, mtime) if calls else None
            except BaseException:
                sent.discard(key)
                raise

        return execute


class OmapIterator:
    """Omap entries, available after operate_read_op. As in Ceph, an empty value is None."""

    ioctx: Ioctx | None = None

    def __init__(self, ioctx: Ioctx | None, scans: Sequence[_reads.Scan] = (), key_type: KeyType = bytes.decode, values: bool = True) -> None:
        self.ioctx, self._scans, self._key_type, self._values = ioctx, scans, key_type, values
        self._rows: Iterator[tuple[Any, bytes | None]] = iter(())

    def _fill(self, scans: list[_reads.Scan]) -> None:
        self._rows = ((self._key_type(key.encode()), value if self._values and value else None)
                      for scan in scans for key, value in scan.rows.items())

    def __iter__(self) -> OmapIterator:
        return self

    def __next__(self) -> tuple[Any, bytes | None]:
        return next(self._rows)


@dataclasses.dataclass
class _Extent:
    """A call of ReadOp.cmpext."""

    expected: bytes
    offset: int


class ReadOp(_Operation):
    """Reads of one object's omap, and conditions on its data."""

    def __init__(self, *_: object) -> None:
        super().__init__()
        self.results: list[OmapIterator] = []
        self._extents: list[_Extent] = []
        self._compared_last = False     # the last step is a cmpext

    def _start_step(self, compares: bool) -> None:
        if self._consumed:
            self.results, self._extents, self._consumed = [], [], False
        self._compared_last = compares

    def add(self, read: OmapIterator) -> tuple[OmapIterator, int]:
        """Adds a read. Returns its result, and 0."""
        self._start_step(compares=False)
        self.results.append(read)
        return read, 0

    def cmpext(self, cmp_buf: bytes, offset: int = 0) -> None:
        """Adds the condition that the object has these bytes at an offset."""
        check_bytes(cmp_buf=cmp_buf)
        check_sizes(offset=offset)
        self._start_step(compares=True)
        self._extents.append(_Extent(cmp_buf, offset))

    def set_flags(self, flags: int = 0) -> None:
        """Sets the flags of the last step. All are hints, except that LIBRADOS_OP_FLAG_FAILOK cancels a cmpext."""
        super().set_flags(flags)
        if flags & LIBRADOS_OP_FLAG_FAILOK and not isinstance(flags, OperationFlag) and self._compared_last and not self._consumed:
            self._extents.pop()
            self._compared_last = False

    def _submit(self, name: str) -> Callable[[Pool], Version]:
        """Consumes the reads, and returns a function that executes them."""
        extents, self._consumed = self._extents, True
        reads = [(rows, [dataclasses.replace(scan) for scan in rows._scans]) for rows in self.results]

        def execute(pool: Pool) -> Version:
            retries = Retries(pool._timeout)
            while True:
                found = [pool._read(name, extent.offset, len(extent.expected)) for extent in extents]
                with pool._doing("read", name):
                    version = _reads.read_omap(pool._records, name, [scan for _, scans in reads for scan in scans]).version
                    if all(record.version == version for _, record in found):
                        break
                    retries.pause()
            for extent, (data, _) in zip(extents, found):
                _reads.compare_extent(data, extent.expected)
            for rows, scans in reads:
                rows._fill(scans)
            return version

        return execute


class WriteOpCtx(WriteOp):
    """A WriteOp for a with statement."""


class ReadOpCtx(ReadOp):
    """A ReadOp for a with statement."""
