"""Python accepts the same cluster files and keyrings as Go. internal/test/testenv/corpus.go describes the corpus format."""
import pathlib
import re
import sys
import tempfile
import unittest
import urllib.parse
from typing import Callable
from unittest import mock

from zeph import _cluster, _keyring, errors

ROOT = pathlib.Path(__file__).parents[2]


def as_saved(content: bytes) -> dict[str, bytes]:
    """Returns the forms in which editors save a text, by description."""
    return {"unchanged": content, "Windows": b"\xef\xbb\xbf" + content.replace(b"\n", b"\r\n") + b"\r\n",
            "classic Mac OS": content.replace(b"\n", b"\r"), "non-breaking spaces": content.replace(b" ", b"\xc2\xa0"),
            "UTF-16": content.decode(errors="replace").encode("utf-16")}


def monitors(path: str) -> str:
    file = _cluster.find(path)
    words = [f"{name[4:]}={control}" for name, control in sorted(file.monitors.items())]
    return " ".join(filter(None, [*words, file.proxy, file.key and f"{file.key.name}={file.key.key[:4]}"]))


def entities(path: str) -> str:
    return " ".join(f"{e.name}={e.key[:4]}/{len(e.cluster_keys())}" for e in _keyring.read(path).values() if not e.of_ceph)


class Corpus(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.file = pathlib.Path(directory.name, "file")

    def run_corpus(self, corpus: str, read: Callable[[str], str]) -> None:
        head, *cases = (ROOT / corpus).read_text(encoding="utf-8").split("\n== ")
        names = dict(re.findall(r"^(\$\w+)=(.*)", head, re.MULTILINE))
        self.assertTrue(cases)
        for case in cases:
            header, _, body = case.partition("\n")
            title, _, want = header.partition(" ->")
            for how, saved in as_saved(urllib.parse.unquote_to_bytes(re.sub(r"\$\w+", lambda m: names[m[0]], body))).items():
                self.file.write_bytes(saved)
                with self.subTest(f"{title}, {how}"):
                    if want == " rejected":
                        self.assertRaises(errors.Failed, read, str(self.file))
                    else:
                        self.assertEqual(want.strip(), read(str(self.file)))

    def test_cluster_files(self) -> None:
        self.run_corpus("internal/run/realtime/testdata/cluster_files.txt", monitors)

    def test_keyrings(self) -> None:
        self.run_corpus("internal/net/auth/testdata/keyrings.txt", entities)

    def test_a_missing_yaml_library_is_named(self) -> None:
        self.file.write_bytes(b"")
        with mock.patch.dict(sys.modules, yaml=None), self.assertRaisesRegex(errors.Failed, "pip install PyYAML.*python3-yaml"):
            monitors(str(self.file))
