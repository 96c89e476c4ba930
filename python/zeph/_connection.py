"""A connection to a cluster, which sends object operations to the right OSDs and commands to the monitors.

Requests are retried until they succeed, fail or time out. A write is executed at most once.
"""
from __future__ import annotations

import contextlib
import dataclasses
import datetime
import functools
import secrets
import threading
import time
import weakref
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, NoReturn, Optional

from zeph import _buffers, _cluster, errors
from zeph._keyring import Entry, Keyrings
from zeph._moncache import MonitorCache
from zeph._monitors import CommandAnswer, Monitors
from zeph._network import SILENCE, Network
from zeph._placement import next_span, object_hash
from zeph._places import PG, Place, Places, removed
from zeph._request import DEFAULT_TIMEOUT, Client, DefaultTimeout, Request
from zeph._session import Answer, Call, Sender
from zeph._tasks import Task, run
from zeph._tickets import Tickets
from zeph._wire import COMPARES, LONGEST_FRAME, TAKES_DATA, Body, Op, Type, Version

CLOSE_TIMEOUT = 1.0     # seconds for removing watches, which would also expire by themselves

# Seconds by which an OSD gives up before the client, so that its reply arrives in time.
MARGIN = 0.25
LONGEST_TIMEOUT = 24 * 86400.0      # seconds; a request has 32 bits for its timeout in milliseconds
MAY_READ, MAY_WRITE = 1, 2          # permissions that a request needs
NEEDS = {Type.WRITE: MAY_READ | MAY_WRITE, Type.NOTIFY: MAY_WRITE}  # other types need MAY_READ
HAS_STEPS = {Type.READ, Type.WRITE}
MAY_CHANGE_NOTHING = {*COMPARES, Op.INIT_XATTR, Op.REMOVE_VOID}     # steps of a write
RESULTS, MODIFIED = 2, 4            # keys of a write's reply
NEWEST_SNAP = {Type.WRITE: 5, Type.READ: 7, Type.LIST: 4}   # key of the reply's field that names the newest snapshot

# The most bytes that a reply needs for results whose size only the OSD knows.
VALUE = 64 << 10                # an attribute, an omap value, or all of an object's attributes
OMAP_ENTRY = VALUE + (2 << 10)  # with its key and the encoded lengths
OMAP_PAGE = (1 << 20) + VALUE
LIST_PAGE = 256 << 10

_PREFIX = 200   # characters of a listing's prefix that are sent, which is always below the limit on names


@dataclasses.dataclass
class Step:
    """One operation on an object. The steps of a request are executed in order and atomically."""

    op: int                             # see Op
    name: str = ""                      # attribute name or omap key
    offset: int = 0
    length: int = 0                     # in bytes; derived from data if there is any
    version: Optional[Version] = None   # the version that the object must have
    data: bytes = b""
    or_set: bool = False                # for IS_XATTR: set the attribute if it is missing or void; see wire.md
    verifies: bool = False              # for a last READ from offset 0: the caller handles Reply.unverified

    def body(self) -> Body:
        """Returns the step as a part of a message."""
        body: Body = {1: int(self.op)}
        if self.offset:
            body[2] = self.offset
        if length := len(self.data) if self.op in TAKES_DATA else self.length:
            body[3] = length
        if self.name:
            body[4] = self.name
        if self.version is not None:
            body[5] = _version_body(self.version)
        if self.or_set:
            body[6] = self.or_set
        return body

    def spare(self) -> int:
        """Returns the most bytes that the step can return from attributes or the omap."""
        if self.op in (Op.GET_XATTR, Op.GET_OMAP):
            return VALUE
        if self.op == Op.LIST_XATTRS:
            return VALUE + VALUE // 4   # with the encoded lengths
        if self.op == Op.SCAN_OMAP and self.offset:
            return self.offset + OMAP_ENTRY     # the last entry may exceed the page's size
        if self.op in (Op.LIST_OMAP, Op.SCAN_OMAP):
            return min(self.length * OMAP_ENTRY, OMAP_PAGE) if self.length else OMAP_PAGE
        return 0

    def __str__(self) -> str:
        text = Op(self.op).name.lower().replace("_", " ")
        return f"{text} '{self.name}'" if self.name else text


