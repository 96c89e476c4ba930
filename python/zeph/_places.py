"""Caches what the monitors report about pools, where their PGs are served, and whether the cluster is paused."""
from __future__ import annotations

import dataclasses
import difflib
import shlex
import threading
import time
from typing import Any

from zeph import errors
from zeph._link import Peer
from zeph._monitors import SILENCE, Monitors
from zeph._placement import pg_of, stable_mod
from zeph._request import Request
from zeph._wire import Class, Code

PG = tuple[int, int]    # pool id, and PG number within the pool
PAUSES = {"pauserd", "pausewr"}
FLAGS_FOR = 5.0         # seconds without an OSD reply after which the cluster flags may be stale
FLAGS_GRACE = 1.0       # seconds for which other threads may use the last flags while one fetches new ones
CONFIRMED_FOR = 5.0     # seconds after a lookup during which hints can make another one unnecessary
HINTED_WAIT = 0.5       # seconds for a lookup that a hint has prompted; the request's reply may arrive meanwhile


def removed(pool_id: int) -> errors.Error:
    """Returns the error for a request to a pool that no longer exists."""
    return errors.of_code(Code.NO_POOL, f"the pool was removed (its id was {pool_id}; to use a new pool of the same name, open that one)")


class Pool:
    """What a connection knows about a pool."""

    def __init__(self, id: int, name: str, pg_num: int) -> None:
        self.id, self.name, self.pg_num = id, name, pg_num
        self._names: dict[int, str] = {}    # an object name that maps to each PG
        self._tried = 0

    def name_in(self, pg: int) -> str:
        """Returns an object name that maps to a PG, because the monitors' placement command takes names."""
        while pg not in self._names:
            self._tried += 1
            self._names.setdefault(pg_of("", str(self._tried), self.pg_num), str(self._tried))
        return self._names[pg]


@dataclasses.dataclass
class Place:
    """Where a PG is served."""

    pg: PG
    pg_num: int     # of its pool, in the same osdmap
    epoch: int      # epoch of the osdmap that this comes from
    primary: Peer
    asked_at: float         # when the monitors were last asked for it
    in_doubt: bool = False  # a request to it has failed, so it must be looked up again


def _primary_of(at: dict[str, Any]) -> Peer | None:
    """Returns the primary that a reply to "pg map" names, if there is one."""
    endpoint = at["primary_addrs"].get("public.data")
    if not endpoint or at["primary"] < 0:
        return None
    # Name the incarnation, because an OSD of a new cluster may take the same name and address.
    return Peer(endpoint, Class.DATA, f"osd.{at['primary']}", int(at.get("primary_gid", "0"), 16))


