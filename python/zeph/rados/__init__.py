"""The API and behavior of Ceph's rados module, for programs that were written for it.

    import zeph.rados as rados

    with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster:
        with cluster.open_ioctx("demo") as ioctx:
            ioctx.write_full("hello", b"Hello, Zeph!")
            print(ioctx.read("hello"))

New programs should use zeph.connect(). Writes of any size are atomic, and each read sees a single version of the object.

Configuration
-------------

Ceph's config files are not needed. The module looks for a file in this order:

1. conffile, conf_read_file, or --conf in conf_parse_argv
2. --conf in $CEPH_ARGS, then $CEPH_CONF
3. NAME.conf in /etc/ceph or ~/.ceph, if you pass clustername=NAME. If conffile is "" or DEFAULT_CONF_FILES and
   $ZEPH_CLUSTER is unset, the module also looks there for ceph.conf.
4. the command line's default cluster

The file can be a Zeph cluster file or a ceph.conf. A missing file is an error, except for /etc/ceph/ceph.conf. With a
ceph.conf, the module connects to the default cluster, and checks that the file's fsid or mon_host matches it. Options
are read from [global], [client] and the client's own section. rados_id and name override --id and --name.

From highest to lowest precedence, options come from conf_set (or conf), conf_parse_argv, $CEPH_ARGS, $CEPH_KEYRING and
files. After connect, only timeouts can change. Options other than these are rejected:

    keyring                 paths to try in order; $cluster, $name and $id are expanded
    key, keyfile            as printed by "zeph auth get-key"; a keyring must still supply the cluster's public key
    rados_osd_op_timeout, rados_mon_op_timeout, client_mount_timeout
                            30 (default), 2m, or 0 for no limit
    fsid, mon_host          checked against the cluster file; the default port is 7100
    auth_client_required, auth_supported
                            a key is required if cephx is the only method listed
    log_*, debug_*, err_to_*, ms_tcp_*, objecter_inflight_*, rbd_*, rgw_*, admin_socket, crash_dir, run_dir
                            ignored, like the daemon options in ceph.conf, because they cannot affect results

Asynchronous calls
------------------

An aio_ call copies its arguments and the current namespace. Calls on the same object run in order, and once 1,024 are
in flight, further calls block. Callbacks run one at a time on a separate thread and may start further calls; their
exceptions go to threading.excepthook. aio_flush, close and shutdown wait for both operations and callbacks.

A call that exceeds a size limit raises an exception immediately and writes nothing. Failures that depend on the object
or the cluster, such as a full pool, are reported in the completion and logged as warnings.

Monitor commands
----------------

mon_command and mgr_command accept Zeph's native commands, Ceph's read-only commands, and those that modify flags, OSDs,
upmaps, pools, CRUSH, settings and keys. They reject commands that are sent to OSDs, such as scrubs, and commands that
transfer map files. For a command that exists in both systems, the JSON reply has the keys of both. A shared key has
Ceph's value if you pass format, and Zeph's otherwise.

Differences from Ceph
---------------------

- Self-managed snapshots, object classes, locator keys, application metadata, the service map and listing across
  namespaces are unsupported. docs/use/watch.md describes how watches differ.
- The monitors have no config-key store, so use a rados:// URI instead of sambacc's rados:mon-config-key: URIs.
- An omap key is 1 to 1,024 bytes of UTF-8, and a value is at most 64 KiB. One operation can set or remove up to 63,000
  keys (16 MB in total), but is limited to 15,000 removals. A range of consecutive keys counts as a single removal, as
  long as no other client is writing to the object.
- An xattr's name is at most 255 bytes, and an object's xattrs are at most 64 KiB in total, of which the library needs
  up to 500 bytes. One operation can have up to 1,020 steps, not counting omap changes.
- An omap read returns as many entries as you ask for, whereas Ceph stops at 1,024.
- Locks are stored as xattrs, and expire according to the clients' clocks.
- On objects over 4 MiB, write, append and trunc rewrite the whole object.
- LIBRADOS_OP_FLAG_EXCL can be set on any step of a write operation, not only new.
- A WriteOp can be executed more than once, whereas in Ceph the second execution does nothing. In both systems, adding a
  step to a WriteOp that has already run discards its earlier steps.
- WriteOp.zero takes its arguments in the documented order; Ceph's module swaps them.
- In get_stats, the read and write counters reset when a primary OSD restarts, and the object count includes chunks.
- A pool has only one application tag. To replace it, pass force to application_enable.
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
