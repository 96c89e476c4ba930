"""The fsspec file system for zeph:// URLs. fsspec finds it through an entry point, and nothing else imports it.

- Pools are the top-level directories, but fsspec cannot create or remove them.
- A directory exists only while it contains objects. Listing one, or looking up a path that is not an object, may scan
  the whole namespace. Calls for a single file, such as open, cat_file, get_file without a callback and rm without
  recursive, never scan, so they raise FileNotFoundError for a directory. For a missing pool they raise zeph.Failed, and
  so does any call for a path in a pool that has been renamed or removed since this file system used it.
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
- get gives a file no wider permissions than the mode that is stored with its object. put stores the mode of a
  private file, as zeph put does.
- A recursive call lists once, so walk does not show what changes while it runs. Nothing is cached between calls.
- cat, cat_ranges, get, put, copy, mv and rm handle up to 512 small files at a time, and report to a callback after
  each batch. If one fails, or the callback or Ctrl-C raises an exception, the rest of its batch may have been handled.
- Append mode and blockcache:: are not supported, and fsspec's cache options have no effect.
"""
from __future__ import annotations

import contextlib
import errno
import hashlib
import math
import os
import shutil
import threading
from dataclasses import replace
from functools import partial, wraps
from itertools import starmap
from typing import Any, Callable, Iterable, Iterator, Mapping

from fsspec import AbstractFileSystem
from fsspec.callbacks import NoOpCallback
from fsspec.core import get_compression
from fsspec.implementations.local import LocalFileSystem

from zeph import _fsbatch as batch
from zeph import _fslist as listing
from zeph import _fslocal as local
from zeph import _fspaths as paths
from zeph import _green, _localfile
from zeph._closing import block_error, is_failure, is_for_pandas
from zeph._fscompress import Compressed
from zeph._fslist import Entry
from zeph._fsplaces import Places, Plan
from zeph._fsreads import offset, pool_required, ranges_of, read_all
from zeph._put import Conditions
from zeph._reader import ObjectReader
from zeph._record import PIECE
from zeph._request import DEFAULT_TIMEOUT
from zeph._tasks import Task, run
from zeph._wire import Version
from zeph._writer import ObjectWriter, TextWriter, log_interrupted
from zeph.cluster import Cluster, connect
from zeph.errors import Changed, Error, Failed, NoAccess, NoPool, NotFound
from zeph.pool import Info, Pool

# fsspec's options that only tune its caches. This file system caches no listings, and files have their own read-ahead.
_CACHE_OPTIONS = {"block_size", "cache_options", "cache_type", "default_cache", "listings_expiry_time", "max_paths", "refresh", "size",
                  "use_listings_cache"}


def _bulk(method: Callable[..., Any]) -> Callable[..., Any]:
    """Makes a method look up each pool once, instead of once for every file that it handles."""
    @wraps(method)
    def call(self: ZephFileSystem, *args: Any, **options: Any) -> Any:
        if hasattr(self._call, "pools"):
            return method(self, *args, **options)
        self._call.pools, self._call.listed, self._call.plan = {}, {}, Plan()
        try:
            return method(self, *args, **options)
        finally:
            del self._call.pools, self._call.listed, self._call.plan
    return call


