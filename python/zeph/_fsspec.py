"""The fsspec file system for zeph:// URLs. fsspec finds it through an entry point, and nothing else imports it.

- Pools are the top-level directories, but fsspec cannot create or remove them.
- A directory exists only while it contains objects. Listing one, or looking up a path that is not an object, may scan
  the whole namespace.
- The path a//b means a/b. Listings omit objects that other clients have stored under names such as /a, a//b and ../a.
- A file cannot be written below a file, or in the place of a directory. The second check knows the directories that
  this process has written to, and those among the first 10,000 objects at its first write. If it misses one, find on
  the parent lists both the file and the directory's files. Both checks skip what the client's caps do not let it read.
- A path that exists is never a pattern. In rm and mv, only the parts of a path that contain * are patterns; for others,
  pass the result of glob. Two files cannot be copied or moved to the same name.
- rm and mv keep a file that is written after they have listed or copied it, and raise Mismatch. put raises Changed, and
  stores nothing, if the local file changes while it is read. get replaces a local file only with a complete download.
- get replaces a file atomically, unless it is empty, is open in this process, has hard links, or has an owner, ACL or
  directory that rules out a new file. It then copies the download into it, and a crash meanwhile leaves a mix of both.
- get gives a file no wider permissions than the mode that zeph put or zeph sync has stored. put stores no mode.
- cat, cat_ranges and get read up to 16 small files at a time.
- Append mode and blockcache:: are not supported, and fsspec's cache options have no effect.
"""
from __future__ import annotations

import contextlib
import errno
import math
import os
import shutil
import stat
import threading
from functools import partial, wraps
from typing import Any, Callable, Iterable, Iterator

from fsspec import AbstractFileSystem
from fsspec.callbacks import NoOpCallback
from fsspec.core import get_compression
from fsspec.implementations.local import LocalFileSystem

from zeph import _fspaths as paths
from zeph import _green, _localfile
from zeph._closing import is_upload_of_failed_block
from zeph._fscompress import Compressed
from zeph._fsreads import Locate, Range, ranges_of, read_ahead, read_all
from zeph._reader import ObjectReader
from zeph._request import DEFAULT_TIMEOUT
from zeph._wire import Version
from zeph._writer import ObjectWriter, TextWriter, log_interrupted
from zeph.cluster import Cluster, connect
from zeph.errors import Changed, Damaged, NoAccess, NoPool, NotFound, TryAgain
from zeph.pool import Info, Pool

Entry = dict[str, Any]  # fsspec's description of a file or directory

# fsspec's options that only tune its caches. This file system caches no listings, and files have their own read-ahead.
_CACHE_OPTIONS = {"block_size", "cache_options", "cache_type", "listings_expiry_time", "max_paths", "refresh", "size", "use_listings_cache"}

_SURVEY = 10_000        # objects that are listed to find the directories of a pool
_REMEMBERED = 100_000   # maximum directories per pool that are kept in memory


def _bulk(method: Callable[..., Any]) -> Callable[..., Any]:
    """Makes a method look up each pool once, instead of once for every file that it handles."""
    @wraps(method)
    def call(self: ZephFileSystem, *args: Any, **options: Any) -> Any:
        if hasattr(self._call, "pools"):
            return method(self, *args, **options)
        self._call.pools, self._call.listed = {}, {}
        try:
            return method(self, *args, **options)
        finally:
            del self._call.pools, self._call.listed
    return call


