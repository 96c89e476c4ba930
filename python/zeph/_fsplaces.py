"""Keeps the fsspec file system from writing a file below a file, or in the place of a directory."""
from __future__ import annotations

import contextlib
import errno
import os

from zeph import _fslist as listing
from zeph import _fspaths as paths
from zeph._tasks import Task, run
from zeph.errors import Damaged, NoAccess, TryAgain
from zeph.pool import Pool

_SURVEY = 10_000        # objects that are listed to find the directories of a pool
_REMEMBERED = 100_000   # maximum directories per pool that are kept in memory


class Plan:
    """The files that one call writes, which may not be stored yet, and their directories."""

    def __init__(self) -> None:
        self._is_file: dict[tuple[int, str], bool] = {}     # by pool id and name
        self._is_stored: dict[tuple[int, str], bool] = {}   # whether a file existed when it was looked up

    def look_up(self, pool: Pool, name: str) -> Task[None]:
        """Finds out whether a name is a stored file, and remembers it."""
        try:
            self._is_stored[pool.id, name] = (yield from listing.stat_task(pool, name)) is not None
        except NoAccess:    # the client's caps may cover only a prefix
            self._is_stored[pool.id, name] = False

    def is_file(self, pool: Pool, name: str) -> bool:
        """Reports whether a name is a planned or a stored file. It looks up each name once."""
        key = pool.id, name
        if key in self._is_file:
            return self._is_file[key]
        if key not in self._is_stored:
            run(self.look_up(pool, name))
        return self._is_stored[key]

    def add(self, pool: Pool, name: str) -> None:
        """Adds a file. Raises an error if it conflicts with another one, or is below a stored file."""
        self.check_parents(pool, name)
        if not self._is_file.setdefault((pool.id, name), True):
            raise _is_directory(pool, name)

    def check_parents(self, pool: Pool, name: str) -> None:
        """Raises NotADirectoryError if a name is below a file."""
        for parent in paths.parents(name):
            if self.is_file(pool, parent):
                raise NotADirectoryError(errno.ENOTDIR, f"{pool.name}/{parent} is a file", f"{pool.name}/{name}")
            self._is_file[pool.id, parent] = False


class Places:
    """Remembers which names have been directories."""

    def __init__(self) -> None:
        self._directories: dict[int, set[str]] = {}     # by pool id

    def check(self, pool: Pool, name: str, plan: Plan) -> None:
        """Rejects a new file that would be unlisted, below a file, or in the place of a directory.

        Ruling out a directory takes a scan of the pool, which is too slow for every write. So this method scans only
        for a name that it has seen as a directory. If it misses one, the file and the directory's files are all listed.
        """
        if not paths.is_normal(name):
            raise OSError(errno.EINVAL, "an object has this exact name, which listings omit; move or remove it first",
                          f"{pool.name}/{name}")
        plan.add(pool, name)
        known = self._directories.get(pool.id)
        if known is None or len(known) > _REMEMBERED:
            known = self._directories[pool.id] = set()
            with contextlib.suppress(Damaged, NoAccess, TryAgain):  # the write may succeed even if a listing cannot
                for info in pool.list(limit=_SURVEY):
                    known.update(paths.parents(info.name))
        if name in known:
            with contextlib.suppress(NoAccess):
                if not listing.stat(pool, name) and any(listing.below(pool, name)):
                    raise _is_directory(pool, name)
            known.discard(name)
        known.update(paths.parents(name))


def _is_directory(pool: Pool, name: str) -> IsADirectoryError:
    return IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), f"{pool.name}/{name}")
