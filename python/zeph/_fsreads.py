"""Reads many small files concurrently, for the fsspec file system.

Large files are left to the caller, who reads them one at a time. Their chunks are already fetched concurrently, and
more data in flight would only make requests time out on a slow network.
"""
from __future__ import annotations

import collections
from typing import Any, Callable, Iterator, NamedTuple, Optional, Sequence, Union

from zeph._workers import Team
from zeph.pool import Pool

SMALL = 1 << 20     # bytes of a file or range that is read ahead
THREADS = 16
_BATCH = 64         # results that are held at a time

Fetched = tuple[bytes, dict[str, bytes]]    # the data, and for a whole file its attributes
Outcome = Union[Fetched, Exception, None]   # None if the caller has to read the range itself
Locate = Callable[[str], tuple[Pool, str]]  # returns the pool of a path and the name in it; any thread may call it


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
    return list(map(Range, paths, starts, ends))


def read_all(locate: Locate, cat_file: Callable[..., bytes], ranges: Sequence[Range],
             raises: bool) -> list[bytes | Exception]:
    """Returns the data or the error of each range. If raises is set, it raises the first error instead."""
    results: list[bytes | Exception] = []
    for one, outcome in zip(ranges, read_ahead(locate, ranges, lambda _: raises)):
        try:
            if outcome is None:
                results.append(cat_file(*one))
            else:
                results.append(outcome if isinstance(outcome, Exception) else outcome[0])
        except Exception as error:
            results.append(error)
        if raises and isinstance(results[-1], Exception):
            raise results[-1]
    return results


def read_ahead(locate: Locate, ranges: Sequence[Range], is_fatal: Callable[[Exception], bool]) -> Iterator[Outcome]:
    """Yields the outcome of each range, in order. After a fatal error, it starts no more reads in the same batch."""
    if len(ranges) > 1:     # the first read looks up the pool, so that the others need not
        yield _read(locate, ranges[0])
    elif ranges:
        yield None
    for at in range(1, len(ranges), _BATCH):
        yield from _read_batch(locate, ranges[at:at + _BATCH], is_fatal)


def _read_batch(locate: Locate, ranges: Sequence[Range], is_fatal: Callable[[Exception], bool]) -> list[Outcome]:
    outcomes: list[Outcome] = [None] * len(ranges)
    todo = collections.deque(enumerate(ranges))     # popleft and clear are atomic

    def work() -> None:
        while True:
            try:
                i, one = todo.popleft()
            except IndexError:
                return
            outcome = outcomes[i] = _read(locate, one)
            if isinstance(outcome, Exception) and is_fatal(outcome):
                todo.clear()

    team = Team(THREADS)
    try:
        for worker in [team.submit(work) for _ in ranges[:THREADS]]:
            worker.result()
    finally:    # a KeyboardInterrupt does not wait for the reads in flight, which have no effect
        todo.clear()
    return outcomes


def _read(locate: Locate, one: Range) -> Outcome:
    try:
        pool, name = locate(one.path)
        if one.start is None and one.end is None:
            return pool._get_at_most(name, SMALL)
        start = one.start or 0
        if one.end is not None and 0 <= start < one.end <= start + SMALL:
            return pool.read(name, start, one.end - start), {}
    except Exception as error:
        return error
    return None
