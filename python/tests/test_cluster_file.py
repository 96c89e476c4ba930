"""The cluster file, in the forms in which people and programs write it."""
import os
import tempfile
import unittest
from unittest import mock

from zeph import _cluster, _lab, errors

FSID = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\n"
FLOW = FSID + """mons:
  a: {control: "tcp://127.0.0.1:41001", bulk: "tcp://127.0.0.1:41002", store: 0a000000-0000-0000-0000-000000000001}
  b: {control: "tcp://[::1]:41004"}
"""
BLOCK = "---\n# by jo\n" + FSID + """version: 7   # of the monmap
mons:
    a:
        control: tcp://127.0.0.1:41001
        hints: 'tcp://127.0.0.1:41003'

    "b":
        control: "tcp://[::1]:41004" # the other
"""
JSON = """{"fsid": "6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11",
 "mons": {"a":{"control":"tcp://127.0.0.1:41001", "bulk": ""},
          "b":{"control":"tcp://[::1]:41004"}}}"""


class TestClusterFile(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.path = folder.name, os.path.join(folder.name, "zeph.yaml")

    def read(self, content: bytes) -> _cluster.ClusterFile:
        with open(self.path, "wb") as f:
            f.write(content)
        return _cluster.find(self.path)

    def test_forms(self) -> None:
        for text in (FLOW, BLOCK, JSON, FLOW.replace(": {", ": {\n    ").replace(", ", ",\n    ")):
            for content in (text.encode(), text.replace("\n", "\r\n").encode("utf-8-sig"), text.encode("utf-16")):
                with self.subTest(content[:60]):
                    c = self.read(content)
                    self.assertEqual(c.monitors, {"mon.a": "tcp://127.0.0.1:41001", "mon.b": "tcp://[::1]:41004"})
                    self.assertEqual(c.fsid.hex(), "6f1c0a523a0c4cc8b1f06f4f2c1f8a11")

    def test_names_stay_text(self) -> None:
        for name in ("a", "01", "0x10", "1e3", "1.10", "true", "null", "~", "on", "2001-01-01", "12:30", "a:b", "-", "mon-b.example"):
            for quoted in (name, f'"{name}"', f"'{name}'"):
                for text in (f"mons:\n  {quoted}: {{control: tcp://x:1}}\n", f"mons: {{{quoted}: {{control: tcp://x:1}}}}\n"):
                    with self.subTest(text):
                        self.assertEqual(self.read((FSID + text).encode()).monitors, {"mon." + name: "tcp://x:1"})

    def test_errors_name_the_cause(self) -> None:
        for text, why in {"": "fsid", "fsid: x\n": "fsid", FSID: "mons", FSID + "mons: {a: {}}": "mon.a", FSID + "mons: [1]": "mons",
                          FSID + "mons:\n  a {control": "line 3", FSID + "mons: {a: {control: x": "line 2", FSID + FSID: "twice",
                          FSID + "  mons: 1": "line 2", FSID + "mons:\n  a: {control: 10.0.0.1:7100}": "tcp://",
                          FLOW + "keyrings: k": "unknown key 'keyrings'", FLOW.replace("bulk", "blk"): "mon.a: unknown key 'blk'",
                          FLOW + "---\nversion: 2": "line 6: a second YAML document", JSON + "\nversion: 2": "line 4",
                          JSON.replace('"b"', '"a"'): "a is there twice", BLOCK.replace("03'", "03"): "closing quote"}.items():
            with self.subTest(text), self.assertRaises(errors.Failed) as caught:
                self.read(text.encode())
            self.assertIn(why, str(caught.exception))
        self.assertRaises(errors.Failed, self.read, b"\x1f\x8b\0\0\0")
        with self.assertRaisesRegex(errors.Failed, "name the file in it: .*/zeph.yaml"):
            _cluster.find(self.folder)

    def test_advice(self) -> None:
        self.assertIn("addresses are from " + self.path, self.read(FLOW.encode()).advice())
        with open(os.path.join(self.folder, "lab.json"), "w", encoding="utf-8"):
            self.assertIn("zeph lab up --dir " + self.folder, _cluster.find(self.path).advice())

    def test_a_dangling_link_does_not_lead_to_another_cluster(self) -> None:
        os.symlink("moved.yaml", self.path)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)
        with mock.patch.dict(os.environ, ZEPH_CLUSTER=""), self.assertRaisesRegex(errors.Failed, "cluster file zeph.yaml: No such file"):
            _cluster.find()

    def test_an_unreadable_registration_does_not_hide_other_labs(self) -> None:
        registry = os.path.join(self.folder, "zeph", "labs")
        os.makedirs(registry)
        with open(os.path.join(registry, "b"), "w", encoding="utf-8") as f:
            f.write("/lab\n")
        with mock.patch.dict(os.environ, XDG_RUNTIME_DIR=self.folder, XDG_STATE_HOME=self.folder), \
                mock.patch("os.listdir", return_value=["gone", "b"]), mock.patch("zeph._lab._has_daemon", return_value=True):
            self.assertEqual(["/lab"], _lab.running())

    def test_a_lab_beside_an_installed_cluster(self) -> None:
        self.read(FLOW.encode())
        lab = os.path.join(self.folder, "lab")
        os.mkdir(lab)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(lab)
        with mock.patch.dict(os.environ, ZEPH_CLUSTER=""), mock.patch("zeph._cluster.INSTALLED", self.path):
            with mock.patch("zeph._lab.running", return_value=[lab]), self.assertRaises(errors.Failed) as caught:
                _cluster.find()
            self.assertIn(f"installed one ({self.path}) or the running lab in {lab}", str(caught.exception))
            for labs in [], [self.folder]:  # in the second case, the lab's own file is installed
                with mock.patch("zeph._lab.running", return_value=labs):
                    self.assertEqual(self.path, _cluster.find().path)

    def test_without_a_cluster(self) -> None:
        nowhere = {"HOME": self.folder, "XDG_RUNTIME_DIR": self.folder, "XDG_STATE_HOME": self.folder}
        with mock.patch.dict(os.environ, nowhere), mock.patch("os.path.exists", return_value=False), \
                mock.patch("os.path.lexists", return_value=False):
            os.environ.pop("ZEPH_CLUSTER", None)
            with self.assertRaises(errors.Failed) as caught:
                _cluster.find()
        self.assertIn("zeph lab up", str(caught.exception))
