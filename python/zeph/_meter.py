"""Asks the kernel how far a libzmq connection has come, because libzmq shows only whole frames."""
from __future__ import annotations

import contextlib
import os
import socket
import struct
import sys
from typing import Any, Optional

import zmq

from zeph._zmtp import Socket, is_from_signal_handler

_TCP_INFO = 11                      # the socket option on Linux
_COUNTS = struct.Struct("120xQQ")   # its fields tcpi_bytes_acked and tcpi_bytes_received


class Meter:
    """A second descriptor for a TCP connection of libzmq. Any thread may read it."""

    def __init__(self, duplicate: Socket) -> None:
        self.socket = duplicate

    def read(self) -> tuple[int, int]:
        """Returns the bytes that the peer has acknowledged, and the bytes received. Both are 0 if they are unknown."""
        try:
            info = self.socket.getsockopt(socket.IPPROTO_TCP, _TCP_INFO, _COUNTS.size)
        except OSError as e:
            if is_from_signal_handler(e):
                raise
            return 0, 0
        acknowledged, received = _COUNTS.unpack(info.ljust(_COUNTS.size, b"\0"))
        return acknowledged, received

    def close(self) -> None:
        self.socket.close()


def meter_of(frame: Any) -> Optional[Meter]:
    """Returns a meter for the connection on which a zmq.Frame has arrived, if the system counts its bytes."""
    if sys.platform == "linux":
        with contextlib.suppress(OSError, zmq.ZMQError):
            meter = Meter(Socket(fileno=os.dup(frame.get(zmq.SRCFD))))
            if any(meter.read()):
                return meter
            meter.close()
    return None
