"""A SOCKS5 proxy on loopback that makes one reply late. It only delays bytes.

It holds the reply to a request until the client resends, and lets the test change the cluster. Then it delivers the
reply, and after it the resend.
"""
from __future__ import annotations

import contextlib
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator

PATIENCE = 300.0    # seconds


class Delay:
    """The state of one late reply."""

    def __init__(self, marker: bytes, skip: int, meanwhile: Callable[[], object]) -> None:
        self.marker, self.skip, self.meanwhile = marker, skip, meanwhile
        self.first: Connection | None = None    # has carried the request
        self.second: Connection | None = None   # has carried the resend
        self.held, self.released, self.finished = threading.Event(), threading.Event(), threading.Event()


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.url = f"socks5://127.0.0.1:{self.server_address[1]}"
        self.lock = threading.Lock()
        self.delay: Delay | None = None
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    @contextlib.contextmanager
    def late(self, marker: bytes, meanwhile: Callable[[], object], skip: int = 0) -> Iterator[None]:
        """Delays the reply to the first request that contains marker, after skip others that do."""
        delay = self.delay = Delay(marker, skip, meanwhile)
        try:
            yield
            assert delay.second, "the request was not resent"
            assert delay.finished.wait(PATIENCE), "the resend did not reach the daemon"
        finally:
            self.delay = None
            delay.released.set()


class Connection(socketserver.BaseRequestHandler):
    server: Proxy

    def handle(self) -> None:
        with contextlib.suppress(OSError), self._connect() as daemon:
            replies = threading.Thread(target=self._forward_replies, args=(daemon,), daemon=True)
            replies.start()
            with contextlib.suppress(OSError):
                while data := self.request.recv(1 << 20):
                    self._forward(data, daemon)
            if (delay := self.server.delay) and delay.first is self:
                delay.held.wait(PATIENCE)
            daemon.shutdown(socket.SHUT_RDWR)
            replies.join()

    def _connect(self) -> socket.socket:
        self.request.recv(3, socket.MSG_WAITALL)
        self.request.sendall(b"\5\0")
        request = self.request.recv(10, socket.MSG_WAITALL)
        daemon = socket.create_connection(("127.0.0.1", int.from_bytes(request[8:], "big")))
        self.request.sendall(b"\5\0\0\1" + bytes(6))
        return daemon

    def _forward(self, data: bytes, daemon: socket.socket) -> None:
        delay = self._inspect(data)
        if delay is None:
            daemon.sendall(data)
            return
        try:
            delay.held.wait(PATIENCE)
            delay.meanwhile()
            delay.released.set()
            daemon.sendall(data)
        finally:
            delay.finished.set()

    def _inspect(self, data: bytes) -> Delay | None:
        """Counts the requests that match, and returns the delay if data starts the resend."""
        with self.server.lock:
            delay = self.server.delay
            if delay is None or delay.second or delay.marker not in data:
                return None
            if delay.skip:
                delay.skip -= 1
            elif delay.first is None:
                delay.first = self
            else:
                delay.second = self
            return delay if delay.second else None

    def _forward_replies(self, daemon: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := daemon.recv(1 << 20):
                if (delay := self.server.delay) and delay.first is self:
                    delay.held.set()
                    delay.released.wait(PATIENCE)
                self.request.sendall(data)
            self.request.shutdown(socket.SHUT_RDWR)