@dataclasses.dataclass
class Reply:
    """The reply to a request for one object."""

    version: Version
    size: int                                   # the object's size; 0 after a write
    modified: Optional[datetime.datetime]       # None after a write
    parts: list[bytes]                          # the data read by each step
    unverified: bool = False                    # the last part is the whole object, and its checksum must be checked
    corrupt: bool = False                       # another part of the object is known to be corrupt beyond repair


@dataclasses.dataclass
class Listed:
    """An object in a listing."""

    name: str
    size: int
    version: Version
    modified: datetime.datetime
    corrupt: bool = False   # its record is corrupt, so only the name is valid


class Position(NamedTuple):
    """Where a listing resumes. The relative order of objects never changes, so a position stays valid indefinitely."""

    hash: int = 0       # objects are in the order of their bit-reversed hashes, and then of their names
    name: str = ""


@dataclasses.dataclass
class Page:
    """One page of a namespace's objects, and where the next page starts."""

    objects: list[Listed]
    next: Optional[Position]    # None if there are no more objects
    pg_num: int = 0             # of the pool, if the page is the last of its PG


class Connection:
    """A thread-safe connection to a cluster."""

    def __init__(self, cluster: Optional[str] = None, name: Optional[str] = None, keyring: Optional[str] = None,
                 timeout: float = DEFAULT_TIMEOUT, key: Optional[str] = None) -> None:
        """See zeph.connect for the arguments. key, the output of `zeph auth get-key`, overrides the keyring."""
        if not timeout > 0:
            raise ValueError(f"timeout {timeout}: expected a positive number of seconds")
        file = _cluster.find(cluster)
        keyrings = Keyrings(keyring, file.path, file.fsid, file.key)
        self.name = "client." + (name or keyrings.only_client() or "admin").removeprefix("client.")
        entry, no_key = (keyrings.with_key(self.name, key), "") if key else keyrings.find(self.name)
        if entry is None and keyring:
            raise errors.Failed(no_key)
        if file.key:
            file.warn_if_exposed()
        sender = _sender(self.name, file.fsid, entry)
        tickets = Tickets(sender, functools.partial(keyrings.find, self.name) if entry and entry.ticket else None)
        self.fsid = file.fsid
        self.no_key = no_key                    # the places searched for a key; empty if one was found
        self.osd_timeout = self.mon_timeout = timeout
        self._client = Client(Network(sender, file.proxy), tickets, no_key)
        self._closed = threading.Event()
        # The connection stays open at exit, because atexit functions that were registered earlier run later.
        weakref.finalize(self, _close, self._client.network, self._closed).atexit = False
        self._monitors = Monitors(self._client, file.monitors, file.advice(), file.proxy)
        self._places = Places(self._monitors)
        tickets.ask = self._monitors.ticket
        self._monitors.follow(MonitorCache(file), self._closed)
        self._lock = threading.Lock()           # guards the fields below
        self._closers: list[weakref.WeakMethod[Callable[[float], None]]] = []
        self._notifies: set[int] = set()        # request ids of the pending notifies
        self._newest: dict[PG, Version] = {}    # newest version seen for each PG

    def __reduce__(self) -> NoReturn:
        raise TypeError("a connection cannot be sent to another process: call zeph.connect there")

    def _check_patch(self) -> None:
        """Raises Closed if gevent or eventlet has patched the process since the connection was opened."""
        self._client.network.check_patch()

    def close(self) -> None:
        """Closes the connection. Other threads' requests fail with errors.Closed."""
        with self._lock:
            closers, self._closers = self._closers, []
        deadline = _deadline(CLOSE_TIMEOUT)
        for reference in closers:
            if (closer := reference()) and (left := deadline - time.monotonic()) > 0:
                closer(left)
        _close(self._client.network, self._closed)

    def at_close(self, method: Callable[[float], None]) -> None:
        """Makes close call a method with the seconds that it may take, as long as the method's object exists."""
        with self._lock:
            self._closers = [reference for reference in self._closers if reference()] + [weakref.WeakMethod(method)]

    def pool(self, name: str) -> int:
        """Returns the id of a pool."""
        return self._places.pool_named(name, _deadline(self.mon_timeout)).id

    def pool_name(self, pool: int) -> str:
        """Returns the current name of a pool."""
        return self._places.current_name(pool, _deadline(self.mon_timeout))

    def pool_command(self, pool: int, command: str, /, **args: str) -> CommandAnswer:
        """Sends a command about a pool, with its current name and with its id, in case another pool takes that name."""
        return self.command(command, name=self.pool_name(pool), pool_id=str(pool), **args)

    def command(self, name: str, /, **args: str) -> CommandAnswer:
        """Sends a command to the monitors, such as "osd out" with id="3"."""
        return self.command_to(None, name, args, self.mon_timeout)

    def command_to(self, monitor: Optional[str], name: str, args: dict[str, str], timeout: float) -> CommandAnswer:
        """Sends a command to one monitor, such as mon.a, or to any if monitor is None."""
        return self._monitors.command(name, args, _deadline(timeout), only=monitor)

    def forget_map(self) -> None:
        """Makes later requests use the newest osdmap."""
        self._places.forget_all()

    def read(self, pool: int, namespace: str, name: str, steps: Sequence[Step], *, expect: int = 0, snap: int = 0) -> Reply:
        """Executes reads and conditions on an object. expect bounds the bytes read; 0 derives it from the steps.

        snap is the id of the snapshot to read from, or 0.
        """
        return run(self.read_task(pool, namespace, name, steps, expect=expect, snap=snap))

    def read_task(self, pool: int, namespace: str, name: str, steps: Sequence[Step], *, expect: int = 0, snap: int = 0) -> Task[Reply]:
        """Like read, as a task."""
        length = expect or sum(s.length for s in steps if s.op == Op.READ)
        verifies = bool(steps) and steps[-1].verifies
        body, bulk = yield from self._on_object(Type.READ, pool, namespace, name, steps, length, snap, verifies)
        parts, at = [], 0
        for result in body.get(4) or []:
            n = result.get(2) or 0
            parts.append(bytes(bulk[at:at + n]))
            at += n
        _buffers.recycle(bulk)
        return Reply(_version(body.get(1)), body.get(2) or 0, _time(body.get(3)), parts,
                     unverified=verifies and bool(body.get(6)), corrupt=bool(body.get(9)))

    def write(self, pool: int, namespace: str, name: str, steps: Sequence[Step]) -> Reply:
        """Executes writes and conditions on an object, at most once."""
        return run(self.write_task(pool, namespace, name, steps))

    def write_task(self, pool: int, namespace: str, name: str, steps: Sequence[Step]) -> Task[Reply]:
        """Like write, as a task."""
        body, _ = yield from self._on_object(Type.WRITE, pool, namespace, name, steps, 0)
        return Reply(_version(body.get(1)), 0, None, [])

    def _on_object(self, type: Type, pool: int, namespace: str, name: str, steps: Sequence[Step], expect: int,
                   snap: int = 0, verifies: bool = False) -> Task[tuple[Body, Any]]:
        """Sends steps to the primary of an object's PG. Returns the reply's body and bulk."""
        body: Body = {4: name, 6: [s.body() for s in steps]}
        if namespace:
            body[2] = namespace
        if verifies:
            body[7] = True
        if snap:
            body[8] = snap
            self._places.require(snap)
        answer, _ = yield from self._ask_osd(type, pool, object_hash(namespace, name), body, steps, expect)
        return answer.body, answer.bulk

    def new_request(self, timeout: float, changes: bool = False) -> Request:
        """Returns a request with a new id."""
        return Request(next(self._client.ids), changes, _deadline(timeout))

    @contextlib.contextmanager
    def notifying(self, timeout: float) -> Iterator[tuple[Request, int]]:
        """Provides the request for a notify, and the lowest request id among the pending notifies."""
        with self._lock:
            request = self.new_request(timeout, True)
            self._notifies.add(request.id)
            floor = min(self._notifies)
        try:
            yield request, floor
        finally:
            with self._lock:
                self._notifies.remove(request.id)

    def about_watchers(self, type: Type, pool: int, namespace: str, name: str, request: Request, body: Body, bulk: bytes) -> tuple[Body, bytes]:
        """Sends a watch, a notify or a request for watchers. Returns the reply's body and bulk."""
        body = {**body, 2: namespace, 4: name}
        answer, _ = run(self._ask_osd(type, pool, object_hash(namespace, name), body, request=request, bulk=bulk))
        return answer.body, bytes(answer.bulk)

    def _ask_osd(self, type: Type, pool: int, hash: int, body: Body, steps: Sequence[Step] = (),
                 expect: int = 0, request: Optional[Request] = None, bulk: bytes = b"") -> Task[tuple[Answer, Place]]:
        """Sends a request to the primary of the PG that contains a hash, until it replies.

        Each send looks the PG up again, because it may have split. The result includes the place that replied.
        """
        if request is None:
            request = self.new_request(self.osd_timeout, type == Type.WRITE)
            request.patience = self.osd_timeout if isinstance(self.osd_timeout, DefaultTimeout) else 0.0
        need = NEEDS.get(type, MAY_READ)
        bulk, has_steps = bulk or b"".join([s.data for s in steps]), type in HAS_STEPS
        spare = _spare(type, steps)
        try:
            while True:
                place = self._places.at_hand(pool, hash)
                if place is None:
                    yield from request.block()
                    if has_steps:
                        self._places.wait_while_paused(request)
                    place = self._places.place(pool, hash, request)
                self._complete(type, body, place, request)
                call = Call(type, body, bulk, request=request.id, expect=expect, spare=spare, need=need, epoch=place.epoch)
                call.pool, call.osd = place.pg[0], place.primary.entity
                call.heard_of_move = functools.partial(self._places.heard_of_move, hash, place, request)
                has_moved = functools.partial(self._has_moved, hash, place, request, call)
                yield from self._client.offer(place.primary, call, request)
                try:
                    answer = self._client.send(place.primary, call, request, SILENCE, has_moved)
                except errors.TryAgain:
                    self._places.doubt(place)   # or else requests with a short timeout would never find a new primary
                    raise
                if answer and request.may_be_late(call) and not _is_logged(answer.body, steps):
                    self._client.distrust(place.primary, call, request)
                    request.pause()
                elif answer:
                    self._places.note(answer.header.epoch)
                    if type in NEWEST_SNAP and (snap := answer.body.get(NEWEST_SNAP[type])):
                        self._places.require(snap)  # keeps snapshots consistent (protocol 25.7)
                    if has_steps:
                        self._see(place.pg, _version(answer.body.get(1)))
                    _check_results(answer.body.get(2 if request.changes else 4) if steps else None, steps)
                    return answer, place
                self._places.doubt(place)
        except errors.Error as e:
            # Caps name their pools, so an OSD replies to a restricted client that it has no access to a removed pool.
            if isinstance(e, errors.NoPool) or isinstance(e, errors.NoAccess) and self._places.is_removed(pool):
                raise request.outcome(removed(pool)) from None
            if request.outcome(e) is e:
                raise   # as its own cause, it would form a cycle that keeps the callers' buffers and files alive
            raise request.outcome(e) from e

    def _has_moved(self, hash: int, place: Place, request: Request, call: Call) -> bool:
        """Reports whether a PG's primary has changed since the pending request was sent."""
        if time.monotonic() - call.progressed_at > SILENCE:
            request.waits(f"{place.primary.entity} has not replied yet")
        return self._places.has_moved(hash, place)

    def _complete(self, type: Type, body: Body, place: Place, request: Request) -> None:
        """Sets the fields of a body that depend on the place, the time and earlier sends."""
        body[1] = {1: place.pg[0], 2: place.pg[1]}
        if type == Type.WRITE:
            if not request.open:    # this counts as the first send
                request.runs.clear()
                with self._lock:
                    request.choose_floor(place.pg, place.epoch, self._newest.get(place.pg, Version()))
            body[7] = _version_body(request.floor_in(place.pg))
            body[8] = request.open > 0
        left = request.deadline - time.monotonic()
        wait = min(left - min(left / 8, MARGIN), request.longest_wait or left)
        body[6 if type == Type.LIST else 5] = max(1, int(1000 * wait))

    def _see(self, pg: PG, version: Version) -> None:
        """Records a version of a PG, if it is the newest so far."""
        with self._lock:
            self._newest[pg] = max(version, self._newest.get(pg, version))

    def list(self, pool: int, namespace: str, after: Optional[Position] = None, limit: int = 0, snap: int = 0,
             prefix: str = "") -> Page:
        """Returns a page of a namespace's objects. after is the previous page's next, or comes from position_after.

        limit is the maximum number of objects; 0 means as many as fit in a message. A page may be empty even though
        more objects follow. A striped object has size 0 here, because that is the size of its record. The OSD may leave
        out the names that do not start with prefix.
        """
        return run(self.list_task(pool, namespace, after, limit, snap, prefix))

    def list_task(self, pool: int, namespace: str, after: Optional[Position], limit: int, snap: int, prefix: str) -> Task[Page]:
        """Like list, as a task."""
        hash, name = after or Position()
        body: Body = {2: namespace, 5: limit, 7: True}  # 7: this client understands Listed.corrupt
        if prefix:  # any start of it will do, and one that is not valid text matches nothing anyway
            body[10] = prefix[:_PREFIX].encode(errors="ignore").decode()
        if snap:
            body[9] = snap
            self._places.require(snap)
        if hash or name:
            body[4] = {1: hash, 2: namespace, 3: name}
        reply, place = yield from self._ask_osd(Type.LIST, pool, hash, body)
        answer = reply.body
        objects = [Listed(o[2], o.get(3) or 0, _version(o.get(4)), _time(o.get(5)), bool(o.get(6))) for o in answer.get(1) or []]
        if answer.get(3):
            return Page(objects, Position(answer[2].get(1) or 0, answer[2].get(3) or ""))
        # The OSD would have rejected the request if the PG had split since the epoch of this place.
        end = next_span(place.pg[1], place.pg_num)
        return Page(objects, None if end is None else Position(end), place.pg_num)

    def position_after(self, namespace: str, name: str) -> Position:
        """Returns the position just after an object, whether it still exists or not."""
        return Position(object_hash(namespace, name), name + "\0")


