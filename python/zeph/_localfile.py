"""Writes the local files of downloads, and checks the files of uploads."""
from __future__ import annotations

import errno
import os
import re
import secrets
import shutil
import stat
import sys
import tempfile
from contextlib import contextmanager, suppress
from typing import BinaryIO, Callable, Iterable, Iterator, Mapping, cast

from zeph.errors import Changed

_STAT = "file.stat"     # the attribute; see Go's internal/disk/filestat


def mode_limit(xattrs: Mapping[str, bytes]) -> int:
    """Returns the permission bits that an object's file may have, given the mode that zeph put or zeph sync has stored.

    The owner keeps all bits, so that a later download can write the file. Whoever may read it may also execute it.
    """
    stored = re.match(rb"(0[0-7]{3})( |\Z)", xattrs.get(_STAT, b""))
    mode = int(stored[1], 8) if stored else 0o777
    return 0o700 | mode | (mode & 0o044) >> 2


def stat_if_private(info: os.stat_result, denied: int) -> Callable[[str], dict[str, bytes]] | None:
    """Returns Conditions.sum_xattrs for a file. Like zeph put, it records the mode only if some users cannot read it."""
    mode = info.st_mode & 0o777 & ~denied
    if not stat.S_ISREG(info.st_mode) or mode & 0o044 == 0o044:
        return None
    seconds, nanoseconds = divmod(info.st_mtime_ns, 10**9)
    return lambda total: {_STAT: f"{mode:04o} {seconds}.{nanoseconds:09d} {total}".encode()}


def denied_below(directories: Iterable[str]) -> dict[str, int]:
    """Returns the permission bits that each directory of an uploaded tree, or one above it in the tree, denies.

    Those are all bits of the group or of other users, unless they may both enter and list it.
    """
    denied: dict[str, int] = {}
    for path in sorted(directories):
        mode = os.stat(path).st_mode
        own = (0 if mode & 0o050 == 0o050 else 0o070) | (0 if mode & 0o005 == 0o005 else 0o007)
        denied[path] = own | denied.get(os.path.dirname(path), 0)
    return denied


@contextmanager
def replacing(path: str, limit: int) -> Iterator[BinaryIO]:
    """Yields a file that replaces the content of path once it is complete. Pipes and devices are written directly.

    The file gets no permissions beyond limit, unless its file system does not allow setting them.
    """
    if not os.path.lexists(path):
        yield from _creating(path, limit)
    elif not os.path.exists(path):  # a dangling link
        yield from _creating(os.path.realpath(path), limit)
    elif os.path.isfile(path):
        yield from _overwriting(path, limit)
    else:
        with open(path, "wb") as file:
            yield file


