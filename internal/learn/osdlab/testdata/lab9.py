"""Lab 9: failover, and fencing of an old primary.

In each epoch the primary sends the backups a numbered stream of operations, and replies to a client once all of them
have acknowledged its operation. Three rules make this safe when the primary changes:

- An OSD ignores messages from other epochs. The new primary was a backup of the old one, so from the moment it has the
  new map, the old primary can complete nothing.
- Reads are in the stream too. Otherwise an old primary would serve them without noticing that it has been replaced.
- The first operation of an epoch is the primary's whole state. The survivors agree on every acknowledged write, but may
  differ in those that were in flight.
"""
from typing import Any

from node import Map, Message, Node, Request

RESEND_MS = 100


class OSD(Node):
    def on_start(self, disk: dict[str, Any]) -> None:
        self.objects: dict[str, str] = {}
        self.executed: dict[str, int] = {}  # The id of each client's latest write. The next primary needs it too.
        self.after(RESEND_MS, self.resend)

    def on_map(self, new: Map) -> None:
        self.epoch = new.epoch
        self.is_primary = new.acting[0] == self.id
        self.seq = 0  # the number of this epoch's operations applied here
        # On the primary:
        self.sent: list[Message] = []
        self.acked = {backup: 0 for backup in new.acting[1:] if self.is_primary}
        self.waiting: dict[Request, tuple[int, str]] = {}  # the seq and the result of each request in flight
        # On a backup:
        self.early: dict[int, Message] = {}  # operations that overtook an earlier one, by seq
        if self.is_primary:
            self.replicate("state", objects=dict(self.objects), executed=dict(self.executed))

    def on_message(self, sender: int, message: Message) -> None:
        if message["epoch"] != self.epoch:
            return  # If the sender is ahead, it will resend until our map arrives.
        if message["type"] == "ack":
            self.on_ack(sender, message)
        else:
            self.on_operation(sender, message)

    def apply(self, op: Message) -> None:
        """Apply an operation, on the primary or on a backup. A "confirm" changes nothing."""
        self.objects.update(op.get("objects", {}))
        self.executed.update(op.get("executed", {}))
        self.seq = op["seq"]

    # The primary

    def on_request(self, request: Request) -> None:
        if not self.is_primary or request in self.waiting:
            return
        value = self.objects.get(request.object, "")
        if request.op == "read" or request.id <= self.executed.get(request.client, 0):
            self.replicate("confirm")
        else:
            value = value + request.value if request.op == "append" else request.value
            self.replicate("write", objects={request.object: value}, executed={request.client: request.id})
        self.waiting[request] = (self.seq, value)
        self.release()

    def replicate(self, kind: str, **changes: Any) -> None:
        op = {"type": kind, "epoch": self.epoch, "seq": self.seq + 1, **changes}
        self.apply(op)
        self.sent.append(op)
        for backup in self.acked:
            self.send(backup, op)

    def on_ack(self, backup: int, ack: Message) -> None:
        self.acked[backup] = max(self.acked[backup], ack["seq"])
        self.release()

    def release(self) -> None:
        everywhere = min(self.acked.values(), default=self.seq)
        for request, (seq, result) in list(self.waiting.items()):
            if seq <= everywhere:
                del self.waiting[request]
                self.reply(request, result)

    def resend(self) -> None:
        for backup, seq in self.acked.items():
            for op in self.sent[seq:]:
                self.send(backup, op)
        self.after(RESEND_MS, self.resend)

    # The backups

    def on_operation(self, primary: int, op: Message) -> None:
        if op["seq"] > self.seq:
            self.early[op["seq"]] = op
        while self.seq + 1 in self.early:
            op = self.early.pop(self.seq + 1)
            if op["type"] == "state":
                self.objects, self.executed = {}, {}  # Forget the writes that the new primary never saw.
            self.apply(op)
        self.send(primary, {"type": "ack", "epoch": self.epoch, "seq": self.seq})


if __name__ == "__main__":
    OSD().run()
