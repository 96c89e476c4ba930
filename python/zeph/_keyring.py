"""Finds a client's key in keyring files, and verifies tickets.

    [client.app]
        key = mG0x…
        cluster = 4YtA…
"""
from __future__ import annotations

import base64
import binascii
import dataclasses
import glob
import hashlib
import os
import re
import secrets
from typing import Optional

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from zeph import errors
from zeph._files import read_text
from zeph._noise import public_bytes
from zeph._wire import Body, body_of, dumps

SIGNATURE = 64      # bytes at the end of a ticket
PURPOSE = b"zeph ticket"
NAME = re.compile(r"(?:(?:client|osd|mon)\.[!-~]+|mon\.)\Z")
# Keyring lines that are meant for monitors, people or Ceph.
_OF_OTHERS = ("caps mon", "caps osd", "caps mds", "caps mgr", "auid", "auth cluster required", "auth service required")


class Key:
    """An entity's secret, and the cluster's public keys, which authenticate the daemons."""

    def __init__(self, private: X25519PrivateKey, cluster: list[bytes]) -> None:
        self.private, self.public, self.cluster = private, public_bytes(private), cluster
        self.salt = secrets.token_bytes(8)      # unique to each connection

    def gid(self) -> int:
        """Returns the gid derived from the key and the salt."""
        return int.from_bytes(hashlib.sha256(self.public + self.salt).digest()[:8], "little") | 1

    def open_ticket(self, ticket: bytes) -> Body:
        """Returns the claims of a ticket, if the cluster has signed it."""
        claims, signature = ticket[:-SIGNATURE], ticket[-SIGNATURE:]
        for key in self.cluster:
            try:
                Ed25519PublicKey.from_public_bytes(key).verify(signature, PURPOSE + claims)
                return body_of(claims)
            except InvalidSignature:
                pass
        raise ValueError("its ticket was not signed by the monitors of this cluster")


@dataclasses.dataclass
class Entry:
    """The section of an entity in a keyring."""

    name: str
    key: str = ""           # as in the file
    cluster: str = ""
    ticket: bytes = b""     # the ticket from a login
    file: str = dataclasses.field(default="", compare=False)

    def parse_key(self) -> Key:
        """Returns the key. Most typos are detected, because both halves must match."""
        both = _decode(self.key, 64, f"[{self.name}]: key")
        private = X25519PrivateKey.from_private_bytes(both[:32])
        if public_bytes(private) != both[32:]:
            raise ValueError(f"[{self.name}]: key: its halves do not match, so it was changed or mistyped")
        return Key(private, [_decode(text, 32, f"[{self.name}]: cluster") for text in re.findall(r"[^\s,]+", self.cluster)])


def _decode(text: str, size: int, what: str) -> bytes:
    try:
        data = base64.b64decode(text, validate=True)
    except (binascii.Error, ValueError):
        data = b""
    if len(data) != size:
        raise ValueError(f"{what}: expected {(size + 2) // 3 * 4} characters of base64, not {len(text)}")
    return data


def parse(text: str) -> dict[str, Entry]:
    """Returns the sections of a keyring file, by name. Errors never quote a line, since it may hold a secret."""
    entries: dict[str, Entry] = {}
    entry = None
    seen: dict[tuple[str, str], str] = {}
    for number, line in enumerate(text.split("\n"), 1):
        line = line.strip()
        if not line or line[0] in "#;":
            continue
        name = line[1:-1].strip()
        if line[0] == "[" and line[-1] == "]" and NAME.match(name):
            if name in entries:
                raise ValueError(f"line {number}: a second section [{name}]")
            entry = entries[name] = Entry(name)
            continue
        field, equals, value = line.partition("=")
        if entry is None or not equals or line[0] == "[":
            raise ValueError(f"line {number}: expected a section such as [client.app], then lines such as key = …")
        field, value = " ".join(field.replace("_", " ").split()), value.strip().removeprefix('"').removesuffix('"')
        if field == "key":
            entry.key = value
        elif field == "cluster":
            entry.cluster = value
        elif field == "ticket":
            try:
                entry.ticket = base64.b64decode(value, validate=True)
            except ValueError as e:
                raise ValueError(f"line {number}: ticket: expected base64") from e
        elif field not in _OF_OTHERS:
            raise ValueError(f"line {number}: unknown line; expected key = …, cluster = …, caps mon = … or caps osd = …")
        if seen.setdefault((entry.name, field), value) != value:
            raise ValueError(f"line {number}: {field} is given twice, with different values; remove the outdated line")
    return entries


def read(path: str) -> dict[str, Entry]:
    """Returns the sections of the keyring file at a path. Raises OSError if it cannot be read."""
    try:
        return parse(read_text(path))
    except ValueError as e:
        raise errors.Failed(f"keyring {path}: {e}") from e


