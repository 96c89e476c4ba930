"""The package works while the interpreter exits: in threads that outlive the main one, and in atexit functions."""
import atexit
import os
import subprocess
import sys
import threading
import unittest
from typing import Any
from unittest import mock

LARGE = 9_000_000   # bytes; three chunks


def use(cluster: Any, namespace: str) -> None:
    """Makes every kind of call that uses threads."""
    pool, data = cluster.pool("demo").in_namespace(namespace), os.urandom(LARGE)
    pool.put("a", data)
    assert pool.get("a") == data
    with pool.open("a", "wb") as file:  # removes the old chunks
        file.write(data[1:])
    with pool.open("a", "rb") as file:
        assert file.read() == data[1:]
    pool.put("b", b"")
    assert sorted(info.name for info in pool.list()) == ["a", "b"]
    pool.remove("a")


def use_aio(namespace: str) -> None:
    """Chains operations through their callbacks, each of which also waits for an operation."""
    from zeph import rados
    with rados.Rados() as cluster, cluster.open_ioctx("demo") as io:
        io.set_namespace(namespace)
        done = threading.Event()

        def again(_: object = None) -> None:
            io.aio_append("count", b"1").wait_for_complete()
            if io.stat("count")[0] < 5:
                io.aio_write_full("step", b"", again)
            else:
                done.set()
        again()
        assert done.wait(60)


def child(when: str, namespace: str) -> None:
    """Runs in a child process, which has not imported zeph yet."""
    opened = []

    def work() -> None:
        if when == "without threads":   # as in an atexit function of Python 3.12
            mock.patch.object(threading.Thread, "start", side_effect=RuntimeError("can't create new thread")).start()
        import zeph
        for cluster in opened:
            use(cluster, namespace + " old")
        with zeph.connect() as cluster:
            use(cluster, namespace)
        use_aio(namespace)
        opened.append(zeph.connect())   # an open connection must not block the exit
        print("done")

    def after_the_main_thread() -> None:
        threading.main_thread().join()
        work()

    if when == "thread":
        threading.Thread(target=after_the_main_thread).start()
    else:
        atexit.register(work)   # first, so it runs after the functions that zeph and its dependencies register
    if when != "first import":
        import zeph
        opened.append(zeph.connect())
        opened[0].pool("demo").in_namespace(namespace).put("b", bytes(1 << 20))


class Exit(unittest.TestCase):
    def test_calls_after_the_main_thread(self) -> None:
        from tests import lab
        for when in ("thread", "atexit", "without threads", "first import"):
            with self.subTest(when):
                program = f"from tests.test_exit import child; child({when!r}, {'exit ' + when!r})"
                done = subprocess.run([sys.executable, "-Bc", program], cwd=lab.ROOT / "python", text=True, check=False,
                                      env={**os.environ, "ZEPH_CLUSTER": lab.start().file}, capture_output=True, timeout=300)
                self.assertEqual("done\n", done.stdout, done.stderr)
                self.assertNotIn("Traceback", done.stderr)
                self.assertEqual(0, done.returncode)
