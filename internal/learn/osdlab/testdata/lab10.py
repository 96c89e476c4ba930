"""Lab 10: one placement group of a small Ceph.

Every OSD has a Copy of the PG: the objects, and a log of the writes that produced them. Each new epoch gives the OSD a
new role, and whatever the old role was waiting for is forgotten.

    Peering   the primary finds the authoritative log, and brings every acting OSD up to it
    Primary   then it serves clients, and replies once all acting OSDs have a write on disk
    Replica   every other OSD answers the primary; it gets writes only if it is in the acting set

                 primary                    others
    GetInfo         │──────── query ─────────▶│    the acting set, and the members of past intervals
                    │◀─────── info ───────────│
    GetLog          │──────── pull ──────────▶│    only if another OSD has the authoritative log
                    │◀─────── push ───────────│
    Activate        │──────── activate ──────▶│    the acting set
                    │◀─────── activated ──────│
    serving         │─── write or confirm ───▶│
                    │◀─────── ack ────────────│

Why no acknowledged write is lost: it is on the disk of every member of its interval. A later primary hears from one of
them, or from an OSD that was activated after that interval, and so was given the write. It then picks a log that is at
least as recent.

Real Ceph adds what makes this fast: it trims the log, recovers objects in the background, replaces the "confirm" of a
read with a lease, and uses up_thru to skip intervals that never served a client.
"""
from collections.abc import Callable
from typing import Any, NamedTuple

from node import Map, Message, Node, Request

RESEND_MS = 100


class Entry(NamedTuple):
    """A write in the log. An epoch has one primary, so the epoch and the position in the log identify the write."""
    epoch: int
    object: str
    client: str
    request_id: int


def parse_log(entries: list[Any]) -> list[Entry]:
    return [Entry(*entry) for entry in entries]  # JSON turns entries into lists.


class Copy:
    """This OSD's copy of the PG. Each change is one transaction, so the log and the objects agree after any crash."""

    def __init__(self, node: Node, disk: dict[str, Any]) -> None:
        self.node = node
        self.log = parse_log(disk.get("log", []))
        self.objects: dict[str, str] = disk.get("objects", {})
        self.started: int = disk.get("started", 0)  # Ceph's last_epoch_started: when this copy was last activated

    def save(self) -> None:
        self.node.store({"log": self.log, "objects": self.objects, "started": self.started})

    def read(self, name: str) -> str:
        return self.objects.get(name, "")

    def has_executed(self, request: Request) -> bool:
        """The log doubles as the table of request ids, so the ids are replicated and rolled back with their writes."""
        return any(entry.client == request.client and entry.request_id >= request.id for entry in self.log)

    def write(self, entry: Entry, value: str) -> None:
        self.log.append(entry)
        self.objects[entry.object] = value
        self.save()

    def patch_for(self, other: list[Entry]) -> Message:
        """Return what turns a copy with the other log into this one.

        After the entries that both logs share, ours has the writes that the other copy is missing, and the other has
        divergent writes, which were never acknowledged. Sending our value of the object fixes either.
        """
        shared = 0
        while shared < min(len(self.log), len(other)) and self.log[shared] == other[shared]:
            shared += 1
        differing = {entry.object for entry in self.log[shared:] + other[shared:]}
        return {"keep": shared, "objects": {name: self.read(name) for name in sorted(differing)}, "add": self.log[shared:]}

    def activate(self, epoch: int, patch: Message) -> None:
        self.log = self.log[:patch["keep"]] + parse_log(patch["add"])
        self.objects.update(patch["objects"])
        self.started = epoch
        self.save()


class Role:
    """What an OSD does during one epoch. A message of type T is handled by the method on_T, if the role has one."""

    def __init__(self, osd: "OSD") -> None:
        self.osd, self.copy, self.map = osd, osd.copy, osd.map

    def send(self, to: int, kind: str, **fields: Any) -> None:
        self.osd.send(to, {"type": kind, "epoch": self.map.epoch, **fields})

    def when_durable(self, then: Callable[[], None]) -> None:
        """Call then() once the copy is on disk as it is now, unless this role has ended by that time."""
        self.osd.sync(lambda: then() if self.osd.role is self else None)

    def serve(self, request: Request) -> None:
        """Only an active primary serves clients. They resend their requests until they find it."""

    def resend(self) -> None:
        """Repeat the messages that have not been answered."""


class Info(NamedTuple):
    """What peering knows about a copy."""
    started: int
    log: list[Entry]


