"""Stores objects: small ones whole, large ones as chunks with a manifest. See docs/reference/striping.md."""
from __future__ import annotations

import logging
import secrets
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from itertools import chain, islice
from typing import BinaryIO, Callable, Iterator, Union, cast

from xxhash import xxh64

from zeph import _steps as steps
from zeph._checksum import checksum
from zeph._connection import Step
from zeph._record import KIND, MANIFEST, NOTE, PIECE, PLAIN, STRIPED, SUM, VOID, Manifest, Record, Records, piece_name
from zeph._retry import Retries, is_conflict, needs_record
from zeph._tasks import Task
from zeph._wire import Bytes, Op, Version
from zeph._workers import Team
from zeph.errors import (Damaged, Error, Exists, Failed, Mismatch, NoAccess, NoPool, NoSnapshot, NotFound, TryAgain,
                         Unknown, without_effect)

PARALLEL = 4        # number of chunks sent or read concurrently
_BLIND = 64 << 10   # largest object that a put with if_exists or if_absent sends without reading the record first

# Makes an object's kind plain. If the object is striped, the step fails instead, so that the caller can look up the
# chunks to remove. It never fails for a client that may not read.
_UNLESS_STRIPED = Step(Op.IS_XATTR, name=KIND, data=PLAIN, or_set=True)
_SWEPT = "the put took so long that garbage collection removed it"

Data = Union[Bytes, BinaryIO]


@dataclass(frozen=True)
class Conditions:
    """The preconditions for replacing an object."""

    if_absent: bool = False
    if_exists: bool = False
    if_version: Version | None = None
    xattrs: dict[str, bytes] = field(default_factory=dict)  # attributes to set in the same step
    more: tuple[Step, ...] = ()                             # further steps that change attributes or the omap
    sum_xattrs: Callable[[str], dict[str, bytes]] | None = None     # returns more attributes, given the data's checksum

    @property
    def unconditional(self) -> bool:
        """Reports whether the put replaces any object."""
        return not self.if_absent and not self.if_exists and self.if_version is None

    @contextmanager
    def explained(self) -> Iterator[None]:
        """Tells a client that may not read why its unconditional put had to."""
        try:
            yield
        except NoAccess as error:
            if self.unconditional and " may not read " in str(error):
                error.args = (f"{error}; a put needs read permission if the object is corrupt",)
            raise

    def look(self, records: Records, name: str) -> Record:
        """Reads the object's record. Conditions cannot be checked against a corrupt one, so only an unconditional put
        replaces it."""
        try:
            return records.look(name)[0]
        except Damaged:
            if not self.unconditional:
                raise
        if remove_corrupt(records, name):
            logging.getLogger("zeph").warning("zeph: the record of %r was corrupt, so its attributes and omap are lost", name)
        return records.look(name)[0]

    def check(self, record: Record) -> None:
        """Raises an error if an object does not meet the conditions."""
        if self.if_absent and record.exists:
            raise Exists("the object exists")
        if (self.if_exists or self.if_version is not None) and not record.exists:
            raise NotFound("the object does not exist")
        if self.if_version is not None and self.if_version != record.version:
            raise Mismatch(f"the object's version is {record.version}, not {self.if_version}")

    def guard(self, record: Record, retries: Retries) -> list[Step]:
        """Returns steps that fail if the object has changed since the conditions were checked."""
        if self.if_version is not None:
            return [record.unchanged()]
        return record.same_layout(retries.may_count)

    def extra_steps(self, total: str) -> list[Step]:
        """Returns the steps to execute along with the replacement of the data, whose checksum is total."""
        xattrs = {**self.xattrs, **self.sum_xattrs(total)} if self.sum_xattrs else self.xattrs
        return [*(steps.set_xattr(name, value) for name, value in xattrs.items()), *self.more]

    def overtaken(self, before: Record | None, now: Record) -> bool:
        """Reports whether another large put has switched the manifest since the object was last read.

        If so, this put can stop: it counts as having completed just before the other one, which replaced its data. This
        does not apply to puts with conditions or attributes, because their order matters.
        """
        if self != Conditions() or before is None or now.manifest is None:
            return False
        return before.manifest is None or before.manifest.generation != now.manifest.generation


