"""Tests connections to a real cluster: with and without a key, encrypted, and while an OSD is killed."""
import collections
import os
import pickle
import tempfile
import threading
import time
import unittest
from concurrent import futures
from typing import Any
from unittest import mock

import zeph
from tests import lab
from zeph import _cluster, errors, rados
from zeph._connection import Connection, Step
from zeph._network import Network
from zeph._placement import next_span, stable_mod
from zeph._record import PIECE
from zeph._session import Call
from zeph._wire import Code, Op


class ConnectionCase(unittest.TestCase):
    def connect(self, cluster: lab.Lab, **args: object) -> Connection:
        c = Connection(cluster.file, **args)  # type: ignore[arg-type]
        self.addCleanup(c.close)
        return c

    def keyring(self, text: bytes = b"") -> str:
        """Returns the path of a keyring file."""
        f = tempfile.NamedTemporaryFile(suffix=".keyring")
        self.addCleanup(f.close)
        f.write(text)
        f.flush()
        return f.name

    def use(self, c: Connection, name: str) -> None:
        """Stores, reads and lists objects."""
        pool = c.pool("demo")
        written = c.write(pool, name, "a", [Step(Op.WRITE_FULL, data=b"hello"), Step(Op.SET_XATTR, "x", data=b"1")])
        read = c.read(pool, name, "a", [Step(Op.IS_VERSION, version=written.version), Step(Op.READ), Step(Op.GET_XATTR, "x")], expect=100)
        self.assertEqual((read.version, read.size, read.parts), (written.version, 5, [b"", b"hello", b"1"]))
        for error, step in ((errors.Exists, Step(Op.ABSENT)), (errors.NotFound, Step(Op.REMOVE_XATTR, "y")),
                            (errors.Mismatch, Step(Op.IS_XATTR, "x", data=b"2"))):
            with self.assertRaises(error) as caught:
                c.write(pool, name, "a", [Step(Op.EXISTS), step, Step(Op.REMOVE)])
            self.assertEqual(caught.exception.step, 1)
        for i, size in enumerate((0, 1, 4 << 20, 7, 7, 7, 7, 7)):
            data = os.urandom(size)
            c.write(pool, name, f"b{i}", [Step(Op.WRITE_FULL, data=data)])
            self.assertEqual(c.read(pool, name, f"b{i}", [Step(Op.READ, length=size or 1)]).parts, [data])
        names, at = [], None
        while not names or at:
            page = c.list(pool, name, at, 2)
            self.assertLessEqual(len(page.objects), 2)
            names += [o.name for o in page.objects]
            at = page.next
        self.assertEqual(sorted(names), ["a", *(f"b{i}" for i in range(8))])
        self.assertNotIn(names[4], [o.name for o in c.list(pool, name, c.position_after(name, names[4])).objects])


