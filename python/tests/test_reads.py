"""The parts of a large read: frames that arrive in fragments, reused buffers, decryption, and who verifies the data."""
import dataclasses
import random
import socket
import struct
import unittest
from unittest import mock

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

import zeph
from tests.fake import FakeConnection
from zeph import _buffers, _zmtp
from zeph._connection import Reply
from zeph._noise import LARGE, REKEY_EVERY, Sealer, Unsealed
from zeph._record import PIECE
from zeph._wire import SLICE, TAG, Header, Malformed, Mode, parse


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

    def test_slices_cannot_be_moved_or_cut_off(self) -> None:
        key, bulk = bytes(32), random.Random(1).randbytes(3 * SLICE + 5)

        def sliced(counter: int) -> list[bytes]:
            """Encrypts the bulk as wire.md describes."""
            return [AESGCM(key).encrypt(struct.pack(">IQ", (i + 1) << 8 | (i == 3), 2 * counter + 1), bulk[i * SLICE:][:SLICE], b"")
                    for i in range(4)]

        def opened(*slices: bytes) -> bytes:
            body = Sealer(key).seal(2, b"header", b"body", b"")[1]
            return bytes(Sealer(key).open(2, b"header", 4, memoryview(b"".join((body, *slices))), is_sliced=True)[1])

        a, b, c, last = sliced(2)
        self.assertTrue(opened(a, b, c, last) == bulk)
        for name, slices in {"swapped": (b, a, c, last), "repeated": (a, a, c, last), "left out": (a, c, last),
                             "cut off": (a, b, c), "shortened": (a, b, c, last[:-1]), "modified": (a, b[::-1], c, last),
                             "of another message": (a, sliced(3)[1], c, last)}.items():
            with self.subTest(name):
                self.assertRaises(Unsealed, opened, *slices)

    def test_the_header_says_how_many_slices_follow(self) -> None:
        for bulk, tags in {0: 1, 1: 2, SLICE: 2, SLICE + 1: 3}.items():
            frame = Header(Mode.SLICED, entity="osd.1").encode(4, bulk) + bytes(4 + bulk + tags * TAG)
            self.assertEqual(4 + bulk, parse(frame).payload)
            for wrong in frame[:-TAG], frame + bytes(TAG):
                self.assertRaises(Malformed, parse, wrong)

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
