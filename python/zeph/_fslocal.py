"""Moves small files between the cluster and local files, many at a time, for the fsspec file system."""
from __future__ import annotations

import errno
import os
import stat
from contextlib import ExitStack
from functools import partial
from itertools import islice
from typing import BinaryIO, Iterator

from zeph import _fsbatch as batch
from zeph import _localfile
from zeph._fsreads import Locate
from zeph.pool import Pool

_OPEN = 64  # downloads that are synced together

Fetched = tuple[bytes, dict[str, bytes]]    # an object's data and attributes


def read_small(path: str) -> bytes | None:
    """Returns the content of a file to upload, or None unless it is a small regular file."""
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as file:
        was = os.fstat(file.fileno())
        if was.st_size > batch.SMALL or len(data := file.read(was.st_size + 1)) > was.st_size:    # as in /proc
            return None
        _localfile.check_unchanged(file, was)
    return data


def upload(pool: Pool, name: str, data: bytes, if_absent: bool) -> batch.Job[int]:
    """Returns the job that stores a file. Its result is the size."""
    return batch.Job(lambda: pool.put(name, data, if_absent=if_absent).size, len(data))


def fetch(locate: Locate, path: str, limit: int) -> batch.Job[Fetched]:
    """Returns the job that reads a file. It leaves it to the caller if it exceeds the limit, or may be a directory."""
    def run() -> Fetched | None:
        try:
            pool, name = locate(path)
            return pool._get_at_most(name, limit)
        except (FileNotFoundError, IsADirectoryError):
            return None
    return batch.Job(run, limit)


def save_all(downloads: Iterator[tuple[str, batch.Outcome[Fetched]]], targets: _localfile.Targets) -> Iterator[batch.Outcome[int]]:
    """Writes what has been fetched to local paths, and yields each size. Other outcomes are passed on."""
    while some := list(islice(downloads, _OPEN)):
        unsaved = {path: fetched for path, fetched in some if isinstance(fetched, tuple)}
        try:
            _save(unsaved, list(unsaved), targets)
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EDQUOT, errno.EMFILE):
                raise
            for path in list(unsaved):  # the other temporary files may have taken the room
                _save(unsaved, [path], targets)
        for _, fetched in some:
            yield len(fetched[0]) if isinstance(fetched, tuple) else fetched


def _save(unsaved: dict[str, Fetched], paths: list[str], targets: _localfile.Targets) -> None:
    """Syncs the files concurrently, so that they share the disk's flushes, and then gives them their names in order.

    It removes each file that it has saved from unsaved.
    """
    with ExitStack() as unfinished:
        staged: list[tuple[str, BinaryIO, ExitStack]] = []
        for path in paths:
            data, xattrs = unsaved[path]
            one = unfinished.enter_context(ExitStack())
            file = one.enter_context(_localfile.replacing(path, _localfile.mode_limit(xattrs)))
            file.write(data)
            file.flush()
            staged.append((path, file, one))
        descriptors = [file.fileno() for _, file, _ in staged]
        batch.run(partial(os.fsync, one) for one in descriptors if stat.S_ISREG(os.fstat(one).st_mode))
        for path, _, one in staged:
            targets.claim(path)
            one.close()
            del unsaved[path]
