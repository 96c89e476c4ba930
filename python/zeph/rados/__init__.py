"""The API and behavior of Ceph's rados module, for programs that were written for it.

    import zeph.rados as rados

    with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster:
        with cluster.open_ioctx("demo") as ioctx:
            ioctx.write_full("hello", b"Hello, Zeph!")
            print(ioctx.read("hello"))

Ceph's config files are not needed, because the cluster is found the same way as on the command line. docs/use/python.md
lists the differences from Ceph. New programs should use zeph.connect().
"""
from zeph.rados._cluster import Rados, Version
from zeph.rados._completion import Completion
from zeph.rados._errors import (Error, InProgress, InterruptedOrTimeoutError, InvalidArgumentError, IoctxStateError, IOError, IsConnected,
                                LogicError, NoData, NoSpace, ObjectBusy, ObjectExists, ObjectNotFound, ObjectStateError, OSError,
                                PermissionDeniedError, PermissionError, RadosStateError, TimedOut)
from zeph.rados._flags import (LIBRADOS_OP_FLAG_EXCL, LIBRADOS_OP_FLAG_FADVISE_DONTNEED, LIBRADOS_OP_FLAG_FADVISE_NOCACHE,
                               LIBRADOS_OP_FLAG_FADVISE_RANDOM, LIBRADOS_OP_FLAG_FADVISE_SEQUENTIAL, LIBRADOS_OP_FLAG_FADVISE_WILLNEED,
                               LIBRADOS_OP_FLAG_FAILOK, LIBRADOS_OPERATION_BALANCE_READS, LIBRADOS_OPERATION_IGNORE_CACHE,
                               LIBRADOS_OPERATION_IGNORE_OVERLAY, LIBRADOS_OPERATION_LOCALIZE_READS, LIBRADOS_OPERATION_NOFLAG,
                               LIBRADOS_OPERATION_ORDER_READS_WRITES, LIBRADOS_OPERATION_SKIPRWLOCKS)
from zeph.rados._ioctx import LIBRADOS_ALL_NSPACES, Ioctx, Object
from zeph.rados._operations import LIBRADOS_CREATE_EXCLUSIVE, ReadOp, ReadOpCtx, WriteOp, WriteOpCtx

LIBRADOS_CREATE_IDEMPOTENT = 0
ANONYMOUS_AUID, ADMIN_AUID = 2 ** 64 - 1, 0

__all__ = [
    "ADMIN_AUID", "ANONYMOUS_AUID", "Completion", "Error", "IOError", "InProgress", "InterruptedOrTimeoutError", "InvalidArgumentError",
    "Ioctx", "IoctxStateError", "IsConnected", "LIBRADOS_ALL_NSPACES", "LIBRADOS_CREATE_EXCLUSIVE", "LIBRADOS_CREATE_IDEMPOTENT",
    "LIBRADOS_OPERATION_BALANCE_READS", "LIBRADOS_OPERATION_IGNORE_CACHE", "LIBRADOS_OPERATION_IGNORE_OVERLAY",
    "LIBRADOS_OPERATION_LOCALIZE_READS", "LIBRADOS_OPERATION_NOFLAG", "LIBRADOS_OPERATION_ORDER_READS_WRITES",
    "LIBRADOS_OPERATION_SKIPRWLOCKS", "LIBRADOS_OP_FLAG_EXCL", "LIBRADOS_OP_FLAG_FADVISE_DONTNEED", "LIBRADOS_OP_FLAG_FADVISE_NOCACHE",
    "LIBRADOS_OP_FLAG_FADVISE_RANDOM", "LIBRADOS_OP_FLAG_FADVISE_SEQUENTIAL", "LIBRADOS_OP_FLAG_FADVISE_WILLNEED",
    "LIBRADOS_OP_FLAG_FAILOK", "LogicError", "NoData", "NoSpace", "OSError", "Object", "ObjectBusy", "ObjectExists", "ObjectNotFound",
    "ObjectStateError", "PermissionDeniedError", "PermissionError", "Rados", "RadosStateError", "ReadOp", "ReadOpCtx", "TimedOut",
    "Version", "WriteOp", "WriteOpCtx",
]
