"""Finds the user's labs (zeph lab up) that run on this machine, as pkg/lab/running does."""
from __future__ import annotations

import contextlib
import json
import os


def running() -> list[str]:
    """Returns the folders of the labs that have a running daemon."""
    folders = set()
    for registry in _registries():
        try:
            names = os.listdir(registry)
        except OSError:
            continue    # no lab was ever registered there
        for name in names:
            # A lab may unregister meanwhile, which must not hide the others.
            with contextlib.suppress(OSError), open(os.path.join(registry, name), "rb") as f:
                folders.add(os.fsdecode(f.read().strip()))
    return sorted(folder for folder in folders if _has_daemon(folder))


def _registries() -> list[str]:
    """Returns the folders in which labs are registered: one for each login session, and one that outlives it."""
    session = os.environ.get("XDG_RUNTIME_DIR") or (f"/run/user/{os.getuid()}" if hasattr(os, "getuid") else "")
    state = os.environ.get("XDG_STATE_HOME") or os.path.join(os.path.expanduser("~"), ".local", "state")
    return [os.path.join(folder, "zeph", "labs") for folder in (session, state) if folder]


def _has_daemon(folder: str) -> bool:
    try:
        with open(os.path.join(folder, "lab.json"), encoding="utf-8") as f:
            lab = json.load(f)
        at = os.stat(folder)
        home = lab.get("home") or {}
        if home.get("inode") and (home["device"], home["inode"]) != (at.st_dev, at.st_ino):
            return False    # a copy of the folder: the processes belong to the original lab
        return any(_began(d.get("pid") or 0) == d["began"] for d in lab.get("daemons") or [] if d.get("began"))
    except (OSError, ValueError, KeyError, AttributeError):
        return False


def _began(pid: int) -> str:
    """Returns what distinguishes a process from another one that got the same pid; empty: it has ended."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as f:
            fields = f.read().rpartition(")")[2].split()
        with open("/proc/sys/kernel/random/boot_id", encoding="ascii") as f:
            boot = f.read()[:8]
    except OSError:
        return ""
    return "" if fields[0] in "ZX" else f"{boot}/{fields[19]}"
