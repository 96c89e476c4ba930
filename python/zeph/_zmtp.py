"""A ZeroMQ DEALER or SUB connection on a plain non-blocking socket: ZMTP 3.0 with the NULL mechanism.

The client uses this instead of libzmq in two cases:

- For OSDs, because libzmq passes every message through a thread of its own, which doubles the time of a round trip.
- Through a SOCKS5 proxy (RFC 1928). libzmq has a SOCKS5 client, but in versions 4.3.4 and 4.3.5 it aborts the process
  when a socket is closed after the proxy has failed or rejected a request. It also does not report why.
"""
from __future__ import annotations

import _socket
import collections
import contextlib
import errno
import ipaddress
import os
import socket
import sys
import threading
import weakref
from collections.abc import Generator
from typing import Any, Optional

from zeph import _buffers, _green
from zeph._session import Lost
from zeph._wire import LONGEST_FRAME, MOST_TAGS, Bytes, Malformed

if sys.platform == "linux":
    import fcntl
    import termios

_BATCH = 64 << 10           # bytes up to which frames share a system call; longer ones are not copied
_NO_SIGPIPE = getattr(socket, "MSG_NOSIGNAL", 0)    # the program may have restored the signal's default action
_KEEPIDLE = "TCP_KEEPIDLE" if hasattr(socket, "TCP_KEEPIDLE") else "TCP_KEEPALIVE"  # the latter on macOS
_LONG, _COMMAND = 2, 4      # flags of a ZMTP frame
_GREETING = b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(52, b"\0")
_NOT_ALLOWED = 2
_REPLIES = {1: "general failure", _NOT_ALLOWED: "not allowed", 3: "network unreachable", 4: "host unreachable",
            5: "connection refused", 6: "timed out", 7: "command not supported", 8: "address type not supported"}

# A parser yields the number of bytes that it needs next, and is resumed with exactly that many.
_Parser = Generator[int, Bytes, None]


class Socket(_socket.socket):
    """A socket that gevent and eventlet cannot replace. Their Python frames would mislead is_from_signal_handler."""


_sockets: weakref.WeakSet[Socket] = weakref.WeakSet()


def _close_inherited() -> None:
    """Keeps a child out of its parent's sessions, even if a signal handler has forked in the middle of a read."""
    if _green.patched_by("threading"):  # the child's event loop still watches them, and libev aborts if they are closed
        return
    for inherited in list(_sockets):
        inherited.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited)


def is_from_signal_handler(error: OSError) -> bool:
    """Reports whether an error that was caught around a socket call, such as a TimeoutError, is a signal handler's."""
    has_python_frame = error.__traceback__ is not None and error.__traceback__.tb_next is not None
    return has_python_frame and threading.current_thread() is threading.main_thread()


def is_numeric(endpoint: str) -> bool:
    """Reports whether an endpoint is an IP address and a TCP port, so that connecting needs no name lookup."""
    try:
        host, port = _split(endpoint)
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return endpoint.startswith("tcp://") and 0 < port < 1 << 16


def _split(address: str) -> tuple[str, int]:
    """Splits a URL such as tcp://[::1]:7100 into its host and port."""
    host, _, port = address.partition("://")[2].rpartition(":")
    return host.strip("[]"), int(port)


def _request(endpoint: str) -> bytes:
    """Returns the CONNECT request for an endpoint. A host name is left for the proxy to resolve."""
    if not endpoint.startswith("tcp://"):
        raise ValueError("it can reach only tcp:// addresses")
    host, port = _split(endpoint)
    try:
        ip = None if "%" in host else ipaddress.ip_address(host)
    except ValueError:
        ip = None
    if len(host.encode()) > 255 or not 0 < port < 1 << 16:
        raise ValueError("the host name is too long, or the port is out of range")
    address = bytes([1 if ip.version == 4 else 4]) + ip.packed if ip else bytes([3, len(host.encode())]) + host.encode()
    return b"\x05\x01\x00" + address + port.to_bytes(2, "big")