@dataclass(frozen=True)
class Stored:
    """The result of a put."""

    size: int
    version: Version
    sum: str
    striped: bool


def chunks(data: Data) -> Iterator[memoryview]:
    """Splits data into chunks. All but the last are full. There is always at least one, which may be empty."""
    if not isinstance(data, (bytes, bytearray, memoryview)) and hasattr(data, "read"):
        yield from _read_chunks(data)
        return
    view = steps.view(cast(Bytes, data), "bytes or a file opened in binary mode")
    for offset in range(0, max(1, len(view)), PIECE):
        yield view[offset:offset + PIECE]


def _read_chunks(file: BinaryIO) -> Iterator[memoryview]:
    first = True
    while True:
        chunk = bytearray()
        while len(chunk) < PIECE:
            part = file.read(PIECE - len(chunk))
            if isinstance(part, str):
                raise TypeError('the file must be opened in binary mode: open(path, "rb")')
            if part is None:
                raise BlockingIOError("the file has no data now: it must not be in non-blocking mode")
            if not part:
                break
            chunk += part
        if chunk or first:
            yield memoryview(chunk)
        if len(chunk) < PIECE:
            return
        first = False


def put(records: Records, name: str, data: Data, conditions: Conditions) -> Task[Stored]:
    """Stores data as an object."""
    parts = chunks(data)
    begin = list(islice(parts, 2))
    if len(begin) == 1:
        return (yield from put_plain(records, name, begin[0], conditions))
    yield None
    return StripedPut(records, name, conditions).run(chain(begin, parts))


def put_plain(records: Records, name: str, data: memoryview, conditions: Conditions) -> Task[Stored]:
    """Stores an object without striping.

    The object's record is read only if the writes that need no read are rejected, so an unconditional put takes one round
    trip unless it replaces a striped object.
    """
    with conditions.explained():
        return (yield from _put_plain(records, name, data, conditions))


def _put_plain(records: Records, name: str, data: memoryview, conditions: Conditions) -> Task[Stored]:
    total = checksum(data)
    content = [steps.with_data(Op.WRITE_FULL, data), steps.set_xattr(SUM, total.encode()), *conditions.extra_steps(total)]
    mark = steps.set_xattr(KIND, PLAIN)
    over_plain, create = [steps.is_xattr(KIND, PLAIN), *content], [Step(Op.ABSENT), *content, mark]

    def done(version: Version) -> Stored:
        return Stored(len(data), version, total, striped=False)

    blind = []
    if conditions.unconditional:
        blind = [*content, _UNLESS_STRIPED]
    elif len(data) <= _BLIND and conditions.if_version is None and conditions.if_absent != conditions.if_exists:
        blind = create if conditions.if_absent else over_plain
    if blind:
        try:
            return done((yield from records.write_task(name, *blind)))
        except Error as error:
            if not needs_record(error):
                raise
    yield None
    before, retries = None, Retries(records.timeout)
    while True:
        record = conditions.look(records, name)
        if conditions.overtaken(before, record):
            return done(Version())  # nothing was written, and every real version belongs to other content
        before = record
        conditions.check(record)
        if record.exists and record.has_kind and record.manifest is None and conditions.if_version is None:
            todo = over_plain
        else:
            todo = [*conditions.guard(record, retries), *content, mark]
            if record.manifest:
                todo.append(Step(Op.REMOVE_XATTR, name=MANIFEST))
        try:
            version = records.write(name, *todo)
        except Error as error:
            retries.after(error)
            continue
        if record.manifest:
            remove_pieces(records, name, record.manifest)
        return done(version)


