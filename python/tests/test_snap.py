"""Pool snapshots, through zeph and zeph.rados."""
import json
import unittest

import zeph
import zeph.rados as rados
from tests import lab


class Snapshots(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = zeph.connect(lab.start().file)
        self.addCleanup(self.cluster.close)
        self.pool = self.cluster.create_pool("snaps", pg_num=2)
        self.addCleanup(self.cluster.command, "pool rm", name="snaps", name2="snaps", yes=True)

    def test_read_and_roll_back(self) -> None:
        pool, large = self.pool, bytes(range(256)) * (17 << 10)
        first = pool.put("a", b"old", xattrs={"kept": b"1"})
        pool.put("large", large)
        snap = pool.create_snap("monday", yes=True)
        self.assertEqual([snap], pool.snaps())
        self.assertRaises(zeph.Exists, pool.create_snap, "monday")
        pool.put("a", b"new", xattrs={"added": b"2"})
        pool.remove("large")
        pool.put("later", b"x")

        monday = pool.at("monday")
        self.assertEqual((b"old", first.version), (monday.get("a"), monday.stat("a").version))
        self.assertEqual(["a", "large"], sorted(monday))
        self.assertEqual(large, monday.in_namespace("").get("large"))
        self.assertRaisesRegex(zeph.Denied, "read-only", monday.put, "a", b"")
        for call in monday.notify, monday.watchers, lambda name: next(monday.watch(name)):
            self.assertRaisesRegex(zeph.Denied, "no watchers", call, "a")

        for name in "a", "large", "later":
            pool.rollback(name, "monday")
        self.assertEqual((b"old", {"kept": b"1"}, large), (pool.get("a"), pool.xattrs("a"), pool.get("large")))
        self.assertNotIn("later", pool)

        pool.remove_snap("monday")
        self.assertRaises(zeph.NoSnapshot, monday.exists, "a")
        self.assertRaises(zeph.NoSnapshot, pool.at, "monday")

    def test_rollback_restores_the_object_as_it_was(self) -> None:
        pool = self.pool
        for _ in range(2):
            pool.append("log", bytes(8 << 20))
        pool.set_omap("log", {f"{i:05}": b"x" for i in range(2500)})
        was = pool.stat("log")
        pool.create_snap("monday", yes=True)
        pool.remove("log")
        restored = pool.rollback("log", "monday")
        now = pool.stat("log")
        self.assertEqual((was.size, was.modified, False, 2500), (now.size, now.modified, now.striped, len(dict(pool.omap("log")))))
        self.assertGreater(now.version, was.version)
        self.assertEqual(restored, pool.rollback("log", "monday"))
        pool.append("log", b"next")

    def test_rados(self) -> None:
        with rados.Rados(conffile=lab.start().file) as cluster, cluster.open_ioctx("snaps") as ioctx:
            ioctx.write_full("a", b"old")
            self.cluster.command("features enable", name="snapshots", yes=True)
            ioctx.create_snap("monday")
            self.assertRaises(rados.ObjectExists, ioctx.create_snap, "monday")
            ioctx.write_full("a", b"new")
            snap = ioctx.lookup_snap("monday")
            self.assertEqual([("monday", snap.get_timestamp())], [(s.name, s.get_timestamp()) for s in ioctx.list_snaps()])
            ioctx.set_read(snap.snap_id)
            self.assertEqual(b"old", ioctx.read("a"))
            self.assertRaises(rados.Error, ioctx.write_full, "a", b"")
            ioctx.set_read(rados.LIBRADOS_SNAP_HEAD)
            self.assertEqual(b"new", ioctx.read("a"))
            ioctx.snap_rollback("a", "monday")
            self.assertEqual(b"old", ioctx.read("a"))
            ioctx.remove_snap("monday")
            self.assertRaises(rados.ObjectNotFound, ioctx.remove_snap, "monday")

    def test_mon_command(self) -> None:
        self.cluster.command("features enable", name="snapshots", yes=True)
        with rados.Rados(conffile=lab.start().file) as cluster:
            for verb, names in ("mksnap", ["monday"]), ("rmsnap", []):
                for _try in 1, 2:       # as in Ceph, repeating the command succeeds
                    status, _, text = cluster.mon_command(json.dumps({"prefix": "osd pool " + verb, "pool": "snaps", "snap": "monday"}))
                    self.assertEqual((0, names), (status, [snap.name for snap in self.pool.snaps()]), text)
