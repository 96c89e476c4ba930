"""Finds and reads the cluster file (zeph.yaml), which says where the monitors are.

    fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11
    mons:
      a: {control: "tcp://127.0.0.1:41001", bulk: "tcp://127.0.0.1:41002", hints: "tcp://127.0.0.1:41003"}
"""
from __future__ import annotations

import dataclasses
import os
import re
import shlex
import uuid
from typing import Optional

from zeph import _lab, errors
from zeph._files import read_text
from zeph._yaml import Map, parse

INSTALLED = "/etc/zeph/zeph.yaml"   # the cluster file of daemons run by systemd


@dataclasses.dataclass
class ClusterFile:
    """The content of a cluster file."""

    path: str
    fsid: bytes
    monitors: dict[str, str]    # control endpoints by entity, such as mon.a

    def advice(self) -> str:
        """Returns advice for when no monitor responds."""
        folder = os.path.dirname(os.path.abspath(self.path))
        if os.path.exists(os.path.join(folder, "lab.json")):
            return f"if the lab has stopped, start it again: zeph lab up --dir {shlex.quote(folder)}"
        return f"check that the cluster is running; the monitors' addresses are from {self.path}"


def find(path: Optional[str] = None) -> ClusterFile:
    """Returns the cluster file at path, or the one that the command line uses if path is None."""
    path = path or os.environ.get("ZEPH_CLUSTER") or _default()
    try:
        return _read(path)
    except IsADirectoryError as e:
        raise errors.Failed(f"cluster file {path}: it is a directory (name the file in it: {os.path.join(path, 'zeph.yaml')})") from e
    except OSError as e:
        raise errors.Failed(f"cluster file {path}: {e.strerror} (a lab's directory has one: zeph lab up)") from e
    except ValueError as e:
        raise errors.Failed(f"cluster file {path}: {e}") from e


def _default() -> str:
    """Returns the path of ./zeph.yaml, or of the running lab's file, or of the installed one."""
    if os.path.lexists("zeph.yaml"):  # a dangling link is an error, not a reason to use another cluster
        return "zeph.yaml"
    labs = _lab.running()
    if len(labs) > 1:
        raise errors.Failed(f"{len(labs)} labs are running: {', '.join(labs)} (select one: ZEPH_CLUSTER=DIR/zeph.yaml)")
    if labs:
        return os.path.join(labs[0], "zeph.yaml")
    if os.path.exists(INSTALLED):
        return INSTALLED
    raise errors.Failed("no cluster file: $ZEPH_CLUSTER is not set, there is no ./zeph.yaml, and no lab is running (to start a lab: zeph lab up)")


def _read(path: str) -> ClusterFile:
    content = parse(read_text(path))
    fsid, mons = content.get("fsid"), content.get("mons")
    try:
        cluster = uuid.UUID(fsid if isinstance(fsid, str) else "")
    except ValueError as e:
        raise ValueError("expected a line such as fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11") from e
    _check_keys("", content, ("fsid", "version", "mons"))
    if not isinstance(mons, dict) or not mons:
        raise ValueError("mons: expected a line for each monitor, such as a: {control: tcp://10.0.0.1:7100}")
    monitors = {}
    for name, line in mons.items():
        control = line.get("control") if isinstance(line, dict) else None
        if not isinstance(control, str) or not re.match(r"(tcp|ipc)://.", control):
            raise ValueError(f"mon.{name}: expected its address, such as control: tcp://10.0.0.1:7100")
        _check_keys(f"mon.{name}: ", line, ("control", "bulk", "hints", "store"))
        monitors[f"mon.{name}"] = control
    return ClusterFile(path, cluster.bytes, monitors)


def _check_keys(where: str, content: Map, known: tuple[str, ...]) -> None:
    """Rejects unknown keys, which may be typos or wrongly indented monitors."""
    for key in content:
        if key not in known:
            raise ValueError(f"{where}unknown key {key!r}: expected {', '.join(known)}")
