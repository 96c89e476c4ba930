"""Lets the client run after gevent or eventlet has monkey-patched the standard library.

The network's thread is then a greenlet, which shares an OS thread with its callers. It must wait in the library's event
loop, because any other blocking call would stop all of them, along with their timeouts.

A connection from before the patch is rejected. It has an OS thread, which cannot wake a greenlet, and the OS's locks,
with which one waiting greenlet stops all of them.
"""
from __future__ import annotations

import contextlib
import importlib
import sys
import threading
from collections.abc import Callable
from typing import Optional

# Waits until one of the first descriptors is readable or one of the second is writable, for some seconds or forever.
Wait = Callable[[set[int], set[int], Optional[float]], None]


def patched_by(module: str) -> str:
    """Returns the library that has patched a standard module, such as threading, or "" if none has."""
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    if gevent and gevent.is_module_patched(module):
        return "gevent"
    if eventlet and eventlet.is_monkey_patched("thread" if module == "threading" else module):
        return "eventlet"
    return ""


def daemon(target: Callable[[], None], name: str) -> threading.Thread:
    """Returns a daemon thread that exits quietly even if a patch is applied while it runs.

    The patch changes the ids of running threads, so threading would print a KeyError when it unregisters this one.
    """
    thread = threading.Thread(target=target, name=name, daemon=True)
    unregister = getattr(thread, "_delete", lambda: None)

    def unregister_quietly() -> None:
        with contextlib.suppress(KeyError):
            unregister()
    setattr(thread, "_delete", unregister_quietly)
    return thread


def waiter(library: str) -> Wait:
    """Returns a function that waits in a library's event loop, whether or not it has patched select."""
    select = importlib.import_module("gevent.select" if library == "gevent" else "eventlet.green.select")

    def with_select(reads: set[int], writes: set[int], timeout: Optional[float]) -> None:
        select.select(list(reads), list(writes), [], timeout)

    def with_poll(reads: set[int], writes: set[int], timeout: Optional[float]) -> None:
        poller = select.poll()
        for descriptor in reads | writes:
            poller.register(descriptor, (select.POLLIN if descriptor in reads else 0) | (select.POLLOUT if descriptor in writes else 0))
        poller.poll(None if timeout is None else 1000 * timeout)

    return with_poll if library == "gevent" else with_select    # gevent's select rejects descriptors above 1023
