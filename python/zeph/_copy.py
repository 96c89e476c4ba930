"""Copies an object's data, attributes and omap, by the same rules as the Go library."""
from __future__ import annotations

import dataclasses
from contextlib import closing
from itertools import chain
from typing import Iterator

from zeph import _steps as steps
from zeph._checksum import checksum
from zeph._connection import Step
from zeph._get import check_sum
from zeph._put import Conditions, Stored, put_plain
from zeph._reader import Stream
from zeph._record import PIECE, Record, Records, parse_pairs
from zeph._retry import Retries, is_conflict
from zeph._tasks import Task, run
from zeph._upload import Upload
from zeph._wire import Op
from zeph.errors import Changed, Error, unknown_after

_MAX_STEPS = 1000       # attributes and omap entries in one write; OSDs accept 1024 steps
_MAX_BYTES = 1 << 20    # of their names and values, unless a single one is larger
_MAX_PLAIN = 14 << 20   # bytes of data that fit in one request along with them


def copy(source: Records, name: str, target: Records, to_name: str, conditions: Conditions, expect: int = PIECE) -> Task[Stored]:
    """Copies one version of an object. If the source changes meanwhile, the copy starts over.

    expect is the number of bytes to read along with the record.
    """
    same_pool = (source.connection.fsid, source.pool, source.snap) == (target.connection.fsid, target.pool, target.snap)
    if same_pool and (source.namespace, name) == (target.namespace, to_name):
        record, _ = yield from source.find_task(name)
        conditions.check(record)
        return Stored(record.size, record.version, record.sum, record.manifest is not None)
    retries, stored = Retries(source.timeout), None
    try:
        while True:
            try:
                record, (first_entry, data) = yield from source.find_task(name, Step(Op.LIST_OMAP, length=1), steps.read_range(0, expect))
                has_omap, is_whole = bool(parse_pairs(first_entry)[0]), not record.manifest and len(data) == record.size
                if has_omap or not is_whole or len(record.xattrs) > _MAX_STEPS:
                    yield None  # so that the copy is not stopped between two of its writes
                omap = _omap(source, name, record) if has_omap else iter(())
                batches = _batches(chain((steps.set_xattr(*pair) for pair in record.xattrs.items()), omap))
                first = dataclasses.replace(conditions, more=(Step(Op.CLEAR_OMAP), *next(batches)))
                if is_whole:
                    check_sum(record, checksum(data))
                    stored = yield from put_plain(target, to_name, memoryview(data), first)
                else:
                    with closing(Stream(source, name, record, data)) as stream:
                        stored = _copy_data(stream, record, target, to_name, first)
                for batch in batches:   # the condition keeps them out of an object that another client has written
                    stored = dataclasses.replace(stored, version=target.write(to_name, steps.is_version(stored.version), *batch))
                return stored
            except Changed:
                if stored and not conditions.unconditional:     # another attempt may replace only this attempt's copy
                    conditions = Conditions(if_version=stored.version)
                retries.pause()
    except Error as error:
        if stored:  # the other classes promise that nothing happened
            text = "the copy was created, but some attributes or omap entries may be missing (copy it again)"
            raise unknown_after(error, f"{text}: {error}") from error
        raise


def _copy_data(stream: Stream, record: Record, target: Records, name: str, conditions: Conditions) -> Stored:
    if not record.manifest and record.size <= _MAX_PLAIN:   # stays unstriped, so that the copy also accepts appends
        return run(put_plain(target, name, memoryview(b"".join(_parts(stream, record.size))), conditions))
    upload = Upload(target, name, conditions)
    try:
        for part in _parts(stream, record.size):
            upload.write(part)
    except BaseException:
        upload.abort()
        raise
    return upload.commit()


def _parts(stream: Stream, size: int) -> Iterator[memoryview]:
    offset = 0
    while offset < size:
        data, i = stream.at(offset, size - offset)
        yield memoryview(data)[i:]
        offset += len(data) - i


def _omap(source: Records, name: str, record: Record) -> Iterator[Step]:
    """Yields a step that sets each omap entry. Raises Changed if the object no longer has the record's version."""
    after, more = "", True
    while more:
        try:
            rows, more = parse_pairs(source.read(name, record.unchanged(), Step(Op.LIST_OMAP, name=after)).parts[-1])
        except Error as error:
            if is_conflict(error):
                raise Changed("the object changed while it was being copied") from None
            raise
        for after, value in rows.items():
            yield steps.with_data(Op.SET_OMAP, value, after)


def _batches(todo: Iterator[Step]) -> Iterator[list[Step]]:
    """Groups steps into requests. There is always at least one, which may be empty."""
    batch: list[Step] = []
    size = 0
    for step in todo:
        length = len(step.name.encode()) + len(step.data)
        if len(batch) == _MAX_STEPS or batch and size + length > _MAX_BYTES:
            yield batch
            batch, size = [], 0
        batch.append(step)
        size += length
    yield batch
