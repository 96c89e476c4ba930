"""Sends commands and queries to the monitors."""
from __future__ import annotations

import contextlib
import dataclasses
import enum
import json
import threading
import time
from typing import Any

from zeph import _green, _pages, errors
from zeph._hints import Hints
from zeph._link import Peer
from zeph._moncache import MonitorCache
from zeph._request import Client, Request
from zeph._session import Answer, Call
from zeph._wire import Body, Class, Code, Type

SILENCE = 2.5           # seconds before trying another monitor
LEARN_EVERY = 15.0      # seconds between checks for new monitors
JSON_PART = 1 << 19     # bytes of a command's reply expected at a time
ADMIN = 8               # permission that a command needs
CREATED, IDENTIFY = 3, 4    # keys of a command: the creation time of its cluster, or the request to be told it
REPLY_CREATED = 4           # key of that time in the reply


class Miss(enum.Enum):
    """Why a monitor's address has not served a request."""

    NO_REPLY = enum.auto()      # it is down, or has no quorum
    OTHER_FSID = enum.auto()
    OTHER_TIME = enum.auto()    # its cluster has the same fsid, but was created at another time


@dataclasses.dataclass
class CommandAnswer:
    """The reply to a command."""

    text: str           # for people
    raw: bytes          # JSON for programs; may be empty

    def json(self) -> Any:
        """Returns the decoded JSON, or None if there is none."""
        return json.loads(self.raw) if self.raw else None


