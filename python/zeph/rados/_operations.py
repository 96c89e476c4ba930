"""Compound operations on one object: writes, and omap reads."""
from __future__ import annotations

import dataclasses
import enum
from itertools import dropwhile, islice, takewhile
from types import TracebackType
from typing import Any, Callable, Iterable, Iterator

from zeph import Exists, NoPool, NotFound, Pool, Version, Write
from zeph._retry import Retries
from zeph._wire import Op
from zeph.rados._arguments import check_sizes
from zeph.rados._background import Key, key_of
from zeph.rados._errors import invalid, unsupported
from zeph.rados._flags import LIBRADOS_OP_FLAG_EXCL, LIBRADOS_OP_FLAG_FAILOK, OperationFlag, check_op_flags

LIBRADOS_CREATE_EXCLUSIVE = 1

_COUNTER_BITS = 40


def number_of(version: Version) -> int:
    """Returns a version as a single number, as in Ceph."""
    epoch, counter = version
    return epoch << _COUNTER_BITS | counter


class _Operation:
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
        """Sets the flags of the last step. For a read they are only hints."""
        check_op_flags(flags)

    def __enter__(self) -> Any:
        return self.create()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.release()


class Missing(enum.Enum):
    """What a step does if its object does not exist."""

    CREATE = enum.auto()
    SKIP = enum.auto()
    FAIL = enum.auto()


@dataclasses.dataclass(frozen=True)
class _Step:
    """One call on a WriteOp."""

    write: Write            # empty for the removal of the object
    missing: Missing
    exclusive: bool = False


class WriteOp(_Operation):
    """Changes to one object that are executed atomically."""

    def __init__(self, *_: object) -> None:
        super().__init__()
        self._steps: list[_Step] = []
        # Connections and objects on which these steps have succeeded or are in flight.
        self._sent: set[tuple[object, Key]] = set()

    @property
    def write_steps(self) -> Write:
        """A copy of the steps, for Pool.apply."""
        return _joined(Write(), self._steps)

    @property
    def removes(self) -> bool:
        """Whether a step removes the object."""
        return not all(step.write for step in self._steps)

    def _current(self) -> list[_Step]:
        if self._consumed:
            self._steps, self._sent, self._consumed = [], set(), False
        return self._steps

    def _add(self, write: Write, missing: Missing, exclusive: bool = False) -> None:
        for step in write._steps:
            step.data = bytes(step.data)  # the caller may reuse a buffer
        self._current().append(_Step(write, missing, exclusive))

    def set_flags(self, flags: int = 0) -> None:
        """Sets the flags of the last step.

        With LIBRADOS_OP_FLAG_EXCL the object must not exist. With LIBRADOS_OP_FLAG_FAILOK the step is skipped if the
        state of the object does not permit it.
        """
        super().set_flags(flags)
        if isinstance(flags, OperationFlag) or not flags & (LIBRADOS_OP_FLAG_EXCL | LIBRADOS_OP_FLAG_FAILOK):
            return  # hints; Ceph's own examples pass the flags of operations here
        steps = self._current()
        if not steps:
            if flags & LIBRADOS_OP_FLAG_FAILOK:
                raise invalid("set_flags: LIBRADOS_OP_FLAG_FAILOK applies to the last step, and there is none")
            self.new()
        last = steps.pop()
        ops = [step.op for step in last.write._steps]
        if not flags & LIBRADOS_OP_FLAG_FAILOK:
            steps.append(dataclasses.replace(last, exclusive=True))
        elif ops == [Op.REMOVE_XATTR]:  # setting the attribute first makes its removal succeed
            name = last.write._steps[0].name
            self._add(Write().set_xattr(name, b"").remove_xattr(name), Missing.SKIP)
        elif ops in ([Op.EXISTS], [Op.IS_VERSION]):  # a condition that is allowed to fail is a no-op
            self._add(Write().exists(), Missing.SKIP)
        else:
            self._add(last.write, Missing.SKIP if last.missing is Missing.FAIL else last.missing)

    def new(self, exclusive: int | None = None) -> None:
        """Creates the object. With LIBRADOS_CREATE_EXCLUSIVE it must not exist."""
        self._add(Write().create(), Missing.CREATE, bool(exclusive))

    def remove(self) -> None:
        """Removes the object."""
        self._add(Write(), Missing.FAIL)

    def append(self, to_write: bytes) -> None:
        """Writes at the end of the object."""
        self._add(Write().append(to_write), Missing.CREATE)

    def write_full(self, to_write: bytes) -> None:
        """Replaces the bytes of the object."""
        self._add(Write().create().truncate(0).write(to_write), Missing.CREATE)

    def write(self, to_write: bytes, offset: int = 0) -> None:
        """Writes at an offset."""
        self._add(Write().write(to_write, offset), Missing.CREATE)

    def zero(self, offset: int, length: int) -> None:
        """Fills a range with zeros."""
        self._add(Write().zero(offset, length), Missing.SKIP)

    def truncate(self, offset: int) -> None:
        """Sets the size of the object."""
        self._add(Write().truncate(offset), Missing.SKIP)

    def set_xattr(self, xattr_name: str, xattr_value: bytes) -> None:
        """Sets an attribute."""
        self._add(Write().set_xattr(xattr_name, xattr_value), Missing.CREATE)

    def rm_xattr(self, xattr_name: str) -> None:
        """Removes an attribute."""
        self._add(Write().remove_xattr(xattr_name), Missing.FAIL)

    def assert_exists(self) -> None:
        """Adds the condition that the object exists."""
        self._add(Write().exists(), Missing.FAIL)

    def assert_version(self, version: int) -> None:
        """Adds the condition that the object has a version, as get_last_version returns it."""
        check_sizes(version=version)
        self._add(Write().is_version(Version(*divmod(version, 1 << _COUNTER_BITS))), Missing.FAIL)

    def _submit(self, pool: Pool, name: str) -> Callable[[Pool], Version | None]:
        """Consumes the steps, and returns a function that executes them.

        They may be submitted again for another object, or after a failure, but never take effect twice on one object.
        """
        if self.removes and (len(self._steps) > 1 or self._steps[0].exclusive):
            raise unsupported(f"{name}: remove cannot be combined with other operations")
        key, sent = (pool._connection, key_of(pool, name)), self._sent
        steps = [] if key in sent else self._steps
        sent.add(key)
        self._consumed = True

        def execute(pool: Pool) -> Version | None:
            try:
                return _execute(pool, name, steps) if steps else None
            except BaseException:
                sent.discard(key)
                raise

        return execute


