"""Pool snapshots, with the API of Ceph's module."""
from __future__ import annotations

import errno
from datetime import datetime
from typing import TYPE_CHECKING

from zeph.rados._errors import ObjectNotFound, translated

if TYPE_CHECKING:
    from zeph import Snap as Description
    from zeph.rados._ioctx import Ioctx


class Snap:
    """A snapshot."""

    ioctx: Ioctx = None     # type: ignore[assignment]
    name = ""
    snap_id = 0

    def __init__(self, ioctx: Ioctx, name: str, snap_id: int) -> None:
        self.ioctx, self.name, self.snap_id = ioctx, name, snap_id

    def __str__(self) -> str:
        return f"rados.Snap(ioctx={self.ioctx},name={self.name},snap_id={self.snap_id})"

    def get_timestamp(self) -> datetime:
        """Returns when the snapshot was created, in local time and to the second."""
        return datetime.fromtimestamp(int(describe(self.ioctx, self.snap_id).created.timestamp()))


class SnapIterator:
    """The snapshots of a pool, oldest first."""

    ioctx: Ioctx = None     # type: ignore[assignment]

    def __init__(self, ioctx: Ioctx) -> None:
        with translated():
            self.ioctx, self._snaps = ioctx, iter(ioctx._open().snaps())

    def __iter__(self) -> SnapIterator:
        return self

    def __next__(self) -> Snap:
        snap = next(self._snaps)
        return Snap(self.ioctx, snap.name, snap.id)


def describe(ioctx: Ioctx, which: int | str) -> Description:
    """Returns the snapshot with an id or a name."""
    with translated():
        for snap in ioctx._open().snaps():
            if which in (snap.id, snap.name):
                return snap
    raise ObjectNotFound(f"pool {ioctx.name} has no snapshot {which!r}", errno.ENOENT)
