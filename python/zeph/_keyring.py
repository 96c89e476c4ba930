"""Finds a client's key in keyring files, and verifies tickets.

    [client.app]
        key = mG0x…
        cluster = 4YtA…

The Go client accepts the same files, and the tests of both run internal/net/auth/testdata/keyrings.txt.
"""
from __future__ import annotations

import base64
import dataclasses
import glob
import hashlib
import os
import re
import shlex
import secrets
import sys
from typing import Iterator, Optional

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from zeph import errors
from zeph._files import plain_spaces, read_text
from zeph._noise import public_bytes
from zeph._wire import Body, body_of, dumps

SIGNATURE = 64      # bytes at the end of a ticket
PURPOSE = b"zeph ticket"
_SECTION = re.compile(r"global\Z|(?:auth|client|mds|mgr|mon|osd)\.")     # the names that Ceph accepts
_ENTITY = re.compile(r"(?=.{1,32}\Z)(?:(?:client|osd|mon)\.[!-~]+|mon\.)\Z")  # the names that Zeph can use
_SETTINGS = ("auth cluster required", "auth service required")
_BLANKS = " \t\v\f"
_CONTINUED = re.compile(r"(?:[^\\#;]|\\.)*\\")
_HEADING = re.compile(r"\[(.*?)\][ \t]*(?:[#;].*)?")
# The forms of a value with its comment. The first match wins.
_VALUE = re.compile(r""" "((?:[^\\"]|\\.)*)" [ \t]* (?:[#;].*)?
                       | '((?:[^\\']|\\.)*)' [ \t]* (?:[#;].*)?
                       | "(.*)"
                       | ((?:[^\\#;]|\\.)*) (?:[#;].*)? """, re.VERBOSE)
_BASE64 = re.compile(r"(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")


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
    of_ceph: bool = False   # the section has a Ceph key, so none of its lines is used
    file: str = dataclasses.field(default="", compare=False)

    def parse_key(self) -> Key:
        """Returns the key. Most typos are detected, because both halves must match."""
        both = _decode(self.key, 64, f"[{self.name}]: key")
        private = X25519PrivateKey.from_private_bytes(both[:32])
        if public_bytes(private) != both[32:]:
            raise ValueError(f"[{self.name}]: key: its halves do not match, so it was changed or mistyped")
        return Key(private, self.cluster_keys())

    def cluster_keys(self) -> list[bytes]:
        """Returns the public keys of the cluster."""
        return [_decode(text, 32, f"[{self.name}]: cluster") for text in re.findall(f"[^{_BLANKS},]+", self.cluster)]

    def check(self) -> None:
        """Raises an error that says what is wrong if the section has a key that cannot be used to authenticate."""
        advice = f"(zeph auth get {shlex.quote(self.name)} prints a complete keyring)"
        if self.of_ceph:
            raise errors.Failed(f"keyring {self.file}: [{self.name}] has the key of a Ceph cluster, which Zeph cannot use {advice}")
        if self.key and not self.cluster_keys():
            raise errors.Failed(f'keyring {self.file}: [{self.name}] has no line "cluster = …" '
                                f"with the public key that authenticates the monitors {advice}")


def _base64(text: str) -> Optional[bytes]:
    return base64.b64decode(text) if _BASE64.fullmatch(text) else None


def _decode(text: str, size: int, what: str) -> bytes:
    data = _base64(text) or b""
    if len(data) != size or base64.b64encode(data).decode() != text:
        raise ValueError(f"{what}: expected {(size + 2) // 3 * 4} characters of base64, not {len(text)}")
    return data


def _is_ceph_key(text: str) -> bool:
    """Reports whether a key is in Ceph's format: a type, a creation time, a length and the secret."""
    data = _base64(text) or b""
    kind, length = int.from_bytes(data[:2], "little"), int.from_bytes(data[10:12], "little")
    return kind < 3 and length == len(data) - 12 and len(data) != 64    # Zeph's keys have 64 bytes


def _lines(text: str) -> Iterator[tuple[int, str]]:
    """Yields each line that is not blank or a comment, joined with its continuation lines, and its number."""
    physical = text.removesuffix("\n").split("\n")
    parts: list[str] = []
    for number, part in enumerate(physical, 1):
        if number < len(physical) and _CONTINUED.fullmatch(part):
            parts.append(part[:-1])
            continue
        line = "".join([*parts, part]).strip(_BLANKS)
        if line and line[0] not in "#;":
            yield number - len(parts), line
        parts = []


