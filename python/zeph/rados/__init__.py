"""The API and behavior of Ceph's rados module, for programs that were written for it.

    import zeph.rados as rados

    with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster:
        with cluster.open_ioctx("demo") as ioctx:
            ioctx.write_full("hello", b"Hello, Zeph!")
            print(ioctx.read("hello"))

Ceph's config files are not needed, because the cluster is found the same way as on the command line. docs/use/python.md
lists the differences from Ceph. New programs should use zeph.connect().
"""
from zeph.rados._arguments import Text as OMAP_KEY_TYPE
from zeph.rados._arguments import cstr, cstr_list, decode_cstr, flatten_dict
from zeph.rados._cluster import Rados, Version
from zeph.rados._completion import Completion
from zeph.rados._errors import (MAX_ERRNO, ConnectionShutdown, Error, ExtendMismatch, InProgress, InterruptedOrTimeoutError,
                                InvalidArgumentError, IoctxStateError, IOError, IsConnected, LogicError, NoData, NoSpace, NotConnected,
                                ObjectBusy, ObjectExists, ObjectNotFound, ObjectStateError, OSError, PermissionDeniedError, PermissionError,
                                RadosStateError, TimedOut)
from zeph.rados._flags import (LIBRADOS_CMPXATTR_OP_EQ, LIBRADOS_CMPXATTR_OP_GT, LIBRADOS_CMPXATTR_OP_GTE, LIBRADOS_CMPXATTR_OP_LT,
                               LIBRADOS_CMPXATTR_OP_LTE, LIBRADOS_CMPXATTR_OP_NE, LIBRADOS_OP_FLAG_EXCL, LIBRADOS_OP_FLAG_FADVISE_DONTNEED,
                               LIBRADOS_OP_FLAG_FADVISE_NOCACHE, LIBRADOS_OP_FLAG_FADVISE_RANDOM, LIBRADOS_OP_FLAG_FADVISE_SEQUENTIAL,
                               LIBRADOS_OP_FLAG_FADVISE_WILLNEED, LIBRADOS_OP_FLAG_FAILOK, LIBRADOS_OPERATION_BALANCE_READS,
                               LIBRADOS_OPERATION_IGNORE_CACHE, LIBRADOS_OPERATION_IGNORE_OVERLAY, LIBRADOS_OPERATION_LOCALIZE_READS,
                               LIBRADOS_OPERATION_NOFLAG, LIBRADOS_OPERATION_ORDER_READS_WRITES, LIBRADOS_OPERATION_SKIPRWLOCKS)
from zeph.rados._ioctx import LIBRADOS_ALL_NSPACES, LIBRADOS_SNAP_HEAD, Ioctx
from zeph.rados._object import Object, ObjectIterator, XattrIterator
from zeph.rados._operations import LIBRADOS_CREATE_EXCLUSIVE, OmapIterator, OpCtx, ReadOp, ReadOpCtx, WriteOp, WriteOpCtx
from zeph.rados._snaps import Snap, SnapIterator
from zeph.rados._unsupported import MONITOR_LEVELS, MonitorLog, set_object_locator, set_object_namespace
from zeph.rados._watch import Watch

LIBRADOS_CREATE_IDEMPOTENT = 0
ANONYMOUS_AUID, ADMIN_AUID = 2 ** 64 - 1, 0

__all__ = [
    "ADMIN_AUID", "ANONYMOUS_AUID", "Completion", "ConnectionShutdown", "Error", "ExtendMismatch", "IOError", "InProgress",
    "InterruptedOrTimeoutError", "InvalidArgumentError", "Ioctx", "IoctxStateError", "IsConnected", "LIBRADOS_ALL_NSPACES",
    "LIBRADOS_CMPXATTR_OP_EQ", "LIBRADOS_CMPXATTR_OP_GT", "LIBRADOS_CMPXATTR_OP_GTE", "LIBRADOS_CMPXATTR_OP_LT", "LIBRADOS_CMPXATTR_OP_LTE",
    "LIBRADOS_CMPXATTR_OP_NE", "LIBRADOS_CREATE_EXCLUSIVE", "LIBRADOS_CREATE_IDEMPOTENT", "LIBRADOS_OPERATION_BALANCE_READS",
    "LIBRADOS_OPERATION_IGNORE_CACHE", "LIBRADOS_OPERATION_IGNORE_OVERLAY", "LIBRADOS_OPERATION_LOCALIZE_READS",
    "LIBRADOS_OPERATION_NOFLAG", "LIBRADOS_OPERATION_ORDER_READS_WRITES", "LIBRADOS_OPERATION_SKIPRWLOCKS", "LIBRADOS_OP_FLAG_EXCL",
    "LIBRADOS_OP_FLAG_FADVISE_DONTNEED", "LIBRADOS_OP_FLAG_FADVISE_NOCACHE", "LIBRADOS_OP_FLAG_FADVISE_RANDOM",
    "LIBRADOS_OP_FLAG_FADVISE_SEQUENTIAL", "LIBRADOS_OP_FLAG_FADVISE_WILLNEED", "LIBRADOS_OP_FLAG_FAILOK", "LIBRADOS_SNAP_HEAD",
    "LogicError", "MAX_ERRNO", "MONITOR_LEVELS", "MonitorLog", "NoData", "NoSpace", "NotConnected", "OMAP_KEY_TYPE", "OSError", "Object",
    "ObjectBusy", "ObjectExists", "ObjectIterator", "ObjectNotFound", "ObjectStateError", "OmapIterator", "OpCtx", "PermissionDeniedError",
    "PermissionError", "Rados", "RadosStateError", "ReadOp", "ReadOpCtx", "Snap", "SnapIterator", "TimedOut", "Version", "Watch", "WriteOp",
    "WriteOpCtx", "XattrIterator", "cstr", "cstr_list", "decode_cstr", "flatten_dict", "set_object_locator", "set_object_namespace",
]
