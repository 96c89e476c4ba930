"""Retries a request until it gets a reply, and tracks whether it may have been executed."""
from __future__ import annotations

import contextlib
import itertools
import logging
import shlex
import time
from collections.abc import Callable
from typing import NoReturn, Optional

from zeph import errors
from zeph._link import Peer
from zeph._network import Network
from zeph._session import Answer, Call, Lost, Refused, Session
from zeph._tasks import Task
from zeph._tickets import Tickets
from zeph._wire import Code, Type, Version
from zeph._workers import check_interrupt

LEAST_PAUSE, MOST_PAUSE = 0.02, 0.5     # seconds before a retry
TELL_AFTER = 5.0                        # seconds before a waiting request is logged, and between such log lines
MOST_EXTENDED = 3                       # sends of a request whose progress may extend a default timeout
# Before returning these, an OSD checks for the result of an earlier send of a write.
HARMLESS = {Code.NOT_FOUND, Code.EXISTS, Code.MISMATCH, Code.NO_POOL}
_INCLUDE_KEY = ("; to include the key in the cluster file: zeph relay config --with-key; under Docker Compose: "
                "rm -f zeph.yaml && (umask 077 && docker compose exec -T relay zeph relay config --with-key >zeph.yaml)")


class DefaultTimeout(float):
    """A timeout that the caller has not chosen. It starts again whenever a slow transfer makes progress."""


DEFAULT_TIMEOUT = DefaultTimeout(30.0)


class Request:
    """A request that is resent until it gets a reply, always with the same id so that it is executed at most once."""

    _tell_at = 0.0      # earliest time to log another waiting request

    def __init__(self, id: int, changes: bool, deadline: float, advice: str = "to see what is wrong: zeph status") -> None:
        self.id, self.changes, self.deadline = id, changes, deadline
        self._advice = advice               # advice for when there is no reply
        self._began = time.monotonic()
        self.open = 0                       # sends that may still have an effect
        self.runs: set[int] = set()         # gids of the daemons that may have received them
        self.last = "it was not sent"       # what happened to the last send
        self._busy = ""                     # a monitor's last reason for postponing the request
        self.sent = 0.0                     # when the last send started
        self.longest_wait: Optional[float] = None   # seconds that one send may wait at an OSD, if limited
        self.patience = 0.0                 # see Call.patience
        self._extended = 0                  # sends that have extended the deadline
        self._overdue: list[Session] = []   # sessions on which the reply to an earlier send may still arrive
        self._is_write = False
        self._tries = 0
        self._hurried_epoch = -1            # epoch of the last send that was repeated without a pause
        self._floor, self._floor_pg, self._floor_epoch = Version(), (0, 0), 0

    def choose_floor(self, pg: tuple[int, int], epoch: int, newest: Version) -> None:
        """Fixes the floor of a write at its first send, from the osdmap's epoch and the newest version seen in the PG.
        """
        self._floor, self._floor_pg, self._floor_epoch = max(newest, Version(epoch)), pg, epoch

    def floor_in(self, pg: tuple[int, int]) -> Version:
        """Returns the floor for a send to a PG. A child does not share the versions that its parent assigned after the
        split.
        """
        if pg != self._floor_pg and self._floor.epoch > self._floor_epoch:
            return Version(self._floor_epoch)
        return self._floor

    def block(self) -> Task[None]:
        """Announces that the request may take long. The time that it then waits for a thread does not count."""
        began = time.monotonic()
        yield None
        self.deadline += time.monotonic() - began

    def pause(self) -> None:
        """Backs off before the next send. Raises TryAgain when the time is up."""
        pause = min(LEAST_PAUSE * 2 ** min(self._tries, 10), MOST_PAUSE)
        self._tries += 1
        time.sleep(max(0.0, min(pause, self.deadline - time.monotonic())))
        check_interrupt()
        if time.monotonic() >= self.deadline:
            raise self._late()
        self.waits(self.last)

    def pause_after(self, call: Call) -> None:
        """Like pause, but lets the request follow a new osdmap immediately, once for each epoch."""
        if call.is_misdirected and call.epoch > self._hurried_epoch and time.monotonic() < self.deadline:
            self._hurried_epoch = call.epoch
        else:
            self.pause()

    def waits(self, why: str) -> None:
        """Logs that the request has been waiting for a long time, so that the program does not seem to hang."""
        now = time.monotonic()
        if now >= max(self._began + TELL_AFTER, Request._tell_at):
            Request._tell_at = now + TELL_AFTER
            logging.getLogger("zeph").warning("zeph: waiting for %.0f s: %s (%s)", now - self._began, why, self._advice)

    def _late(self) -> errors.TryAgain:
        earlier = f"; earlier, {self._busy}" if self._busy not in self.last else ""
        return errors.TryAgain(f"no answer in time: {self.last}{earlier} ({self._advice})")

    def lost(self, call: Call, why: Lost) -> None:
        """Records that a send got no reply."""
        self.last = str(why)
        self._note(call, call.sent)
        if call.sent and call.session:
            self._overdue.append(call.session)

    def may_be_late(self, call: Call) -> bool:
        """Reports whether the reply to a write may be that of an earlier send, because all sends have the same id."""
        return call.type == Type.WRITE and call.session in self._overdue

    def extend(self, call: Call) -> None:
        """Adopts the deadline that a send has earned by making progress."""
        if call.patience and call.progressed_at:
            self.deadline = call.progressed_at + call.patience
            self._extended += 1
            if self._extended == MOST_EXTENDED:
                self.patience = 0.0

    def refused(self, call: Call, to: Peer, why: Refused) -> None:
        """Records that a send was rejected. Raises an error unless a retry may succeed."""
        self.last = f"{to.entity} replied: {why}"
        if why.code == Code.BUSY and to.entity.startswith("mon."):  # the next send may go to a monitor that is lost
            self._busy = self.last
        call.is_misdirected = why.code in (Code.WRONG_PRIMARY, Code.INTERRUPTED) and why.epoch > call.epoch > 0
        error = why.error()
        self._note(call, call.sent and isinstance(error, errors.Unknown))
        if why.is_final:
            self.open = 0
        if why.code == Code.EXPIRED:
            covers_all = not self.may_be_late(call) or why.attempts > self.open
            if self._is_write and len(self.runs) == 1 and covers_all:
                self.open = 0   # the OSD has handled all earlier sends, or never received them
            if not (call.patience and call.progressed_at):  # otherwise the OSD has gone by the old deadline
                raise self._late() from why
        if isinstance(error, errors.TryAgain) or why.code == Code.INTERRUPTED:
            return
        if isinstance(error, errors.Unknown) and not self.changes:
            error = errors.TryAgain(str(why))
        raise error from why

    def _note(self, call: Call, may_have_effect: bool) -> None:
        self._is_write = call.type == Type.WRITE
        if may_have_effect:
            self.open += 1
        if call.sent and call.session:
            self.runs.add(call.session.gid)

    def outcome(self, error: errors.Error) -> errors.Error:
        """Returns the error for the caller, who must know whether the request may have been executed."""
        is_harmless = self._is_write and error.code in HARMLESS
        if not self.changes or not self.open or isinstance(error, errors.Unknown) or is_harmless:
            return error
        return errors.unknown_after(error, f"the request may have been executed: {error}")