def _spare(type: Type, steps: Sequence[Step]) -> int:
    """Returns the bytes to reserve for a reply in addition to an object's data."""
    if type == Type.LIST:
        return LIST_PAGE
    return min(sum(s.spare() for s in steps), LONGEST_FRAME) if type == Type.READ else 0


def _close(network: Network, closed: threading.Event) -> None:
    closed.set()
    network.close()


def _deadline(timeout: float) -> float:
    return time.monotonic() + min(timeout, LONGEST_TIMEOUT)


def _is_logged(reply: Body, steps: Sequence[Step]) -> bool:
    """Reports whether a write has changed its object. Only then is the OSD sure to recognize its other sends."""
    if any(result.get(1) for result in reply.get(RESULTS) or []):
        return False
    return bool(reply.get(MODIFIED)) or any(step.op not in MAY_CHANGE_NOTHING for step in steps)


def _check_results(results: Optional[list[Body]], steps: Sequence[Step]) -> None:
    """Raises the error of the step that failed, if there is one."""
    for i, result in enumerate(results or []):
        if result.get(1):
            raise errors.of_code(result[1], str(steps[i]), i)


def _version(body: Optional[Body]) -> Version:
    return Version(body.get(1) or 0, body.get(2) or 0) if body else Version()


def _version_body(version: Optional[Version]) -> Optional[Body]:
    return {1: version.epoch, 2: version.number} if version is not None else None


def _time(milliseconds: Optional[int]) -> datetime.datetime:
    return datetime.datetime.fromtimestamp((milliseconds or 0) / 1000, datetime.timezone.utc)


def _sender(entity: str, fsid: bytes, entry: Optional[Entry]) -> Sender:
    """Returns the identity that a new connection presents to daemons. With a key, the gid is derived from it."""
    if entry is None:
        return Sender(entity, secrets.randbits(63) | 1, fsid)
    try:
        key = entry.parse_key()
    except ValueError as e:
        raise errors.Failed(f"keyring {entry.file}: {e}") from e
    return Sender(entity, key.gid(), fsid, key)