def _sign_own(name: str, cluster_key: bytes) -> Entry:
    """Returns a new key for an entity, with a ticket that the cluster key has signed."""
    signer, private = Ed25519PrivateKey.from_private_bytes(cluster_key[:32]), X25519PrivateKey.generate()
    public = public_bytes(private)
    secret = private.private_bytes(Encoding.Raw, PrivateFormat.Raw, NoEncryption())
    claims = dumps({1: name, 2: public, 3: "allow *"})
    ticket = claims + signer.sign(PURPOSE + claims)
    return Entry(name, base64.b64encode(secret + public).decode(), base64.b64encode(cluster_key[32:]).decode(), ticket)


class Keyrings:
    """The files that may hold a client's key."""

    def __init__(self, path: Optional[str], cluster: str, fsid: bytes) -> None:
        # A file or directory; if empty, look next to the cluster file and among logins.
        self.path = path or os.environ.get("ZEPH_KEYRING") or ""
        self._cluster, self._fsid = cluster, fsid
        self._own: Optional[Entry] = None       # see _with_cluster_key

    def only_client(self) -> str:
        """Returns the only entity of the selected file, if that is a client. Otherwise returns ""."""
        try:
            names = list(read(self.path)) if os.path.isfile(self.path) else []
        except OSError:
            return ""
        return names[0] if len(names) == 1 and names[0].startswith("client.") else ""

    def _files(self, name: str) -> list[str]:
        if self.path and not os.path.isdir(self.path):
            return [self.path]
        beside = f"{os.path.splitext(self._cluster)[0]}.{name}.keyring"
        if self.path:
            return [os.path.join(self.path, os.path.basename(beside)), os.path.join(self.path, f"{name}.keyring")]
        return [beside, *self._login(name)]

    def _login(self, name: str) -> list[str]:
        """Returns the file that a login writes, if the user has a directory for such files."""
        folder, f = os.environ.get("XDG_RUNTIME_DIR"), self._fsid.hex()
        return [os.path.join(folder, "zeph", f"{f[:8]}-{f[8:12]}-{f[12:16]}-{f[16:20]}-{f[20:]}.{name}.keyring")] if folder else []

    def _with_cluster_key(self, name: str) -> Optional[Entry]:
        """Returns an all-powerful key if a monitor's keyring is selected, which helps when client.admin's key is
        lost."""
        if self._own is None and os.path.isfile(self.path):
            try:
                monitors = read(self.path).get("mon.")
            except OSError:
                return None
            if monitors and monitors.key:
                try:
                    self._own = _sign_own(name, _decode(monitors.key, 64, "[mon.]: key"))
                except ValueError as e:
                    raise errors.Failed(f"keyring {self.path}: {e}") from e
        return self._own

    def find(self, name: str) -> tuple[Optional[Entry], str]:
        """Returns the section with an entity's key or, if there is none, the places that were searched."""
        if own := self._with_cluster_key(name):
            return own, ""
        tried, files = [], self._files(name)
        for path in files:
            try:
                entry = read(path).get(name)
            except OSError as e:
                tried.append(f"{path}: {e.strerror}")
                continue
            if entry and entry.key:
                entry.file = path
                return entry, ""
            if entry:
                tried.append(f"{path}: {name} has no key, so log in first: zeph login {name}")
                files += [login for login in self._login(name) if login not in files]
            else:
                tried.append(f"{path}: it has no section [{name}]")
        return None, f"there is no key for {name}: {'; '.join(tried)}{self._others()}"

    def with_key(self, name: str, key: str) -> Entry:
        """Returns an entry for a key that was given as text. The cluster's public keys still come from a keyring."""
        for entity in (name, "client.admin"):
            for path in self._files(entity):
                entry = read(path).get(entity) if os.access(path, os.R_OK) else None
                if entry and entry.cluster:
                    return Entry(name, key, entry.cluster, file=f"{path} with the given key")
        raise errors.Failed(f"a key alone cannot authenticate the monitors, and there is no readable keyring with a line cluster = … "
                            f"at {', '.join(self._files(name))} (select the keyring that this prints: zeph auth get {name})")

    def _others(self) -> str:
        """Returns an error suffix that names the clients whose keys are next to the cluster file."""
        begin = os.path.splitext(self._cluster)[0] + ".client."
        found = [] if self.path else sorted(glob.glob(glob.escape(begin) + "*.keyring"))
        names = [file[len(begin):-len(".keyring")] for file in found]
        return f"; next to the cluster file are keys for {', '.join(names)}: connect with name={names[0]!r}" if names else ""