class Dealer:
    """One connection to a daemon. Its methods raise Lost or Malformed if the connection fails.

    The caller polls socket, for writing too if wants_write is set, and then calls receive and flush.
    """

    _READY = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"

    def __init__(self, proxy: str, endpoint: str, dead_after: int) -> None:
        """Starts to connect, directly if proxy is empty. A host counts as gone after dead_after seconds of silence."""
        self._proxy, self._endpoint, self._dead_after = proxy, endpoint, dead_after
        self._connected = False                     # the TCP connection is established
        self._carried = 0                           # bytes written to the socket and read from it
        self._output: collections.deque[Bytes] = collections.deque()
        self._held: Optional[list[Bytes]] = []      # output that waits for the ZMTP handshake
        self.frames: collections.deque[Bytes] = collections.deque()     # received, for the caller to remove
        try:
            self._parser = self._parse(_request(endpoint) if proxy else None)
        except ValueError as e:
            raise self._error(str(e), "correct the daemon's address") from e
        self._need, self._rest = next(self._parser), b""    # the bytes that the parser needs, and the first of them
        self._long: Optional[memoryview] = None     # replaces _rest for a long frame
        self._filled = 0                            # bytes received of that frame
        resolve: Any = socket.getaddrinfo if proxy else _socket.getaddrinfo     # a daemon's address needs no green lookup
        try:
            self._addresses: list[Any] = resolve(*_split(proxy or endpoint), 0, socket.SOCK_STREAM)
        except (OSError, UnicodeError) as e:
            raise self._error(str(e), "correct the proxy in the cluster file") from e
        self._connect("it has no address")

    @property
    def wants_write(self) -> bool:
        """Whether there is output to flush."""
        return bool(self._output)

    @property
    def is_receiving(self) -> bool:
        """Whether a long frame has partly arrived, so that no other reply can arrive before the rest."""
        return self._long is not None

    def carried(self) -> int:
        """Returns the bytes sent and received so far. Any thread may call it."""
        unacknowledged = bytes(4)
        if sys.platform == "linux":     # elsewhere, the bytes in the socket's buffer count as sent
            try:
                unacknowledged = fcntl.ioctl(self.socket, termios.TIOCOUTQ, unacknowledged)
            except ValueError:
                pass    # the socket has just been closed
            except OSError as e:
                if is_from_signal_handler(e):
                    raise
        return self._carried - int.from_bytes(unacknowledged, sys.byteorder)

    def _connect(self, why: str) -> None:
        """Starts to connect to the next address. why is the error to raise if there is none left."""
        while self._addresses:
            family, kind, protocol, _, address = self._addresses.pop(0)
            try:
                self.socket = s = Socket(family, kind, protocol)
            except OSError as e:
                why = str(e.strerror)
                continue
            _sockets.add(s)
            s.setblocking(False)
            s.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            probe = self._dead_after // 3
            for option, value in {"TCP_NODELAY": 1, _KEEPIDLE: probe, "TCP_KEEPINTVL": probe, "TCP_KEEPCNT": 2,
                                  "TCP_USER_TIMEOUT": self._dead_after * 1000}.items():
                if hasattr(socket, option):
                    with contextlib.suppress(OSError):  # a sandbox or emulator may not implement the option
                        s.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
            code = s.connect_ex(address)
            if code in (0, errno.EINPROGRESS, errno.EWOULDBLOCK):
                return
            s.close()
            why = os.strerror(code)
        raise self._error(why, "start the relay or tunnel, or correct the proxy in the cluster file")

    def _is_connected(self) -> bool:
        """Completes the TCP connection if it can. This may replace self.socket."""
        if not self._connected:
            if code := self.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                self.socket.close()
                self._connect(os.strerror(code))
            try:
                self._connected = bool(self.socket.getpeername())
            except OSError:
                pass    # still in progress
        return self._connected

    def _error(self, why: str, advice: str = "check that both the proxy and the daemon are running") -> Lost:
        if not self._proxy:
            return Lost(why)
        return Lost(f"connection to {self._endpoint}: proxy {self._proxy}: {why}; {advice}")

    def send(self, frame: bytes) -> None:
        """Queues a frame. The session limits how much is queued."""
        head = bytes([0, len(frame)]) if len(frame) < 256 else bytes([_LONG]) + len(frame).to_bytes(8, "big")
        output = self._output if self._held is None else self._held
        if len(frame) >= _BATCH:
            output.extend((head, memoryview(frame)))
        elif output and len(output[-1]) < _BATCH:
            output[-1] = b"".join((output[-1], head, frame))
        else:
            output.append(head + frame)

    def flush(self) -> None:
        """Writes as much as the socket accepts."""
        while self._output and self._is_connected():
            try:
                sent = self.socket.send(self._output[0], _NO_SIGPIPE)
            except OSError as e:
                self._check_would_block(e)
                return
            self._carried += sent
            written = self._output.popleft()
            if sent < len(written):
                self._output.appendleft(memoryview(written)[sent:])
                return

    def receive(self) -> bool:
        """Reads from the socket once, and adds complete frames to self.frames. Returns False if nothing had arrived."""
        if not self._is_connected():
            return False
        try:
            if self._long is None:
                data = self.socket.recv(_BATCH)
                count = len(data)
            else:
                count = self.socket.recv_into(self._long[self._filled:])
        except OSError as e:
            self._check_would_block(e)
            return False
        if not count:
            raise self._error("it closed the connection")
        self._carried += count
        if self._long is None:
            self._feed(self._rest + data)
            return True
        self._filled += count
        if self._filled == len(self._long):
            self._need, self._long = self._parser.send(self._long), None
        return True

    def _check_would_block(self, error: OSError) -> None:
        """Raises an error, unless a socket call has failed only because it would have had to wait."""
        if is_from_signal_handler(error):
            raise error
        if not isinstance(error, BlockingIOError):
            raise self._error(str(error.strerror)) from error

    def _feed(self, data: bytes) -> None:
        """Passes data to the parser, and keeps what it cannot use yet."""
        at = 0
        while (end := at + self._need) <= len(data):
            self._need, at = self._parser.send(data[at:end]), end
        self._rest = data[at:]
        if self._need > _BATCH:
            self._long, self._filled = _buffers.take(self._need), len(self._rest)
            self._long[:self._filled], self._rest = self._rest, b""

    def _parse(self, request: Optional[bytes]) -> _Parser:
        """Runs the handshakes, and then reads frames forever. request is for the proxy, if there is one."""
        if request is not None:
            yield from self._socks(request)
        self._output.append(memoryview(_GREETING + bytes([_COMMAND, len(self._READY)]) + self._READY))
        greeting = yield len(_GREETING)
        if (greeting[0], greeting[9]) != (0xff, 0x7f) or greeting[10] < 3 or greeting[12:32] != _GREETING[12:32]:
            raise Malformed("expected a greeting of ZMTP 3 with the NULL mechanism")
        while True:
            flags, size = yield 2
            if flags & _LONG:
                size = int.from_bytes(bytes([size]) + (yield 7), "big")
            if flags & ~_LONG != (0 if self._held is None else _COMMAND) or size > LONGEST_FRAME + MOST_TAGS:
                raise Malformed(f"unexpected ZMTP frame with flags {flags:#x} and {size} bytes")
            if self._held is None:
                self.frames.append((yield size))
            elif (yield size)[:6] == b"\x05READY":
                self._output.extend(self._held)
                self._held = None
            else:
                raise Malformed("expected the ZMTP command READY")

    def _socks(self, request: bytes) -> _Parser:
        """Asks the proxy for the connection, without authentication."""
        self._output.append(memoryview(b"\x05\x01\x00"))
        version, method = yield 2
        if (version, method) != (5, 0):
            why = "it does not speak SOCKS5" if version != 5 else "it requires authentication, which is not supported"
            raise self._error(why, "correct the proxy in the cluster file")
        self._output.append(memoryview(request))
        version, reply, reserved, kind = yield 4
        if version != 5 or reserved or not reply and kind not in (1, 3, 4):
            raise self._error("it does not speak SOCKS5", "correct the proxy in the cluster file")
        if reply:
            raise self._error(_REPLIES.get(reply, f"unknown reply {reply}"),
                              "check that it serves this cluster, and that the daemon is up" if reply == _NOT_ALLOWED
                              else "check that the daemon is running, and that the proxy can reach it")
        yield 2 + ((yield 1)[0] if kind == 3 else 4 if kind == 1 else 16)   # the bound address and port


class Subscriber(Dealer):
    """A connection to a PUB socket, which has the same framing."""

    _READY = b"\x05READY\x0bSocket-Type\0\0\0\x03SUB"

    @property
    def is_open(self) -> bool:
        """Whether the handshake has finished."""
        return self._held is None

    def subscribe(self, topic: bytes) -> None:
        """Queues a subscription to the messages that start with topic."""
        self.send(b"\x01" + topic)
