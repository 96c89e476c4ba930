"""Stores objects in a Zeph cluster.

    import zeph

    with zeph.connect() as cluster:      # the cluster that the command line uses
        pool = cluster.pool("demo")
        pool.put("hello", b"Hello, Zeph!")
        print(pool.get("hello"))

zeph.errors describes the errors. zeph.rados mirrors Ceph's rados module, for programs that were written for it.
"""
from zeph import _dependencies  # noqa: F401 (first, so that it can explain a failing import)
from zeph._reader import ObjectReader
from zeph._snap import Snap
from zeph._version import __version__
from zeph._watch import Watcher, WatchEvent
from zeph._wire import Version
from zeph._write import Write
from zeph._writer import ObjectWriter, TextWriter
from zeph.cluster import Cluster, connect
from zeph.errors import (BadName, Changed, Closed, Damaged, Denied, Error, Exists, Failed, Full, Mismatch,
                         NewCluster, NoAccess, NoPool, NoSnapshot, NotFound, Striped, TooLarge, TryAgain, Unknown)
from zeph.pool import Info, Pool

__all__ = [
    "BadName", "Changed", "Closed", "Cluster", "Damaged", "Denied", "Error", "Exists", "Failed", "Full", "Info",
    "Mismatch", "NewCluster", "NoAccess", "NoPool", "NoSnapshot", "NotFound", "ObjectReader", "ObjectWriter", "Pool",
    "Snap", "Striped", "TextWriter", "TooLarge", "TryAgain", "Unknown", "Version", "WatchEvent", "Watcher", "Write",
    "__version__", "connect", "register_fsspec",
]


def register_fsspec() -> None:
    """Makes zeph:// URLs known to fsspec. This is needed only if the package is on PYTHONPATH instead of installed."""
    from fsspec import register_implementation
    register_implementation("zeph", "zeph._fsspec.ZephFileSystem", clobber=True)
