"""Messages and placement groups, compared with the bytes and numbers that the Go code produces."""
import unittest

from zeph._placement import object_hash, pg_of
from zeph._wire import HEADER, Flag, Header, Malformed, Type, dumps, loads, parse

HELLO = """5a455048 01 00 0100 35000000 00 03 0000 00000000000000000000000000000000 0100000000000000 0100000000000000 00a8da769b010000
    efcdab8967452301 636c69656e742e61646d696e0000000000000000000000000000000000000000 00000000 35000000 0000000000000000
    00000000000000000000000000000000 a6 01 01 02 505ef1d000000040008000000000000001 04 1a01010000 05 1a02000000 06 656f73642e33
    08 6b6578616d706c6520312e30"""     # the example in docs/reference/wire.md


class TestWire(unittest.TestCase):
    def test_the_example_of_the_manual(self) -> None:
        frame = bytes.fromhex(HELLO)
        h, body = parse(frame), loads(frame[HEADER.size:])
        self.assertEqual((h.type, h.entity, h.gid, h.counter, h.request), (Type.HELLO, "client.admin", 0x123456789ABCDEF, 1, 1))
        self.assertEqual((body[6], body[8]), ("osd.3", "example 1.0"))
        again = Header(type=Type.HELLO, counter=1, request=1, clock=h.clock, gid=h.gid, entity=h.entity).encode(h.body, 0)
        self.assertEqual(again + dumps(body), frame)

    def test_frames_that_are_not_messages(self) -> None:
        frame = bytes.fromhex(HELLO)
        for wrong in (b"", frame[:100], frame[:-1], frame + b"\0", b"HTTP" + frame[4:], frame[:4] + b"\2" + frame[5:]):
            self.assertRaises(Malformed, parse, wrong)

    def test_bodies(self) -> None:
        for value, encoded in ((0, "00"), (23, "17"), (24, "1818"), (500, "1901f4"), (1 << 32, "1b0000000100000000"), (-7, "26"),
                               (True, "f5"), ("ü", "62c3bc"), (b"\1", "4101"), ([1, [2]], "82018102"), ({2: 1, 1: {}}, "a201a00201")):
            self.assertEqual(dumps(value).hex(), encoded)
            self.assertEqual(loads(bytes.fromhex(encoded)), value)
        self.assertIsNone(loads(b"\xf6"))
        for wrong in ("", "0000", "18", "5f4101ff", "a201000100", "a1", "62c328", "9b7fffffffffffffff", "81" * 9 + "00",
                      "fb0000000000000000", "a1a000", "a20100180100", "a20100f500", "c24101", "d823612a", "d81c81d81d00", "f7", "ff", "1c",
                      "5b7fffffffffffffff", "7affffffff", "baffffffff", "9affffffff00", "81" * 100_000, "63eda080", "8219"):
            self.assertRaises(Malformed, loads, bytes.fromhex(wrong))
        self.assertEqual({1: 5, 2: None}, loads(memoryview(bytes.fromhex("a202f618011805"))))   # not the shortest form

    def test_only_what_daemons_accept_is_encoded(self) -> None:
        self.assertEqual("a40103171bffffffffffffffff18180319010000",
                         dumps({256: 0, 24: Flag.REPLY | Flag.FAILED, 23: (1 << 64) - 1, 1: Type.PING}).hex())
        for wrong in (1 << 64, 1.5, {1}, "\ud800"):
            self.assertRaises(ValueError, dumps, {1: wrong})

    def test_placement_groups(self) -> None:
        for namespace, name, hashed, of_32, of_100 in (
                ("", "a", 0x29EEC818, 24, 24), ("", "hello", 0xB706399E, 30, 30), ("", "exactly12byt", 0x4D11656B, 11, 43),
                ("", "a longer name, of 33 bytes, ends.", 0x268B6E5C, 28, 92), ("ns", "größe", 0x685615FE, 30, 62),
                (".zeph.pieces", "films/long.mkv", 0xA1DB27AC, 12, 44)):
            self.assertEqual(object_hash(namespace, name), hashed)
            self.assertEqual((pg_of(namespace, name, 32), pg_of(namespace, name, 100), pg_of(namespace, name, 1)), (of_32, of_100, 0))