class TestConnection(ConnectionCase):
    def test_with_and_without_a_key(self) -> None:
        cluster = lab.start()
        self.use(self.connect(cluster), "with a key")
        os.environ["ZEPH_KEYRING"] = self.keyring()
        self.addCleanup(os.environ.pop, "ZEPH_KEYRING")
        self.use(self.connect(cluster), "without a key")

    def test_replies_fit_in_their_reservations(self) -> None:
        """An OSD disconnects a client whose replies overflow its queue."""
        c = self.connect(lab.start())
        pool, value = c.pool("demo"), bytes(60_000)
        c.write(pool, "reserve", "a", [Step(Op.SET_XATTR, "x", data=value)])
        reads = [Step(Op.GET_XATTR, "x"), Step(Op.LIST_XATTRS)]
        if not lab.ERASURE:
            c.write(pool, "reserve", "a", [Step(Op.SET_OMAP, f"k{i}", data=value) for i in range(40)])
            reads += [Step(Op.GET_OMAP, "k0"), Step(Op.LIST_OMAP), Step(Op.LIST_OMAP, length=3), Step(Op.SCAN_OMAP),
                      Step(Op.SCAN_OMAP, offset=2 << 20)]
        calls: list[Call] = []

        def record(*args: Any, **options: Any) -> Call:
            calls.append(Call(*args, **options))
            return calls[-1]

        for step in reads:
            with self.subTest(step=step), mock.patch("zeph._connection.Call", record):
                [part] = c.read(pool, "reserve", "a", [step]).parts
                self.assertGreaterEqual(len(part), len(value))
                self.assertLessEqual(len(part), calls[-1].reserve)

    def test_errors(self) -> None:
        c = self.connect(lab.start())
        with self.assertRaisesRegex(errors.NoPool, "did you mean 'demo'"):
            c.pool("dmeo")
        with self.assertRaisesRegex(errors.NoPool, "zeph pool create nix"):
            c.pool("nix")
        self.assertRaises(errors.NoPool, c.read, 99, "", "a", [Step(Op.STAT)])
        self.assertRaises(errors.NotFound, c.command, "osd out", id="99")
        self.assertRaises(errors.TooLarge, c.write, c.pool("demo"), "", "a", [Step(Op.WRITE_FULL, data=bytes(17 << 20))])
        with self.assertRaisesRegex(TypeError, "call zeph.connect there"):
            pickle.dumps(c)
        self.use(c, "after errors")
        c.close()
        self.assertRaises(errors.Closed, c.pool, "demo")

    def test_a_paused_cluster(self) -> None:
        cluster = lab.start()
        c = self.connect(cluster)
        pool = c.pool("demo")
        c.write(pool, "", "paused", [Step(Op.CREATE)])
        cluster.zeph("flag", "set", "pausewr")
        self.addCleanup(cluster.zeph, "flag", "unset", "pausewr")
        c.read(pool, "", "paused", [Step(Op.STAT)])     # its reply has the new epoch
        c.osd_timeout = 1
        with self.assertRaises(errors.TryAgain) as caught:
            c.write(pool, "", "paused", [Step(Op.REMOVE)])
        self.assertIn("pausewr", str(caught.exception))

    def test_the_running_lab_is_found(self) -> None:
        cluster = lab.start()
        with tempfile.TemporaryDirectory() as state:
            os.makedirs(os.path.join(state, "zeph", "labs"))
            with open(os.path.join(state, "zeph", "labs", "1"), "w", encoding="utf-8") as f:
                f.write(os.path.dirname(cluster.file) + "\n")
            with mock.patch.dict(os.environ, {"XDG_STATE_HOME": state, "XDG_RUNTIME_DIR": state, "ZEPH_CLUSTER": ""}):
                self.assertEqual(_cluster.find().path, cluster.file)

    def test_no_monitor_answers(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "zeph.yaml")
            with open(path, "w", encoding="utf-8") as f:
                f.write(f"fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons: {{a: {{control: 'ipc://{folder}/nobody'}}}}\n")
            c = Connection(path, timeout=0.2)
            self.addCleanup(c.close)
            with self.assertRaises(errors.TryAgain) as caught:
                c.pool("demo")
            self.assertIn("mon.a", str(caught.exception))

    def test_each_write_happens_once_while_an_osd_is_killed(self) -> None:
        cluster = lab.start()
        c = self.connect(cluster)
        pool, stop = c.pool("demo"), threading.Event()
        acknowledged: dict[str, list[bytes]] = collections.defaultdict(list)

        def append(name: str) -> None:
            while not stop.is_set():
                line = b"%d\n" % len(acknowledged[name])
                c.write(pool, "killed", name, [Step(Op.APPEND, data=line)])
                acknowledged[name].append(line)

        with futures.ThreadPoolExecutor() as team:
            loops = [team.submit(append, f"log{i}") for i in range(6)]
            osd = str(c.command("pg map", pool="demo", namespace="killed", object="log0").json()["primary"])
            cluster.lab("osd", "kill", osd)
            enough = {f"log{i}": len(acknowledged[f"log{i}"]) + 10 for i in range(6)}
            while any(len(acknowledged[name]) < n for name, n in enough.items()) and not any(loop.done() for loop in loops):
                time.sleep(0.01)
            cluster.lab("osd", "start", osd)
            stop.set()
            for loop in loops:
                loop.result()
        for name, lines in acknowledged.items():
            self.assertEqual(c.read(pool, "killed", name, [Step(Op.READ)], expect=1 << 20).parts, [b"".join(lines)])


