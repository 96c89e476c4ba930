"""Reads parts of an object as of one version, and compares them."""
from __future__ import annotations

import dataclasses
import errno
import operator
import time

from zeph import Info, TooLarge
from zeph import _steps as steps
from zeph._connection import Step
from zeph._record import Record, Records, parse_pairs
from zeph._retry import Retries
from zeph._wire import Op
from zeph.errors import Mismatch
from zeph.rados._errors import MAX_ERRNO, ExtendMismatch, OSError, invalid
from zeph.rados._flags import LIBRADOS_CMPXATTR_OP_EQ, LIBRADOS_CMPXATTR_OP_GT, LIBRADOS_CMPXATTR_OP_LT

_MOST_LISTS = 1000      # steps "list omap" in one request
_MOST_SCANS = 60_000    # steps "scan omap" in one request
_PAGE = 1000            # maximum entries that the step "list omap" returns
_LONG_REPLY = 12 << 20  # bytes
_COMPARISONS = {LIBRADOS_CMPXATTR_OP_EQ: operator.eq, LIBRADOS_CMPXATTR_OP_GT: operator.gt, LIBRADOS_CMPXATTR_OP_LT: operator.lt}


@dataclasses.dataclass
class Scan:
    """A read of consecutive omap entries."""

    first: str                  # the lowest key that is wanted
    last: str | None = None     # the highest
    prefix: str = ""
    limit: int | None = None
    rows: dict[str, bytes] = dataclasses.field(default_factory=dict)    # the result

    def step(self, after: str, size: int) -> Step:
        """Returns the step that reads the next page. size is the page's size in bytes, or 0 for a default page."""
        left = 0 if self.limit is None else self.limit - len(self.rows)
        if size:
            return Step(Op.SCAN_OMAP, name=after, offset=size, length=left)
        return Step(Op.LIST_OMAP, name=after, length=min(left, _PAGE))

    def take(self, page: dict[str, bytes]) -> bool:
        """Adds the entries of a page. Reports whether later entries may be wanted."""
        for key, value in page.items():
            if key < self.first:
                continue
            if not key.startswith(self.prefix) or self.last is not None and key > self.last:
                return False
            self.rows[key] = value
            if len(self.rows) == self.limit:
                return False
        return True


def read_omap(records: Records, name: str, scans: list[Scan]) -> Record:
    """Executes scans on one version of an object, and returns that version's record.

    If they take several requests and the object changes in between, they start over with pages that are long enough for
    a single request, which cannot conflict with a write.
    """
    retries, batch, long_pages = Retries(records.timeout), _MOST_SCANS, False
    while True:
        try:
            return _read_pages(records, name, scans, batch if long_pages else min(batch, _MOST_LISTS), long_pages)
        except Mismatch:
            long_pages = True
            retries.pause()
        except TooLarge:
            if batch == 1:
                raise
            batch = max(1, min(batch, len(scans)) // 4)


def _read_pages(records: Records, name: str, scans: list[Scan], batch: int, long_pages: bool) -> Record:
    for scan in scans:
        scan.rows = {}
    pending, record = [(scan, _before(scan.first)) for scan in scans if scan.limit != 0], None
    while pending or record is None:
        now, pending = pending[:batch], pending[batch:]
        todo = [scan.step(after, _LONG_REPLY // len(now) if long_pages else 0) for scan, after in now]
        if record is None:
            record, parts = records.find(name, *todo)
        else:
            parts = records.read(name, steps.is_version(record.version), *todo).parts[1:]
        for (scan, _), part in zip(now, parts):
            page, more = parse_pairs(part)
            if scan.take(page) and more and page:
                pending.append((scan, next(reversed(page))))
    return record


def _before(key: str) -> str:
    """Returns a string just below a key, because an OSD lists the keys that follow a string."""
    if key[-1:] in ("", "\0"):
        return key[:-1]
    return key[:-1] + ("\ud7ff" if key[-1] == "\ue000" else chr(ord(key[-1]) - 1)) + "\U0010ffff"


def compare_extent(found: bytes, expected: bytes) -> None:
    """Raises the error of cmpext, unless the bytes match. Bytes beyond the end of an object count as zeros."""
    found = found.ljust(len(expected), b"\0")
    if found == expected:
        return
    at = next(i for i, (a, b) in enumerate(zip(found, expected)) if a != b)
    text = f"cmpext: the object differs at byte {at} of the range"
    raise ExtendMismatch(text, MAX_ERRNO + at, at) if at else OSError(text, MAX_ERRNO)  # as in Ceph


def compare_omap(key: str, found: bytes, comparison: int, operand: bytes) -> None:
    """Raises the error of omap_cmp, unless the comparison holds."""
    if comparison not in _COMPARISONS:
        raise invalid(f"omap_cmp: comparison {comparison}: expected LIBRADOS_CMPXATTR_OP_EQ, _GT or _LT")
    if not _COMPARISONS[comparison](found, operand):
        raise OSError(f"omap_cmp: the comparison does not hold for key '{key}'", errno.ECANCELED)


def size_and_time(info: Info) -> tuple[int, time.struct_time]:
    """Returns the size of an object, and the local time of its last write."""
    return info.size, time.localtime(info.modified.timestamp() if info.modified else 0)
