"""Handles many small files concurrently, for the fsspec file system.

Large files are left to the caller, who handles them one at a time. Their chunks already travel concurrently, and more
data in flight would only make requests time out on a slow network.
"""
from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from typing import Any, Callable, Generic, Iterable, Iterator, Optional, TypeVar

from fsspec.callbacks import NoOpCallback

from zeph._tasks import Outcome, Task, run_all

SMALL = 1 << 20         # bytes of a file or range that is handled along with others
_BATCH = 512            # jobs that run at a time, which lets the OSDs share a sync among many small writes
_BATCH_BYTES = 16 * SMALL
_SHORT_BATCH = 64       # the size that batches grow from, so that a short call reports its progress, too

T = TypeVar("T")
R_co = TypeVar("R_co", covariant=True)


@dataclass(frozen=True)
class Job(Generic[R_co]):
    """The work on one file. The task returns None to leave the file to the caller."""

    task: Task[Optional[R_co]]
    size: int = 0   # the bytes that it is expected to transfer


def outcomes(jobs: Iterable[Optional[Job[T]]], is_fatal: Callable[[Exception], bool] = lambda _: True,
             has_effects: bool = True) -> Iterator[Outcome[T]]:
    """Yields the result or the error of each job, in order, and None where there is no job.

    No job is running while the caller does, or while jobs is advanced. That is the time for local files, because each
    system call would otherwise pass the interpreter lock to the network's thread. The caller must stop at a fatal error.
    """
    for done in outcomes_by_batch(jobs, is_fatal, has_effects):
        while done:
            yield done.popleft()


def outcomes_by_batch(jobs: Iterable[Optional[Job[T]]], is_fatal: Callable[[Exception], bool] = lambda _: True,
                      has_effects: bool = True) -> Iterator[deque[Outcome[T]]]:
    """Like outcomes, a batch at a time. The caller frees a batch's results by emptying it."""
    for some in _batches(jobs):
        done = deque(run_all([job.task for job in some if job], is_fatal, has_effects))
        yield deque([done.popleft() if job else None for job in some])


def _batches(jobs: Iterable[Optional[Job[T]]]) -> Iterator[list[Optional[Job[T]]]]:
    """Groups jobs. If jobs raises an error, the jobs before it are yielded first."""
    some: list[Optional[Job[T]]] = []
    size, most = 0, 1   # the first job looks up the pool's PGs, so that the others need not
    try:
        for job in jobs:
            some.append(job)
            size += job.size if job else 0
            if len(some) == most or size >= _BATCH_BYTES:
                yield some
                some, size, most = [], 0, min(max(_SHORT_BATCH, 2 * most), _BATCH)
    except Exception:
        yield some
        raise
    yield some


def result(outcome: Outcome[T]) -> T | None:
    """Returns a job's result, or raises its error."""
    if isinstance(outcome, Exception):
        raise outcome
    return outcome


def run(tasks: Iterable[Task[None]], has_effects: bool = True) -> None:
    """Runs tasks until one fails, and raises its error."""
    jobs: Iterable[Job[object]] = map(Job, tasks)
    for outcome in outcomes(jobs, has_effects=has_effects):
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
