"""Finds and reads the cluster file (zeph.yaml), which says where the monitors are.

    fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11
    mons:
      a: {control: "tcp://127.0.0.1:41001", bulk: "tcp://127.0.0.1:41002", hints: "tcp://127.0.0.1:41003"}

The Go client accepts the same files, and the tests of both run internal/run/realtime/testdata/cluster_files.txt.
"""
from __future__ import annotations

import contextlib
import dataclasses
import ipaddress
import logging
import os
import re
import shlex
import uuid
from typing import Any, Optional

from zeph import _keyring, _lab, errors
from zeph._files import read_text
from zeph._yaml import Map, line_of, parse

INSTALLED = "/etc/zeph/zeph.yaml"   # the cluster file of daemons run by systemd
_UUID = "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"
_ENDPOINT = r"(?a)tcp://([\w.-]+|\[[\w:.%-]+\]):[0-9]+|(ipc|inproc)://.+"
_PROXY = r"socks5h?://(?:[A-Za-z0-9_.-]{1,253}|\[([0-9A-Fa-f:.]+)\]):([1-9][0-9]{0,4})"    # as in internal/net/socks/client.go


@dataclasses.dataclass
class ClusterFile:
    """The content of a cluster file."""

    path: str
    fsid: bytes
    monitors: dict[str, str]    # control endpoints by entity, such as mon.a
    proxy: str = ""             # socks5://HOST:PORT, through which every daemon is dialled; empty to dial directly
    key: Optional[_keyring.Entry] = dataclasses.field(default=None, repr=False)     # the client key in the file itself

    def advice(self) -> str:
        """Returns advice for when no monitor responds."""
        if self.proxy:
            return (f"check that the proxy {self.proxy} and the cluster are running; their addresses are from {self.path}; "
                    "if the cluster was recreated, replace that file with the output of zeph relay config")
        folder = os.path.dirname(os.path.abspath(self.path))
        if os.path.exists(os.path.join(folder, "lab.json")):
            return f"if the lab has stopped, start it again: zeph lab up --dir {shlex.quote(folder)}"
        return f"check that the cluster is running; the monitors' addresses are from {self.path}; if all were replaced: zeph mon refresh --from HOST"

    def warn_if_exposed(self) -> None:
        """Logs a warning if every user can read the file. Call it if the file contains a key."""
        with contextlib.suppress(OSError):
            if os.name == "posix" and os.stat(self.path).st_mode & 0o004:
                logging.getLogger("zeph").warning("zeph: %s contains a secret key, and other users can read it; run: chmod 600 %s",
                                                  self.path, shlex.quote(self.path))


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
    except ImportError as e:
        raise errors.Failed(f"cluster file {path}: reading it requires PyYAML, which is not installed "
                            "(pip install PyYAML, or apt-get install python3-yaml)") from e


def _default() -> str:
    """Returns the path of ./zeph.yaml, or else of the running lab's file or the installed one, unless there are both."""
    is_leftover = _is_empty("zeph.yaml") and len(_lab.running()) == 1     # as left by a failed command's redirection
    if os.path.lexists("zeph.yaml") and not is_leftover:  # a dangling link is an error, not a reason to use another cluster
        return "zeph.yaml"
    labs = _lab.running()
    if os.path.exists(INSTALLED) and (others := [lab for lab in labs if not _is_installed(lab)]):
        raise errors.Failed(f"no cluster is selected, and this could mean the installed one ({INSTALLED}) or the running lab in "
                            f"{' or '.join(others)} (select one: export ZEPH_CLUSTER={shlex.quote(INSTALLED)}, "
                            f"or export ZEPH_CLUSTER={shlex.quote(os.path.join(others[0], 'zeph.yaml'))})")
    if is_leftover:
        logging.getLogger("zeph").warning("zeph: ./zeph.yaml is empty, so the running lab is used; remove the file")
    if len(labs) > 1:
        raise errors.Failed(f"{len(labs)} labs are running: {', '.join(labs)} (select one: ZEPH_CLUSTER=DIR/zeph.yaml)")
    if labs:
        return os.path.join(labs[0], "zeph.yaml")
    if os.path.exists(INSTALLED):
        return INSTALLED
    raise errors.Failed("no cluster file: $ZEPH_CLUSTER is not set, there is no ./zeph.yaml, and no lab is running (to start a lab: zeph lab up)")


