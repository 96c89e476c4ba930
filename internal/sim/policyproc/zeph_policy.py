"""Write a Zeph policy as a Python function. docs/reference/policies.md describes the replies.

    import zeph_policy

    def policy(cluster: zeph_policy.Cluster, limit_us: int = 5000) -> None:
        for _ in cluster.every(1):
            cluster.measure("slow", sum(osd["commit_us"] > limit_us for osd in cluster.osds()))

    zeph_policy.run(policy)

zeph puts this module on the PYTHONPATH of a policy. It needs only the standard library.
"""

from __future__ import annotations

import json
import os
import sys

TYPE_CHECKING = False  # importing typing would take as long as all the events of a short run
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator, TextIO

    Json = dict[str, Any]
else:
    Json = dict

__all__ = ["Cluster", "Ended", "Error", "Json", "run"]


class Error(Exception):
    """A command or request has failed. code is rejected, not_found, exists, mismatch, full, timeout, unknown or failed."""

    def __init__(self, code: str, text: str) -> None:
        super().__init__(f"{code}: {text}")
        self.code = code
        self.text = text


class Ended(BaseException):
    """The run is over. Any call that waits raises it, and a finally block can still measure and log."""


class Cluster:
    """The cluster, as a manager daemon sees it. Its time passes only while a method waits."""

    def __init__(self, start: Json, output: TextIO) -> None:
        self.now: float = start["now_ms"] / 1000  # seconds since the workload started
        self.seed: int = start["seed"]  # for random numbers
        self._output = output
        self._last_id = 0
        self._arrived: dict[int, Json | None] = {}  # by the id of each effect that has not been awaited
        self._has_ended = False

    def sleep(self, seconds: float) -> None:
        """Let the cluster run, for at least a millisecond."""
        self.wait(self.submit("timer", ms=max(1, float(seconds) * 1000)))

    def every(self, seconds: float) -> Iterator[float]:
        """Yield the time at each multiple of an interval, until the run ends."""
        seconds = float(seconds)  # with numpy's float32, the turns would lose their precision
        if seconds <= 0:
            raise ValueError(f"every({seconds}): expected a positive number of seconds")
        while True:
            turn = (self.now + 1e-5) // seconds + 1  # the clock is rounded to microseconds
            try:
                self.sleep(turn * seconds - self.now)
            except Ended:
                return
            yield self.now

    def command(self, name: str, /, **args: object) -> Any:
        """Send an operator's command, such as command("osd out", id=3), and return its JSON value, if any."""
        return self.wait(self.submit("command", name=name, args=args))

    def osds(self) -> list[Json]:
        """Return each OSD's state, fill, load and latency."""
        osds: list[Json] = self.wait(self.submit("osds"))
        return osds

    def pgs(self) -> list[Json]:
        """Return each PG's state, OSDs and size."""
        pgs: list[Json] = self.command("pg ls")["pgs"]
        return pgs

    def health(self) -> dict[str, Json]:
        """Return the failed health checks by their codes, such as OSD_DOWN."""
        return {check["code"]: check for check in self.command("health")["checks"]}

    def clients(self) -> Json:
        """Return the rates and the mean latency of all clients in about the last second."""
        total: Json = self.command("top", limit=1)["total"]
        return total

    def request(self, op: str, pool: str, name: str, **fields: object) -> Json:
        """Read, stat, write, append to or remove an object, as in request("write", "sim", "lock", data="a", if_absent=True)."""
        reply: Json = self.wait(self.submit("request", op=op, pool=pool, object=name, **fields))
        return reply

    def measure(self, name: str, value: float, summary: str = "last") -> None:
        """Report a value. The run's column has the last, mean, min, max or sum of all values with this name."""
        self._write({"effect": "measure", "name": name, "value": float(value), "summary": summary})

    def log(self, *values: object) -> None:
        """Add a line to the run's log, as print does."""
        print(*values)

    def submit(self, effect: str, /, **fields: object) -> int:
        """Start a timer, command, request or osds effect without waiting, and return an id for wait."""
        if self._has_ended:
            raise Ended
        self._last_id += 1
        self._write({"effect": effect, "id": self._last_id, **fields})
        self._arrived[self._last_id] = None
        return self._last_id

    def wait(self, submitted: int) -> Any:
        """Wait for an effect from submit, and return its value or raise its Error."""
        while (event := self._arrived[submitted]) is None:
            self._next_event()
        del self._arrived[submitted]
        if "error" in event:
            raise Error(event["error"]["code"], event["error"]["text"])
        return event.get("value")

    def _write(self, effect: Json) -> None:
        self._output.write(json.dumps(effect, allow_nan=False, default=_plain) + "\n")

    def _finish_event(self) -> None:
        sys.stdout.flush()
        sys.stderr.flush()
        self._output.write('{"effect":"done"}\n')
        self._output.flush()

    def _next_event(self) -> None:
        if self._has_ended:
            raise Ended
        self._finish_event()
        event = _read_event()
        self.now = event["now_ms"] / 1000
        if event["event"] == "end":
            self._has_ended = True
            raise Ended
        self._arrived[event["id"]] = event


def _plain(value: Any) -> object:
    """Convert a value that the json module does not know, such as a number or array from numpy or pandas."""
    if hasattr(value, "tolist") and type(converted := value.tolist()) is not type(value):
        return converted
    if hasattr(value, "__index__"):
        return int(value)
    if hasattr(value, "__float__"):
        return float(value)
    if isinstance(value, (set, frozenset)):
        return sorted(value)
    if hasattr(value, "__iter__") and not isinstance(value, (bytes, bytearray)) and not hasattr(value, "keys"):
        return list(value)
    raise TypeError(f"cannot send {value!r:.80}: expected a string, number, boolean or list of those")


def _read_event() -> Json:
    line = b"" if sys.stdin.isatty() else sys.stdin.buffer.readline()
    if not line:
        sys.exit("expected an event; to run a policy: zeph sim run --seed 1 --scenario NAME --policy 'python3 FILE'")
    event: Json = json.loads(line)
    return event


def _check_parameters(policy: Callable[..., object], given: Json) -> None:
    code = getattr(policy, "__code__", None)
    takes_any = 0x08  # the flag of a function with **kwargs
    if code is None or code.co_flags & takes_any:
        return
    names = code.co_varnames[1 + hasattr(policy, "__self__"):code.co_argcount + code.co_kwonlyargcount]
    for name in given:
        if name not in names:
            sys.exit(f"unknown parameter {name}: {policy.__name__} takes {', '.join(names) or 'none'}")


def run(policy: Callable[..., object]) -> None:
    """Call policy with the cluster, and with the parameters as keyword arguments. The run continues if it returns."""
    # Keep standard output for the protocol, and send whatever else is printed to the log.
    output = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)
    start = _read_event()
    _check_parameters(policy, start["parameters"])
    cluster = Cluster(start, output)
    if "random" in sys.modules:
        sys.modules["random"].seed(cluster.seed)
    sys.stdout.flush()
    sys.stdout = sys.stderr
    try:
        if (result := policy(cluster, **start["parameters"])) is not None:
            sys.exit(f"the policy returned {result!r}: expected a plain function, which reports results with measure")
        while True:
            cluster._next_event()
    except Ended:
        cluster._finish_event()
