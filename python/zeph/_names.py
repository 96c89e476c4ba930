"""Looks up the host names of daemons.

libzmq would ask for only one kind of address, would stop all connections meanwhile, and would not say why it failed.
"""
from __future__ import annotations

import socket
import threading
import time

from zeph import _green, _zmtp
from zeph._session import Lost

FRESH_WAIT = 0.25   # seconds that a lookup may take before the previous answer is used


class _Lookup:
    """One lookup. It outlives an impatient caller, so that its answer serves the next attempt."""

    def __init__(self, host: str, previous: str) -> None:
        self.host, self.address, self.began = host, previous, time.monotonic()
        self.why = "no reply from DNS yet"
        self.done = threading.Event()

    def run(self) -> None:
        try:
            found = socket.getaddrinfo(self.host, None, 0, socket.SOCK_STREAM)
            # A daemon whose name has both kinds of address listens on IPv4.
            family, _, _, _, address = min(found, key=lambda entry: entry[0] != socket.AF_INET)
            self.address = f"{address[0]}" if family == socket.AF_INET else f"[{address[0]}]"
        except (OSError, UnicodeError) as e:
            self.why = str(e)
            if getattr(e, "errno", None) == socket.EAI_NONAME:
                self.address = ""
        finally:
            self.done.set()


class Names:
    """The newest lookup of each name. Any thread may call its methods."""

    def __init__(self) -> None:
        self._lookups: dict[str, _Lookup] = {}

    def look_up(self, endpoint: str, until: float) -> None:
        """Looks up the name in an endpoint, if it has one. Raises Lost if no address is known by the deadline."""
        host = _host(endpoint)
        if not endpoint.startswith("tcp://") or _zmtp.is_numeric(endpoint):
            return
        lookup = self._lookups.get(host)
        if lookup is None or lookup.done.is_set():
            lookup = _Lookup(host, lookup.address if lookup else "")
            try:
                _green.daemon(lookup.run, "zeph-lookup").start()
            except RuntimeError:    # the program is exiting
                lookup.run()
            self._lookups[host] = lookup
        if lookup.address:
            until = min(until, lookup.began + FRESH_WAIT)
        lookup.done.wait(max(0.0, until - time.monotonic()))
        if not lookup.address:
            raise Lost(f"the lookup of {host} failed: {lookup.why}; check the name and this machine's DNS servers")

    def resolved(self, endpoint: str) -> str:
        """Returns an endpoint with its name replaced by the last known address. It does not wait."""
        lookup = self._lookups.get(_host(endpoint))
        address = lookup.address if lookup else ""
        return f"tcp://{address}:{endpoint.rpartition(':')[2]}" if address else endpoint


def _host(endpoint: str) -> str:
    return endpoint.removeprefix("tcp://").rpartition(":")[0]
