"""Clients whose cluster file names a SOCKS5 proxy: zeph relay, and proxies that misbehave."""
import json
import os
import pathlib
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent import futures

import lab
import zeph
from zeph import _zmtp, rados
from zeph._link import Peer
from zeph._network import Network
from zeph._session import Call, Lost, Sender
from zeph._wire import Class, Malformed, Type

ACCEPT, CONNECTED = b"\x05\x00", b"\x05\x00\x00\x01" + bytes(6)
ZMTP = _zmtp._GREETING + b"\x04\x06\x05READY"


class TestRelay(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = lab.start()
        self.relay = subprocess.Popen([self.lab.program, "--cluster", self.lab.file, "relay", "--listen", "127.0.0.1:0", "-o", "json"],
                                      stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.addCleanup(self.relay.communicate)
        self.addCleanup(self.relay.kill)
        assert self.relay.stdout
        self.proxy = json.loads("".join(iter(self.relay.stdout.readline, "}\n")) + "}")["proxy"]
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.file = pathlib.Path(directory.name, "zeph.yaml")
        self.file.touch(0o600)
        self.file.write_bytes(self.lab.zeph("relay", "config", "--with-key", self.proxy).replace(b"\n", b"\r\n"))

    def pyclient(self, *args: str) -> "subprocess.CompletedProcess[bytes]":
        script = lab.ROOT / "scripts" / "pyclient.py"
        return subprocess.run([sys.executable, "-B", script, "--cluster", self.file, *args], capture_output=True, check=False)

    def test_objects_until_the_relay_dies(self) -> None:
        objects = {f"proxied/{size}": random.Random(size).randbytes(size) for size in (0, 1, 300, 70_000, 9 << 20)}
        with zeph.connect(str(self.file)) as cluster, futures.ThreadPoolExecutor() as threads:
            self.assertEqual("", cluster._connection.no_key)
            pool = cluster.pool("demo")
            list(threads.map(pool.put, objects, objects.values()))
            self.assertEqual(list(objects.values()), list(threads.map(pool.get, objects)))
            self.assertEqual(objects["proxied/300"], self.pyclient("get", "demo/proxied/300").stdout)
            with rados.Rados(conffile=str(self.file)) as other, other.open_ioctx("demo") as ioctx:
                self.assertEqual(objects["proxied/300"], ioctx.read("proxied/300"))
            list(threads.map(pool.remove, objects))
            self.relay.kill()
            self.relay.wait()
            # The daemons are on this machine, so a client that fell back to a direct connection would succeed.
            with self.assertRaisesRegex(zeph.Error, f"proxy {self.proxy}"):
                cluster._command(None, "pool ls", {}, 0.5)
        with self.assertRaisesRegex(zeph.TryAgain, f"check that the proxy {self.proxy}"):
            zeph.connect(str(self.file), timeout=0.5)

    def test_the_key_in_the_file(self) -> None:
        self.file.chmod(0o644)
        with self.assertLogs("zeph") as logs:
            zeph.connect(str(self.file)).close()
        self.assertIn("chmod 600", logs.output[0])
        with self.assertRaisesRegex(zeph.Failed, "no key for client.admin"):    # a selected keyring takes precedence
            zeph.connect(str(self.file), keyring=os.devnull)


class TestTunnel(unittest.TestCase):
    def setUp(self) -> None:
        self.server = socket.socket()
        self.addCleanup(self.server.close)
        self.server.bind(("127.0.0.1", 0))
        self.proxy = f"socks5://localhost:{self.server.getsockname()[1]}"

    def fail_call(self, endpoint: str) -> str:
        """Returns the error of a request through the proxy."""
        network = Network(Sender("client.a", 7), self.proxy)
        self.addCleanup(network.close)
        with self.assertRaises(Lost) as raised:
            network.call(Peer(endpoint, Class.CONTROL, "mon.a"), Call(Type.PING, {}, request=1), time.monotonic() + 60, 60, b"")
        return str(raised.exception)

    def exchange(self, endpoint: str, script: bytes) -> tuple[str, bytes]:
        """Plays a proxy that sends a script. Returns the client's error, and what the proxy has received."""
        received = bytearray()

        def serve() -> None:
            with self.server.accept()[0] as c:
                for part in (script[:2], script[2:]):
                    received.extend(c.recv(4096))
                    c.sendall(part)
                    if part != ACCEPT:
                        break
                c.shutdown(socket.SHUT_WR)
                done.wait()

        done, thread = threading.Event(), threading.Thread(target=serve)
        self.server.listen()
        thread.start()
        try:
            return self.fail_call(endpoint), bytes(received)
        finally:
            done.set()
            thread.join()

    def test_a_proxy_that_is_down(self) -> None:
        self.assertRegex(self.fail_call("tcp://mon-a:7100"), f"proxy {self.proxy}: .*; start the relay or tunnel")

    def test_no_direct_connection_to_a_unix_socket(self) -> None:
        self.assertIn("only tcp://", self.fail_call("ipc:///nonexistent"))

    def test_targets_are_not_resolved(self) -> None:
        for host, address in {"localhost": b"\x03\x09localhost", "127.0.0.2": b"\x01\x7f\0\0\x02", "[::1]": b"\x04" + bytes(15) + b"\x01"}.items():
            self.assertEqual(b"\x05\x01\x00\x05\x01\x00" + address + b"\x1b\xbc", self.exchange(f"tcp://{host}:7100", ACCEPT)[1])

    def test_errors(self) -> None:
        for script, want in {
            b"HT": "does not speak SOCKS5",
            b"\x05\xff": "requires authentication",
            ACCEPT: "closed the connection",
            ACCEPT + b"\x05\x02\x00\x01": f"proxy {self.proxy}: not allowed; check that it serves this cluster",
            ACCEPT + b"\x05\x05\x00\x01": "connection refused; check that the daemon is running",
            ACCEPT + b"\x05\x00\x00\x09": "does not speak SOCKS5",
            ACCEPT + CONNECTED + bytes(64): "expected a greeting",
            ACCEPT + b"\x05\x00\x00\x03\x01h\0\0" + ZMTP + b"\x02" + b"\xff" * 8: "unexpected ZMTP frame",
            ACCEPT + b"\x05\x00\x00\x04" + bytes(18) + ZMTP + b"\x01\x00": "unexpected ZMTP frame",
        }.items():
            self.assertIn(want, self.exchange("tcp://mon-a:7100", script)[0])

    def test_mutated_input(self) -> None:
        """The parser ends with one of its two errors, or asks for more input."""
        tunnel, rand = _zmtp.Dealer(self.proxy, "tcp://mon-a:7100", 15), random.Random(1)
        self.addCleanup(lambda: tunnel.socket.close())
        valid, frames = ACCEPT + CONNECTED + ZMTP + b"\x00\x01a\x02" + (1).to_bytes(8, "big") + b"b", set()
        for _ in range(3000):
            data = bytearray(valid)
            data[rand.randrange(len(data))] = rand.choice([0, 1, 2, 3, 4, 5, 6, 255])
            tunnel._held = []
            tunnel.frames.clear()
            parser = tunnel._parse(b"")
            try:
                need = next(parser)
                while need <= len(data):
                    need, data = parser.send(bytes(data[:need])), data[need:]
            except (Lost, Malformed):
                continue
            self.assertLessEqual(need, _zmtp.LONGEST_FRAME)
            frames.add(tuple(tunnel.frames))
        self.assertIn((b"a", b"b"), frames)
