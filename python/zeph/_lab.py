"""Finds the user's labs (zeph lab up) that are running on this machine, as internal/run/runninglab does."""
from __future__ import annotations

import contextlib
import json
import os
import subprocess

from zeph._files import read_text


def running() -> list[str]:
    """Returns the directories of the labs that have a running daemon."""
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


def state_home() -> str:
    """Returns the user's directory for files that outlive processes and sessions."""
    return os.environ.get("XDG_STATE_HOME") or os.path.join(os.path.expanduser("~"), ".local", "state")


def _registries() -> list[str]:
    """Returns the directories in which labs are registered: one per login session, and one that outlives it."""
    session = os.environ.get("XDG_RUNTIME_DIR") or (f"/run/user/{os.getuid()}" if hasattr(os, "getuid") else "")
    return [os.path.join(folder, "zeph", "labs") for folder in (session, state_home()) if folder]


def _has_daemon(folder: str) -> bool:
    try:
        lab = json.loads(read_text(os.path.join(folder, "lab.json")))
        at = os.stat(folder)
        home = lab.get("home") or {}
        if home.get("inode") and (home["device"], home["inode"]) != (at.st_dev, at.st_ino):
            return False    # a copied directory: the processes belong to the original lab
        return any(_is_running(d.get("pid") or 0, d["began"], folder) for d in lab.get("daemons") or [] if d.get("began"))
    except (OSError, ValueError, KeyError, AttributeError):
        return False


def _is_running(pid: int, began: str, folder: str) -> bool:
    if " " not in began:
        return _began(pid) == began
    # Outside Linux, began is a date from ps. It reads differently in another time zone or locale, and then the command
    # line identifies the daemon.
    ps = ["/bin/ps", "-ww", "-p", str(pid), "-o", "state=", "-o", "lstart=", "-o", "command="]
    line = os.fsdecode(subprocess.run(ps, stdin=subprocess.DEVNULL, capture_output=True, check=False).stdout).strip()
    return not line.startswith("Z") and (began in line or f" --cluster {folder}/zeph.yaml" in line)


def _began(pid: int) -> str:
    """Returns a token that tells a process from a later one with the same pid, or "" if it has exited."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as f:
            fields = f.read().rpartition(")")[2].split()
        with open("/proc/sys/kernel/random/boot_id", encoding="ascii") as f:
            boot = f.read()[:8]
    except OSError:
        return ""
    return "" if fields[0] in "ZX" else f"{boot}/{fields[19]}"
