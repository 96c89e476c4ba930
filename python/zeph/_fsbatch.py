"""Handles many small files concurrently, for the fsspec file system.

Large files are left to the caller, who handles them one at a time. Their chunks already travel concurrently, and more
data in flight would only make requests time out on a slow network.
"""
from __future__ import annotations

import collections
from itertools import islice, starmap
from typing import Any, Callable, Iterable, Iterator, Optional, TypeVar, Union

from fsspec.callbacks import NoOpCallback

from zeph._workers import Team

SMALL = 1 << 20     # bytes of a file or range that is handled along with others
THREADS = 16
_BATCH = 256        # jobs between two reports of progress

T = TypeVar("T")
Job = Optional[Callable[[], Optional[T]]]   # may run in any thread; None, as a job or a result, leaves it to the caller
Outcome = Union[T, Exception, None]


def outcomes(jobs: Iterable[Job[T]], is_fatal: Callable[[Exception], bool] = lambda _: True,
             has_effects: bool = True) -> Iterator[Outcome[T]]:
    """Yields the result or the error of each job, in order. No job is running while the caller does.

    After a fatal error, the jobs of its batch that have not started yield None. A KeyboardInterrupt waits for the running
    jobs, unless they have no effects.
    """
    rest = iter(jobs)
    size = 1    # the first job looks up the pool, so that the others need not
    while some := list(islice(rest, size)):
        yield from _run_batch(some, is_fatal, has_effects)
        size = _BATCH


def _run_batch(jobs: list[Job[T]], is_fatal: Callable[[Exception], bool], has_effects: bool) -> list[Outcome[T]]:
    results: list[Outcome[T]] = [None] * len(jobs)
    todo = collections.deque((i, job) for i, job in enumerate(jobs) if job)     # popleft and clear are atomic

    def work() -> None:
        while True:
            try:
                i, job = todo.popleft()
            except IndexError:
                return
            try:
                results[i] = job()
            except Exception as error:
                results[i] = error
                if is_fatal(error):
                    todo.clear()

    if len(todo) == 1:
        work()
    team = Team(THREADS)
    try:
        for worker in [team.submit(work) for _ in range(min(len(todo), THREADS))]:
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


def run(jobs: Iterable[Job[None]]) -> None:
    """Runs jobs until one fails, and raises its error."""
    outcome: Outcome[None]
    for outcome in outcomes(jobs):
        result(outcome)


def transfer(pairs: list[tuple[str, str]], job: Callable[[str, str], Job[int]], move: Callable[..., Any], callback: Any,
             options: dict[str, Any]) -> None:
    """Downloads or uploads files, and reports the progress to one of fsspec's callbacks.

    job returns the job for a source and a target, whose result is the file's size. move transfers the other files.
    """
    sizes = outcomes(starmap(job, pairs))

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
