"""Reads many files or ranges in one call, for the fsspec file system."""
from __future__ import annotations

import contextlib
import operator
from typing import Any, Callable, Iterator, NamedTuple, Optional, Sequence

from zeph._fsbatch import SMALL, Job, outcomes, result
from zeph._get import FIRST
from zeph._tasks import Task
from zeph.errors import Failed, NoPool
from zeph.pool import Pool

Locate = Callable[[str], tuple[Pool, str]]  # returns the pool of a path and the name in it


@contextlib.contextmanager
def pool_required() -> Iterator[None]:
    """Keeps a missing pool from passing for a missing file, which zarr would take for a chunk of zeros."""
    try:
        yield
    except NoPool as error:     # it is a FileNotFoundError
        raise Failed(*error.args) from error


def offset(given: Any) -> Optional[int]:
    """Converts any kind of integer, such as NumPy's, whose arithmetic could overflow."""
    return None if given is None else operator.index(given)


class Range(NamedTuple):
    """A part of a file, as in the arguments of cat_file."""

    path: str
    start: Optional[int] = None
    end: Optional[int] = None


def ranges_of(paths: list[str], starts: Any, ends: Any) -> list[Range]:
    """Converts the arguments of cat_ranges. starts and ends are lists, or one value for all paths."""
    if not isinstance(paths, list):
        raise TypeError(f"the paths must be a list, not {type(paths).__name__}")
    starts, ends = (given if isinstance(given, list) else [given] * len(paths) for given in (starts, ends))
    if not len(paths) == len(starts) == len(ends):
        raise ValueError(f"there are {len(paths)} paths, but {len(starts)} starts and {len(ends)} ends")
    return list(map(Range, paths, map(offset, starts), map(offset, ends)))


def read_all(locate: Locate, cat_file: Callable[..., bytes], ranges: Sequence[Range],
             raises: bool) -> list[bytes | Exception]:
    """Returns the data or the error of each range. If raises is set, it raises the first error instead."""
    results: list[bytes | Exception] = []
    jobs = (_job(locate, one) if len(ranges) > 1 else None for one in ranges)
    for one, outcome in zip(ranges, outcomes(jobs, lambda _: raises, has_effects=False)):
        try:
            with pool_required():
                data = result(outcome)
            results.append(cat_file(*one) if data is None else data)
        except Exception as error:
            if raises:
                raise
            results.append(error)
    return results


def _job(locate: Locate, one: Range) -> Job[bytes] | None:
    if one.start is None and one.end is None:
        return Job(_read_file(locate, one.path), FIRST)
    start = one.start or 0
    if one.end is not None and 0 <= start < one.end <= start + SMALL:
        return Job(_read_range(locate, one.path, start, one.end - start), one.end - start)
    return None


def _read_file(locate: Locate, path: str) -> Task[bytes | None]:
    pool, name = locate(path)
    fetched = yield from pool._get_at_most(name, SMALL)
    return fetched[0] if fetched else None


def _read_range(locate: Locate, path: str, start: int, length: int) -> Task[bytes]:
    pool, name = locate(path)
    return (yield from pool._read_task(name, start, length))[0]