class TestStrictCluster(ConnectionCase):
    """A cluster that serves only clients with keys, and encrypts all traffic."""

    def check_keys_as_options(self, cluster: lab.Lab) -> None:
        """client.app may only read, so a write shows whether zeph.rados has used its key."""
        key = cluster.zeph("auth", "get-key", "client.app")
        for conf in ({"key": key.decode()}, {"keyfile": self.keyring(key), "auth_client_required": "cephx"}):
            with rados.Rados("app", conffile=cluster.file, conf=conf) as c, c.open_ioctx("demo") as ioctx:
                self.assertRaises(rados.PermissionDeniedError, ioctx.write_full, "a", b"")
        for conf, why in (({"key": "AQAAAA=="}, "88 characters"), ({"key": key.decode(), "keyring": self.keyring()}, "cluster = "),
                          ({"auth_client_required": "cephx"}, "auth_client_required")):
            self.assertRaisesRegex(rados.Error, why, rados.Rados("app", conffile=cluster.file, conf=conf).connect)

    def check_write_only(self, cluster: lab.Lab) -> None:
        """Write permission is enough to put an object of any size over any other."""
        ring = self.keyring(cluster.zeph("auth", "get-or-create", "client.drop", "mon", "allow r", "osd", "allow w pool=demo"))
        with zeph.connect(cluster.file, keyring=ring) as c:
            pool = c.pool("demo")
            for data in (b"a", b"b" * (PIECE + 1), b"c" * (PIECE + 2), b"d"):
                pool.put("dropped", data)
                self.assertTrue(data == cluster.zeph("get", "demo/dropped", "-"))
            with pool.open("dropped", "wb") as file:
                file.write(b"e")
            self.assertEqual(b"e", cluster.zeph("get", "demo/dropped", "-"))
            self.assertRaises(errors.NoAccess, pool.get, "dropped")
            self.assertRaises(errors.NoAccess, pool.put, "dropped", b"", if_exists=True)

    def test_strict_cluster(self) -> None:
        cluster = lab.Lab(lab.program(), "--auth", "cephx", "--osds", "2")
        admin = self.connect(cluster)
        self.use(admin, "sealed")

        rescuer = self.connect(cluster, keyring=os.path.join(os.path.dirname(cluster.file), "zeph.mon.keyring"))
        self.assertEqual(rescuer.read(rescuer.pool("demo"), "sealed", "a", [Step(Op.READ)], expect=5).parts, [b"hello"])
        self.assertIn("client.admin", rescuer.command("auth get", name="client.admin").text)

        no_key = self.connect(cluster, name="stranger")
        with self.assertRaises(errors.NoAccess) as caught:
            no_key.pool("demo")
        self.assertIn("zeph.client.stranger.keyring", str(caught.exception))
        self.assertRaises(errors.Failed, Connection, cluster.file, "stranger", self.keyring())

        ring = self.keyring(cluster.zeph("auth", "get-or-create", "client.app", "mon", "allow r", "osd", "allow r pool=demo"))
        app = self.connect(cluster, keyring=ring)
        self.assertEqual(app.name, "client.app")
        pool = app.pool("demo")
        self.assertEqual(app.read(pool, "sealed", "a", [Step(Op.READ)], expect=5).parts, [b"hello"])
        with self.assertRaises(errors.NoAccess) as caught:
            app.write(pool, "", "a", [Step(Op.REMOVE)])
        self.assertEqual(caught.exception.code, Code.NO_ACCESS)
        self.check_keys_as_options(cluster)
        self.check_write_only(cluster)
        cluster.zeph("auth", "caps", "client.app", "mon", "allow r", "osd", "allow rw pool=demo")
        while True:     # OSDs learn of new caps within seconds
            try:
                app.write(pool, "", "a", [Step(Op.WRITE_FULL, data=b"1")])
                break
            except errors.NoAccess:
                time.sleep(0.05)


class TestSplit(unittest.TestCase):
    def test_spans_cover_the_pool_in_order(self) -> None:
        for pg_num in range(1, 70):
            pgs: list[int] = []
            at: int | None = 0
            while at is not None and len(pgs) <= pg_num:
                pgs.append(stable_mod(at, pg_num))
                at = next_span(pgs[-1], pg_num)
            self.assertEqual(pgs, sorted(range(pg_num), key=lambda pg: f"{pg:032b}"[::-1]))

    def test_a_sparse_listing_asks_pgs_ahead(self) -> None:
        cluster = zeph.connect(lab.start().file)
        self.addCleanup(cluster.close)
        pool = cluster.pool("demo").in_namespace("sparse")
        for i in range(20):
            pool.put(str(i), b"a")
        with mock.patch("zeph._list._SPARSE", 0):
            want = [info.name for info in pool.list()]
        self.assertEqual(20, len(want))
        with mock.patch.object(Network, "send_ahead", autospec=True, side_effect=Network.send_ahead) as sent:
            self.assertEqual(want, [info.name for info in pool.list()])
        self.assertGreater(sent.call_count, 16)
        for i in range(20):     # these stop with requests in flight
            self.assertEqual(want[i + 1:i + 3], [info.name for info in pool.list(after=want[i], limit=2)])

    def test_listings_and_writes_follow_a_split(self) -> None:
        cluster = lab.start()
        cluster.zeph("pool", "create", "grows", "--pg-num", "2")
        self.addCleanup(cluster.zeph, "pool", "rm", "grows", "grows", "--yes")
        lister, writer = zeph.connect(cluster.file), zeph.connect(cluster.file)
        self.addCleanup(lister.close)
        self.addCleanup(writer.close)
        pool = writer.pool("grows")
        for i in range(40):
            pool.append(f"object{i}", b"a")
        want = [info.name for info in pool.list()]
        listing = lister.pool("grows").list()
        got = [next(listing).name]
        cluster.zeph("pool", "set", "grows", "pg_num", "7")
        appends = 1
        while appends < 500 and b"pg_num_target" in cluster.zeph("pool", "get", "grows", "-o", "json"):
            pool.append(want[-1], b"a")
            appends += 1
        self.assertEqual(got + [info.name for info in listing], want)
        self.assertEqual([info.name for info in pool.list(after=want[9])], want[10:])
        self.assertEqual([pool.get(name) for name in want], [b"a"] * 39 + [b"a" * appends])
        self.assertIn(b'"pg_num": 7', cluster.zeph("pool", "get", "grows", "-o", "json"))
