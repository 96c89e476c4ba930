"""Handles many small files concurrently, for the fsspec file system.

Large files are left to the caller, who handles them one at a time. Their chunks already travel concurrently, and more
data in flight would only make requests time out on a slow network.
"""
from __future__ import annotations

import collections
from dataclasses import dataclass
from typing import Any, Callable, Generic, Iterable, Iterator, Optional, TypeVar, Union

from fsspec.callbacks import NoOpCallback

from zeph._workers import Team

SMALL = 1 << 20         # bytes of a file or range that is handled along with others
_THREADS = 64           # lets the OSDs share a sync among many small writes
_IN_FLIGHT = 16 * SMALL     # bytes of the jobs that run at a time
_BATCH, _BATCH_BYTES = 512, 64 * SMALL     # jobs whose data and outcomes are held at a time, and their bytes

T = TypeVar("T")
R_co = TypeVar("R_co", covariant=True)
Outcome = Union[T, Exception, None]     # None if the caller has to handle the file itself


@dataclass(frozen=True)
class Job(Generic[R_co]):
    """A call that may run in any thread. It returns None to leave its file to the caller."""

    run: Callable[[], Optional[R_co]]
    size: int = 0   # the most bytes that it transfers


def outcomes(jobs: Iterable[Optional[Job[T]]], is_fatal: Callable[[Exception], bool] = lambda _: True,
             has_effects: bool = True) -> Iterator[Outcome[T]]:
    """Yields the result or the error of each job, in order, and None where there is no job.

    No job is running while the caller does, or while jobs is advanced. That is the time for local files, because each
    system call would otherwise pass the interpreter lock to another thread. After a fatal error, the jobs of its batch
    that have not started yield None. A KeyboardInterrupt waits for the running jobs, unless they have no effects.
    """
    some: list[Optional[Job[T]]] = []
    size, most = 0, 1   # the first job looks up the pool, so that the others need not
    for job in jobs:
        some.append(job)
        size += job.size if job else 0
        if len(some) == most or size >= _BATCH_BYTES:
            yield from _run_batch(some, is_fatal, has_effects)
            some, size, most = [], 0, min(max(_THREADS, 2 * most), _BATCH)     # a short call reports its progress, too
    yield from _run_batch(some, is_fatal, has_effects)


def _run_batch(jobs: list[Optional[Job[T]]], is_fatal: Callable[[Exception], bool], has_effects: bool) -> list[Outcome[T]]:
    results: list[Outcome[T]] = [None] * len(jobs)
    todo = collections.deque((i, job) for i, job in enumerate(jobs) if job)     # popleft and clear are atomic

    def work() -> None:
        while True:
            try:
                i, job = todo.popleft()
            except IndexError:
                return
            try:
                results[i] = job.run()
            except Exception as error:
                results[i] = error
                if is_fatal(error):
                    todo.clear()

    if len(todo) == 1:
        work()
    threads = min(len(todo), _THREADS, _IN_FLIGHT // max([1, *(job.size for _, job in todo)]))
    team = Team(threads)
    try:
        for worker in [team.submit(work) for _ in range(threads)]:
            worker.result()
    finally:
        todo.clear()
        if has_effects:
            team.stop()
    return results


def result(outcome: Outcome[T]) -> T | None:
    """Returns a job's result, or raises its error."""
    if isinstance(outcome, Exception):
        raise outcome
    return outcome


def run(calls: Iterable[Callable[[], None]]) -> None:
    """Makes calls until one fails, and raises its error."""
    jobs: Iterable[Job[object]] = map(Job, calls)
    for outcome in outcomes(jobs):
        if isinstance(outcome, Exception):
            raise outcome


def transfer(pairs: list[tuple[str, str]], sizes: Iterator[Outcome[int]], move: Callable[..., Any], callback: Any,
             options: dict[str, Any]) -> None:
    """Downloads or uploads files, and reports the progress to one of fsspec's callbacks.

    sizes transfers the small files, and yields the outcome for each pair. move transfers the others.
    """
    def report(source: str, target: str, callback: Any = None, **options: Any) -> None:
        size = result(next(sizes))
        if size is None:
            move(source, target, callback=callback, **options)
        elif callback:
            callback.set_size(size)
            callback.relative_update(size)

    callback = callback or NoOpCallback()
    callback.set_size(len(pairs))
    for source, target in callback.wrap(pairs):
        if hasattr(callback, "branched"):
            with callback.branched(source, target) as child:
                report(source, target, callback=child, **options)
        else:   # Debian 12's fsspec
            callback.branch(source, target, options)
            report(source, target, **options)
