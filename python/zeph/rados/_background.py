"""Runs the aio calls of one connection, with the guarantees of librados.

Operations on one object execute in the order of their calls, whichever Ioctx makes them, and a synchronous call waits
for those before it. Callbacks run one at a time in a separate thread, so a callback may make further calls, even on its
own object. If no thread can be started, as in an atexit function, the caller runs both operations and callbacks.
"""
from __future__ import annotations

import collections
import dataclasses
import errno
import threading
import time
from typing import Any, Callable

from zeph import Pool
from zeph._workers import Workers
from zeph.rados._completion import Completion, Result
from zeph.rados._errors import TimedOut

Key = tuple[int, str, str]  # pool, namespace and name of an object

_THREADS = 16
_MOST_IN_FLIGHT = 1024      # as objecter_inflight_ops in Ceph; further calls block


def key_of(pool: Pool, name: str) -> Key:
    """Identifies an object."""
    return pool.id, pool.namespace, name


@dataclasses.dataclass
class _Operation:
    completion: Completion
    work: Callable[[], Result]
    failed: tuple[Any, ...]
    deadline: float | None  # on the monotonic clock; None if it may wait in the queue indefinitely

    def execute(self) -> Result:
        if self.deadline is not None and time.monotonic() >= self.deadline:
            raise TimedOut("the operation was not sent, because earlier ones used up rados_osd_op_timeout", errno.ETIMEDOUT)
        return self.work()


class Background:
    """The operations of a connection that have not completed."""

    def __init__(self) -> None:
        self.timeout: float | None = None   # seconds that an operation may wait for its turn; None for no limit
        self._workers = Workers(_THREADS, "zeph.rados", daemon=False)
        self._callbacks = Workers(1, "zeph.rados", daemon=False)
        self._lock = threading.Condition()  # guards the fields below; notified when an operation completes
        self._queues: dict[Key, collections.deque[_Operation]] = {}     # the first of each is being executed
        self._owners: dict[Completion, object] = {}                     # until the callbacks have returned
        self._in_flight = 0

    def start(self, owner: object, key: Key, completion: Completion, work: Callable[[], Result], failed: tuple[Any, ...]) -> None:
        """Queues an operation behind the others on its object. Completion.run describes work and failed."""
        with self._lock:
            self._lock.wait_for(lambda: self._in_flight < _MOST_IN_FLIGHT)
            if key not in self._queues:
                self._workers.submit(lambda: self._run_first(key))
                self._queues[key] = collections.deque()
            self._queues[key].append(_Operation(completion, work, failed, self.timeout and time.monotonic() + self.timeout))
            self._owners[completion] = owner
            self._in_flight += 1
        self._workers.run_stranded()

    def _run_first(self, key: Key) -> None:
        with self._lock:
            queue = self._queues[key]
            operation = queue[0]
        completion = operation.completion
        completion.run(operation.execute, operation.failed)
        with self._lock:
            queue.popleft()
            if queue:
                self._workers.submit(lambda: self._run_first(key))
            else:
                del self._queues[key]
            self._in_flight -= 1
            self._lock.notify()
            has_callbacks = completion.oncomplete or completion.onsafe
            if has_callbacks:   # under the lock, which keeps their order
                self._callbacks.submit(lambda: self._call_back(completion))
        if has_callbacks:
            self._callbacks.run_stranded()
        else:
            self._call_back(completion)

    def _call_back(self, completion: Completion) -> None:
        completion._call_back()
        with self._lock:
            del self._owners[completion]

    def wait_for(self, key: Key) -> None:
        """Waits for the operations that were started on an object, but not for their callbacks."""
        with self._lock:
            last = self._queues[key][-1] if key in self._queues else None
        if last:
            last.completion.wait_for_complete()

    def flush(self, owner: object = None) -> None:
        """Waits for the operations of an owner, or of all.

        Unless a callback is the caller, it waits for their callbacks too.
        """
        with self._lock:
            pending = [completion for completion, its in self._owners.items() if owner is None or its is owner]
        for completion in pending:
            if self._callbacks.is_current():
                completion.wait_for_complete()
            else:
                completion.wait_for_complete_and_cb()
