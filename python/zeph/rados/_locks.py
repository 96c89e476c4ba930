"""Advisory object locks, which clients use to agree on who may change something.

A lock NAME is stored as JSON in the object's attribute lock.NAME. Each change is conditional on the object's version,
so two clients cannot take a lock at the same time. As in Ceph, a lock does not prevent others from writing the object.
"""
from __future__ import annotations

import errno
import json
import secrets
import time
from typing import Any, Callable

from zeph import Error, NoPool, NotFound, Pool, Version, Write
from zeph._retry import Retries
from zeph.rados._errors import ObjectBusy, ObjectExists, ObjectNotFound, invalid

LOCK_FLAG_RENEW = 1         # the caller may already hold the lock
LOCK_FLAG_MUST_RENEW = 2    # the caller must still hold it


class Locks:
    """The locks of one client, which is identified by its connection."""

    def __init__(self) -> None:
        self._program = secrets.token_hex(8)

    def take(self, pool: Pool, key: str, name: str, cookie: str, tag: str | None, description: str, duration: float | None,
             flags: int) -> Version:
        """Takes a lock or raises ObjectBusy. It is exclusive if tag is None, and otherwise shared by equal tags."""
        if flags not in (0, LOCK_FLAG_RENEW, LOCK_FLAG_MUST_RENEW):
            raise invalid(f"lock {name} of {key}: flags {flags}: expected 0, 1 (may renew) or 2 (must renew)")
        if not name or duration is not None and not duration >= 0:
            raise invalid(f"lock {name!r} of {key}: it needs a name, and its duration must not be negative")
        me = f"{self._program}.{cookie}"

        def add(lock: dict[str, Any]) -> None:
            holders = lock["holders"]
            if holders and (lock["tag"] or "") != (tag or ""):
                raise ObjectBusy(f"lock {name} of {key}: it is held with another tag", errno.EBUSY)
            if me not in holders and flags == LOCK_FLAG_MUST_RENEW:
                raise ObjectNotFound(f"lock {name} of {key}: this client does not hold it, so it cannot renew it", errno.ENOENT)
            if me in holders and not flags:
                raise ObjectExists(f"lock {name} of {key}: this client already holds it", errno.EEXIST)
            if holders.keys() - {me} and (tag is None or lock["tag"] != tag):
                raise ObjectBusy(f"lock {name} of {key}: it is already held (holders: {len(holders)})", errno.EBUSY)
            holders[me] = time.time() + duration if duration else None
            lock["tag"], lock["description"] = tag, description

        return self._change(pool, key, name, add)

    def release(self, pool: Pool, key: str, name: str, cookie: str) -> Version:
        """Releases a lock."""
        me = f"{self._program}.{cookie}"

        def remove(lock: dict[str, Any]) -> None:
            if me not in lock["holders"]:
                raise ObjectNotFound(f"lock {name} of {key}: this client does not hold it", errno.ENOENT)
            del lock["holders"][me]

        return self._change(pool, key, name, remove)

    @staticmethod
    def _change(pool: Pool, key: str, name: str, change: Callable[[dict[str, Any]], None]) -> Version:
        """Updates a lock, retrying if another client changes the object concurrently."""
        attribute, retries = f"lock.{name}", Retries(pool._timeout)
        while True:
            try:
                unchanged = Write().is_version(pool.stat(key).version)
                value = pool.xattrs(key).get(attribute)
            except NoPool:
                raise
            except NotFound:
                unchanged, value = Write().absent(), None
            lock = json.loads(value) if value else {"tag": None, "holders": {}}
            now = time.time()
            lock["holders"] = {holder: end for holder, end in lock["holders"].items() if end is None or end > now}
            change(lock)
            try:
                if lock["holders"]:
                    return pool.apply(key, unchanged.set_xattr(attribute, json.dumps(lock).encode()))
                return pool.apply(key, unchanged.remove_xattr(attribute))
            except Error as error:
                retries.after(error)
