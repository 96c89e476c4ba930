"""The flags of librados. Both kinds use the same bits, so they have different types: EXCL is not BALANCE_READS."""
from __future__ import annotations

from zeph.rados._errors import invalid, unsupported


class OpFlag(int):
    """Flags of one step, for set_flags."""

    def __or__(self, other: int) -> OpFlag:
        return OpFlag(int(self) | other)

    __ror__ = __or__


class OperationFlag(int):
    """Flags of a whole operation, for operate_write_op and its relatives."""

    def __or__(self, other: int) -> int:
        return other | int(self) if isinstance(other, OpFlag) else OperationFlag(int(self) | other)


LIBRADOS_OP_FLAG_EXCL = OpFlag(1)       # fail if the object exists
LIBRADOS_OP_FLAG_FAILOK = OpFlag(2)     # skip the step if it fails
# Hints for caches, which never change a result.
LIBRADOS_OP_FLAG_FADVISE_RANDOM, LIBRADOS_OP_FLAG_FADVISE_SEQUENTIAL = OpFlag(4), OpFlag(8)
LIBRADOS_OP_FLAG_FADVISE_WILLNEED, LIBRADOS_OP_FLAG_FADVISE_DONTNEED, LIBRADOS_OP_FLAG_FADVISE_NOCACHE = OpFlag(16), OpFlag(32), OpFlag(64)

# These permit shortcuts, concern cache tiers, or ask for the order that Zeph always keeps.
LIBRADOS_OPERATION_NOFLAG = 0
LIBRADOS_OPERATION_BALANCE_READS, LIBRADOS_OPERATION_LOCALIZE_READS = OperationFlag(1), OperationFlag(2)
LIBRADOS_OPERATION_ORDER_READS_WRITES, LIBRADOS_OPERATION_IGNORE_CACHE = OperationFlag(4), OperationFlag(8)
LIBRADOS_OPERATION_SKIPRWLOCKS, LIBRADOS_OPERATION_IGNORE_OVERLAY = OperationFlag(16), OperationFlag(32)

# Comparisons for omap_cmp.
LIBRADOS_CMPXATTR_OP_EQ, LIBRADOS_CMPXATTR_OP_NE, LIBRADOS_CMPXATTR_OP_GT = 1, 2, 3
LIBRADOS_CMPXATTR_OP_GTE, LIBRADOS_CMPXATTR_OP_LT, LIBRADOS_CMPXATTR_OP_LTE = 4, 5, 6

_OP_FLAGS, _OPERATION_FLAGS = 127, 63   # all bits of the flags above


def check_op_flags(flags: int) -> None:
    """Rejects flags of a step that Zeph does not know."""
    if flags & ~_OP_FLAGS:
        raise unsupported(f"set_flags: Zeph does not support the flags {flags & ~_OP_FLAGS:#x}")


def check_operation_flags(flags: int) -> None:
    """Rejects flags of an operation that Zeph does not know, and conditions that would be mistaken for hints."""
    if isinstance(flags, OpFlag) and flags & (LIBRADOS_OP_FLAG_EXCL | LIBRADOS_OP_FLAG_FAILOK):
        raise invalid("LIBRADOS_OP_FLAG_EXCL and LIBRADOS_OP_FLAG_FAILOK apply to one step: pass them to set_flags")
    if flags & ~_OPERATION_FLAGS:
        raise unsupported(f"Zeph does not support the operation flags {flags & ~_OPERATION_FLAGS:#x}")