class StripedPut:
    """A large put in progress.

    It adds a note to the object's record, stores the chunks, and then switches the manifest, if the note is still
    there.
    """

    def __init__(self, records: Records, name: str, conditions: Conditions, base: Version | None = None) -> None:
        """base is the version that the caller has seen, or None if it has seen no object; see require_unchanged."""
        self._records, self._name, self._conditions = records, name, conditions
        self._base, self._follows_base = base, False    # whether the note was the first write after that version
        self._generation = secrets.token_hex(16)
        self._note = NOTE + self._generation
        self._began = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ").encode()
        self._noted = Version()  # version of the object after the note was added
        self._sent = 0           # number of chunks that may have been stored
        self._blind = False      # the note was added without reading the record, so the switch first tries that too
        self._switching = False  # the switch was sent, and may have happened
        self._sum, self._size = xxh64(), 0
        self._team = Team(PARALLEL)
        self._running: set[Future[None]] = set()

    def add(self, part: memoryview) -> None:
        """Starts to store the next chunk, and waits if too many are in flight. After an error, call abandon."""
        with _before_the_switch():
            if not self._sent:
                with self._conditions.explained():
                    self._add_note()
            self._sent += 1
            self._running.add(self._team.submit(self._store_piece, self._sent - 1, part))
            self._sum.update(part)
            self._size += len(part)
            if len(self._running) == PARALLEL:
                done, self._running = wait(self._running, return_when=FIRST_COMPLETED)
                for piece in done:
                    piece.result()

    def require_unchanged(self) -> None:
        """Adds the condition that the object is still as the caller has seen it. Call it between add and run."""
        if self._base is not None and not self._follows_base:
            raise Mismatch(f"the object's version is no longer {self._base}")
        self._conditions = replace(self._conditions, if_absent=self._base is None, if_version=self._base)
        self._blind = False

    def run(self, parts: Iterator[memoryview]) -> Stored:
        """Stores the remaining chunks and completes the put. It cleans up if it fails."""
        try:
            with _before_the_switch():
                for part in parts:
                    self.add(part)
                for piece in self._running:
                    piece.result()
            with self._conditions.explained():
                return self._switch(Manifest(self._generation, self._size, PIECE, self._sum.hexdigest()))
        except Unknown:
            raise
        except BaseException:
            self.abandon()
            raise

    def _add_note(self) -> None:
        note = steps.set_xattr(self._note, self._began)
        if self._base is not None:  # the caller has checked the conditions at that version
            try:
                self._noted = self._records.write(self._name, steps.is_version(self._base), note)
                self._follows_base, self._blind = True, self._conditions.unconditional
                return
            except Error as error:
                if not needs_record(error):
                    raise
        if self._conditions.unconditional:
            try:
                self._noted = self._records.write(self._name, steps.with_data(Op.INIT_XATTR, VOID, KIND), note)
                self._blind = True
                return
            except Error as error:
                if not needs_record(error):
                    raise
        retries = Retries(self._records.timeout)
        while True:
            record = self._conditions.look(self._records, self._name)
            self._conditions.check(record)
            if not record.stored:
                todo = [record.unchanged(), Step(Op.CREATE), steps.set_xattr(KIND, VOID)]
            elif self._conditions.if_version is not None:
                todo = [record.unchanged()]
            else:
                todo = [Step(Op.EXISTS)]
            try:
                self._noted = self._records.write(self._name, *todo, note)
                return
            except Error as error:
                retries.after(error)

    def _store_piece(self, i: int, data: memoryview) -> None:
        self._records.pieces().write(piece_name(self._generation, i, self._name), steps.with_data(Op.WRITE_FULL, data),
                                     steps.set_xattr(SUM, checksum(data).encode()))

    def _switch(self, manifest: Manifest) -> Stored:
        """Switches the manifest to the new chunks."""
        def done(version: Version) -> Stored:
            return Stored(manifest.size, version, manifest.sum, striped=True)

        if self._blind:
            try:
                return done(self._commit(manifest, [_UNLESS_STRIPED]))
            except Error as error:
                if not is_conflict(error):
                    raise
        before, retries = None, Retries(self._records.timeout)
        while True:
            record, _ = self._records.look(self._name)
            if self._conditions.overtaken(before, record):
                self.abandon()
                return done(self._noted)
            before = record
            self._check(record)
            try:
                version = self._commit(manifest, self._conditions.guard(record, retries))
            except Error as error:
                retries.after(error)
                continue
            if record.manifest:
                remove_pieces(self._records, self._name, record.manifest)
            return done(version)

    def _commit(self, manifest: Manifest, guard: list[Step]) -> Version:
        """Makes one attempt to switch the manifest. It fails if guard does, or if the note is gone."""
        self._switching = True
        try:
            return self._records.write(
                self._name, *guard, Step(Op.REMOVE_XATTR, name=self._note), steps.with_data(Op.WRITE_FULL, b""),
                steps.set_xattr(KIND, STRIPED), steps.set_xattr(MANIFEST, manifest.encode()), steps.set_xattr(SUM, b""),
                *self._conditions.extra_steps(manifest.sum))
        except Unknown as error:
            return self._resolve(error)
        except Error as error:
            self._switching = False
            if isinstance(error, NotFound) and error.step == len(guard):
                raise TryAgain(_SWEPT) from None
            raise

    def _check(self, record: Record) -> None:
        """Raises an error if the conditions no longer hold, or the note is gone."""
        conditions = self._conditions
        if conditions.if_version is not None:  # adding the note advanced the version past the expected one
            conditions = Conditions(if_version=self._noted)
        conditions.check(record)
        if self._note not in record.notes:
            raise TryAgain(_SWEPT)

    def _resolve(self, unknown: Unknown) -> Version:
        """Determines whether the manifest was switched, after that request got no reply.

        If it was not, the note is removed, so that the request fails if an OSD receives it late.
        """
        try:
            switched, canceled = self._withdraw(Retries(self._records.timeout))
        except Error:
            raise unknown from None
        if switched:
            return switched
        if not canceled:
            raise unknown
        self._switching = False
        raise TryAgain("the last step of the put got no reply, and was canceled") from unknown

    def _withdraw(self, retries: Retries) -> tuple[Version | None, bool]:
        """Removes the put's note. Returns the object's version if the switch has happened, and whether the note was there.

        A client that may not read the record, or does not understand it, cannot tell whether the switch has happened.
        """
        with suppress(Failed):
            while True:
                record, _ = self._records.look(self._name)
                if record.has_generation(self._generation):
                    return record.version, False
                if self._note not in record.notes:
                    self._switching = False
                    return None, False
                try:
                    remove_note(self._records, self._name, record, self._note, retries)
                    return None, True
                except Error as error:
                    retries.after(error)
        try:
            self._records.write(self._name, Step(Op.REMOVE_XATTR, name=self._note), Step(Op.REMOVE_VOID))
        except Error as error:
            if not is_conflict(error):
                raise
            return None, False
        return None, True

    def abandon(self) -> None:
        """Removes a failed put's note and chunks. Whatever an unresponsive OSD holds is left for `zeph gc`."""
        self._team.stop()
        try:
            switched, canceled = self._withdraw(Retries(self._records.timeout))
        except Error as error:
            if self._sent:
                _log_leftovers(self._name, error)
            return
        if switched or self._switching and not canceled:
            return  # the chunks are, or may be, the object's content
        remove_pieces(self._records, self._name, Manifest(self._generation, self._sent, 1, ""))


