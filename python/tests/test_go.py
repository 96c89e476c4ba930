"""The command line, which uses the Go library, reads objects that Python stores, and vice versa."""
import random
import unittest

import zeph
from tests import lab

PIECE = 4 << 20
SIZES = (0, 12, (64 << 10) + 1, PIECE, PIECE + 1, 10_000_000)


class Go(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = lab.start()
        cluster = zeph.connect(self.lab.file)
        self.addCleanup(cluster.close)
        self.pool = cluster.pool("demo")

    def test_both_read_what_the_other_has_stored(self) -> None:
        for size in SIZES:
            with self.subTest(size=size):
                data = random.Random(size).randbytes(size)
                info = self.pool.put("python", data)
                self.lab.zeph("put", "demo/go", "-", data=data)
                self.assertEqual(data, self.lab.zeph("get", "demo/python", "-"))
                self.assertEqual(data, self.pool.get("go"))
                found = self.pool.stat("go")
                self.assertEqual((size, info.sum, info.striped), (found.size, found.sum, found.striped))