def _sections(text: str) -> dict[str, dict[str, tuple[int, str]]]:
    """Returns the line number and value of each assignment. As in Ceph, the last assignment to a name wins."""
    sections: dict[str, dict[str, tuple[int, str]]] = {}
    section = None
    for number, line in _lines(text):
        heading = _HEADING.fullmatch(line)
        if heading and _SECTION.match(name := heading[1].strip(_BLANKS)):
            section = sections.setdefault(name, {})
            continue
        field, equals, rest = line.partition("=")
        form = _VALUE.fullmatch(rest.lstrip(_BLANKS))
        if section is None or not equals or not form or line[0] == "[":
            raise ValueError(f"line {number}: expected a section such as [client.app], then lines such as key = …")
        value = plain_spaces(re.sub(r"\\(.)", r"\1", "".join(form.groups("")))).strip(_BLANKS)
        section[" ".join(re.findall(f"[^{_BLANKS}_]+", field))] = number, value
    return sections


def _set(entry: Entry, field: str, value: str) -> None:
    if field == "key" and entry.name == "mon.":
        entry.key, both = value, _decode(value, 64, "[mon.]: key")
        if Ed25519PrivateKey.from_private_bytes(both[:32]).public_key().public_bytes(Encoding.Raw, PublicFormat.Raw) != both[32:]:
            raise ValueError("[mon.]: key: its halves do not match, so it was changed or mistyped")
    elif field == "key":
        entry.key = value
        entry.parse_key()
    elif field == "cluster":
        entry.cluster = value
        entry.cluster_keys()
    elif field == "ticket":
        if (ticket := _base64(value)) is None:
            raise ValueError("ticket: expected base64")
        entry.ticket = ticket
    elif field in _SETTINGS:
        if entry.name != "mon.":
            raise ValueError("only the section [mon.] has settings")
        if value not in ("none", "cephx"):
            raise ValueError(f"{field.replace(' ', '_')}: expected none or cephx")
    elif not field.startswith("caps ") and field not in ("auid", "pending key"):
        raise ValueError("unknown line; expected key = …, cluster = …, caps mon = … or caps osd = …")


def parse(text: str) -> dict[str, Entry]:
    """Returns the sections of a keyring file by name, except those for entities that only Ceph has, such as mgr.x.

    Errors never quote a line, since it may hold a secret.
    """
    entries = {}
    for name, lines in _sections(text).items():
        if not _ENTITY.match(name):
            continue
        entry = entries[name] = Entry(name, of_ceph="key" in lines and _is_ceph_key(lines["key"][1]))
        for field, (number, value) in () if entry.of_ceph else lines.items():
            try:
                _set(entry, field, value)
            except ValueError as e:
                raise ValueError(f"line {number}: {e}") from e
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

    def __init__(self, path: Optional[str], cluster: str, fsid: bytes, inline: Optional[Entry] = None) -> None:
        # A file or directory; if empty, look next to the cluster file and among logins.
        self.path = path or os.environ.get("ZEPH_KEYRING") or ""
        self._cluster, self._fsid = cluster, fsid
        self._inline = None if self.path else inline    # the key in the cluster file itself
        self._own: Optional[Entry] = None       # see _with_cluster_key

    def only_client(self) -> str:
        """Returns the only entity of the selected file, or of the cluster file, if that is a client. Otherwise returns ""."""
        if self._inline:
            return self._inline.name
        try:
            names = [name for name, entry in read(self.path).items() if not entry.of_ceph] if os.path.isfile(self.path) else []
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
        if not folder and sys.platform == "darwin":
            folder = os.path.expanduser("~/Library/Caches")
        elif not folder and sys.platform == "win32":
            folder = os.environ.get("LOCALAPPDATA")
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
                self._own = _sign_own(name, base64.b64decode(monitors.key))
        return self._own

    def find(self, name: str) -> tuple[Optional[Entry], str]:
        """Returns the section with an entity's key or, if there is none, the places that were searched."""
        if own := self._with_cluster_key(name):
            return own, ""
        if self._inline and self._inline.name == name:
            return self._inline, ""
        tried, files = [], self._files(name)
        for path in files:
            try:
                entry = read(path).get(name)
            except OSError as e:
                tried.append(f"{path}: {e.strerror}")
                continue
            if entry:
                entry.file = path
                entry.check()
                if entry.key:
                    return entry, ""
                tried.append(f"{path}: {name} has no key, so log in first: zeph login {shlex.quote(name)}" if entry.cluster
                             else f'{path}: [{name}] has no line "key = …"')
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
        if self._inline:
            return Entry(name, key, self._inline.cluster, file=f"{self._cluster} with the given key")
        raise errors.Failed(f"a key alone cannot authenticate the monitors, and there is no readable keyring with a line cluster = … "
                            f"at {', '.join(self._files(name))} (select the keyring that this prints: zeph auth get {shlex.quote(name)})")

    def _others(self) -> str:
        """Returns an error suffix that names the clients whose keys are next to the cluster file."""
        begin = os.path.splitext(self._cluster)[0] + ".client."
        found = [] if self.path else sorted(glob.glob(glob.escape(begin) + "*.keyring"))
        names = [file[len(begin):-len(".keyring")] for file in found]
        return f"; next to the cluster file are keys for {', '.join(names)}: connect with name={names[0]!r}" if names else ""
