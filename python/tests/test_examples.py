"""Examples of the Python library, which mirror the Go library's. They run while an OSD is killed."""
from __future__ import annotations

import io
import os
import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import zeph
from tests import lab


class Examples(unittest.TestCase):
    def test_while_an_osd_is_killed(self) -> None:
        cluster = lab.start()
        with mock.patch.dict(os.environ, ZEPH_CLUSTER=cluster.file):
            connection = zeph.connect()
        self.addCleanup(connection.close)
        examples = [self.hello, self.counter, self.letter, self.fruit, self.film, self.index]
        pools = [connection.pool("demo").in_namespace(example.__name__) for example in examples]
        killed = threading.Event()

        def repeat(example, pool) -> int:
            """Repeats an example until it has run at least once after the OSD was killed."""
            runs = 0
            while True:
                last = killed.is_set()
                example(pool)
                runs += 1
                if last:
                    return runs

        with ThreadPoolExecutor(len(examples)) as team:
            running = [team.submit(repeat, example, pool) for example, pool in zip(examples, pools)]
            try:
                cluster.lab("osd", "kill", "1")
                self.addCleanup(cluster.lab, "osd", "start", "1")
            finally:
                killed.set()
            for example, runs in zip(examples, running):
                with self.subTest(example.__name__):
                    self.assertGreater(runs.result(), 0)
        film = cluster.zeph("get", "demo/film", "-", "--namespace", "film")
        self.assertEqual(connection.pool("demo").in_namespace("film").get("film"), film)

    def hello(self, pool: zeph.Pool) -> None:
        info = pool.put("hello", b"Hello, Zeph!")
        self.assertEqual(b"Hello, Zeph!", pool.get("hello"))
        self.assertEqual((12, "d83bb7d338b22676"), (info.size, info.sum))
        pool.remove("hello")
        self.assertFalse(pool.exists("hello"))

    def counter(self, pool: zeph.Pool) -> None:
        def count() -> None:
            while True:
                try:
                    data, info = pool.get_with_info("counter")
                    n, version = int(data), info.version
                except zeph.NotFound:
                    n, version = 0, None
                try:
                    pool.cas("counter", version, str(n + 1).encode())
                    return
                except (zeph.Mismatch, zeph.Exists, zeph.NotFound):
                    pass  # another client got there first

        programs = [threading.Thread(target=count) for _ in range(3)]
        for program in programs:
            program.start()
        for program in programs:
            program.join()
        self.assertEqual(b"3", pool.get("counter"))
        pool.remove("counter")

    def letter(self, pool: zeph.Pool) -> None:
        pool.apply("letter", zeph.Write().absent().append(b"Dear reader, ").set_xattr("state", b"draft"))
        finish = zeph.Write().is_xattr("state", b"draft").append(b"goodbye.").set_xattr("state", b"sent")
        pool.apply("letter", finish)
        with self.assertRaises(zeph.Mismatch):
            pool.apply("letter", finish)
        self.assertEqual(b"Dear reader, goodbye.", pool.get("letter"))
        pool.remove("letter")

    def fruit(self, pool: zeph.Pool) -> None:
        for name in ("fruit/apple", "fruit/pear", "tree/oak"):
            pool.put(name, name.encode())
        pool.put("fruit/melon", b"", xattrs={"weight": b"heavy"})
        self.assertEqual(["fruit/apple", "fruit/melon", "fruit/pear"], sorted(info.name for info in pool.list("fruit/")))
        names = [info.name for info in pool.list()]
        self.assertEqual(names[2:3], [info.name for info in pool.list(after=names[1], limit=1)])

    def film(self, pool: zeph.Pool) -> None:
        data = random.Random(1).randbytes(10_000_000)
        pool.put("film", io.BytesIO(data))
        copy = io.BytesIO()
        info = pool.get_to("film", copy)
        self.assertTrue(info.striped and copy.getvalue() == data)
        self.assertEqual(data[8_000_000:8_000_010], pool.read("film", 8_000_000, 10))

    def index(self, pool: zeph.Pool) -> None:
        pool.set_omap("index", {f"{n:04}": str(n).encode() for n in range(1000)})
        pool.set_omap("index", {"more": b"rows"})
        pool.remove_omap("index", "0000", "0001")
        rows = dict(pool.omap("index"))
        self.assertEqual((999, b"2", b"rows"), (len(rows), rows["0002"], pool.get_omap("index", "more")))
        pool.set_xattr("index", "owner", b"me")
        self.assertEqual({"owner": b"me"}, pool.xattrs("index"))
        pool.remove_xattr("index", "owner")
        with self.assertRaises(zeph.NotFound):
            pool.get_xattr("index", "owner")
        pool.remove("index")