class Client:
    """Sends a connection's requests and presents its tickets."""

    def __init__(self, network: Network, tickets: Tickets, no_key: str) -> None:
        self.network, self._tickets = network, tickets
        self._no_key = no_key       # the places searched for a key, if none was found
        self.ids = itertools.count(1)
        self._replaced = ""         # the text of NewCluster; empty until there is reason to raise it

    def leave_cluster(self, reason: str) -> NoReturn:
        """Raises NewCluster, as all later requests will, because their pool ids mean nothing in the new cluster."""
        self._replaced = f"a new cluster has replaced the one that this client connected to: {reason} (connect again to use it)"
        raise errors._NewClusterFailed(self._replaced)

    def distrust(self, to: Peer, call: Call, request: Request) -> None:
        """Discards a reply that may be late, and says that a write has changed nothing. A later send still could.

        This closes the session. The OSD then executes the next send after all others, and its reply is unmistakable.
        """
        request.last = f"{to.entity} replied late"
        self.network.drop(to, call.session)

    def offer(self, to: Peer, call: Call, request: Request) -> Task[None]:
        """Lets whoever runs the task send a request ahead. send must follow in either case."""
        def send_ahead() -> Call:
            request.sent, call.deadline = time.monotonic(), request.deadline
            with contextlib.suppress(errors.Closed):    # send raises it again, and records it in the request
                self.network.send_ahead(to, call)
            return call

        if self._replaced or not self.network.can_send_ahead(to):
            yield from request.block()
            call.sign = time.monotonic()
            return
        try:
            yield send_ahead
            if call.has_ended:  # the time that other tasks have taken since then must not prevent a retry
                request.deadline += time.monotonic() - request.sent
            is_decided = call.answer or isinstance(call.error, Refused) and call.error.code in HARMLESS
            if call.is_ahead and not is_decided:
                yield from request.block()
        except BaseException:   # such as GeneratorExit
            self.network.abandon(to, call)
            raise

    def send(self, to: Peer, call: Call, request: Request, silence: float, moved: Optional[Callable[[], bool]] = None) -> Optional[Answer]:
        """Sends a request once, unless it was sent ahead, and waits for the reply.

        Returns None, after any pause, if it should be sent again. Network.call describes silence and moved.
        """
        ticket = None
        if not call.is_ahead:
            if self._replaced:
                raise errors._NewClusterFailed(self._replaced)
            request.sent = time.monotonic()
            if not self.network.is_connected(to):
                ticket = self._tickets.show(to.entity, request.deadline)
        call.patience = request.patience
        try:
            try:
                return self.network.call(to, call, request.deadline, silence, ticket, moved)
            finally:
                request.extend(call)
        except errors.Closed as e:
            request.lost(call, Lost(str(e)))
            raise
        except Lost as e:
            request.lost(call, e)
        except Refused as e:
            if e.code == Code.LOG_IN_AGAIN:
                self._tickets.expire(request.sent)
                self.network.drop(to, call.session)
            if e.wants_key:
                name = shlex.quote(self.network.sender.entity)
                inline = _INCLUDE_KEY if self.network.proxy else ""
                raise errors.NoAccess(f"{e}: {self._no_key} (an administrator prints one: zeph auth get {name}{inline})") from e
            if to.entity.startswith("osd.") and e.code in (Code.WRONG_CLUSTER, Code.WRONG_PEER):
                request.lost(call, Lost(f"another daemon has taken the place of {to}: {e}"))   # ask the monitors again
            elif e.code in HARMLESS and request.may_be_late(call):
                self.distrust(to, call, request)
            else:
                request.refused(call, to, e)
        request.pause_after(call)
        return None
