"""Runs a command under the system call filter of a systemd unit, without systemd as the service manager.

    confine.py UNIT MODE COMMAND...

In the mode "shipped", the filter is what systemd would install on this machine. In the mode "strict", every forbidden
call kills the process, and calls that are too new for this libseccomp are allowed if the unit lists them.
"""
from __future__ import annotations

import ctypes
import errno
import os
import subprocess
import sys

ALLOW, KILL, FAIL = 0x7FFF0000, 0x80000000, 0x00050000  # actions in seccomp.h
RECENT = {"cachestat": 451}  # calls added since Linux 5.1 have the same number on every architecture


def expand(names: list[str]) -> set[str]:
    """Replaces groups such as @system-service with their system calls."""
    calls = {name for name in names if name[0] != "@"}
    if groups := sorted(set(names) - calls):
        listing = subprocess.check_output(["systemd-analyze", "syscall-filter", *groups], text=True)
        calls |= expand([line.strip() for line in listing.splitlines() if line.startswith(" ") and "#" not in line])
    return calls


def main(unit: str, mode: str, *command: str) -> None:
    with open(unit, encoding="utf-8") as lines:
        settings = [line.strip().partition("=") for line in lines]
    allowed = expand(["@default"] + [name for key, _, value in settings if key == "SystemCallFilter" for name in value.split()])
    otherwise = KILL
    for key, _, value in settings:
        if key == "SystemCallErrorNumber" and mode == "shipped":
            otherwise = FAIL | getattr(errno, value)
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(otherwise)))
    for name in allowed:
        number = seccomp.seccomp_syscall_resolve_name(name.encode())
        if number < 0 and mode == "strict":
            number = RECENT.get(name, -1)
        if number >= 0 and seccomp.seccomp_rule_add(rules, ctypes.c_uint32(ALLOW), number, 0) != 0:
            sys.exit(f"cannot allow {name}")
    if seccomp.seccomp_load(rules) != 0:
        sys.exit("cannot load the filter")
    os.execv(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
