"""Finds files and directories for the fsspec file system.

Objects are listed in hash order, so each listing scans the whole namespace. A call therefore lists once, and looks up
everything else in the result.
"""
from __future__ import annotations

import bisect
import os
from typing import Any, Callable, Iterable, Iterator, Optional

from fsspec import AbstractFileSystem

from zeph import _fspaths as paths
from zeph._tasks import Task, run
from zeph.errors import Damaged, NoPool, NotFound
from zeph.pool import Info, Pool

Entry = dict[str, Any]  # fsspec's description of a file or directory


def file(path: str, info: Info) -> Entry:
    """Describes a file."""
    return {"name": path, "type": "file", "size": info.size, "version": str(info.version),
            "mtime": info.modified and info.modified.timestamp()}


def directory(path: str) -> Entry:
    """Describes a directory."""
    return {"name": path, "type": "directory", "size": 0}


def not_found(path: str) -> NotFound:
    """Returns the error for a path that is neither a file nor a directory."""
    return NotFound(f"zeph://{path}: there is no such object or directory")


def stat(pool: Pool, name: str) -> Info | None:
    """Describes an object, or returns None if there is none."""
    return run(stat_task(pool, name))


def stat_task(pool: Pool, name: str) -> Task[Info | None]:
    """Like stat, as a task."""
    try:
        return (yield from pool._stat_task(name)) if name else None
    except NoPool:
        raise
    except NotFound:
        return None


def below(pool: Pool, name: str) -> Iterator[Info]:
    """Lists the objects below a directory, except those whose names are not valid paths, such as a//b or a/../b."""
    return (info for info in pool.list(name and name + "/") if paths.is_normal(info.name))


class Scan:
    """Answers all questions about some directories of a pool from one listing, and passes other questions to the pool."""

    def __init__(self, roots: Iterable[str] = ()) -> None:
        """roots are the names of the directories. The pool is listed when the first of them is needed."""
        self._roots = set(roots)
        self._found: dict[str, Info] | None = None
        self._names: list[str] = []     # the keys of _found, sorted
        self._corrupt: tuple[str, ...] = ()

    def stat(self, pool: Pool, name: str) -> Info | None:
        """Like the function stat."""
        if self._found is None or not self._has(name) or name in self._corrupt:
            return stat(pool, name)
        return self._found.get(name)

    def below(self, pool: Pool, name: str) -> Iterator[Info]:
        """Like the function below."""
        if name not in self._roots and not self._has(name):
            return below(pool, name)
        found, prefix = self._list(pool), name and name + "/"
        if any(one.startswith(prefix) for one in self._corrupt):
            return below(pool, name)    # which raises the error for this directory
        start = bisect.bisect_left(self._names, prefix)
        end = bisect.bisect_left(self._names, name + chr(ord("/") + 1)) if name else len(self._names)
        return (found[self._names[i]] for i in range(start, end))

    def tree(self, pool: Pool, name: str, path: str, depth: int | None) -> dict[str, Optional[Info]]:
        """Returns a path and up to depth levels below it, with None for each directory. name is the path in the pool."""
        if info := self.stat(pool, name):
            return {path: info}
        tree: dict[str, Optional[Info]] = {path: None}
        for info in self.below(pool, name):
            parts = info.name[len(name):].lstrip("/").split("/")
            if len(parts) <= (depth or len(parts)):
                tree["/".join([path, *parts])] = info
            for level in range(1, min(len(parts) - 1, depth or len(parts)) + 1):
                tree.setdefault("/".join([path, *parts[:level]]), None)
        if name and len(tree) == 1:
            raise not_found(path)
        return tree

    def _has(self, name: str) -> bool:
        """Reports whether the listing includes an object with this name, if there is one."""
        return paths.is_normal(name) and not self._roots.isdisjoint(["", *paths.parents(name)])

    def _list(self, pool: Pool) -> dict[str, Info]:
        if self._found is None:
            found = {}
            try:
                for info in pool.list(os.path.commonprefix(list(self._roots))):
                    if self._has(info.name):
                        found[info.name] = info
            except Damaged as error:    # raised after all other objects, and perhaps about another directory
                self._corrupt = error.names
                if not error.names:
                    raise
            self._found, self._names = found, sorted(found)
        return self._found


def scans(roots: Iterable[str]) -> dict[str, Scan]:
    """Returns a Scan by pool name, for directories that are given with their pools."""
    names: dict[str, list[str]] = {}
    for root in roots:
        pool, _, name = root.partition("/")
        names.setdefault(pool, []).append(name)
    return {pool: Scan(some) for pool, some in names.items()}


class Walker(AbstractFileSystem):  # type: ignore[misc]
    """Lets fsspec's own walk run on one listing of each pool."""

    cachable = False

    def __init__(self, tree: Callable[[str, Optional[int]], dict[str, Entry]], depth: int | None) -> None:
        """tree returns the entries of a path and of some levels below it."""
        super().__init__()
        self._tree, self._depth = tree, depth
        self._children: dict[str, list[Entry]] = {}     # of the directories that are listed, but not yet visited

    def ls(self, path: str, detail: bool = True, **options: Any) -> list[Entry]:
        """Lists a directory, and remembers what is below it. Each pool is listed when the walk reaches it."""
        if path not in self._children:
            for name, entry in sorted(self._tree(path, self._depth if path else 1).items()):
                if name != path:
                    self._children.setdefault(name.rpartition("/")[0], []).append(entry)
                elif entry["type"] == "file":
                    return [entry]
        return self._children.pop(path, [])