class Monitors:
    """The monitors of a cluster."""

    def __init__(self, client: Client, endpoints: dict[str, str], advice: str = "check that the cluster is running",
                 proxy: str = "") -> None:
        self._client, self._advice = client, advice
        self.hints = Hints(proxy)
        self._lock = threading.Lock()       # guards the fields below
        self._learn_at = time.monotonic() + LEARN_EVERY
        # The one that replied last comes first.
        self._peers = [Peer(endpoint, Class.CONTROL, mon) for mon, endpoint in endpoints.items()]
        self._current: list[Peer] = []      # the monitors in the newest monmap; empty until that is known
        self._cache: MonitorCache | None = None
        self._created = 0                   # when the cluster was created; 0 until a monitor has said so
        self._misses: dict[Peer, Miss] = {}     # the latest of each monitor since the last reply to a command
        self._has_replied = False

    def follow(self, cache: MonitorCache, closed: threading.Event) -> None:
        """Tries the cached monitors first, and keeps the cache and the list up to date until closed is set. This happens
        in the background, because all monitors may be replaced while the program is idle."""
        def learn() -> None:
            while not closed.wait(LEARN_EVERY):
                self.hints.close_if_unused()
                self._learn(now=True)
            self.hints.close()
        self._cache, self._learn_at = cache, 0.0
        self._peers = self._seeds()
        with contextlib.suppress(RuntimeError):     # the program is exiting, so it will not be idle for long
            _green.daemon(learn, "zeph-monitors").start()

    def _seeds(self) -> list[Peer]:
        return [Peer(endpoint, Class.CONTROL, mon) for mon, endpoint in self._cache.seeds()] if self._cache else []

    def query(self, name: str, args: dict[str, str], deadline: float) -> Any:
        """Sends a read-only command. Returns the decoded JSON."""
        return self.command(name, args, deadline, changes=False).json()

    def command(self, name: str, args: dict[str, str], deadline: float, changes: bool = True, only: str | None = None) -> CommandAnswer:
        """Sends a command to any monitor, or to a given one. It starts again if a long reply is lost halfway."""
        to = self._named(only) if only else None
        pauses = _pages.Pauses(deadline)
        while True:
            try:
                answer = self._fetch(name, args, deadline, changes, to)
            except _pages.Gone as e:
                pauses.wait(f"{name}: {e}")
                continue
            self._learn()
            return answer

    def _fetch(self, name: str, args: dict[str, str], deadline: float, changes: bool, to: Peer | None) -> CommandAnswer:
        """Sends a command, and requests all pages of its reply."""
        def ask(given: dict[str, str], is_page: bool) -> Answer:
            body: Body = {1: name, 2: [{1: k, 2: v} for k, v in sorted(given.items())]}
            body.update({CREATED: self._created} if self._created else {IDENTIFY: True})
            return self._ask(Type.COMMAND, body, deadline, changes and not is_page, to, is_page)

        pages = _pages.Pages(ask(args, False))
        while not pages.is_complete:
            pages.add(ask({**args, "offset": str(len(pages.raw))}, True))
        return CommandAnswer(pages.text, pages.raw.strip())

    def _named(self, entity: str) -> Peer:
        """Returns a monitor, which may be newer than the cluster file."""
        with self._lock:
            if all(peer.entity != entity for peer in self._current or self._peers):
                self._learn_at = 0.0
        self._learn()
        with self._lock:
            for peer in self._current or self._peers:
                if peer.entity == entity:
                    return peer
        raise errors.NotFound(f"there is no monitor {entity} (to list them: zeph mon ls)")

    def ticket(self, deadline: float) -> Body:
        """Requests a ticket for this client's key. Returns the reply's body, which is empty if the cluster has no
        keys."""
        answer = self._ask(Type.TICKET, {}, deadline, False)
        self._learn()
        return answer.body

    def _ask(self, type: Type, body: Body, deadline: float, changes: bool, to: Peer | None = None, is_page: bool = False) -> Answer:
        """Sends a request to the monitors in turn, or to a given one, until it gets a reply."""
        request = (_pages.PageRequest if is_page else Request)(0, changes, deadline, self._advice)
        try:
            while True:
                if not request.open:
                    request.id = next(self._client.ids)     # a monitor would replay its reply to a known id
                with self._lock:
                    monitor = to or self._peers[0]
                call = Call(type, body, request=request.id, expect=JSON_PART, need=ADMIN if type == Type.COMMAND else 0)
                answer = self._send(monitor, call, request)
                if answer:
                    break
                with self._lock:
                    is_stray = self._misses.get(monitor) is Miss.OTHER_TIME
                if to and is_stray:
                    self._learn(now=True)   # only the other monitors can show whether the cluster is gone
        except errors.Error as e:
            raise request.outcome(self._with_rejection(e)) from e
        return answer

    def _with_rejection(self, error: errors.Error) -> errors.Error:
        """Makes a timeout name a monitor of a new cluster, which may have too few monitors to be proven."""
        with self._lock:
            strays = [peer.entity for peer, miss in self._misses.items() if miss is Miss.OTHER_TIME]
        if not strays or not isinstance(error, errors.TryAgain):
            return error
        advice = "if that has replaced this one, connect again"
        return errors.TryAgain(f"{error}; {strays[0]} belongs to a new cluster: {advice}")

    def _send(self, to: Peer, call: Call, request: Request) -> Answer | None:
        """Like Client.send, but also notices if the monitors have become a new cluster (protocol 14.13)."""
        try:
            answer = self._client.send(to, call, request, SILENCE)
        except errors.TryAgain:     # the time is up, and the next request should not wait for the same monitor
            self._note_miss(to, Miss.NO_REPLY)
            raise
        except errors.Failed as e:
            if e.code != Code.WRONG_CLUSTER or not self._has_replied:
                raise
            # If the request was sent, the handshake has succeeded, so it is the creation time that differs.
            self._note_miss(to, Miss.OTHER_TIME if call.sent else Miss.OTHER_FSID, str(e))
            request.pause()
            return None
        if not answer:
            self._note_miss(to, Miss.NO_REPLY)
            return None
        created = answer.body.get(REPLY_CREATED) if call.type == Type.COMMAND else None
        with self._lock:
            self._has_replied = True
            if call.type == Type.COMMAND:   # a request for a ticket names no cluster, so a new one serves it too
                self._misses = {}
            if created:
                self._created = self._created or created
        return answer

    def _note_miss(self, monitor: Peer, miss: Miss, rejection: str = "") -> None:
        """Moves on to the next monitor. Raises NewCluster on the proof that internal/core/objecter/newcluster.go describes."""
        seeds = self._seeds()   # another process may have learned of new monitors
        with self._lock:
            self._learn_at = 0.0
            self._peers += [peer for peer in seeds if peer not in self._peers]
            if self._peers[0] == monitor:
                self._peers.append(self._peers.pop(0))
            rejects_again = miss is Miss.OTHER_TIME and self._misses.get(monitor) is Miss.OTHER_TIME
            self._misses[monitor] = miss
            misses = [self._misses.get(peer) for peer in self._current or self._peers]
        if set(misses) == {Miss.OTHER_FSID}:
            self._client.leave_cluster("no monitor has its fsid any more, so the cluster file is outdated")
        is_quorum_impossible = None not in misses and misses.count(Miss.NO_REPLY) <= len(misses) // 2
        if rejects_again and is_quorum_impossible:
            self._client.leave_cluster(rejection)

    def _learn(self, now: bool = False) -> None:
        """Discovers monitors that are not in the cluster file, periodically and after one has failed to respond."""
        with self._lock:
            if time.monotonic() < self._learn_at and not now:
                return
            self._learn_at = time.monotonic() + LEARN_EVERY
        try:
            monmap = self.query("mon ls", {}, time.monotonic() + SILENCE)
        except errors.Error:
            return
        found = [Peer(m["addrs"]["control"], Class.CONTROL, f"mon.{m['name']}") for m in monmap["mons"] if m["addrs"].get("control")]
        with self._lock:
            self._current = found
            self._peers += [peer for peer in found if peer not in self._peers]
        self.hints.endpoints = [m["addrs"]["hints"] for m in monmap["mons"] if m["addrs"].get("hints")]
        if self._cache:
            self._cache.save(monmap)