class ZephFileSystem(AbstractFileSystem):  # type: ignore[misc]
    """Presents pools as top-level directories. Other directories exist as long as there are objects below them."""

    protocol = "zeph"

    du = _bulk(AbstractFileSystem.du)
    pipe = _bulk(AbstractFileSystem.pipe)

    def __init__(self, cluster: str | None = None, *, name: str | None = None, keyring: str | None = None,
                 timeout: float = DEFAULT_TIMEOUT, namespace: str = "", asynchronous: bool = False, **options: Any) -> None:
        """Takes the arguments of zeph.connect, and the namespace to use in every pool. It connects on first use."""
        if asynchronous:
            raise NotImplementedError("the zeph file system is not asynchronous: wrap it in fsspec's AsyncFileSystemWrapper")
        _check_options(options)
        super().__init__()
        self._connect = partial(connect, cluster, name=name, keyring=keyring, timeout=timeout)
        self._namespace = namespace
        # By process id and monkey patch, because a connection survives neither a fork nor a patch.
        self._clusters: dict[tuple[int, str], Cluster] = {}
        self._connecting: dict[tuple[int, str], threading.Lock] = {}
        # During a _bulk method, pools has the pools by name. listed has the version of each listed path, or None for a
        # directory.
        self._call = threading.local()
        self._directories: dict[int, set[str]] = {}  # by pool id; see _check_place

    def _cluster(self) -> Cluster:
        key = os.getpid(), _green.patched_by("threading")
        with self._connecting.setdefault(key, threading.Lock()):
            if key not in self._clusters:
                self._clusters[key] = self._connect()
            return self._clusters[key]

    @classmethod
    def _strip_protocol(cls, path: Any) -> Any:
        stripped = super()._strip_protocol(path)
        return stripped.lstrip("/") if isinstance(stripped, str) else stripped

    def _split(self, path: str) -> tuple[Pool, str]:
        """Returns the pool of a path and the name within it, which is empty for the pool itself."""
        pool, _, name = self._strip_protocol(path).partition("/")
        pools = getattr(self._call, "pools", {})    # not kept longer, because pools can be renamed or recreated
        if pool not in pools:
            pools[pool] = self._cluster().pool(pool).in_namespace(self._namespace)
        normal = paths.normalize(name, path)
        # Other clients can store a name such as a//b. It is not listed, but its exact path still reaches it.
        return pools[pool], name if normal != name and _stat(pools[pool], name) else normal

    def _resolve(self, path: str) -> str:
        """Returns the one spelling of a path."""
        pool, name = self._split(path)
        return f"{pool.name}/{name}".removesuffix("/")

    def _object(self, path: str) -> tuple[Pool, str]:
        """Splits the path of a file."""
        if "/" in self._strip_protocol(path):
            pool, name = self._split(path)
            if name:
                return pool, name
        raise IsADirectoryError(errno.EISDIR, "expected zeph://POOL/OBJECT", path)

    def _locator(self) -> Locate:
        """Returns _object for the worker threads of a _bulk method, which share its pools."""
        pools = self._call.pools

        def locate(path: str) -> tuple[Pool, str]:
            self._call.pools = pools
            return self._object(path)
        return locate

    def _check_place(self, pool: Pool, name: str) -> None:
        """Rejects a new file that would be unlisted, below a file, or in the place of a directory.

        Ruling out a directory takes a scan of the pool, which is too slow for every write. So this method scans only
        for a name that it has seen as a directory. If it misses one, the file and the directory's files are all listed.
        """
        path = f"{pool.name}/{name}"
        if not paths.is_normal(name):
            raise OSError(errno.EINVAL, "an object has this exact name, which listings omit; move or remove it first", path)
        _check_parents(pool, name)
        known = self._directories.get(pool.id)
        if known is None or len(known) > _REMEMBERED:
            known = self._directories[pool.id] = set()
            with contextlib.suppress(Damaged, NoAccess, TryAgain):  # the write may succeed even if a listing cannot
                for info in pool.list(limit=_SURVEY):
                    known.update(paths.parents(info.name))
        if name in known:
            with contextlib.suppress(NoAccess):
                if not _stat(pool, name) and any(_below(pool, name)):
                    raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), path)
            known.discard(name)
        known.update(paths.parents(name))

    # Directories. Objects are listed in hash order, so each listing scans the whole namespace.

    def info(self, path: str, **options: Any) -> Entry:
        _check_options(options)
        path = self._strip_protocol(path)
        if not path:
            return _directory(path)
        pool, name = self._split(path)
        if file := _stat(pool, name):
            return {**file, "name": path}
        if name and not any(_below(pool, name)):
            raise _not_found(path)
        return _directory(path)

    # The inherited exists and isfile return False after any error, such as a timeout.

    def exists(self, path: str, **options: Any) -> bool:
        try:
            return bool(self.info(path, **options))
        except FileNotFoundError:
            return False

    def isfile(self, path: str) -> bool:
        try:
            return _stat(*self._object(path)) is not None
        except (NoPool, IsADirectoryError):
            return False

    def ls(self, path: str, detail: bool = True, **options: Any) -> list[Any]:
        _check_options(options)
        path = self._strip_protocol(path)
        tree = self._tree(path, 1)
        return [entry if detail else name for name, entry in sorted(tree.items()) if name != path or entry["type"] == "file"]

    def find(self, path: str, maxdepth: int | None = None, withdirs: bool = False, detail: bool = False, **options: Any) -> Any:
        """Scans a pool once, whereas the inherited method would scan it for each directory."""
        strict = options.get("on_error") == "raise" and options.pop("on_error")
        _check_options(options.keys() - {"start", "end"})   # cat passes its range along when it expands a pattern
        if maxdepth is not None and maxdepth < 1:
            raise ValueError("maxdepth must be at least 1")
        try:
            tree = self._tree(self._strip_protocol(path), maxdepth)
        except FileNotFoundError:
            if strict:
                raise
            tree = {}
        found = {name: entry for name, entry in sorted(tree.items()) if withdirs or entry["type"] == "file"}
        return found if detail else list(found)

    def _tree(self, path: str, depth: int | None) -> dict[str, Entry]:
        """Returns the entries of a path and of up to depth levels below it. Nothing is listed below a path that is a file.
        """
        if not path:
            tree = {name: _directory(name) for name in self._cluster().pools()}
            for name in list(tree) if depth != 1 else []:
                try:
                    tree.update(self._tree(name, depth and depth - 1))
                except NoPool:  # it has just been removed; find would take this error for a missing root, and return nothing
                    del tree[name]
            return tree
        pool, name = self._split(path)
        if file := _stat(pool, name):
            return {path: {**file, "name": path}}
        tree, versions = {path: _directory(path)}, {}
        for info in _below(pool, name):
            parts = info.name[len(name):].lstrip("/").split("/")
            for level in range(1, min(len(parts), depth or len(parts)) + 1):
                entry = "/".join([path, *parts[:level]])
                if level == len(parts):
                    tree[entry], versions[entry] = {**_file(pool, info), "name": entry}, info.version
                else:
                    tree.setdefault(entry, _directory(entry))
        if name and len(tree) == 1:
            raise _not_found(path)
        if hasattr(self._call, "listed"):
            self._call.listed.update(dict.fromkeys(tree) | versions)
        return tree

    def mkdir(self, path: str, create_parents: bool = True, exist_ok: bool = True) -> None:
        """Only checks that the directory could exist. Libraries call this implicitly, so a typo must not create a pool."""
        if not exist_ok and self.exists(path):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
        if self._strip_protocol(path):
            pool, name = self._split(path)
            with contextlib.suppress(NoAccess):
                if _stat(pool, name):
                    raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
            _check_parents(pool, name)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        self.mkdir(path, exist_ok=exist_ok)

    def rmdir(self, path: str) -> None:
        if "/" not in self._strip_protocol(path):
            raise PermissionError(errno.EPERM, "the file system does not remove pools (use zeph pool rm)", path)
        if self.exists(path):
            code = errno.ENOTDIR if self.isfile(path) else errno.ENOTEMPTY
            raise OSError(code, os.strerror(code), path)

    # Files.

    def open(self, path: str, mode: str = "rb", block_size: int | None = None, cache_options: Any = None, compression: str | None = None,
             **options: Any) -> Any:
        """Opens a file that behaves like one from Pool.open. The inherited wrappers have no abort method."""
        if "r" in mode:
            return super().open(path, mode, compression=compression, **options)
        text = {key: options.pop(key) for key in ("encoding", "errors", "newline") if key in options and "b" not in mode}
        compression = get_compression(self._strip_protocol(path), compression)
        autocommit = options.pop("autocommit", not self._intrans)
        file = self._open(path, mode.replace("t", "").replace("b", "") + "b", autocommit=autocommit, **options)
        if not autocommit:
            self.transaction.files.append(file)
        if compression:
            file = Compressed(file, compression)
        return file if "b" in mode else TextWriter(file, **text)

    def _open(self, path: str, mode: str = "rb", autocommit: bool = True, **options: Any) -> Any:
        _check_options(options)
        pool, name = self._object(path)
        if mode in ("wb", "xb"):
            self._check_place(pool, name)
        file: Any = pool.open(name, mode)
        if isinstance(file, ObjectReader):
            file.__class__ = _Reader
        file.fs, file.path = self, self._strip_protocol(path)
        if not autocommit and isinstance(file, ObjectWriter):
            file._deferred = True
            vars(file).update(commit=file._commit, discard=file.abort)
        return file

    def cat_file(self, path: str, start: int | None = None, end: int | None = None, **options: Any) -> bytes:
        _check_options(options)
        pool, name = self._object(path)
        if start is None and end is None:
            return pool.get(name)
        start = start or 0
        if start >= 0 and (end is None or end > start):
            return pool.read(name, start, end and end - start)
        with pool.open(name, "rb") as file:     # negative offsets need the size and the data of the same version
            start, end, _ = slice(start, end).indices(file.size)
            file.seek(start)
            return file.read(max(0, end - start))

    @_bulk
    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", **options: Any) -> Any:
        _check_options(options.keys() - {"start", "end"})
        found = self.expand_path(path, recursive)
        if len(found) == 1 and not isinstance(path, list) and found[0] == self._strip_protocol(path):
            return self.cat_file(found[0], **options)
        ranges = [Range(one, options.get("start"), options.get("end")) for one in found]
        results = read_all(self._locator(), self.cat_file, ranges, on_error == "raise")
        return {one: got for one, got in zip(found, results) if on_error == "return" or isinstance(got, bytes)}

    @_bulk
    def cat_ranges(self, paths: list[str], starts: Any, ends: Any, max_gap: int | None = None, on_error: str = "return",
                   **options: Any) -> list[bytes | Exception]:
        _check_options(options)
        if max_gap is not None:
            raise NotImplementedError("the zeph file system does not merge ranges: omit max_gap")
        return read_all(self._locator(), self.cat_file, ranges_of(paths, starts, ends), on_error != "return")

    def pipe_file(self, path: str, value: bytes, mode: str = "overwrite", **options: Any) -> None:
        with self.open(path, _write_mode(mode), **options) as file:
            file.write(value)

    def cp_file(self, path1: str, path2: str, **options: Any) -> None:
        _check_options(options)
        self._copy_file(path1, path2)

    def _copy_file(self, path1: str, path2: str) -> Version | None:
        """Returns the version that the source had before it was copied, or None if it is a directory."""
        (pool, name), (to_pool, to_name) = self._split(path1), self._split(path2)
        if (pool.id, name) == (to_pool.id, to_name):    # otherwise mv would remove the only copy
            raise shutil.SameFileError(f"{path1} and {path2} are the same file")
        if info := _info(pool, name):
            to_pool, to_name = self._object(path2)
            self._check_place(to_pool, to_name)
            pool.copy(name, to_name, pool=to_pool)
            return info.version
        if name and not any(_below(pool, name)):    # a directory needs no copy, but must exist
            raise _not_found(self._strip_protocol(path1))
        return None

    def get_file(self, rpath: str, lpath: Any = None, callback: Any = None, outfile: Any = None, **options: Any) -> None:
        """The inherited method would empty the local file before the download has succeeded."""
        callback = callback or NoOpCallback()
        if outfile is not None or not isinstance(lpath, (str, os.PathLike)) or self.isdir(rpath):
            super().get_file(rpath, lpath, callback=callback, outfile=outfile, **options)
            return
        with self.open(rpath, "rb", **options) as source:
            if isinstance(source, ObjectReader):
                xattrs = source._stream.xattrs
            else:   # a decompressor hides the reader
                pool, name = self._object(rpath)
                xattrs = pool.xattrs(name)
            callback.set_size(getattr(source, "size", None))
            with _localfile.replacing(os.fspath(lpath), _localfile.mode_limit(xattrs)) as file:
                while data := source.read(self.blocksize):
                    callback.relative_update(file.write(data))

    def put_file(self, lpath: Any, rpath: str, callback: Any = None, mode: str = "overwrite", **options: Any) -> None:
        """The inherited method would store a mix of two versions of a file, and check the mode before it writes."""
        if os.path.isdir(lpath):
            self.makedirs(rpath, exist_ok=True)
            return
        if is_upload_of_failed_block():
            log_interrupted(rpath)
            return
        callback = callback or NoOpCallback()
        with open(lpath, "rb") as source, self.open(rpath, _write_mode(mode), **options) as target:
            callback.set_size((was := os.fstat(source.fileno())).st_size)
            while data := source.read(self.blocksize):
                callback.relative_update(target.write(data))
            if stat.S_ISREG(was.st_mode) and _localfile.state(was) != _localfile.state(os.fstat(source.fileno())):
                raise Changed(f"{lpath} changed while it was read, so it was not stored")

    # Several files at once. The inherited methods would take a name such as trial[1] for a pattern.

    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None, **options: Any) -> list[str]:
        _check_options(options.keys() - {"start", "end"})   # cat passes its range along
        return paths.Selection(self, path).expand(recursive, maxdepth)

    @_bulk
    def copy(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, on_error: str | None = None,
             **options: Any) -> None:
        for source, target in paths.Selection(self, path1).pair(self, path2, recursive, maxdepth):
            try:
                self.cp_file(source, target, **options)
            except NotFound as error:
                if on_error == "raise" or not (on_error or recursive) or isinstance(error, NoPool):
                    raise

    @_bulk
    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = None, maxdepth: int | None = None, **options: Any) -> None:
        selection = paths.Selection(self, rpath, listed=self._call.listed)
        pairs = selection.pair(LocalFileSystem(), lpath, recursive, maxdepth)
        targets = _localfile.Targets(target for _, target in pairs)
        ahead = read_ahead(self._locator(), [] if options else [Range(source) for source, _ in pairs], _stops_get)

        def get_file(source: str, target: str, callback: Any = None, **options: Any) -> None:
            outcome, callback = next(ahead, None), callback or NoOpCallback()
            targets.claim(target)
            if isinstance(outcome, tuple):
                data, xattrs = outcome
                callback.set_size(len(data))
                with _localfile.replacing(target, _localfile.mode_limit(xattrs)) as file:
                    callback.relative_update(file.write(data))
            elif outcome is None or not _stops_get(outcome):
                self.get_file(source, target, callback, **options)
            else:
                raise outcome

        _transfer(get_file, pairs, callback, options)

    @_bulk
    def put(self, lpath: Any, rpath: Any, recursive: bool = False, callback: Any = None, maxdepth: int | None = None, **options: Any) -> None:
        pairs = paths.Selection(LocalFileSystem(), lpath).pair(self, rpath, recursive, maxdepth)
        for source, _ in pairs if recursive else []:
            if os.path.isdir(source):   # fsspec takes a directory that it cannot read for an empty one
                os.scandir(source).close()
        _transfer(self.put_file, pairs, callback, options)

    @_bulk
    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **options: Any) -> None:
        """Copies and then removes. The inherited method would also remove what it did not copy, and the copies."""
        _check_options(options)
        if self._strip_protocol(path1) == self._strip_protocol(path2):
            return
        selection = paths.Selection(self, path1, removes=True)
        sources = selection.expand(recursive, maxdepth)
        pairs = selection.pair(self, path2, recursive, maxdepth)
        for source in sorted(set(sources) - {source for source, _ in pairs}):
            if self.isfile(source):
                raise IsADirectoryError(errno.EISDIR, "the list has no destination for this file; move its directory "
                                        "in a call of its own", source)
        moving = set(map(self._resolve, sources))
        for target in map(self._resolve, path2 if isinstance(path2, list) else [path2]):
            if not moving.isdisjoint([target, *paths.parents(target)]):
                raise OSError(errno.EINVAL, "the destination is among the paths to move, or inside one of them", target)
        for source, target in pairs:
            if self._resolve(target) in moving and self.isfile(target):
                raise shutil.SameFileError(f"{source} would replace {target}, which is among the files to move")
        copied = {source: self._copy_file(source, target) for source, target in pairs}
        for source in sources:
            if version := copied.get(source):
                self._remove(source, version)
            elif not recursive and self.isdir(source):
                raise _is_directory(source)

    @_bulk
    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Removes objects. A pool is emptied, but not removed."""
        selected = paths.Selection(self, path, removes=True).expand(recursive, maxdepth)
        for one in selected:
            if version := self._call.listed.get(one):
                self._remove(one, version)
            elif not recursive:
                self.rm_file(one)
            elif one not in self._call.listed:  # a directory disappears with its last object
                self._remove(one, None)
        if recursive:
            self._remove_hidden(set(selected), maxdepth)

    def _remove_hidden(self, selected: set[str], maxdepth: int | None) -> None:
        """Removes the directories that selected files of the same name have hidden. It scans each pool at most once."""
        depths: dict[str, dict[str, float]] = {}    # how many levels to remove, by pool and file
        for one in selected:
            is_match = one in self._call.listed     # a pattern counts as one level
            is_file = not is_match or self._call.listed[one] is not None
            pool_name, _, name = one.partition("/")
            if is_file and name and one.rpartition("/")[0] not in selected:
                depths.setdefault(pool_name, {})[name] = (maxdepth or math.inf) - is_match
        for pool_name, files in depths.items():
            pool, _ = self._split(pool_name)
            with contextlib.suppress(NoAccess):     # the client may be allowed to remove, but not to list
                for info in pool.list(os.path.commonprefix([name + "/" for name in files])):
                    above = enumerate(reversed(paths.parents(info.name)), 1)
                    if paths.is_normal(info.name) and any(level <= files.get(parent, 0) for level, parent in above):
                        self._remove(f"{pool_name}/{info.name}", info.version)

    def _remove(self, path: str, version: Version | None) -> None:
        with contextlib.suppress(NotFound, IsADirectoryError):
            pool, name = self._object(path)
            pool.remove(name, if_version=version)

    def rm_file(self, path: str) -> None:
        pool, name = self._object(path)
        try:
            pool.remove(name)
        except NotFound:
            if self.isdir(path):
                raise _is_directory(path) from None
            raise

    def modified(self, path: str) -> Any:
        pool, name = self._object(path)
        return pool.stat(name).modified


class _Reader(ObjectReader):
    """A file that can be pickled. The copy reads the same version of the object, from the same position."""

    fs: ZephFileSystem
    path: str

    def __reduce_ex__(self, protocol: Any) -> Any:
        return _reopen, (self.fs, self.path, self.info.version, self.tell())


def _reopen(fs: ZephFileSystem, path: str, version: Version, position: int) -> Any:
    file = fs.open(path, "rb")
    if file.info.version != version:
        file.close()
        raise Changed(f"zeph://{path} has changed since it was opened")
    file.seek(position)
    return file


def _check_options(options: Iterable[str]) -> None:
    if unknown := sorted(set(options) - _CACHE_OPTIONS):
        raise TypeError(f"the zeph file system does not support the option {unknown[0]!r}")


def _check_parents(pool: Pool, name: str) -> None:
    for parent in paths.parents(name):
        with contextlib.suppress(NoAccess):     # the client's caps may cover only a prefix
            if _stat(pool, parent):
                raise NotADirectoryError(errno.ENOTDIR, f"{pool.name}/{parent} is a file", f"{pool.name}/{name}")


def _stops_get(error: Exception) -> bool:
    """Reports whether reading a path as a file has failed for another reason than that it may be a directory."""
    return not isinstance(error, (FileNotFoundError, IsADirectoryError))


def _transfer(move: Callable[..., Any], pairs: list[tuple[str, str]], callback: Any, options: dict[str, Any]) -> None:
    """Downloads or uploads files, and reports the progress to one of fsspec's callbacks."""
    callback = callback or NoOpCallback()
    callback.set_size(len(pairs))
    for source, target in callback.wrap(pairs):
        if hasattr(callback, "branched"):
            with callback.branched(source, target) as child:
                move(source, target, callback=child, **options)
        else:   # Debian 12's fsspec
            callback.branch(source, target, options)
            move(source, target, **options)


