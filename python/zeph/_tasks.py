"""Lets one thread keep many requests in flight.

A thread for each request would spend most of its time passing the interpreter lock around. So an operation is written
once, as a generator, which is called a task. It yields in two places:

- Before it sends a request, it yields a function that sends it without waiting for the reply.
- Before anything else that may take long, such as a retry, it yields None.

run ignores both, which makes the task an ordinary blocking call. run_all sends the requests of all tasks before it waits
for any, and leaves the tasks that yield None to threads, so that they do not hold up the others.
"""
from __future__ import annotations

import collections
import math
import time
from typing import Callable, Generator, Generic, Optional, Sequence, TypeVar, Union

from zeph._session import Call
from zeph._workers import Team, interrupted_when

PROMPT = 1.0    # seconds that run_all waits for a reply, before the task has to wait for it in a thread
THREADS = 16

T = TypeVar("T")
Task = Generator[Optional[Callable[[], Call]], None, T]
Outcome = Union[T, Exception, None]


def run(task: Task[T]) -> T:
    """Runs a task in this thread, one request at a time."""
    try:
        while True:
            next(task)
    except StopIteration as end:
        result: T = end.value
        return result


def started(task: Task[T]) -> Task[T]:
    """Sends a task's first request if that takes no waiting. Pass the task to run later, or close it.

    The task must yield before it ends.
    """
    if send := next(task):
        send()
    return task


def blocking(call: Callable[[], T]) -> Task[T]:
    """Returns a task that makes an ordinary call."""
    yield None
    return call()


def run_all(tasks: Sequence[Task[T]], is_fatal: Callable[[Exception], bool], has_effects: bool) -> list[Outcome[T]]:
    """Runs tasks concurrently, and returns the result or the error of each.

    The tasks after one with a fatal error may be stopped where they yield, and their outcome is then None. If they have
    effects, their requests in flight are awaited first. A KeyboardInterrupt stops all tasks, and waits for those
    requests only briefly. No task with effects outlives the call, because a retry could undo the caller's next call.
    """
    return _Batch(tasks, is_fatal, has_effects).run()


class _Batch(Generic[T]):
    """The state of run_all. Tasks are named by their index."""

    def __init__(self, tasks: Sequence[Task[T]], is_fatal: Callable[[Exception], bool], has_effects: bool) -> None:
        self._tasks, self._is_fatal, self._has_effects = tasks, is_fatal, has_effects
        self._outcomes: list[Outcome[T]] = [None] * len(tasks)
        self._fatal: list[int] = []     # the tasks that have failed fatally; append is atomic
        self._calls: dict[int, Call] = {}   # the last request that each unfinished task has sent ahead
        self._sent: collections.deque[tuple[int, float]] = collections.deque()  # with the time that the reply is due
        self._blocked: collections.deque[int] = collections.deque()     # the tasks that need a thread
        self._give_up_at = math.inf     # when to stop waiting for requests after an interrupt

    def run(self) -> list[Outcome[T]]:
        team = Team(THREADS)
        try:
            for i in range(len(self._tasks)):
                self._advance(i)
            while self._sent:
                i, due = self._sent[0]
                self._calls[i].wait(due - time.monotonic())
                self._sent.popleft()
                self._advance(i)
            self._blocked = collections.deque(sorted(self._blocked))
            for future in [team.submit(self._finish_blocked) for _ in range(min(THREADS, len(self._blocked)))]:
                future.result()
        except BaseException:
            self._interrupt()
            self._blocked.extend(i for i, _ in self._sent)
            self._finish_blocked()  # stops them
            if self._has_effects:
                team.stop()
            raise
        return self._outcomes

    def _interrupt(self) -> None:
        self._give_up_at = min(self._give_up_at, time.monotonic() + PROMPT)
        self._fatal.append(-1)

    def _advance(self, i: int) -> None:
        """Runs a task until it has sent a request, needs a thread, or ends."""
        if self._stop_if_unwanted(i):
            return
        try:
            if send := next(self._tasks[i]):
                self._calls[i] = send()
                self._sent.append((i, time.monotonic() + PROMPT))
            else:
                self._blocked.append(i)
        except StopIteration as end:
            self._end(i, end.value)
        except Exception as error:
            self._fail(i, error)

    def _finish_blocked(self) -> None:
        """Runs tasks to their end, until there are no more. Several threads share the queue."""
        while True:
            try:
                i = self._blocked.popleft()
            except IndexError:
                return
            if not self._stop_if_unwanted(i):
                try:
                    with interrupted_when(lambda: time.monotonic() >= self._give_up_at):
                        self._end(i, run(self._tasks[i]))
                except Exception as error:
                    self._fail(i, error)
                except BaseException:   # Ctrl-C lands here under gevent, or if no thread could be started
                    self._interrupt()
                    raise

    def _end(self, i: int, outcome: Outcome[T]) -> None:
        self._outcomes[i] = outcome
        self._calls.pop(i, None)

    def _fail(self, i: int, error: Exception) -> None:
        self._end(i, error)
        if self._is_fatal(error):
            self._fatal.append(i)

    def _stop_if_unwanted(self, i: int) -> bool:
        is_unwanted = bool(self._fatal) and min(self._fatal) < i
        if is_unwanted:
            self._stop(i)
        return is_unwanted

    def _stop(self, i: int) -> None:
        call = self._calls.pop(i, None)
        while call and self._has_effects:   # in short waits, to notice an interrupt
            left = min(call.deadline, self._give_up_at) - time.monotonic()
            if call.wait(min(left, PROMPT)) or left <= PROMPT:
                break
        self._tasks[i].close()