class ZephFileSystem(AbstractFileSystem):  # type: ignore[misc]
    """Presents pools as top-level directories. Other directories exist as long as there are objects below them."""

    protocol = "zeph"

    pipe = _bulk(AbstractFileSystem.pipe)

    def __init__(self, cluster: str | None = None, *, name: str | None = None, keyring: str | None = None,
                 timeout: float = DEFAULT_TIMEOUT, namespace: str = "", asynchronous: bool = False, **options: Any) -> None:
        """Takes the arguments of zeph.connect, and the namespace to use in every pool. It connects on first use.

        As in fsspec's other blocking file systems, asynchronous has no effect: its callers then check async_impl.
        """
        _check_options(options)
        super().__init__()
        self._connect = partial(connect, cluster, name=name, keyring=keyring, timeout=timeout)
        self._namespace = namespace
        # By process id and monkey patch, because a connection survives neither a fork nor a patch.
        self._clusters: dict[tuple[int, str], Cluster] = {}
        self._connecting: dict[tuple[int, str], threading.Lock] = {}
        # During a _bulk method, pools has the pools by name. listed has the Info of each listed path, or None for a
        # directory. plan has the files that the call writes. While paths are expanded, scans has a Scan by pool name.
        # A task may use these only before its first yield, because it may continue in another thread.
        self._call = threading.local()
        self._places = Places()
        self._used_pools: set[str] = set()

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
            pools[pool] = self._pool(pool, is_needed=bool(name))
        normal = paths.normalize(name, path)
        # Other clients can store a name such as a//b. It is not listed, but its exact path still reaches it.
        return pools[pool], name if normal != name and listing.stat(pools[pool], name) else normal

    def _pool(self, name: str, is_needed: bool) -> Pool:
        """Looks up a pool. The files of one that has been in use must not seem absent, even to exists or ls."""
        try:
            pool = self._cluster().pool(name).in_namespace(self._namespace)
        except NoPool as error:
            if is_needed and name in self._used_pools:
                raise Failed(f"pool '{name}' was renamed or removed while it was in use (to list the pools: zeph pool ls)") from error
            raise
        self._used_pools.add(name)
        return pool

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

    def _plan(self) -> Plan:
        return getattr(self._call, "plan", None) or Plan()

    def _look_up_directories(self, targets: Iterable[str]) -> None:
        """Looks up the directories that a _bulk method will write to, concurrently instead of one by one."""
        directories: dict[tuple[Pool, str], None] = {}
        for path in dict.fromkeys(self._strip_protocol(target).rpartition("/")[0] for target in targets):
            if "/" in path:
                pool, name = self._split(path)
                directories.update(((pool, one), None) for one in (*paths.parents(name), name))
        batch.run(starmap(self._plan().look_up, directories), has_effects=False)

    def _destination(self, path: str) -> tuple[Pool, str]:
        """Splits the path of a file that is about to be written, and checks that it may be."""
        pool, name = self._object(path)
        self._places.check(pool, name, self._plan())
        return pool, name

    # Directories. Objects are listed in hash order, so each listing scans the whole namespace.

    def info(self, path: str, **options: Any) -> Entry:
        _check_options(options)
        path = self._strip_protocol(path)
        if not path:
            return listing.directory(path)
        pool, name = self._split(path)
        scan = self._scan(pool)
        if info := scan.stat(pool, name):
            return listing.file(path, info)
        if name and not any(scan.below(pool, name)):
            raise listing.not_found(path)
        return listing.directory(path)

    # The inherited exists and isfile return False after any error, such as a timeout.

    def exists(self, path: str, **options: Any) -> bool:
        try:
            return bool(self.info(path, **options))
        except FileNotFoundError:
            return False

    def isfile(self, path: str) -> bool:
        try:
            return listing.stat(*self._object(path)) is not None
        except (NoPool, IsADirectoryError):
            return False

    def ls(self, path: str, detail: bool = True, **options: Any) -> list[Any]:
        _check_options(options)
        path = self._strip_protocol(path)
        tree = self._tree(path, 1)
        return [entry if detail else name for name, entry in sorted(tree.items()) if name != path or entry["type"] == "file"]

    def find(self, path: str, maxdepth: int | None = None, withdirs: bool = False, detail: bool = False, **options: Any) -> Any:
        """Scans a pool once, whereas the inherited method would scan it for each directory."""
        on_error = options.pop("on_error", "omit")
        _check_options(options.keys() - {"start", "end"})   # cat passes its range along when it expands a pattern
        if maxdepth is not None and maxdepth < 1:
            raise ValueError("maxdepth must be at least 1")
        try:
            tree = self._tree(self._strip_protocol(path), maxdepth)
        except FileNotFoundError as error:
            if on_error == "raise":
                raise
            if callable(on_error):
                on_error(error)
            tree = {}
        found = {name: entry for name, entry in sorted(tree.items()) if withdirs or entry["type"] == "file"}
        return found if detail else list(found)

    def walk(self, path: str, maxdepth: int | None = None, *args: Any, **options: Any) -> Any:
        """Scans a pool once, whereas the inherited method would scan it for each directory."""
        _check_options(options.keys() - {"detail", "on_error", "topdown"})
        return listing.Walker(self._tree, maxdepth).walk(self._strip_protocol(path), maxdepth, *args, **options)

    def du(self, path: str, total: bool = True, maxdepth: int | None = None, **options: Any) -> Any:
        """Takes the sizes from the listing, whereas the inherited method would look up each path again."""
        sizes = {name: entry["size"] for name, entry in self.find(path, maxdepth, detail=True, **options).items()}
        return sum(sizes.values()) if total else sizes

    def _scan(self, pool: Pool) -> listing.Scan:
        scans: dict[str, listing.Scan] = getattr(self._call, "scans", {})
        return scans.get(pool.name) or listing.Scan()

    def _tree(self, path: str, depth: int | None) -> dict[str, Entry]:
        """Returns the entries of a path and of up to depth levels below it. Nothing is listed below a path that is a file.
        """
        if not path:
            tree = {name: listing.directory(name) for name in self._cluster().pools()}
            for name in list(tree) if depth != 1 else []:
                try:
                    tree.update(self._tree(name, depth and depth - 1))
                except NoPool:  # it has just been removed; find would take this error for a missing root, and return nothing
                    del tree[name]
            return tree
        pool, name = self._split(path)
        found = self._scan(pool).tree(pool, name, path, depth)
        if hasattr(self._call, "listed"):
            self._call.listed.update(found)
        return {one: listing.file(one, info) if info else listing.directory(one) for one, info in found.items()}

    def mkdir(self, path: str, create_parents: bool = True, exist_ok: bool = True) -> None:
        """Only checks that the directory could exist. Libraries call this implicitly, so a typo must not create a pool."""
        if not exist_ok and self.exists(path):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
        if self._strip_protocol(path):
            (pool, name), plan = self._split(path), self._plan()
            if plan.is_file(pool, name):
                raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
            plan.check_parents(pool, name)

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
        """Opens a file that behaves like one from Pool.open, except that it is also stored if it is left unclosed."""
        if "r" in mode:
            return super().open(path, mode, compression=compression, **options)
        return self._create(path, mode, compression=compression, stores_unclosed=not is_for_pandas(), **options)

    def _create(self, path: str, mode: str, *, compression: str | None = None, stores_unclosed: bool = False,
                conditions: Conditions = Conditions(), **options: Any) -> Any:
        """Opens a file for writing. The inherited wrappers have no abort method."""
        text = {key: options.pop(key) for key in ("encoding", "errors", "newline") if key in options and "b" not in mode}
        compression = get_compression(self._strip_protocol(path), compression)
        autocommit = options.pop("autocommit", not self._intrans)
        _check_options(options)
        writer = self._writer(path, mode.replace("t", "").replace("b", "") + "b", autocommit, conditions)
        try:
            file: Any = Compressed(writer, compression) if compression else writer
            if "b" not in mode:     # the garbage collector may finish the compressor before a buffer above it
                file = TextWriter(file, write_through=bool(compression), **text)
        except BaseException:
            writer.abort()
            raise
        writer._stores_unclosed = stores_unclosed
        if not autocommit:
            self.transaction.files.append(writer)
        return file

    def _writer(self, path: str, mode: str, autocommit: bool, conditions: Conditions) -> ObjectWriter:
        if mode not in ("wb", "xb"):
            raise ValueError(f"mode {mode!r}: expected r, w or x, with b for binary data")
        pool, name = self._destination(path)
        file = pool._writer_with(name, replace(conditions, if_absent=mode == "xb"))
        vars(file).update(fs=self, path=self._strip_protocol(path))
        if not autocommit:
            file._deferred = True
            vars(file).update(commit=file._commit, discard=file.abort)
        return file

    def _open(self, path: str, mode: str = "rb", autocommit: bool = True, **options: Any) -> Any:
        _check_options(options)
        if mode != "rb":    # only a file system that is layered over this one asks for that here
            writer = self._writer(path, mode, autocommit, Conditions())
            writer._stores_unclosed = not is_for_pandas()
            return writer
        with pool_required():
            pool, name = self._object(path)
            file: Any = pool.open(name, "rb")
        file.__class__ = _Reader
        file.fs, file.path = self, self._strip_protocol(path)
        return file

    @pool_required()
    def cat_file(self, path: str, start: int | None = None, end: int | None = None, compression: str | None = None,
                 **options: Any) -> bytes:
        _check_options(options)
        start, end = offset(start), offset(end)
        if compression:
            with self.open(path, "rb", compression=compression) as file:
                return bytes(file.read()[start:end])
        pool, name = self._object(path)
        if start is None and end is None:
            return pool.get(name)
        start = start or 0
        if start >= 0 and (end is None or end > start):
            return pool.read(name, start, end and end - start)
        with pool.open(name, "rb") as file:     # negative offsets need the size and the data of the same version
            start, end, _ = slice(start, end).indices(file.size)
            file.seek(start)
            return bytes(file.read(max(0, end - start)))

    @_bulk
    @pool_required()
    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", maxdepth: int | None = None,
            assume_literal: bool = False, **options: Any) -> Any:
        _check_options(options.keys() - {"start", "end"})
        found = self.expand_path(path, recursive, maxdepth, assume_literal)
        if len(found) == 1 and not isinstance(path, list) and found[0] == self._strip_protocol(path):
            return self.cat_file(found[0], **options)
        ranges = ranges_of(found, options.get("start"), options.get("end"))
        results = read_all(self._object, self.cat_file, ranges, on_error == "raise")
        return {one: got for one, got in zip(found, results) if on_error == "return" or isinstance(got, bytes)}

    @_bulk
    def cat_ranges(self, paths: list[str], starts: Any, ends: Any, max_gap: int | None = None, on_error: str = "return",
                   **options: Any) -> list[bytes | Exception]:
        _check_options(options)
        if max_gap is not None:
            raise NotImplementedError("the zeph file system does not merge ranges: omit max_gap")
        return read_all(self._object, self.cat_file, ranges_of(paths, starts, ends), on_error != "return")

    def pipe_file(self, path: str, value: bytes, mode: str = "overwrite", **options: Any) -> None:
        with self._create(path, _write_mode(mode), **options) as file:
            file.write(value)

    @_bulk
    def cp_file(self, path1: str, path2: str, callback: Any = None, **options: Any) -> None:
        _check_options(options)
        self._copy_all([(path1, path2)], False, callback)

    def _copy_file(self, source: str, target: str) -> Version | None:
        """Returns the version that the source had before it was copied, or None if it is a directory."""
        pool, name = self._source(source, target)
        if info := listing.stat(pool, name):
            return run(_copy(pool, info, *self._destination(target)))
        if name and not any(listing.below(pool, name)):     # a directory needs no copy, but must exist
            raise listing.not_found(self._strip_protocol(source))
        return None

    def _source(self, source: str, target: str) -> tuple[Pool, str]:
        """Splits the path of a file that is about to be copied."""
        (pool, name), (to_pool, to_name) = self._split(source), self._split(target)
        if (pool.id, name) == (to_pool.id, to_name):    # otherwise mv would remove the only copy
            raise shutil.SameFileError(f"{source} and {target} are the same file")
        return pool, name

    @pool_required()
    def get_file(self, rpath: str, lpath: Any = None, callback: Any = None, outfile: Any = None, **options: Any) -> None:
        """The inherited method would empty the local file before the download has succeeded, and scan for a missing one."""
        if outfile is not None or not isinstance(lpath, (str, os.PathLike)):
            with self.open(rpath, "rb", **options) as source:
                _download(source, lpath if outfile is None else outfile, self.blocksize, callback or NoOpCallback())
            return
        try:
            self._save(rpath, lpath, callback or NoOpCallback(), options)
        except (NotFound, IsADirectoryError):
            # A get, such as a cache's, also names directories. It passes a callback, so other callers are spared the scan.
            if callback is None or not self.isdir(rpath):
                raise
            os.makedirs(lpath, exist_ok=True)

    def _save(self, rpath: str, lpath: Any, callback: Any, options: dict[str, Any]) -> None:
        with self.open(rpath, "rb", **options) as source:
            if isinstance(source, ObjectReader):
                xattrs = source._stream.xattrs
            else:   # a decompressor hides the reader
                pool, name = self._object(rpath)
                xattrs = pool.xattrs(name)
            with _localfile.replacing(os.fspath(lpath), _localfile.mode_limit(xattrs)) as file:
                _download(source, file, self.blocksize, callback)

    def put_file(self, lpath: Any, rpath: str, callback: Any = None, mode: str = "overwrite", **options: Any) -> None:
        """The inherited method would store a mix of two versions of a file, and check the mode before it writes."""
        self._put_file(lpath, rpath, 0, callback, mode, **options)

    def _put_file(self, lpath: Any, rpath: str, denied: int, callback: Any = None, mode: str = "overwrite", **options: Any) -> None:
        """denied has the permission bits that the file's directories deny."""
        if os.path.isdir(lpath):
            self.makedirs(rpath, exist_ok=True)
            return
        if is_failure(block_error()):   # simplecache:: and filecache:: upload a file when its block ends
            log_interrupted(rpath)
            return
        callback = callback or NoOpCallback()
        with open(lpath, "rb") as source:
            was = os.fstat(source.fileno())
            conditions = Conditions(sum_xattrs=_localfile.stat_if_private(was, denied))
            with self._create(rpath, _write_mode(mode), conditions=conditions, **options) as target:
                callback.set_size(was.st_size)
                while data := source.read(self.blocksize):
                    callback.relative_update(target.write(data))
                _localfile.check_unchanged(source, was)

    # Several files at once. The inherited methods would take a name such as trial[1] for a pattern.

    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None, assume_literal: bool = False,
                    **options: Any) -> list[str]:
        _check_options(options.keys() - {"start", "end"})   # cat passes its range along
        return self._select(path, recursive, assume_literal).expand(recursive, maxdepth)

    def _select(self, path: Any, recursive: bool, literal: bool = False, removes: bool = False) -> paths.Selection:
        """Returns a selection. If it is recursive, it scans each pool once, however many directories it has."""
        @contextlib.contextmanager
        def scanning(roots: list[str]) -> Iterator[None]:
            self._call.scans = listing.scans(roots if recursive else [])
            try:
                yield
            except FileNotFoundError:
                for pool in {root.partition("/")[0] for root in roots} - {""}:
                    self._split(pool)   # raises NoPool if that is why nothing was found
                raise
            finally:
                del self._call.scans
        return paths.Selection(self, path, removes, getattr(self._call, "listed", None), scanning, literal)

    @_bulk
    def copy(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, on_error: str | None = None,
             callback: Any = None, assume_literal: bool = False, **options: Any) -> None:
        _check_options(options)
        pairs = self._select(path1, recursive, assume_literal).pair(self, path2, recursive, maxdepth)
        self._copy_all(pairs, skips_missing=on_error != "raise" and bool(on_error or recursive), callback=callback)

    def _look_up_files(self, sources: Iterable[str]) -> None:
        """Adds the files among some paths to those that a _bulk method has listed."""
        listed = self._call.listed

        def look_up(source: str) -> Task[None]:
            with contextlib.suppress(Error):    # the caller meets it again when it is this file's turn
                if info := (yield from listing.stat_task(*self._split(source))):
                    listed[source] = info

        batch.run((look_up(source) for source in sources if source not in listed), has_effects=False)

    def _copy_all(self, pairs: list[tuple[str, str]], skips_missing: bool, callback: Any) -> dict[str, Version | None]:
        """Returns the version that each source had before it was copied, or None if it is not a file."""
        listed = self._call.listed
        in_order = not {self._resolve(source) for source, _ in pairs}.isdisjoint(self._resolve(target) for _, target in pairs)
        if not in_order:
            self._look_up_files(source for source, _ in pairs)
        self._look_up_directories(target for source, target in pairs if listed.get(source))

        def is_fatal(error: Exception) -> bool:
            return not (skips_missing and isinstance(error, NotFound)) or isinstance(error, NoPool)

        def job(source: str, target: str) -> batch.Job[Version] | None:
            pool, _ = self._source(source, target)
            info = listed.get(source)
            if in_order or not info or info.size > batch.SMALL:
                return None
            return batch.Job(_copy(pool, info, *self._destination(target)), info.size)

        copied: dict[str, Version | None] = {}
        callback = callback or NoOpCallback()
        callback.set_size(len(pairs))
        for (source, target), outcome in zip(pairs, batch.outcomes(starmap(job, pairs), is_fatal)):
            try:
                if not self._is_listed_directory(source):
                    copied[source] = batch.result(outcome) or self._copy_file(source, target)
            except NotFound as error:
                if is_fatal(error):
                    raise
            callback.relative_update(1)
        return copied

    def _is_listed_directory(self, path: str) -> bool:
        return path in self._call.listed and self._call.listed[path] is None

    @_bulk
    @pool_required()
    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = None, maxdepth: int | None = None,
            assume_literal: bool = False, **options: Any) -> None:
        pairs = self._select(rpath, recursive, assume_literal).pair(LocalFileSystem(), lpath, recursive, maxdepth)
        targets = _localfile.Targets(target for _, target in pairs)
        is_plain = len(pairs) > 1 and not options
        if is_plain:    # only their sizes can bound the memory of a batch
            self._look_up_files(source for source, _ in pairs)

        def job(source: str) -> batch.Job[local.Fetched] | None:
            info = self._call.listed.get(source)
            return local.fetch(self._object, source, info.size) if is_plain and info and info.size <= batch.SMALL else None

        def get_file(source: str, target: str, callback: Any = None, **options: Any) -> None:
            targets.claim(target)
            if self._is_listed_directory(source):
                os.makedirs(target, exist_ok=True)
            else:
                self.get_file(source, target, callback or NoOpCallback(), **options)

        fetched = batch.outcomes_by_batch((job(source) for source, _ in pairs), has_effects=False)
        batch.transfer(pairs, local.save_all((target for _, target in pairs), fetched, targets), get_file, callback, options)

    @_bulk
    def put(self, lpath: Any, rpath: Any, recursive: bool = False, callback: Any = None, maxdepth: int | None = None,
            assume_literal: bool = False, **options: Any) -> None:
        selection = paths.Selection(LocalFileSystem(), lpath, literal=assume_literal)
        pairs = selection.pair(self, rpath, recursive, maxdepth)
        for source, _ in pairs if recursive else []:
            if os.path.isdir(source):   # fsspec takes a directory that it cannot read for an empty one
                os.scandir(source).close()
        denied = _localfile.denied_below(filter(os.path.isdir, selection.expand(recursive, maxdepth) if recursive and pairs else []))
        is_plain = len(pairs) > 1 and options.keys() <= {"mode"} and not self._intrans and not is_failure(block_error())
        if_absent = _write_mode(options.get("mode", "overwrite")) == "xb"
        self._look_up_directories(target for _, target in pairs)

        def job(source: str, target: str) -> batch.Job[int] | None:
            small = local.read_small(source) if is_plain else None
            if small is None:
                return None
            data, was = small
            sum_xattrs = _localfile.stat_if_private(was, denied.get(os.path.dirname(source), 0))
            return local.upload(*self._destination(target), data, Conditions(if_absent, sum_xattrs=sum_xattrs))

        def put_file(source: str, target: str, **options: Any) -> None:
            self._put_file(source, target, denied.get(os.path.dirname(source), 0), **options)

        batch.transfer(pairs, batch.outcomes(starmap(job, pairs)), put_file, callback, options)

    @_bulk
    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, callback: Any = None,
           assume_literal: bool = False, **options: Any) -> None:
        """Copies and then removes. The inherited method would also remove what it did not copy, and the copies."""
        _check_options(options)
        if self._strip_protocol(path1) == self._strip_protocol(path2):
            return
        selection = self._select(path1, recursive, assume_literal, removes=True)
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
        copied = self._copy_all(pairs, skips_missing=False, callback=callback)
        self._remove_all({source: version for source in sources if (version := copied.get(source))})
        for source in sources:
            if not recursive and not copied.get(source) and self.isdir(source):
                raise _is_directory(source)

    @_bulk
    @pool_required()
    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Removes objects. A pool is emptied, but not removed."""
        selected, listed = self._select(path, recursive, removes=True).expand(recursive, maxdepth), self._call.listed
        versions = {one: info.version for one in selected if (info := listed.get(one))}
        if recursive:   # a directory disappears with its last object
            self._remove_all({**{one: None for one in selected if one not in listed}, **versions})
            self._remove_hidden(set(selected), maxdepth)
        else:
            self._remove_all(versions)
            batch.run(self._remove_file(one) for one in selected if one not in versions)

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
                        self._remove_all({f"{pool_name}/{info.name}": info.version})

    def _remove_all(self, versions: Mapping[str, Version | None]) -> None:
        """Removes the files that still exist, each only if it has the version given, if any."""
        def remove(path: str, version: Version | None) -> Task[None]:
            with contextlib.suppress(NotFound, IsADirectoryError), pool_required():
                pool, name = self._object(path)
                yield from pool._remove_task(name, version)

        batch.run(starmap(remove, versions.items()))

    @pool_required()
    def rm_file(self, path: str) -> None:
        run(self._remove_file(path))

    def _remove_file(self, path: str) -> Task[None]:
        pool, name = self._object(path)
        try:
            yield from pool._remove_task(name, None)
        except NoPool:
            raise
        except NotFound as error:   # ruling out a directory would take a scan, and zarr removes every empty chunk
            error.args = (f"{error} (to remove a directory, pass recursive=True)",)
            raise

    @pool_required()
    def ukey(self, path: str) -> str:
        """The caches call this before they read a file, and the inherited method would scan for a missing one."""
        pool, name = self._object(path)
        return hashlib.sha256(str(listing.file(self._strip_protocol(path), pool.stat(name))).encode()).hexdigest()

    def modified(self, path: str) -> Any:
        pool, name = self._object(path)
        return pool.stat(name).modified


class _Reader(ObjectReader):
    """A file that can be pickled. The copy reads the same version of the object, from the same position."""

    fs: ZephFileSystem
    path: str

    def _read(self, size: int | None, **how: bool) -> bytes:
        try:
            return super()._read(size, **how)
        except NoPool:
            with pool_required():   # entered only on errors, because it would slow down short reads
                raise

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


def _copy(pool: Pool, source: Info, to_pool: Pool, to_name: str) -> Task[Version]:
    """Returns a version that the source had before it was copied."""
    yield from pool._copy_task(source.name, to_pool, to_name, Conditions(), min(source.size + 1, PIECE))
    return source.version


def _download(source: Any, target: Any, block_size: int, callback: Any) -> None:
    callback.set_size(getattr(source, "size", None))
    while data := source.read(block_size):
        target.write(data)
        callback.relative_update(len(data))


def _write_mode(mode: str) -> str:
    if mode not in ("create", "overwrite"):
        raise ValueError(f"mode {mode!r}: expected 'create' or 'overwrite'")
    return "xb" if mode == "create" else "wb"


def _is_directory(path: str) -> IsADirectoryError:
    return IsADirectoryError(errno.EISDIR, "it is a directory (pass recursive=True)", path)
