"""Creates and lists a pool's snapshots, and restores objects from them."""
from __future__ import annotations

import time
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Callable

from zeph import _copy, _put
from zeph import _steps as steps
from zeph._connection import Step
from zeph._put import Conditions, Stored
from zeph._record import Records
from zeph._wire import Op
from zeph.errors import Unknown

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
    return records.connection.command(command, name=records.connection.pool_name(records.pool), **args).json()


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
    was, now = snapshot.look(name)[0], records.look(name)[0]
    if not was.exists:
        _put.remove(records, name)
        return None
    if was.version == now.version:
        return Stored(now.size, now.version, now.sum, now.manifest is not None)
    # Each attribute is set first, so that its removal also succeeds if another client has removed it.
    drop = [step for key in now.xattrs if key not in was.xattrs for step in (steps.set_xattr(key, b""), Step(Op.REMOVE_XATTR, name=key))]
    return _copy.copy(snapshot, name, records, name, Conditions(), before=drop)


def _snap(reply: dict[str, Any]) -> Snap:
    return Snap(reply["id"], reply["name"], datetime.fromtimestamp(reply["created_ms"] / 1000, timezone.utc))
