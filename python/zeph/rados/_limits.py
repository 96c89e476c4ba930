"""The limits of a write operation that do not depend on the state of the object.

OSDs enforce them, too, but programs such as Gnocchi ignore the result of an asynchronous write, and would lose the data.
"""
from __future__ import annotations

import errno

from zeph._connection import Step
from zeph._record import KIND, PLAIN
from zeph._wire import Op
from zeph.rados._errors import OSError
from zeph.rados._plan import Call

KEY_OVERHEAD = 16       # bytes that encode a step, in addition to its name and data
MOST_REMOVALS = 15_000  # omap keys that are removed one by one; OSDs accept 16,000 steps

# See pkg/store/limits.go.
_LONGEST_KEY = 1024
_LONGEST_VALUE = 64 << 10
_LONGEST_XATTR_NAME = 255
_MOST_XATTR_BYTES = (64 << 10) - len(KIND) - len(PLAIN)     # every object has the attribute KIND

# An OSD's limits for one request, less room for the steps that the library adds.
_MOST_KEYS = 63_000
_MOST_OMAP_BYTES = (16 << 20) + (48 << 10)
_MOST_STEPS = 1020

_UNCOUNTED = (Op.SET_OMAP, Op.REMOVE_OMAP, Op.REMOVE_OMAP_RANGE, Op.CREATE, Op.EXISTS)


def check_limits(name: str, calls: list[Call]) -> None:
    """Raises OSError with EFBIG if the calls on the named object exceed a limit."""
    def check(what: str, size: int, limit: int, advice: str) -> None:
        if size > limit:
            raise OSError(f"write {name}: {what} is {size}, the limit is {limit}; {advice}", errno.EFBIG)

    steps = [step for call in calls for step in call.steps]
    omap: dict[str, Step] = {}      # the last change to each key
    xattrs: dict[str, int] = {}     # bytes in the name and value of each attribute that is set
    for step in steps:
        if step.op == Op.SET_OMAP:
            check("the length of an omap key", len(step.name.encode()), _LONGEST_KEY, "use a shorter key")
            check(f"the length of the omap value for '{step.name}'", len(step.data), _LONGEST_VALUE,
                  "split it over several keys, or store it as object data")
        if step.op in (Op.SET_OMAP, Op.REMOVE_OMAP):
            omap[step.name] = step
        elif step.op == Op.SET_XATTR:
            check("the length of an attribute's name", len(step.name.encode()), _LONGEST_XATTR_NAME, "use a shorter name")
            xattrs[step.name] = len(step.name.encode()) + len(step.data)
        elif step.op == Op.REMOVE_XATTR:
            xattrs.pop(step.name, None)
        elif step.op == Op.REMOVE:
            omap, xattrs = {}, {}
    check("the total size of the attributes", sum(xattrs.values()), _MOST_XATTR_BYTES, "store them in the omap or as object data")

    split = "split the operation"
    sets = [step for step in omap.values() if step.op == Op.SET_OMAP]
    removals = min(len(omap) - len(sets), MOST_REMOVALS)    # more are sent as ranges
    check("the number of omap keys", len(sets) + removals, _MOST_KEYS, split)
    size = sum(len(step.name.encode()) + len(step.data) + KEY_OVERHEAD for step in sets)
    check("the total size of the omap entries", size, _MOST_OMAP_BYTES, split)
    check("the number of steps besides those for omap keys", sum(step.op not in _UNCOUNTED for step in steps), _MOST_STEPS, split)
