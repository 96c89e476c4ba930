"""Creates and lists a pool's snapshots, and restores objects from them."""
from __future__ import annotations

import time
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Callable

from zeph import _put
from zeph._connection import Step
from zeph._put import Stored
from zeph._record import NOTE, Record, Records
from zeph._retry import Retries
from zeph._tasks import run
from zeph._wire import Op, Version
from zeph.errors import Damaged, Failed, Unknown

_POLL = 0.05        # seconds between two queries for the PGs that a snapshot is waiting for
_NAMED = 5          # maximum PGs named in an error message


@dataclass(frozen=True)
class Snap:
    """Describes a snapshot of a pool."""

    id: int             #: the epoch that created the snapshot
    name: str
    created: datetime


def command(records: Records, command: str, **args: str) -> Any:
    """Sends the monitors a command about the pool, under its current name."""
    return records.connection.pool_command(records.pool, command, **args).json()


def create(records: Records, name: str, yes: bool) -> Snap:
    """Creates a snapshot, and waits until no PG can add a write to it."""
    snap = _snap(command(records, "snap create", snap=name, yes=str(yes)))
    await_pgs(lambda: command(records, "snap pending", snap=name), records.timeout)
    return snap


def await_pgs(query: Callable[[], Any], timeout: float) -> None:
    """Waits until no PG can add a write to a snapshot. query returns the monitors' reply to "snap pending"."""
    deadline = time.monotonic() + timeout
    while pending := (reply := query())["pgs"]:
        if time.monotonic() >= deadline:
            raise Unknown(f"snapshot {reply['name']} exists, but may include later writes until all PGs are active: "
                          f"{len(pending)} are not, such as {', '.join(pending[:_NAMED])}")
        time.sleep(_POLL)


def snaps(records: Records) -> list[Snap]:
    """Returns the pool's snapshots, oldest first."""
    return [_snap(one) for one in command(records, "snap ls")["snapshots"]]


def rollback(records: Records, snapshot: Records, name: str) -> Stored | None:
    """Makes an object equal to its state in a snapshot. Returns None if that removes it."""
    retries = Retries(records.timeout)
    while True:
        was = snapshot.look(name)[0]
        if not was.exists:
            run(_put.remove(records, name))
            return None
        try:
            now = records.look(name)[0]
        except Damaged:
            _put.remove_corrupt(records, name)
            now = records.look(name)[0]
        if was.version == now.version and now.corrupt:
            raise Damaged("the snapshot has the same corrupt version")
        try:
            version = now.version if was.version == now.version else _restore(records, name, snapshot.snap, was, now, retries)
            return Stored(was.size, version, was.sum, was.manifest is not None)
        except Failed as error:
            retries.after(error)


def _restore(records: Records, name: str, snap: int, was: Record, now: Record, retries: Retries) -> Version:
    """Has the OSDs restore an object. Its chunks come first, so that the manifest never names a missing one."""
    if was.manifest:
        _put.restore_pieces(records, name, was.manifest, snap)
    # The notes stay as they are: current puts must be able to finish, and those that were canceled since must not.
    version = records.write(name, *now.same_layout(retries.may_count), Step(Op.ROLLBACK, offset=snap, name=NOTE))
    if now.manifest and not was.has_generation(now.manifest.generation):
        _put.remove_pieces(records, name, now.manifest)
    if was.manifest:
        _put.keep_pieces(records, name, was.manifest)
    return version


def _snap(reply: dict[str, Any]) -> Snap:
    return Snap(reply["id"], reply["name"], datetime.fromtimestamp(reply["created_ms"] / 1000, timezone.utc))