@contextmanager
def _before_the_switch() -> Iterator[None]:
    """Turns Unknown into TryAgain, because nothing of a large put is visible before the manifest is switched."""
    try:
        yield
    except Unknown as error:
        raise without_effect(error, str(error)) from error


def remove_note(records: Records, name: str, record: Record, note: str, retries: Retries) -> None:
    """Removes a note from an object's record, and the record too if it is void and this was its last note."""
    todo = [Step(Op.REMOVE_XATTR, name=note)]
    if record.kind == VOID:
        # Removing the last note removes the record, too, so the write must fail if another put has added a note
        # meanwhile.
        guard = [record.unchanged()]
        if len(record.notes) == 1:
            todo = [Step(Op.REMOVE)]
    elif record.kind == STRIPED:  # the manifest may have changed; remove the note regardless
        guard = [steps.is_xattr(KIND, STRIPED)]
    else:
        guard = record.same_layout(retries.may_count)
    records.write(name, *guard, *todo)


def remove_pieces(records: Records, name: str, manifest: Manifest) -> None:
    """Removes the chunks that a manifest names, if no object uses them.

    If an OSD does not respond, its chunks are left for `zeph gc`.
    """
    def remove(piece: str) -> None:
        try:
            records.pieces().write(piece, Step(Op.REMOVE))
        except NotFound:
            pass

    try:
        _each_piece(name, manifest, remove)
        with suppress(NoAccess):    # a client that may not read removes only its own chunks, which no snapshot uses
            keep_pieces(records, name, manifest)
    except Error as error:
        _log_leftovers(name, error)


