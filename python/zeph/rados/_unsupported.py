"""Classes and helpers of Ceph's module for features that Zeph does not have."""
from __future__ import annotations

from typing import Any, NoReturn

from zeph.rados._errors import refuses, stub

MONITOR_LEVELS = ["debug", "info", "warn", "warning", "err", "error", "sec"]
NO_LOG = "callbacks for the log; use zeph log --follow"


@refuses({"get_timestamp": "snapshots"})
class Snap:
    """A snapshot. Unsupported."""

    ioctx = name = snap_id = None
    __init__ = stub("Snap", "snapshots")


class SnapIterator:
    """The snapshots of a pool. There are none."""

    ioctx: Any = None

    def __init__(self, ioctx: Any) -> None:
        self.ioctx = ioctx

    def __iter__(self) -> SnapIterator:
        return self

    def __next__(self) -> NoReturn:
        raise StopIteration


class MonitorLog:
    """A subscription to the cluster log. Unsupported."""

    __init__ = stub("MonitorLog", NO_LOG)


set_object_locator = stub("set_object_locator", "locator keys")
set_object_namespace = stub("set_object_namespace", "such decorator; an Object always uses its own namespace")
