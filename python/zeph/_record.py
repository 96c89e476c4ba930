"""An object's record: what its attributes say about the object. docs/reference/striping.md describes the format."""
from __future__ import annotations

import json
import re
from dataclasses import dataclass, field, replace
from datetime import datetime

from zeph import _steps as steps
from zeph._checksum import checksum
from zeph._connection import Connection, Reply, Step
from zeph._tasks import Task, run
from zeph._wire import Op, Version, loads
from zeph.errors import Denied, Failed, NoPool, NotFound

PIECE = 4 << 20                  # bytes in each chunk ("piece") of a large object
PIECES = ".zeph.pieces"          # namespace for chunks; a non-default namespace is appended after a slash
OWN = "zeph."                    # prefix of the library's own attributes
KIND, SUM, MANIFEST, NOTE = "zeph.kind", "zeph.xxh64", "zeph.manifest", "zeph.put."
PLAIN, STRIPED, VOID = b"plain", b"striped", b"void"


@dataclass(frozen=True)
class Manifest:
    """Names the chunks of a large object."""

    generation: str  # part of the chunks' names: 32 hexadecimal digits
    size: int        # object size in bytes
    piece_size: int
    sum: str         # checksum of the object
    raw: bytes = b""  # the attribute from which the manifest was parsed

    def pieces(self) -> int:
        """Returns the number of chunks."""
        return -(-self.size // self.piece_size)

    def length(self, i: int) -> int:
        """Returns the size of a chunk in bytes."""
        return min(self.piece_size, self.size - i * self.piece_size)

    def encode(self) -> bytes:
        """Returns the value of the attribute."""
        fields = {"generation": self.generation, "size": self.size, "piece_size": self.piece_size, "xxh64": self.sum}
        return json.dumps(fields, separators=(",", ":")).encode()


def parse_manifest(raw: bytes) -> Manifest:
    """Parses the attribute."""
    try:
        m = json.loads(raw)
        manifest = Manifest(m["generation"], int(m["size"]), int(m["piece_size"]), m["xxh64"], raw)
        if re.fullmatch("[0-9a-f]{32}", manifest.generation) and manifest.piece_size > 0 and 0 <= manifest.size <= 1 << 62:
            return manifest
    except (ValueError, KeyError, TypeError):
        pass
    raise Failed(f"invalid manifest {raw!r}")


@dataclass
class Record:
    """What the record says about an object: everything except its data."""

    stored: bool = False         # the record exists; it may be void
    kind: bytes = VOID
    has_kind: bool = False       # other clients may omit the attribute
    version: Version = field(default_factory=Version)
    size: int = 0                # object size in bytes
    modified: datetime | None = None
    manifest: Manifest | None = None  # None if the object is not striped
    sum: str = ""                # checksum; empty if unknown
    notes: dict[str, bytes] = field(default_factory=dict)  # puts in progress
    xattrs: dict[str, bytes] = field(default_factory=dict)  # the attributes that users have set
    corrupt: bool = False        # see Info.corrupt

    @property
    def exists(self) -> bool:
        """Reports whether the object exists for users."""
        return self.stored and self.kind != VOID

    def has_generation(self, generation: str) -> bool:
        """Reports whether the object consists of the chunks of a generation."""
        return self.manifest is not None and self.manifest.generation == generation

    def unchanged(self) -> Step:
        """Returns the condition that nothing in the record has changed."""
        return steps.is_version(self.version) if self.stored else Step(Op.ABSENT)

    def same_layout(self, may_count: bool) -> list[Step]:
        """Returns the condition that the object has the same kind and manifest.

        Other clients can then change a plain object's data, and any object's attributes, omap and notes, without
        causing a conflict.
        """
        if not self.stored:
            return [Step(Op.ABSENT)]
        if self.manifest:
            return [steps.is_xattr(KIND, STRIPED), steps.is_xattr(MANIFEST, self.manifest.raw)]
        if self.has_kind:
            return [steps.is_xattr(KIND, self.kind)]
        return [steps.count_xattrs(KIND, 0) if may_count else self.unchanged()]


def parse_pairs(encoded: bytes) -> tuple[dict[str, bytes], bool]:
    """Parses the result of a listing step. Returns name-value pairs, and whether more follow."""
    body = loads(bytes(encoded))
    return {pair[1]: pair.get(2, b"") for pair in body.get(1, [])}, body.get(2, False)


class Records:
    """The objects that OSDs store, in one namespace of a pool."""

    def __init__(self, connection: Connection, pool: int, namespace: str, timeout: float, snap: int = 0) -> None:
        self.connection, self.pool, self.namespace, self.timeout = connection, pool, namespace, timeout
        self.snap = snap    # id of the snapshot that reads use; 0 for the current objects

    def pieces(self) -> Records:
        """Returns the namespace of the chunks."""
        namespace = f"{PIECES}/{self.namespace}" if self.namespace else PIECES
        return Records(self.connection, self.pool, namespace, self.timeout, self.snap)

    def read(self, name: str, *todo: Step) -> Reply:
        """Sends steps that read an object."""
        return self.connection.read(self.pool, self.namespace, name, todo, snap=self.snap)

    def write(self, name: str, *todo: Step) -> Version:
        """Sends steps that change an object. Returns its new version."""
        return run(self.write_task(name, *todo))

    def write_task(self, name: str, *todo: Step) -> Task[Version]:
        """Like write, as a task."""
        if self.snap:
            raise Denied("a snapshot is read-only")
        return (yield from self.connection.write_task(self.pool, self.namespace, name, todo)).version

    def look(self, name: str, *more: Step) -> tuple[Record, list[bytes]]:
        """Reads an object's record and executes further steps in the same request. Also returns their results."""
        return run(self._look(name, *more))

    def _look(self, name: str, *more: Step) -> Task[tuple[Record, list[bytes]]]:
        try:
            reply = yield from self.connection.read_task(self.pool, self.namespace, name, (Step(Op.LIST_XATTRS), *more), snap=self.snap)
        except NoPool:
            raise
        except NotFound:
            return Record(), []
        attributes, incomplete = parse_pairs(reply.parts[0])
        if incomplete:
            raise Failed("the object has more attributes than fit in a reply")
        if reply.unverified and checksum(reply.parts[-1]).encode() != attributes.get(SUM):
            return (yield from self._look(name, *more[:-1], replace(more[-1], verifies=False)))     # the OSD can then repair it
        record = Record(stored=True, kind=PLAIN, version=reply.version, size=reply.size, modified=reply.modified)
        record.corrupt = reply.corrupt
        for key, value in attributes.items():
            if key == KIND:
                record.kind, record.has_kind = value, True
            elif key == SUM:
                record.sum = value.decode()
            elif key.startswith(NOTE):
                record.notes[key] = value
            elif not key.startswith(OWN):
                record.xattrs[key] = value
        if record.kind == STRIPED:
            record.manifest = parse_manifest(attributes.get(MANIFEST, b""))
            record.size, record.sum = record.manifest.size, record.manifest.sum
        elif record.kind not in (PLAIN, VOID):
            raise Failed(f"the object has the unknown kind {record.kind!r}: a newer version may have stored it")
        return record, reply.parts[1:]

    def find(self, name: str, *more: Step) -> tuple[Record, list[bytes]]:
        """Reads the record of an object that must exist."""
        return run(self.find_task(name, *more))

    def find_task(self, name: str, *more: Step) -> Task[tuple[Record, list[bytes]]]:
        """Like find, as a task."""
        record, parts = yield from self._look(name, *more)
        if not record.exists:
            raise NotFound("the object does not exist")
        return record, parts


def piece_name(generation: str, i: int, name: str) -> str:
    """Returns the name of a chunk."""
    return f"{generation}.{i:08x}.{name}"
