"""Classes and helpers of Ceph's module for features that Zeph does not have."""
from __future__ import annotations

from zeph.rados._errors import stub

MONITOR_LEVELS = ["debug", "info", "warn", "warning", "err", "error", "sec"]
NO_LOG = "callbacks for the log; use zeph log --follow"


class MonitorLog:
    """A subscription to the cluster log. Unsupported."""

    __init__ = stub("MonitorLog", NO_LOG)


set_object_locator = stub("set_object_locator", "locator keys")
set_object_namespace = stub("set_object_namespace", "such decorator; an Object always uses its own namespace")
