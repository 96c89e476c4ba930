"""Retries calls that conflict with other clients."""
from __future__ import annotations

import random
import time

from zeph._workers import check_interrupt
from zeph.errors import Changed, Damaged, Error, Exists, Mismatch, NoPool, NotFound, TryAgain

_LONGEST_PAUSE = 0.25
_MIN_TRIES = 20        # minimum attempts per call, even if its time is up


def is_conflict(error: Error) -> bool:
    """Reports whether a write was rejected because the object was not in the expected state."""
    return isinstance(error, (Exists, NotFound, Mismatch)) and not isinstance(error, NoPool)


def needs_record(error: Error) -> bool:
    """Reports whether a write that was sent without reading the object's record might succeed if it were based on it."""
    return is_conflict(error) or isinstance(error, Damaged)


class Retries:
    """Decides whether a call may retry after another client changed an object between the call's read and write.

    Other clients may write continuously, so attempts are limited by time rather than by count.
    """

    def __init__(self, timeout: float) -> None:
        self._timeout, self._conflicts, self._since = timeout, 0, 0.0

    @property
    def may_count(self) -> bool:
        """Reports whether the call has met a conflict, after which its conditions count xattrs instead of naming a version."""
        return self._conflicts > 0

    def after(self, error: Error) -> None:
        """Backs off if a write failed with a conflict. Raises the error otherwise, or when the time is up."""
        if not is_conflict(error):
            raise error
        self.pause(TryAgain)

    def pause(self, kind: type[TryAgain] = Changed) -> None:
        """Backs off after a conflict. When the call's time is up, it raises an error of class kind.

        The pause is random, with an upper limit that doubles each time, so callers that conflicted are unlikely to
        conflict again.
        """
        self._since = self._since or time.monotonic()
        self._conflicts += 1
        if self._conflicts >= _MIN_TRIES and time.monotonic() - self._since >= self._timeout:
            raise kind(f"other clients kept changing the object (conflicts: {self._conflicts})")
        time.sleep(random.uniform(0, min(0.001 * 2 ** min(self._conflicts, 10), _LONGEST_PAUSE)))
        check_interrupt()
