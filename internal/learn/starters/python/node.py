"""The connection between your OSD and the simulator. You do not need to change this file; protocol.md describes it."""
import json
import sys
from collections.abc import Callable
from typing import Any, NamedTuple

Message = dict[str, Any]


class Request(NamedTuple):
    client: str
    id: int  # Increases with each new request of this client. A resent request keeps its id.
    op: str  # "read", "write" or "append"
    object: str
    value: str  # empty for a read


class Map(NamedTuple):
    epoch: int
    acting: list[int]  # the OSDs that serve the PG, primary first; in lab 10 it can be empty
    min_size: int
    past: dict[int, list[int]]  # the acting set of every earlier epoch


class Node:
    """Override the on_ methods, and call the others. Handlers must not block. Use print() for debugging."""

    id: int  # this OSD's number
    now: int  # virtual time, in milliseconds

    def on_start(self, disk: dict[str, Any]) -> None:
        """The process has started, and disk is what the store holds. on_map is called next."""

    def on_map(self, new: Map) -> None:
        """The PG has a new epoch."""

    def on_request(self, request: Request) -> None:
        """A client's request has arrived."""

    def on_message(self, sender: int, message: Message) -> None:
        """Another OSD's message has arrived."""

    def on_peek(self, name: str) -> str:
        """The checker of lab 8 wants this OSD's own value of an object."""
        return ""

    def send(self, to: int, message: Message) -> None:
        """Send a message to another OSD. It may be lost, delayed or repeated.

        Messages and stored values become JSON, so a tuple or Request comes back as a list, and keys as strings.
        """
        self._emit(effect="send", to=to, message=message)

    def reply(self, request: Request, value: str = "") -> None:
        """Tell the client that its request has succeeded. For a read, value is the result."""
        self._emit(effect="reply", client=request.client, id=request.id, value=value)

    def after(self, ms: int, then: Callable[[], None]) -> None:
        """Call then() once, after ms milliseconds."""
        self._emit(effect="timer", id=self._remember(then), ms=ms)

    def store(self, changes: dict[str, Any]) -> None:
        """Set keys in the store, all or none. None deletes a key. A crash may undo this until a sync has completed."""
        self._emit(effect="store", set=changes)

    def sync(self, then: Callable[[], None]) -> None:
        """Call then() once everything stored so far is durable."""
        self._emit(effect="sync", id=self._remember(then))

    def run(self) -> None:
        """Handle events until the input ends."""
        self._callbacks: dict[int, Callable[[], None]] = {}
        self._last_id = 0
        self._out, sys.stdout = sys.stdout, sys.stderr  # Standard output is for effects, so redirect print().
        for line in sys.stdin:
            self._dispatch(json.loads(line))
            sys.stderr.flush()
            self._emit(effect="done")
            self._out.flush()

    def _dispatch(self, e: dict[str, Any]) -> None:
        self.now = e["now"]
        if e["event"] == "start":
            self.id = e["osd"]
            self.on_start(e["disk"])
        elif e["event"] == "map":
            self.on_map(Map(e["epoch"], e["acting"], e["min_size"], {p["epoch"]: p["acting"] for p in e["past"]}))
        elif e["event"] == "request":
            self.on_request(Request(e["client"], e["id"], e["op"], e["object"], e["value"]))
        elif e["event"] == "message":
            self.on_message(e["from"], e["message"])
        elif e["event"] == "peek":
            self._emit(effect="show", value=self.on_peek(e["object"]))
        else:  # "timer" or "synced"
            self._callbacks.pop(e["id"])()

    def _remember(self, then: Callable[[], None]) -> int:
        self._last_id += 1
        self._callbacks[self._last_id] = then
        return self._last_id

    def _emit(self, **effect: Any) -> None:
        self._out.write(json.dumps(effect) + "\n")