def _is_installed(lab: str) -> bool:
    """Reports whether the installed cluster file is a link to the lab's, or a copy of it."""
    try:
        with open(INSTALLED, "rb") as theirs, open(os.path.join(lab, "zeph.yaml"), "rb") as ours:
            return theirs.read() == ours.read()
    except OSError:
        return False


def _is_empty(path: str) -> bool:
    return os.path.isfile(path) and os.path.getsize(path) == 0


def _read(path: str) -> ClusterFile:
    content = parse(read_text(path))
    if _is_empty(path):
        raise ValueError("it is empty, without an fsid (the command that was to write it may have failed: "
                         "repeat that command, or remove the file)")
    fsid = content.get("fsid") if isinstance(content, dict) else None
    if not _matches(_UUID, fsid):
        raise ValueError("expected a line such as fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11")
    _check_keys("", content, ("fsid", "version", "mons", "proxy", "keyring"))
    version, mons = content.get("version"), content.get("mons")
    if version not in (None, "") and not (_matches("[0-9]+", version) and int(version) < 1 << 64):
        raise ValueError(f"version {version!r}: expected a whole number")
    if not isinstance(mons, dict) or not mons:
        raise ValueError(line_of(mons) + "mons: expected a line for each monitor, such as a: {control: tcp://10.0.0.1:7100}")
    file = ClusterFile(path, uuid.UUID(fsid).bytes, {f"mon.{name}": _control(f"mon.{name}", mons[name]) for name in mons})
    if "proxy" in content:
        file.proxy = _proxy(content["proxy"], mons)
    if "keyring" in content:
        file.key = _key(content["keyring"])
        file.key.file = path
    return file


def _proxy(url: Any, mons: Map) -> str:
    """Checks the proxy's URL, and that it can reach the monitors. Errors do not quote the URL, which may contain a
    password."""
    found = re.fullmatch(_PROXY, url) if isinstance(url, str) else None
    try:
        valid = found and int(found[2]) < 1 << 16 and (not found[1] or ipaddress.IPv6Address(found[1]))
    except ValueError:
        valid = False
    if not valid:
        raise ValueError(line_of(url) + "proxy: expected socks5://HOST:PORT without a user or path, such as socks5://127.0.0.1:7180")
    for name, line in mons.items():
        for key, value in line.items():
            if key != "store" and value and not value.startswith("tcp://"):
                raise ValueError(f"mon.{name}: {key} {value!r}: a proxy can reach only tcp:// addresses")
    return str(url)


def _key(text: Any) -> _keyring.Entry:
    """Returns the only section of the keyring in a cluster file."""
    expected = ("keyring: expected the text of a keyring with one client's key, as zeph relay config --with-key prints it "
                "(to name a file, use $ZEPH_KEYRING)")
    try:
        entries = [e for e in _keyring.parse(text if isinstance(text, str) else "").values() if not e.of_ceph]
    except ValueError as e:
        raise ValueError(f"{expected}: its {e}") from e
    if len(entries) != 1 or not (entries[0].name.startswith("client.") and entries[0].key and entries[0].cluster_keys()) or entries[0].ticket:
        raise ValueError(expected)
    return entries[0]


def _control(name: str, line: Any) -> str:
    """Checks a monitor's entry, and returns its control address."""
    if not _matches(r"mon\.[!-~]{1,28}", name):
        raise ValueError(f"{name}: expected a name of at most 28 printable ASCII characters without spaces")
    if not isinstance(line, dict) or not line.get("control"):
        raise ValueError(f"{name}: expected its address, such as control: tcp://10.0.0.1:7100")
    _check_keys(f"{name}: ", line, ("control", "bulk", "hints", "store"))
    for key, value in line.items():
        pattern, expected = (_UUID, "a UUID") if key == "store" else (_ENDPOINT, "an address such as tcp://10.0.0.1:7100")
        if value not in (None, "") and not _matches(pattern, value):
            raise ValueError(f"{name}: {key} {value!r}: expected {expected}")
    return str(line["control"])


def _matches(pattern: str, value: Any) -> bool:
    return isinstance(value, str) and re.fullmatch(pattern, value) is not None


def _check_keys(where: str, content: Map, known: tuple[str, ...]) -> None:
    """Rejects unknown keys, which may be typos or wrongly indented monitors."""
    for key in content:
        if key not in known:
            raise ValueError(f"{where}unknown key {key!r}: expected {', '.join(known)}")
