"""The parts of a large read: frames that arrive in fragments, reused buffers, decryption, and who verifies the data."""
import dataclasses
import random
import socket
import unittest
from unittest import mock

import zeph
from tests.fake import FakeConnection
from zeph import _buffers, _zmtp
from zeph._connection import Reply
from zeph._noise import LARGE, REKEY_EVERY, Sealer, Unsealed
from zeph._record import PIECE


class Reads(unittest.TestCase):
    def test_frames_in_fragments(self) -> None:
        rand = random.Random(1)
        frames = [rand.randbytes(size) for size in (0, 1, 255, 256, 65_535, 65_536, 65_537, 0, 300_000, 70_000, 5)]
        stream = b"".join(b"\x02" + len(frame).to_bytes(8, "big") + frame for frame in frames)
        stream = _zmtp._GREETING + b"\x04\x06\x05READY" + stream
        with socket.create_server(("127.0.0.1", 0)) as server:
            dealer = _zmtp.Dealer("", f"tcp://127.0.0.1:{server.getsockname()[1]}", 15)
            self.addCleanup(dealer.socket.close)
            with server.accept()[0] as daemon:
                daemon.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                got = []
                while len(got) < len(frames):
                    size = rand.choice([1, 1, 2, 7, 100, 20_000])
                    daemon.sendall(stream[:size])
                    stream = stream[size:]
                    dealer.receive()
                    while dealer.frames:
                        got.append(bytes(dealer.frames[0]))
                        _buffers.recycle(dealer.frames.popleft())
        self.assertTrue(got == frames)

    def test_which_endpoints_need_no_lookup(self) -> None:
        for endpoint in "tcp://10.0.0.1:7101", "tcp://[::1]:7101":
            self.assertTrue(_zmtp.is_numeric(endpoint), endpoint)
        for endpoint in ("tcp://osd-1:7101", "ipc:///run/10.0.0.1:1", "udp://10.0.0.1:1", "tcp://10.0.0.1",
                         "tcp://10.0.0.1:65536", ""):
            self.assertFalse(_zmtp.is_numeric(endpoint), endpoint)

    def test_large_sealed_bulk(self) -> None:
        out, incoming, bulk = Sealer(bytes(32)), Sealer(bytes(32)), random.Random(1).randbytes(LARGE + 1)
        for counter in 2, REKEY_EVERY:
            sealed = b"".join(out.seal(counter, b"header", b"body", bulk)[1:])
            opened = incoming.open(counter, b"header", 4, memoryview(sealed))
            self.assertTrue([b"body", bulk] == list(map(bytes, opened)))
            for at in 100, -1:
                modified = bytearray(sealed)
                modified[at] ^= 1
                self.assertRaises(Unsealed, incoming.open, counter, b"header", 4, memoryview(modified))

    def test_unverified_data_that_is_corrupt_is_read_again(self) -> None:
        osds = FakeConnection()
        pool, read = zeph.Pool(osds, 1, "demo", "", 1), osds.read  # type: ignore[arg-type]
        corrupted = []

        def corrupt(pool: int, namespace: str, name: str, todo: tuple, snap: int) -> Reply:  # type: ignore[type-arg]
            reply = read(pool, namespace, name, todo)
            if not todo[-1].verifies or not reply.parts[-1]:
                return reply
            corrupted.append(name)
            return dataclasses.replace(reply, parts=[*reply.parts[:-1], reply.parts[-1].upper()], unverified=True)

        pool.put("plain", b"abc")
        pool.put("striped", b"a" * (PIECE + 1))
        pool.put("chunk", b"a" * PIECE)
        with mock.patch.object(osds, "read", corrupt):
            self.assertEqual((b"abc", b"bc"), (pool.read("plain"), pool.read("plain", 1)))
            self.assertTrue(pool.get("chunk") == b"a" * PIECE)
            self.assertTrue(pool.get("striped") == b"a" * (PIECE + 1))
        self.assertEqual(4, len(corrupted))