class Places:
    """What a connection knows of the osdmap."""

    def __init__(self, monitors: Monitors) -> None:
        self._monitors = monitors
        self._following = threading.Lock()  # held by the caller that follows up on a hint for all stalled requests
        self._refreshing = threading.Lock()     # held by the caller that fetches the flags of a new epoch
        self._lock = threading.Lock()       # guards the fields below
        self._pools: dict[int, Pool] = {}
        self._places: dict[PG, Place] = {}
        self._flags: list[str] = []         # cluster flags, such as pausewr
        self._flags_at = -1                 # the newest epoch seen before the monitors sent the flags
        self._flags_until = 0.0             # when their FLAGS_GRACE ends
        self._epoch = 0                     # the newest epoch reported by an OSD
        self._least = 0                     # places from older epochs are stale; see require
        self._heard = 0.0                   # when it was seen

    def pool_named(self, name: str, deadline: float) -> Pool:
        """Returns the pool that has a name. fsspec asks for each call, so the reply may be stale, like a Go client's map."""
        pools = {pool.name: pool for pool in self._learn_pools(deadline, name, allow_stale=True).values()}
        if name in pools:
            return pools[name]
        similar = difflib.get_close_matches(str(name), pools, n=1)
        advice = f"did you mean '{similar[0]}'?" if similar else f"to create it: zeph pool create {shlex.quote(str(name))}"
        raise errors.NoPool(f"pool '{name}' does not exist ({advice})")

    def pool(self, id: int, deadline: float) -> Pool:
        """Returns the pool with an id, which never changes."""
        with self._lock:
            pools = self._pools
        if id not in pools:
            pools = self._learn_pools(deadline, id)
        if id not in pools:
            raise removed(id)
        return pools[id]

    def _learn_pools(self, deadline: float, wanted: int | str, allow_stale: bool = False) -> dict[int, Pool]:
        """Asks the monitors for the pools. Waits while they may have lost the pool with the wanted id or name.

        allow_stale saves the read barrier, which is a write on every monitor, unless the pool seems to be absent.
        """
        request = Request(0, False, deadline)
        while True:
            answer = self._monitors.query("pool ls", {"allow_stale": "true"} if allow_stale else {}, deadline)
            if any(wanted in (p["id"], p["name"]) for p in answer["pools"]):
                break
            if allow_stale:
                allow_stale = False
            elif answer.get("doubt"):
                request.last = f"cannot tell whether pool {wanted!r} exists: {answer['doubt']}"
                request.pause()
            else:
                break
        pools = {p["id"]: Pool(p["id"], p["name"], p["pg_num"]) for p in answer["pools"]}
        with self._lock:
            self._pools = pools
        return pools

    def at_hand(self, pool_id: int, hash: int) -> Place | None:
        """Returns what place would, if it is known without asking the monitors that no request has to wait."""
        with self._lock:
            pool = self._pools.get(pool_id)
            if pool is None or not self._confirm_flags(time.monotonic()) or not PAUSES.isdisjoint(self._flags):
                return None
            place = self._places.get((pool_id, stable_mod(hash, pool.pg_num)))
        return place if place and self._is_usable(place, pool.pg_num) else None

    def _is_usable(self, place: Place, pg_num: int) -> bool:
        return not place.in_doubt and place.pg_num == pg_num and place.epoch >= self._least

    def place(self, pool_id: int, hash: int, request: Request) -> Place:
        """Returns the PG that contains a hash, and where it is served. Waits until it is."""
        while True:
            pg_num = self.pool(pool_id, request.deadline).pg_num
            pg = stable_mod(hash, pg_num)
            with self._lock:
                place = self._places.get((pool_id, pg))
            if place and self._is_usable(place, pg_num):
                return place
            old = place
            place, neighbors = self._find(pool_id, hash, request.deadline)
            if old and (place is None or place.primary != old.primary):
                self._forget_primary(old.primary)
            if place:
                self._remember(neighbors)
                with self._lock:
                    self._places[place.pg] = place
                return place
            request.last = f"pg {pool_id}.{pg:x} has no OSD that is up"
            request.pause()

    def _remember(self, places: list[Place]) -> None:
        """Caches places, unless newer ones are known."""
        with self._lock:
            for place in places:
                known = self._places.setdefault(place.pg, place)
                if known.epoch < place.epoch:
                    self._places[place.pg] = place
                else:
                    known.asked_at = max(known.asked_at, place.asked_at)

    def _newest(self, place: Place) -> Place:
        """Returns the newest information on a place's PG."""
        with self._lock:
            known = self._places.get(place.pg, place)
        return known if known.epoch >= place.epoch and known.pg_num == place.pg_num else place

    def _find(self, pool_id: int, hash: int, deadline: float) -> tuple[Place | None, list[Place]]:
        """Asks the monitors where the PG that contains a hash is served, which is None if it is not served now. Also
        returns the places of neighboring PGs, because each query costs the monitors a write to their disks."""
        pool = self.pool(pool_id, deadline)
        pg = stable_mod(hash, pool.pg_num)
        with self._lock:
            name = pool.name_in(pg)
        now = time.monotonic()
        try:
            at = self._monitors.query("pg map", {"pool": pool.name, "object": name, "neighbors": "true"}, deadline)
        except errors.NoPool:
            at = {}
        if at.get("pool_id") != pool.id:    # it was removed or renamed
            self._learn_pools(deadline, pool.id)
            self.pool(pool.id, deadline)
            return None, []
        if at.get("pg_num", pool.pg_num) != pool.pg_num:    # PGs have split; monitors that cannot split omit the key
            with self._lock:
                self._pools = {**self._pools, pool.id: Pool(pool.id, pool.name, at["pg_num"])}
            return self._find(pool_id, hash, deadline)

        def places(led: dict[str, Any], seeds: list[int]) -> list[Place]:
            primary = _primary_of(led)
            return [Place((pool.id, seed), pool.pg_num, at["epoch"], primary, now) for seed in seeds] if primary else []

        neighbors = [place for led in at.get("neighbors", []) for place in places(led, led["pg_seeds"])]
        return next(iter(places(at, [pg])), None), neighbors

    def doubt(self, place: Place) -> None:
        """Makes the next request for a PG ask the monitors, unless there is newer information."""
        with self._lock:
            place.in_doubt = True

    def _forget_primary(self, primary: Peer) -> None:
        """Forgets all PGs of an OSD that has lost one of them, because it may have stopped or changed its address."""
        with self._lock:
            self._places = {pg: place for pg, place in self._places.items() if place.primary != primary}

    def forget_all(self) -> None:
        """Forgets the locations of all PGs, and the flags."""
        with self._lock:
            self._places, self._flags_at = {}, -1

    def has_moved(self, hash: int, place: Place) -> bool:
        """Reports whether another OSD serves a hash now, or its pool or cluster is gone."""
        known = self._newest(place)
        if time.monotonic() - known.asked_at < CONFIRMED_FOR and self._monitors.hints.confirms(known.epoch):
            return known.primary != place.primary
        return self._ask_if_moved(hash, place, time.monotonic() + SILENCE)

    def heard_of_move(self, hash: int, place: Place, request: Request) -> bool:
        """Like has_moved, but asks the monitors only if there may be a new osdmap."""
        hints, known = self._monitors.hints, self._newest(place)
        if known.primary != place.primary:
            return True
        is_current = hints.poll() <= known.asked_at or hints.confirms(known.epoch)
        if is_current or not self._following.acquire(blocking=False):
            return False
        try:
            known.asked_at = time.monotonic()   # even if the lookup fails, so that each hint costs only one
            return self._ask_if_moved(hash, place, min(known.asked_at + HINTED_WAIT, request.deadline))
        finally:
            self._following.release()

    def _ask_if_moved(self, hash: int, place: Place, deadline: float) -> bool:
        try:
            now, neighbors = self._find(place.pg[0], hash, deadline)
        except errors.Error as error:
            return isinstance(error, (errors.NoPool, errors.NewCluster))
        self._remember([now, *neighbors] if now else neighbors)
        if now is None or now.primary == place.primary:
            return False
        self.require(now.epoch)     # other OSDs may have gone silent too, and each would cost another wait
        return True

    def is_removed(self, pool_id: int) -> bool:
        """Asks the monitors whether a pool was removed. Returns False if they do not say."""
        try:
            return pool_id not in self._learn_pools(time.monotonic() + SILENCE, pool_id)
        except errors.Error:
            return False

    def require(self, epoch: int) -> None:
        """Makes later requests carry at least this epoch, so that OSDs execute them with its osdmap or a newer one."""
        with self._lock:
            self._least = max(epoch, self._least)

    def current_name(self, pool_id: int, deadline: float) -> str:
        """Asks the monitors for the name of a pool, which may have been renamed."""
        self._learn_pools(deadline, pool_id)
        return self.pool(pool_id, deadline).name

    def note(self, epoch: int) -> None:
        """Records the epoch in an OSD's reply. If it is new, the cluster flags may have changed."""
        with self._lock:
            self._epoch, self._heard = max(epoch, self._epoch), time.monotonic()

    def wait_while_paused(self, request: Request) -> None:
        """Waits while an operator has paused reads or writes. OSDs do not enforce the pause."""
        flag = "pausewr" if request.changes else "pauserd"
        while self._current_flags(request.deadline).count(flag):
            request.last = f"the cluster is paused (flag {flag})"
            request.pause()

    def _confirm_flags(self, now: float) -> bool:
        """Reports whether the flags are current, and if so renews their grace. The caller must hold the lock."""
        are_current = self._flags_at == self._epoch and now - self._heard < FLAGS_FOR
        if are_current:
            self._flags_until = now + FLAGS_GRACE
        return are_current

    def _current_flags(self, deadline: float) -> list[str]:
        with self._lock:
            epoch, now = self._epoch, time.monotonic()
            if self._confirm_flags(now):
                return self._flags
            are_recent = self._flags_at >= 0 and now < self._flags_until
        if not are_recent:
            return self._fetch_flags(epoch, deadline)
        # Moving PGs makes many epochs, and each would otherwise hold up the requests of all threads.
        if not self._refreshing.acquire(blocking=False):
            return self._flags
        try:
            return self._fetch_flags(epoch, deadline)
        finally:
            self._refreshing.release()

    def _fetch_flags(self, epoch: int, deadline: float) -> list[str]:
        flags: list[str] = self._monitors.query("flag ls", {}, deadline)["flags"]
        with self._lock:
            self._flags, self._flags_at = flags, epoch
        return flags
