"""The package works after gevent or eventlet has monkey-patched the standard library."""
import importlib.util
import os
import subprocess
import sys
import threading
import time
import unittest
from typing import Any

PATCHES = {
    "gevent": "from gevent import monkey; monkey.patch_all()",
    "gevent after the import": "import zeph.rados; from gevent import monkey; monkey.patch_all()",
    "gevent without threads": "from gevent import monkey; monkey.patch_all(thread=False)",
    "eventlet": "import eventlet; eventlet.monkey_patch()",
}


def read_concurrently(pool: Any) -> None:
    """Reads in several threads, which are greenlets unless the patch leaves threads alone."""
    read: list[bytes] = []
    readers = [threading.Thread(target=lambda: read.extend(pool.get("small") for _ in range(10))) for _ in range(10)]
    for reader in readers:
        reader.start()
    for reader in readers:
        reader.join()
    assert read == [b"small"] * 100


def fork(pool: Any) -> None:
    """Runs the event loop in a child process, which inherits the greenlets of its parent's connection."""
    import zeph
    if (pid := os.fork()) == 0:
        try:
            if hubs := sys.modules.get("eventlet.hubs"):
                hubs.use_hub()  # as gunicorn does, because eventlet would share its epoll instance with the parent
            time.sleep(0)
            with zeph.connect() as cluster:
                cluster.pool("demo").in_namespace(pool.namespace).put("child", b"forked")
        finally:
            os._exit(0)
    os.waitpid(pid, 0)
    assert pool.get("child") == b"forked"


def use_from_os_thread(pool: Any) -> None:
    """Checks that gevent's thread pool gets an error instead of a connection that nothing may serve."""
    import gevent
    import zeph

    def get() -> str:
        try:
            return repr(pool.get("small"))
        except zeph.Closed as error:
            return str(error)
    assert "with gevent" in gevent.get_hub().threadpool.apply(get)


def child(name: str) -> None:
    """Runs in a child process, after the patch."""
    import zeph
    from tests.test_exit import use, use_aio
    taken = [os.dup(0) for _ in range(min(1100, os.sysconf("SC_OPEN_MAX") - 200))]  # as in a server with many clients
    with zeph.connect() as cluster:
        use(cluster, name)
        pool = cluster.pool("demo").in_namespace(name)
        pool.put("small", b"small")
        for _ in range(10):     # enough for a link to be lent
            assert pool.get("small") == b"small"
        read_concurrently(pool)
        fork(pool)
        if name == "gevent":
            use_from_os_thread(pool)
    cluster.close()
    use_aio(name)
    taken.append(zeph.connect())    # an open connection must not block the exit
    print("done")


def patch_late(name: str) -> None:
    """Runs in a child process, and applies the patch while connections are open."""
    import zeph
    from zeph import rados
    cluster, old, unconnected = zeph.connect(), rados.Rados(), rados.Rados()
    old.connect()
    pool, io = cluster.pool("demo"), old.open_ioctx("demo")
    pool.put(name, b"early")
    file, watch = pool.open(name + " large", "wb"), io.watch(name, print)
    for _ in range(10):     # enough for a link to be lent
        pool.get(name)

    def upload() -> None:
        with file:
            file.write(bytes(13 << 20))

    exec(PATCHES[name])
    for call in (lambda: pool.get(name), lambda: pool.put(name, bytes(9 << 20)), lambda: list(pool.list()), upload,
                 lambda: io.read(name), lambda: io.aio_write_full(name, b"late"), old.list_pools):
        with unittest.TestCase().assertRaisesRegex((zeph.Closed, rados.Error), f"before {name}'s monkey patch"):
            call()
    watch.close()
    old.shutdown()
    cluster.close()
    with unconnected, unconnected.open_ioctx("demo") as new:
        new.aio_append(name, b", late").wait_for_complete()
        assert new.read(name) == b"early, late"
        new.remove_object(name)
    print("done")


class Green(unittest.TestCase):
    def test_calls_after_a_monkey_patch(self) -> None:
        self.run_programs({name: f"{patch}; from tests.test_green import child; child({name!r})"
                           for name, patch in PATCHES.items()})

    def test_a_connection_from_before_the_patch_says_so(self) -> None:
        self.run_programs({name: f"from tests.test_green import patch_late; patch_late({name!r})"
                           for name in ("gevent", "eventlet")})

    def run_programs(self, programs: dict[str, str]) -> None:
        from tests import lab
        for name, program in programs.items():
            with self.subTest(name):
                library = name.split()[0]
                if not importlib.util.find_spec(library):
                    self.skipTest(f"needs python3-{library}")
                done = subprocess.run([sys.executable, "-Bc", program], cwd=lab.ROOT / "python", text=True, check=False, stdin=subprocess.DEVNULL,
                                      env={**os.environ, "ZEPH_CLUSTER": lab.start().file}, capture_output=True, timeout=300)
                self.assertEqual("done\n", done.stdout, done.stderr)
                self.assertNotIn("Traceback", done.stderr)
                self.assertEqual(0, done.returncode)
