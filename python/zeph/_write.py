"""Executes several steps on one object atomically."""
from __future__ import annotations

import dataclasses
import operator

from zeph import _steps as steps
from zeph._connection import Step
from zeph._record import KIND, OWN, PLAIN, STRIPED, SUM, Record, Records
from zeph._retry import Retries, is_conflict
from zeph._wire import COMPARES, CREATES, Bytes, Op, Version
from zeph.errors import BadName, Error, NotFound, Striped

_ON_BYTES = (Op.WRITE, Op.APPEND, Op.TRUNCATE, Op.ZERO)


class Write:
    """A list of steps for Pool.apply. Each method appends a step, and returns the Write.

        write = zeph.Write().is_xattr("state", b"draft").append(line).set_xattr("state", b"final")
    """

    def __init__(self) -> None:
        self._steps: list[Step] = []

    def __len__(self) -> int:
        return len(self._steps)

    def _add(self, step: Step) -> Write:
        if not isinstance(step.name, str):
            raise TypeError(f"{step}: a name must be a string, not {type(step.name).__name__}")
        if step.offset < 0 or step.length < 0:
            raise ValueError(f"{step}: offset {step.offset}, length {step.length}: they must not be negative")
        self._steps.append(dataclasses.replace(step, offset=operator.index(step.offset), length=operator.index(step.length)))
        return self

    def is_version(self, version: Version) -> Write:
        """Adds the condition that the object has this version."""
        return self._add(steps.is_version(version))

    def is_xattr(self, name: str, value: bytes) -> Write:
        """Adds the condition that an attribute has this value."""
        return self._add(steps.is_xattr(check_xattr(name), value))

    def absent(self) -> Write:
        """Adds the condition that the object does not exist."""
        return self._add(Step(Op.ABSENT))

    def exists(self) -> Write:
        """Adds the condition that the object exists."""
        return self._add(Step(Op.EXISTS))

    def create(self) -> Write:
        """Creates an empty object, unless the object exists."""
        return self._add(Step(Op.CREATE))

    def write(self, data: Bytes, offset: int = 0) -> Write:
        """Writes data at an offset. Any gap after the end of the object is filled with zeros."""
        return self._add(steps.with_data(Op.WRITE, data, offset=offset))

    def append(self, data: Bytes) -> Write:
        """Writes data at the end of the object."""
        return self._add(steps.with_data(Op.APPEND, data))

    def truncate(self, size: int) -> Write:
        """Sets the size of the object, truncating it or padding it with zeros."""
        return self._add(Step(Op.TRUNCATE, offset=size))

    def zero(self, offset: int, length: int) -> Write:
        """Fills a range with zeros."""
        return self._add(Step(Op.ZERO, offset=offset, length=length))

    def set_xattr(self, name: str, value: bytes) -> Write:
        """Sets an attribute."""
        return self._add(steps.set_xattr(check_xattr(name), value))

    def remove_xattr(self, name: str) -> Write:
        """Removes an attribute."""
        return self._add(Step(Op.REMOVE_XATTR, name=check_xattr(name)))

    def set_omap(self, key: str, value: bytes) -> Write:
        """Sets an omap key."""
        return self._add(steps.with_data(Op.SET_OMAP, value, key))

    def remove_omap(self, key: str) -> Write:
        """Removes an omap key."""
        return self._add(Step(Op.REMOVE_OMAP, name=key))

    def clear_omap(self) -> Write:
        """Removes all omap keys."""
        return self._add(Step(Op.CLEAR_OMAP))

    def _forget_sum(self) -> list[Step]:
        """Returns a step that invalidates a plain object's checksum, if this Write changes its data."""
        return [steps.set_xattr(SUM, b"")] if any(step.op in _ON_BYTES for step in self._steps) else []

    def _for_record(self, record: Record, retries: Retries) -> tuple[int, list[Step]]:
        """Returns the steps for an object whose record was read, and how many of them are the library's own conditions.
        """
        forget = self._forget_sum()
        if record.manifest:
            if forget:
                raise Striped("the object is striped: replace it with put, or store it in other objects")
            return 1, [steps.is_xattr(KIND, STRIPED), *self._steps]
        guard = record.same_layout(retries.may_count)
        if record.exists:
            return len(guard), [*guard, steps.set_xattr(KIND, PLAIN), *forget, *self._steps]
        # The object does not exist. The conditions are checked here, so the request fails if the object is created
        # meanwhile.
        todo, creates = [], False
        for step in self._steps:
            if step.op == Op.ABSENT:
                continue
            if step.op in COMPARES and not creates:
                raise NotFound("the object does not exist")
            if step.op in CREATES and step.op != Op.TRUNCATE:   # unlike an OSD, the library truncates only what exists
                creates = True
            todo.append(step)
        if not creates:
            raise NotFound("the object does not exist")
        return len(guard), [*guard, Step(Op.CREATE), steps.set_xattr(KIND, PLAIN), *forget, *todo]


def check_xattr(name: str) -> str:
    """Returns the name of an attribute, or raises an error if it is not allowed for users."""
    if not name or name.startswith(OWN):
        raise BadName(f"attribute '{name}': a name must not be empty, and names that start with {OWN} are reserved")
    return name


def apply(records: Records, name: str, write: Write) -> Version:
    """Executes the steps of a Write.

    Most objects are plain, so the steps are first sent on the condition that this one is, and the object's record is
    read only if that fails. A call therefore usually takes one round trip.
    """
    guards, todo = 1, [steps.is_xattr(KIND, PLAIN), *write._forget_sum(), *write._steps]
    retries, looked = Retries(records.timeout), False
    while True:
        try:
            return records.write(name, *todo)
        except Error as error:
            if not is_conflict(error) and not looked or is_conflict(error) and error.step >= guards:
                raise  # another error, or a condition of the caller was not met
            if looked:
                retries.after(error)
            conflict = error
        record, _ = records.look(name)
        if is_conflict(conflict) and conflict.step < 0 and record.has_kind and record.kind == PLAIN:
            raise conflict  # the library's condition was met, so one of the caller's was not
        guards, todo = write._for_record(record, retries)
        looked = True
