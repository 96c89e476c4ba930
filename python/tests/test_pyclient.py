"""scripts/pyclient.py and the real client read each other's writes, or the example says why it cannot."""
from __future__ import annotations

import runpy
import unittest

import lab
import zeph
from zeph._record import PIECE
from zeph._session import FEATURES


class TestExampleClient(unittest.TestCase):
    def test_shared_objects(self) -> None:
        script = runpy.run_path(str(lab.ROOT / "scripts" / "pyclient.py"))
        self.assertEqual(FEATURES, script["FEATURES"])
        example, name = script["Client"](lab.start().file), "example/shared"
        self.addCleanup(lambda: example.context.destroy())  # keeps the sockets referenced until then
        with zeph.connect(lab.start().file) as cluster:
            pool, large = cluster.pool("demo"), b"x" * (PIECE + 1)
            pool.put(name, large)
            self.assertRaisesRegex(script["Unsupported"], "striped", example.get, "demo", name)
            self.assertRaisesRegex(script["Unsupported"], "striped", example.put, "demo", name, b"new")
            self.assertEqual(large, pool.get(name))
            for data in (b"", b"new", large):
                pool.put(name, b"old")
                self.assertEqual(b"old", example.get("demo", name))
                example.put("demo", name, data)
                self.assertEqual(data, pool.get(name))
                self.assertEqual(data, example.get("demo", name))
            pool.remove(name)