class Peering(Role):
    """The primary, until every acting OSD has the authoritative log."""

    def __init__(self, osd: "OSD") -> None:
        super().__init__(osd)
        self.phase = "GetInfo"
        self.infos: dict[int, Info] = {osd.id: Info(self.copy.started, list(self.copy.log))}
        self.inactive = set(self.map.acting)  # the OSDs that are not yet known to be activated, on disk
        self.resend()

    def resend(self) -> None:
        if self.phase == "GetInfo":
            for osd in sorted(set(self.map.acting).union(*self.past_intervals()) - set(self.infos)):
                self.send(osd, "query")
        elif self.phase == "GetLog":
            self.send(self.authority(), "pull", log=self.copy.log)
        else:
            for osd in sorted(self.inactive - {self.osd.id}):
                self.send(osd, "activate", **self.copy.patch_for(self.infos[osd].log))

    # GetInfo

    def past_intervals(self) -> list[list[int]]:
        """Return the acting sets that may have acknowledged writes that we have not heard of.

        An activated copy has every write that was acknowledged before its epoch, so older intervals do not matter.
        """
        since = max(info.started for info in self.infos.values())
        return [acting for epoch, acting in self.map.past.items() if epoch >= since and len(acting) >= self.map.min_size]

    def has_heard_enough(self) -> bool:
        """One member of an interval is enough: it has all of its acknowledged writes, and it now rejects any more."""
        heard = set(self.infos)
        return heard.issuperset(self.map.acting) and all(heard.intersection(acting) for acting in self.past_intervals())

    def authority(self) -> int:
        """The latest activation wins, even over a longer log, whose extra writes cannot have been acknowledged."""
        return max(self.infos, key=lambda osd: (self.infos[osd].started, len(self.infos[osd].log)))

    def on_info(self, sender: int, info: Message) -> None:
        if self.phase != "GetInfo":
            return
        self.infos[sender] = Info(info["started"], parse_log(info["log"]))
        if not self.has_heard_enough():
            return
        if self.authority() == self.osd.id:
            self.activate(self.copy.patch_for(self.copy.log))
        else:
            self.phase = "GetLog"
            self.resend()

    # GetLog

    def on_push(self, sender: int, patch: Message) -> None:
        if self.phase == "GetLog":
            self.activate(patch)

    # Activate

    def activate(self, patch: Message) -> None:
        self.phase = "Activate"
        self.copy.activate(self.map.epoch, patch)
        self.when_durable(lambda: self.on_activated(self.osd.id, {}))
        self.resend()

    def on_activated(self, sender: int, _: Message) -> None:
        self.inactive.discard(sender)
        if not self.inactive:
            print("active, with", len(self.copy.log), "log entries")
            self.osd.role = Primary(self.osd)


class Operation(NamedTuple):
    """A request in flight on the primary."""
    seq: int  # its position among this epoch's operations
    kind: str  # the type of the message to the replicas
    fields: Message
    result: str


class Primary(Role):
    """The primary of an active PG. It sends each request to the replicas, and replies in the same order."""

    def __init__(self, osd: "OSD") -> None:
        super().__init__(osd)
        self.replicas = self.map.acting[1:]
        self.seq = 0
        self.in_flight: dict[Request, Operation] = {}
        self.acked = {osd: 0 for osd in self.map.acting}  # Each OSD, this one too, has the operations up to here on disk.

    def serve(self, request: Request) -> None:
        if request in self.in_flight:
            return
        self.seq += 1
        value = self.copy.read(request.object)
        if request.op == "read" or self.copy.has_executed(request):
            # Nothing changes, but the acks prove that we are still the primary and that earlier writes are safe.
            op = Operation(self.seq, "confirm", {}, value)
        else:
            value = value + request.value if request.op == "append" else request.value
            entry = Entry(self.map.epoch, request.object, request.client, request.id)
            self.copy.write(entry, value)
            op = Operation(self.seq, "write", {"value": value, "entry": entry}, value)
        self.in_flight[request] = op
        self.replicate(op)
        self.when_durable(lambda: self.on_ack(self.osd.id, {"seq": op.seq}))

    def replicate(self, op: Operation) -> None:
        for osd in self.replicas:
            if self.acked[osd] < op.seq:
                self.send(osd, op.kind, seq=op.seq, **op.fields)

    def resend(self) -> None:
        for op in self.in_flight.values():
            self.replicate(op)

    def on_ack(self, sender: int, ack: Message) -> None:
        self.acked[sender] = max(self.acked[sender], ack["seq"])
        for request, op in list(self.in_flight.items()):
            if op.seq <= min(self.acked.values()):
                del self.in_flight[request]
                self.osd.reply(request, op.result)


class Replica(Role):
    """Any other OSD. It reports only what is on its disk, because the primary relies on it even after a crash."""

    def __init__(self, osd: "OSD") -> None:
        super().__init__(osd)
        self.seq = 0  # the number of this epoch's operations applied here
        self.early: dict[int, Message] = {}  # operations that overtook an earlier one, by seq

    def answer(self, primary: int, kind: str, **fields: Any) -> None:
        self.when_durable(lambda: self.send(primary, kind, **fields))

    def on_query(self, primary: int, _: Message) -> None:
        self.answer(primary, "info", started=self.copy.started, log=list(self.copy.log))

    def on_pull(self, primary: int, pull: Message) -> None:
        self.answer(primary, "push", **self.copy.patch_for(parse_log(pull["log"])))

    def on_activate(self, primary: int, patch: Message) -> None:
        if self.copy.started < self.map.epoch:  # A late duplicate must not undo the writes that followed it.
            self.copy.activate(self.map.epoch, patch)
        self.answer(primary, "activated")

    def on_write(self, primary: int, op: Message) -> None:
        if op["seq"] > self.seq:
            self.early[op["seq"]] = op
        while self.seq + 1 in self.early:
            self.seq += 1
            op = self.early.pop(self.seq)
            if op["type"] == "write":
                self.copy.write(Entry(*op["entry"]), op["value"])
        self.answer(primary, "ack", seq=self.seq)

    on_confirm = on_write


class OSD(Node):
    """Passes each event to the current role."""

    role: Role

    def on_start(self, disk: dict[str, Any]) -> None:
        self.copy = Copy(self, disk)
        self.after(RESEND_MS, self.tick)

    def on_map(self, new: Map) -> None:
        self.map = new
        leads = len(new.acting) >= new.min_size and new.acting[0] == self.id
        self.role = Peering(self) if leads else Replica(self)

    def on_request(self, request: Request) -> None:
        self.role.serve(request)

    def on_message(self, sender: int, message: Message) -> None:
        # This check fences old primaries. A sender that is ahead of us will resend until our map arrives.
        if message["epoch"] != self.map.epoch:
            return
        if handler := getattr(self.role, "on_" + message["type"], None):
            handler(sender, message)

    def tick(self) -> None:
        self.role.resend()
        self.after(RESEND_MS, self.tick)


if __name__ == "__main__":
    OSD().run()
