"""Lab 8: primary-backup replication over a network that loses, delays and repeats messages.

The primary numbers the writes, and the backups apply them in that order. A client gets its reply once every backup has
applied every write that came before the reply, including the client's own.
"""
from typing import Any, NamedTuple

from node import Map, Message, Node, Request

RESEND_MS = 100


class Waiting(NamedTuple):
    """A reply that the primary is holding back."""
    seq: int  # The backups must have applied this many writes.
    request: Request
    result: str


class OSD(Node):
    def on_start(self, disk: dict[str, Any]) -> None:
        self.objects: dict[str, str] = {}
        self.seq = 0  # the number of writes applied here
        # On the primary:
        self.executed: dict[str, int] = {}  # the id of each client's latest write
        self.sent: list[Message] = []  # every write, for resending
        self.acked: dict[int, int] = {}  # the number of writes that each backup has applied
        self.waiting: list[Waiting] = []
        # On a backup:
        self.early: dict[int, Message] = {}  # writes that overtook an earlier one, by seq

    def on_map(self, new: Map) -> None:
        if new.acting[0] == self.id:
            self.acked = {backup: 0 for backup in new.acting[1:]}
            self.resend()

    def on_message(self, sender: int, message: Message) -> None:
        if message["type"] == "write":
            self.on_write(sender, message)
        else:
            self.on_ack(sender, message)

    def on_peek(self, name: str) -> str:
        return self.objects.get(name, "")

    # The primary

    def on_request(self, request: Request) -> None:
        # Ids only increase, so a lower id is a late copy of a request that the client has finished with.
        is_new = request.id > self.executed.get(request.client, 0)
        if request.op != "read" and is_new:
            self.execute(request)
        # A repeated write waits too, because the first attempt may not have reached the backups yet.
        self.waiting.append(Waiting(self.seq, request, self.objects.get(request.object, "")))
        self.release()

    def execute(self, request: Request) -> None:
        before = self.objects.get(request.object, "") if request.op == "append" else ""
        write = {"type": "write", "seq": self.seq + 1, "object": request.object, "value": before + request.value}
        self.apply(write)
        self.executed[request.client] = request.id
        self.sent.append(write)
        for backup in self.acked:
            self.send(backup, write)

    def on_ack(self, backup: int, ack: Message) -> None:
        self.acked[backup] = max(self.acked[backup], ack["seq"])
        self.release()

    def release(self) -> None:
        while self.waiting and self.waiting[0].seq <= min(self.acked.values()):
            _, request, result = self.waiting.pop(0)
            self.reply(request, result)

    def resend(self) -> None:
        for backup, seq in self.acked.items():
            for write in self.sent[seq:]:
                self.send(backup, write)
        self.after(RESEND_MS, self.resend)

    # The backups

    def on_write(self, primary: int, write: Message) -> None:
        if write["seq"] > self.seq:
            self.early[write["seq"]] = write
        while self.seq + 1 in self.early:
            self.apply(self.early.pop(self.seq + 1))
        self.send(primary, {"type": "ack", "seq": self.seq})

    def apply(self, write: Message) -> None:
        self.objects[write["object"]] = write["value"]
        self.seq = write["seq"]


if __name__ == "__main__":
    OSD().run()