def _write_mode(mode: str) -> str:
    if mode not in ("create", "overwrite"):
        raise ValueError(f"mode {mode!r}: expected 'create' or 'overwrite'")
    return "xb" if mode == "create" else "wb"


def _below(pool: Pool, name: str) -> Iterator[Info]:
    """Lists the objects below a directory, except those whose names are not valid paths, such as a//b or a/../b."""
    return (info for info in pool.list(name and name + "/") if paths.is_normal(info.name))


def _stat(pool: Pool, name: str) -> Entry | None:
    """Describes an object, or returns None if there is none."""
    info = _info(pool, name)
    return _file(pool, info) if info else None


def _info(pool: Pool, name: str) -> Info | None:
    try:
        return pool.stat(name) if name else None
    except NoPool:
        raise
    except NotFound:
        return None


def _file(pool: Pool, info: Info) -> Entry:
    return {"name": f"{pool.name}/{info.name}", "type": "file", "size": info.size, "version": str(info.version),
            "mtime": info.modified and info.modified.timestamp()}


def _directory(path: str) -> Entry:
    return {"name": path, "type": "directory", "size": 0}


def _is_directory(path: str) -> IsADirectoryError:
    return IsADirectoryError(errno.EISDIR, "it is a directory (pass recursive=True)", path)


def _not_found(path: str) -> NotFound:
    return NotFound(f"zeph://{path}: there is no such object or directory")