def restore_pieces(records: Records, name: str, manifest: Manifest, snap: int) -> None:
    """Restores the missing chunks of a manifest from a snapshot. The others are right, because a chunk never changes."""
    def restore(piece: str) -> None:
        try:
            records.pieces().write(piece, Step(Op.ABSENT), Step(Op.ROLLBACK, offset=snap))
        except Exists:
            pass
        except NoPool:
            raise
        except NotFound:
            raise Damaged(f"the snapshot has lost the chunk {piece}") from None

    _each_piece(name, manifest, restore)


def keep_pieces(records: Records, name: str, manifest: Manifest) -> None:
    """Restores the missing chunks of a manifest, if that is the object's manifest.

    A rollback can bring a manifest back while the client that replaced it is still removing its chunks. Both call
    keep_pieces when they are done, so whichever finishes last leaves the object whole.
    """
    if not records.look(name)[0].has_generation(manifest.generation):
        return
    connection = records.connection
    for snap in connection.pool_command(records.pool, "snap ls").json()["snapshots"]:
        at = Records(connection, records.pool, records.namespace, records.timeout, snap["id"])
        with suppress(NoSnapshot):
            if at.look(name)[0].has_generation(manifest.generation):
                return restore_pieces(records, name, manifest, at.snap)


def _each_piece(name: str, manifest: Manifest, do: Callable[[str], None]) -> None:
    """Calls do with the name of each chunk, several at a time, until one call fails."""
    for _ in Team(2 * PARALLEL).map(do, (piece_name(manifest.generation, i, name) for i in range(manifest.pieces()))):
        pass


def _log_leftovers(name: str, error: Error) -> None:
    """Reports a failed cleanup, which does not change the result of the call."""
    if not isinstance(error, NoPool):
        logging.getLogger("zeph").warning("zeph: unused chunks of %r stay until `zeph gc`: %s", name, error)


def remove_corrupt(records: Records, name: str) -> bool:
    """Removes an object whose record is corrupt beyond repair, leaving its chunks for `zeph gc`. Returns False if
    another client got there first."""
    try:
        records.write(name, steps.is_version(Version()), Step(Op.REMOVE))  # only a corrupt object has the zero version
    except Error as error:
        if not is_conflict(error):
            raise
        return False
    return True


def _remove_plain(records: Records, name: str, version: Version) -> Task[bool]:
    """Removes an unstriped object without reading its record first. Returns False if the record has to be read."""
    try:
        yield from records.write_task(name, steps.is_version(version), steps.is_xattr(KIND, PLAIN), steps.count_xattrs(NOTE, 0), Step(Op.REMOVE))
    except Error as error:
        if needs_record(error):
            return False
        raise
    return True


def remove(records: Records, name: str, if_version: Version | None = None) -> Task[None]:
    """Removes an object, but keeps the notes of puts in progress, so that they can finish."""
    if if_version is not None and if_version != Version() and (yield from _remove_plain(records, name, if_version)):
        return
    retries = Retries(records.timeout)
    while True:
        try:
            record, _ = yield from records.find_task(name)
        except Damaged:
            if if_version not in (None, Version()):
                raise
            yield None
            try:
                if remove_corrupt(records, name):
                    return
                record, _ = records.find(name)
            except Damaged:
                if if_version is not None:
                    raise
                records.write(name, Step(Op.REMOVE))    # an object that recovery has set aside accepts no conditions
                return
        Conditions(if_version=if_version).check(record)
        guard = [record.unchanged()]
        if retries.may_count and if_version is None:
            guard = [*record.same_layout(True), steps.count_xattrs(NOTE, len(record.notes)),
                     *(steps.is_xattr(note, value) for note, value in record.notes.items())]
        todo = [Step(Op.REMOVE)]
        if record.notes:
            todo += [Step(Op.CREATE), steps.set_xattr(KIND, VOID)]
            todo += [steps.set_xattr(note, value) for note, value in record.notes.items()]
        if record.manifest:
            yield None  # so that the removal is not stopped before that of the chunks
        try:
            yield from records.write_task(name, *guard, *todo)
        except Error as error:
            yield None
            retries.after(error)
            continue
        if record.manifest:
            remove_pieces(records, name, record.manifest)
        return
