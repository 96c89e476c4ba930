"""Moves small files between the cluster and local files, many at a time, for the fsspec file system."""
from __future__ import annotations

import errno
import os
from collections import deque
from contextlib import ExitStack
from typing import Iterator

from zeph import _fsbatch as batch
from zeph import _localfile
from zeph._fsreads import Locate
from zeph._put import Conditions
from zeph._tasks import Outcome, Task
from zeph.pool import Pool

_OPEN = 64  # downloads that are synced together

Fetched = tuple[bytes, dict[str, bytes]]    # an object's data and attributes


def read_small(path: str) -> tuple[bytes, os.stat_result] | None:
    """Returns the content and status of a file to upload, or None unless it is a small regular file."""
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as file:
        was = os.fstat(file.fileno())
        if was.st_size > batch.SMALL or len(data := file.read(was.st_size + 1)) > was.st_size:    # as in /proc
            return None
        _localfile.check_unchanged(file, was)
    return data, was


def upload(pool: Pool, name: str, data: bytes, conditions: Conditions) -> batch.Job[int]:
    """Returns the job that stores a file. Its result is the size."""
    def task() -> Task[int]:
        return (yield from pool._put_task(name, data, conditions)).size
    return batch.Job(task(), len(data))


def fetch(locate: Locate, path: str, size: int) -> batch.Job[Fetched]:
    """Returns the job that reads a small file. It leaves the file to the caller if it has grown or is gone."""
    def task() -> Task[Fetched | None]:
        try:
            pool, name = locate(path)
            return (yield from pool._get_at_most(name, size, expect=size))
        except FileNotFoundError:
            return None
    return batch.Job(task(), size)


def save_all(paths: Iterator[str], batches: Iterator[deque[Outcome[Fetched]]], targets: _localfile.Targets) -> Iterator[Outcome[int]]:
    """Writes what has been fetched to local paths, and yields each size. Other outcomes are passed on.

    It has let go of each batch before it fetches the next.
    """
    for fetched in batches:
        while fetched:
            yield from _save_some([(next(paths), fetched.popleft()) for _ in range(min(_OPEN, len(fetched)))], targets)


def _save_some(some: list[tuple[str, Outcome[Fetched]]], targets: _localfile.Targets) -> list[Outcome[int]]:
    unsaved = {path: fetched for path, fetched in some if isinstance(fetched, tuple)}
    try:
        _save(unsaved, list(unsaved), targets)
    except OSError as error:
        if error.errno not in (errno.ENOSPC, errno.EDQUOT, errno.EMFILE):
            raise
        for path in list(unsaved):  # the other temporary files may have taken the room
            _save(unsaved, [path], targets)
    return [len(fetched[0]) if isinstance(fetched, tuple) else fetched for _, fetched in some]


def _save(unsaved: dict[str, Fetched], paths: list[str], targets: _localfile.Targets) -> None:
    """Starts to write all files to the disk, so that they share its flushes, and then syncs and names each in order.

    It removes each file that it has saved from unsaved.
    """
    with ExitStack() as unfinished:
        staged: list[tuple[str, ExitStack]] = []
        for path in paths:
            data, xattrs = unsaved[path]
            one = unfinished.enter_context(ExitStack())
            file = one.enter_context(_localfile.replacing(path, _localfile.mode_limit(xattrs)))
            file.write(data)
            _localfile.start_writeback(file)
            staged.append((path, one))
        for path, one in staged:
            targets.claim(path)
            one.close()
            del unsaved[path]