@contextmanager
def _temporary(directory: str, mode: int) -> Iterator[BinaryIO]:
    """Yields a new file, and removes it afterwards unless it has been renamed."""
    path = os.path.join(directory, f".zeph-{secrets.token_hex(8)}.tmp")
    try:
        with open(path, "x+b", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            _narrow(path, mode | 0o700)     # some shares ignore the mode of a new file
            yield file
    finally:
        with suppress(FileNotFoundError):
            os.remove(path)


def _narrow(path: str, limit: int) -> None:
    mode = stat.S_IMODE(os.stat(path).st_mode)
    if mode & 0o777 & ~limit:
        with suppress(OSError):     # the file system has no modes, or the file belongs to another user
            os.chmod(path, mode & limit)


def start_writeback(file: BinaryIO) -> None:
    """Lets the kernel write a file to the disk now, so that a later sync has less to wait for."""
    file.flush()
    if sys.platform == "linux":
        with suppress(OSError):     # it is a pipe
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def _sync(file: BinaryIO) -> None:
    file.flush()
    os.fsync(file.fileno())


def _creating(path: str, limit: int) -> Iterator[BinaryIO]:
    directory = os.path.dirname(path) or os.curdir
    if not os.path.isdir(directory):
        os.makedirs(directory, exist_ok=True)
    with _temporary(directory, 0o666 & limit) as file:
        yield file
        _sync(file)
        file.close()
        os.replace(file.name, path)


def _overwriting(path: str, limit: int) -> Iterator[BinaryIO]:
    open(path, "r+b").close()   # a rename would also replace a file that is write-protected
    directory = os.path.dirname(os.path.realpath(path))
    if os.access(directory, os.W_OK):
        with _temporary(directory, 0o600) as file:
            gains_readers = os.stat(file.name).st_mode & ~os.stat(path).st_mode & 0o044   # on a share without modes
            if not gains_readers:
                yield file
                _publish(file, path, limit)
                return
    with tempfile.TemporaryFile() as unnamed:
        yield cast(BinaryIO, unnamed)
        _copy_into(path, cast(BinaryIO, unnamed), limit)


def _publish(file: BinaryIO, path: str, limit: int) -> None:
    """Renames a download over a file, which is atomic, unless someone would notice that it is another inode."""
    if not _is_in_use(os.stat(path)) and _imitate(file.name, path, limit):
        _sync(file)
        file.close()
        try:
            os.replace(file.name, os.path.realpath(path))
            return
        except OSError as error:
            if error.errno not in (errno.EBUSY, errno.EACCES, errno.EPERM):     # a mount point, or on Windows an open file
                raise
    file.close()
    with open(file.name, "rb") as download:
        _copy_into(path, download, limit)


def _is_in_use(old: os.stat_result) -> bool:
    """Reports whether a file may be read through another name or an open handle, as with tempfile.NamedTemporaryFile.

    Only the handles of this process are known. Another process may hold an empty file, which has nothing to lose.
    """
    if old.st_nlink != 1 or old.st_size == 0:
        return True
    if sys.platform == "win32":     # the rename fails if the file is open
        return False
    try:
        descriptors = os.listdir("/dev/fd")
    except OSError:
        return True
    for descriptor in descriptors:
        with suppress(OSError):     # it has been closed since
            if os.path.samestat(old, os.fstat(int(descriptor))):
                return True
    return False


def _imitate(new: str, path: str, limit: int) -> bool:
    """Gives a new file the owner and mode of path. Reports whether it has them now, and also the same ACL and attributes."""
    old = os.stat(path)
    mode = old.st_mode & limit
    try:
        if sys.platform != "win32":
            with suppress(PermissionError):
                os.chown(new, old.st_uid, old.st_gid)
        now = os.stat(new)
        if (now.st_uid, now.st_gid) != (old.st_uid, old.st_gid) or _attributes(new) != _attributes(path):
            return False
        with suppress(PermissionError):
            os.chmod(new, mode)
        return stat.S_IMODE(os.stat(new).st_mode) in (mode, stat.S_IMODE(old.st_mode))
    except OSError:
        return False


def _attributes(path: str) -> dict[str, bytes]:
    """Returns a file's extended attributes, which include its ACL. Python can read them only on Linux."""
    if sys.platform == "linux":
        try:
            return {name: os.getxattr(path, name) for name in os.listxattr(path)}
        except OSError as error:
            if error.errno != errno.ENOTSUP:
                raise
    return {}


def _copy_into(path: str, download: BinaryIO, limit: int) -> None:
    """Overwrites a file in place. It first appends what the file grows by, so that a full disk leaves it as it was."""
    _narrow(path, limit)
    size, old_size = download.seek(0, os.SEEK_END), os.path.getsize(path)
    try:
        with open(path, "ab") as file:
            download.seek(old_size)
            shutil.copyfileobj(download, file)
            _sync(file)
    except BaseException:
        os.truncate(path, old_size)
        raise
    with open(path, "r+b") as file:
        download.seek(0)
        while data := download.read(min(1 << 20, old_size - file.tell())):
            file.write(data)
        file.truncate(size)
        _sync(file)


def _state(info: os.stat_result) -> tuple[int, int]:
    """Returns what a write to a file changes."""
    return info.st_size, info.st_mtime_ns


def check_unchanged(file: BinaryIO, was: os.stat_result) -> None:
    """Raises Changed if a file that is being uploaded has been written since it had this status."""
    if stat.S_ISREG(was.st_mode) and _state(was) != _state(os.fstat(file.fileno())):
        raise Changed(f"{file.name} changed while it was read, so it was not stored")


class Targets:
    """The files that one call downloads. Two paths may name one file, as Makefile and makefile do if case is ignored."""

    def __init__(self, paths: Iterable[str]) -> None:
        self._before = {path: _file_state(path) for path in paths}
        self._claimed: dict[str, str] = {}  # paths by their case-folded form
        self._granted: set[str] = set()

    def claim(self, path: str) -> None:
        """Raises FileExistsError if anything has written to a file since the call started, such as an earlier download."""
        if path in self._granted:   # a download that ran out of space is repeated, and may have touched the file
            return
        now, first = _file_state(path), self._claimed.setdefault(path.casefold(), path)
        changed = now != self._before[path]
        if now and first != path:   # a coarse clock or cached attributes can hide the earlier download
            changed |= any(os.path.basename(one) not in os.listdir(os.path.dirname(one)) for one in (first, path))
        if changed:
            raise FileExistsError(errno.EEXIST, "another download or program has written this file, perhaps under another "
                                  "name; get the object separately", path)
        self._granted.add(path)


def _file_state(path: str) -> tuple[int, int] | None:
    return _state(os.stat(path)) if os.path.isfile(path) else None
