"""Remembers monitors that are missing from a cluster file. Go clients share this cache: see internal/run/moncache."""
from __future__ import annotations

import contextlib
import hashlib
import json
import os
import tempfile
import uuid
from typing import Any

from zeph import _cluster, _lab, errors
from zeph._files import read_text
from zeph._yaml import parse


class MonitorCache:
    """The cached monmap for one cluster file. It is only a hint, so errors are ignored."""

    def __init__(self, file: _cluster.ClusterFile) -> None:
        self._file, self._file_path = file, os.path.abspath(file.path)
        self._listed = {entity.removeprefix("mon."): control for entity, control in file.monitors.items()}
        lines = sorted(f"{name} {control}\n".encode() for name, control in self._listed.items())
        name = f"{uuid.UUID(bytes=file.fsid)}.{hashlib.sha256(b''.join(lines)).hexdigest()[:16]}.json"
        self._path = os.path.join(_lab.state_home(), "zeph", "monitors", name)

    def seeds(self) -> list[tuple[str, str]]:
        """Returns the entity and control endpoint of each monitor to try: the cached ones, then the ones in the cluster
        file. The file is read again, because it may have been refreshed."""
        found = self._read()[1]
        with contextlib.suppress(errors.Error):
            now = _cluster.find(self._file_path)
            if now.fsid == self._file.fsid:
                found += now.monitors.items()
        return list(dict.fromkeys(found + list(self._file.monitors.items())))

    def save(self, monmap: Any) -> None:
        """Caches the reply to "mon ls" if the cluster file is missing a monitor, or if an older monmap is cached."""
        mons = [{"name": m["name"], **m["addrs"]} for m in monmap["mons"] if m["addrs"].get("control")]
        version, cached = monmap.get("version", 0), self._read()[0]
        unlisted = {m["name"] for m in mons if self._listed.get(m["name"]) != m["control"]}
        if version <= cached or not cached and not unlisted:
            return
        if unlisted & self._same_stores(monmap):
            return  # the file may describe a copy of the cluster, whose monmap still has the original's addresses
        entry = {"version": version, "file": [{"name": n, "control": c} for n, c in self._listed.items()], "mons": mons}
        with contextlib.suppress(OSError):
            os.makedirs(os.path.dirname(self._path), 0o700, exist_ok=True)
            fd, new = tempfile.mkstemp(dir=os.path.dirname(self._path), prefix=".new-")
            try:
                with open(fd, "w", encoding="utf-8") as f:
                    json.dump(entry, f)
                os.replace(new, self._path)
            except OSError:
                os.remove(new)

    def _same_stores(self, monmap: Any) -> set[str]:
        """Returns the names of the monitors that have the same store in the cluster file and in a monmap."""
        try:
            content: Any = parse(read_text(self._file_path))
            return {m["name"] for m in monmap["mons"] if (content["mons"].get(m["name"], {}).get("store") or "").lower() == m["store"]}
        except (OSError, ValueError, LookupError, TypeError, AttributeError):
            return set()

    def _read(self) -> tuple[int, list[tuple[str, str]]]:
        """Returns the version and the monitors of the cached monmap, or 0 and no monitors."""
        try:
            with open(self._path, "rb") as f:
                entry = json.load(f)
            return int(entry["version"]), [("mon." + m["name"], m["control"]) for m in entry["mons"] if m["control"].startswith("tcp://")]
        except (OSError, ValueError, LookupError, TypeError, AttributeError):
            return 0, []
