"""Creates, fills and removes pools on a real cluster."""
import random
import unittest

import zeph
from tests import lab


class Pools(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = zeph.connect(lab.start().file)
        self.addCleanup(self.cluster.close)

    def test_erasure_pool(self) -> None:
        self.cluster.set_erasure_profile("ec21", k=2, m=1)
        self.assertRaises(zeph.Denied, self.cluster.set_erasure_profile, "ec21", k=3)
        pool = self.cluster.create_pool("cold", erasure_profile="ec21", pg_num=2)
        self.addCleanup(self.cluster.command, "pool rm", name="cold", name2="cold", yes=True)
        data = random.Random(1).randbytes(30_001)
        pool.put("a", data)
        self.assertTrue(data == lab.start().zeph("get", "cold/a", "-"))

    def test_the_life_of_a_pool(self) -> None:
        pool = self.cluster.create_pool("brief", size=2, pg_num=2)
        self.assertRaises(zeph.Exists, self.cluster.create_pool, "brief")
        self.assertEqual(pool.id, self.cluster.create_pool("brief", exist_ok=True).id)
        data = random.Random(1).randbytes(5 << 20)
        with pool.open("film", "wb") as file:
            file.write(data)
        self.assertTrue(data == lab.start().zeph("get", "brief/film", "-"))
        self.assertEqual((["film"], True, False, False), (list(pool), "film" in pool, "other" in pool, "" in pool))

        reader, writer = pool.open("film", "rb"), pool.open("new", "wb")
        self.cluster.command("pool rm", name="brief", name2="brief", yes=True)
        with self.assertRaises(zeph.NoPool):
            while "film" in pool:   # until its OSD has the new osdmap
                pass
        for call in lambda: pool.get("film"), lambda: pool.put("other", data), lambda: list(pool), reader.read, writer.close:
            self.assertRaisesRegex(zeph.NoPool, "brief/.*: the pool was removed", call)

    def test_copy(self) -> None:
        pool = self.cluster.pool("demo").in_namespace("copy")
        other = pool.in_namespace("copies")
        data, rows = random.Random(2).randbytes(5 << 20), {f"{n:04}": b"row" for n in range(1100)}
        for name, store in ("striped", pool.put), ("appended", pool.append):
            store(name, data)
            pool.set_xattr(name, "owner", b"me")
            for key in "0", "1":
                pool.set_omap(name, {k: v for k, v in rows.items() if k[0] == key})
            other.set_omap(name, {"stale": b""})
            self.assertRaises(zeph.Exists, pool.copy, name, name, pool=other, if_absent=True)
            pool.copy(name, name)
            info = pool.copy(name, name, pool=other)
            self.assertTrue(data == other.get(name))
            self.assertEqual((name == "striped", other.stat(name).version), (info.striped, info.version))
            self.assertEqual(({"owner": b"me"}, rows), (other.xattrs(name), dict(other.omap(name))))
        self.assertRaises(FileNotFoundError, pool.copy, "missing", "other")
