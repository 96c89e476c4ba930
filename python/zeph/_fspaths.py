"""Paths and patterns for the fsspec file system: which files a call selects, and where each one goes."""
from __future__ import annotations

import contextlib
import errno
import functools
import glob
import os
import posixpath
from itertools import takewhile
from typing import Any, Callable, ContextManager, Mapping

from fsspec import AbstractFileSystem
from fsspec.utils import other_paths


def is_normal(name: str) -> bool:
    """Reports whether an object's name is a path that can be listed, unlike a//b or a/../b."""
    return {"", ".", ".."}.isdisjoint(name.split("/"))


def normalize(name: str, path: str) -> str:
    """Returns the name in a pool that a local file system would take this one for. path is for the error."""
    normal = posixpath.normpath(name.lstrip("/"))
    if normal.partition("/")[0] == "..":
        raise OSError(errno.EINVAL, "the path leads out of its pool", path)
    return "" if normal == "." else normal


def parents(name: str) -> list[str]:
    """Returns the directories above a name, outermost first."""
    return [name[:i] for i, character in enumerate(name) if character == "/"]


class Selection:
    """The path, pattern or list of them that a call starts from.

    A path that exists is never a pattern. If the call removes files, only the components with an asterisk are patterns,
    so that removing plot[1].png twice does not remove plot1.png.
    """

    def __init__(self, fs: AbstractFileSystem, paths: Any, removes: bool = False,
                 listed: Mapping[str, object] | None = None,
                 scanning: Callable[[list[str]], ContextManager[object]] = contextlib.nullcontext,
                 literal: bool = False) -> None:
        """The file system may record in listed what it finds while it expands the paths: None for a directory.

        The paths are expanded in the context that scanning returns for the directories that contain all matches.
        If literal is set, no path is a pattern.
        """
        self._scanning = scanning
        self._fs, self._given, self._listed = fs, paths, {} if listed is None else listed
        self._single = isinstance(paths, (str, os.PathLike))
        self._paths = [fs._strip_protocol(path) for path in ([paths] if self._single else paths)]
        self._removes, self._literal = removes, literal
        self._expanded: list[str] | None = None
        self._pattern = functools.cache(self._find_pattern)     # each answer may take a scan

    def _find_pattern(self, path: str) -> str | None:
        """Returns the pattern that a path stands for, or None if it is literal."""
        has_magic = "*" in path if self._removes else glob.has_magic(path)
        if self._literal or not has_magic or self._fs.exists(path):
            return None
        parts = path.split("/")
        # The pattern trial[1]/* selects the files of that directory, if there is one.
        literal = next((n for n in range(len(parts) - 1, 0, -1)
                        if glob.has_magic(parts[n - 1]) and self._fs.exists("/".join(parts[:n]))), 0)
        return "/".join(glob.escape(part) if n < literal or self._removes and "*" not in part else part
                        for n, part in enumerate(parts))

    def expand(self, recursive: bool, maxdepth: int | None) -> list[str]:
        """Returns the sorted paths of the selected files and directories. Later calls return the same list."""
        if maxdepth is not None and maxdepth < 1:
            raise ValueError("maxdepth must be at least 1")
        if self._expanded is None:
            roots = ["/".join(takewhile(lambda part: not glob.has_magic(part), path.split("/"))) for path in self._paths]
            with self._scanning(roots):
                expanded = sorted({found for path in self._paths for found in self._expand(path, recursive, maxdepth)})
                if not expanded:
                    raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), self._given)
            self._expanded = expanded
        return self._expanded

    def _expand(self, path: str, recursive: bool, depth: int | None) -> list[str]:
        roots, found = [path], [] if recursive else [path]
        if pattern := self._pattern(path):
            roots = self._fs.glob(pattern, **({"maxdepth": depth} if depth else {}))
            found, depth = list(roots), depth and depth - 1     # the pattern counts as one level
        for root in roots if recursive and depth != 0 else []:
            below = self._fs.find(root, maxdepth=depth, withdirs=True)
            found += [root, *below] if below or self._fs.exists(root) else []
        return found

    def pair(self, to_fs: AbstractFileSystem, to: Any, recursive: bool, maxdepth: int | None) -> list[tuple[str, str]]:
        """Returns each source with its destination, by the rules of fsspec's copy. No two files get the same one."""
        if isinstance(to, list) and not self._single:
            sources = self._paths if len(self._paths) == len(to) else self.expand(recursive, maxdepth)
        else:
            sources = self.expand(recursive, maxdepth)
            if self._single and (not recursive or maxdepth):
                sources = [source for source in sources if not self._is_directory(source)]
        pairs = list(zip(sources, self._targets(sources, to_fs, to))) if sources else []
        taken: dict[str, str] = {}
        for source, target in pairs:
            first = taken.setdefault(posixpath.normpath(target), source)
            if first != source and (self._fs.isfile(first) or self._fs.isfile(source)):
                raise FileExistsError(errno.EEXIST, f"{first} and {source} have the same destination", target)
        return pairs

    def _is_directory(self, path: str) -> bool:
        return self._listed[path] is None if path in self._listed else bool(self._fs.isdir(path))

    def _targets(self, sources: list[str], to_fs: AbstractFileSystem, to: Any) -> list[str]:
        if isinstance(to, list):
            if len(to) != len(sources):
                raise ValueError(f"there are {len(sources)} sources, but {len(to)} destinations")
            return [to_fs._strip_protocol(target) for target in to]
        root = to_fs._strip_protocol(to)
        if not self._single:
            return [posixpath.join(root, posixpath.basename(source)) for source in sources]
        if self._pattern(self._paths[0]):
            inside = len(sources) == 1
        else:
            inside = not os.fspath(self._given).endswith("/") and (os.fspath(to).endswith("/") or to_fs.isdir(root))
        targets: list[str] = other_paths(sources, root, exists=inside)
        return targets