def _joined(write: Write, steps: Iterable[_Step]) -> Write:
    for step in steps:
        write._steps += step.write._steps
    return write


def _execute(pool: Pool, name: str, steps: list[_Step]) -> Version | None:
    """Executes steps atomically. Returns None if there is no object afterwards.

    The first steps may be skipped if the object is missing. An OSD cannot do that, so the request is then built for the
    state that was just read, and fails if that state has changed.
    """
    may_skip, exclusive = steps[0].missing is Missing.SKIP, any(step.exclusive for step in steps)
    retries = Retries(pool._timeout)
    while True:
        exists = pool.exists(name) if may_skip else None
        todo = list(dropwhile(lambda step: step.missing is Missing.SKIP, steps)) if exists is False else steps
        if not todo:
            return None
        guard = Write().absent() if exclusive or exists is False else Write()
        try:
            if not todo[0].write:
                pool.remove(name)
                return None
            return pool.apply(name, _joined(guard if todo[0].missing is Missing.CREATE else guard.exists(), todo))
        except (Exists, NotFound) as error:
            if not may_skip or pool.exists(name) == exists:
                raise
            retries.after(error)


class Rows:
    """Omap entries, available after operate_read_op. Ceph calls this an OmapIterator."""

    def __init__(self, read: Callable[[Pool, str], Iterable[tuple[str, bytes | None]]]) -> None:
        self._read = read
        self._rows: Iterator[tuple[str, bytes | None]] = iter(())

    def fill(self, pool: Pool, name: str) -> None:
        """Reads the entries."""
        self._rows = iter(list(self._read(pool, name)))

    def __iter__(self) -> Rows:
        return self

    def __next__(self) -> tuple[str, bytes | None]:
        return next(self._rows)


class ReadOp(_Operation):
    """Reads of one object's omap."""

    def __init__(self, *_: object) -> None:
        super().__init__()
        self.results: list[Rows] = []

    def add(self, read: Callable[[Pool, str], Iterable[tuple[str, bytes | None]]]) -> tuple[Rows, int]:
        """Adds a read. Returns its result, and 0."""
        if self._consumed:
            self.results, self._consumed = [], False
        self.results.append(Rows(read))
        return self.results[-1], 0

    def _submit(self, name: str) -> Callable[[Pool], Version]:
        """Consumes the reads, and returns a function that executes them."""
        results, self._consumed = self.results, True

        def execute(pool: Pool) -> Version:
            version = pool.stat(name).version  # first, so that assert_version notices a write during the reads
            for rows in results:
                rows.fill(pool, name)
            return version

        return execute


class WriteOpCtx(WriteOp):
    """A WriteOp for a with statement."""


class ReadOpCtx(ReadOp):
    """A ReadOp for a with statement."""


def omap_page(pool: Pool, name: str, after: str, prefix: str, most: int) -> Iterator[tuple[str, bytes]]:
    """Returns the first entries after a key whose keys start with a prefix. A negative limit means all."""
    rows = dropwhile(lambda row: row[0] < prefix, pool.omap(name, max(after, prefix[:-1])))
    return islice(takewhile(lambda row: row[0].startswith(prefix), rows), most if 0 <= most < 1 << 63 else None)


def omap_values(pool: Pool, name: str, keys: Iterable[str]) -> Iterator[tuple[str, bytes]]:
    """Returns the entries of the given keys that exist."""
    for key in keys:
        try:
            yield key, pool.get_omap(name, key)
        except NoPool:
            raise
        except NotFound:
            pass
