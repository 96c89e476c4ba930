"""Builds the wheel as `make wheel` does, and imports everything from it."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile

import zeph

SOURCE = pathlib.Path(__file__).parents[1]


def build(directory: str) -> pathlib.Path:
    """Builds the wheel in a directory, and returns its path."""
    try:
        import setuptools  # noqa: F401
        import wheel  # noqa: F401
    except ImportError as error:
        raise unittest.SkipTest(f"{error}: apt-get install python3-setuptools python3-wheel")
    copy = shutil.copytree(SOURCE, os.path.join(directory, "python"), ignore=shutil.ignore_patterns(".*", "tests"))
    program = "import setuptools.build_meta as b; b.build_wheel('..')"
    subprocess.run([sys.executable, "-c", program], cwd=copy, check=True, capture_output=True, timeout=60)
    [file] = pathlib.Path(directory).glob("zeph-*-py3-none-any.whl")
    return file


class Wheel(unittest.TestCase):
    def test_missing_dependencies_are_named(self) -> None:
        program = "import sys; sys.modules.update(cbor2=None, xxhash=None); import zeph"
        done = subprocess.run([sys.executable, "-c", program], cwd=SOURCE, check=False, capture_output=True, text=True, timeout=60)
        self.assertIn("(pip install cbor2 xxhash, or apt-get install python3-cbor2 python3-xxhash)", done.stderr)

    def test_build_and_import(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = build(folder)
            self.assertEqual(f"zeph-{zeph.__version__}-py3-none-any.whl", file.name)
            names = set(zipfile.ZipFile(file).namelist())
            sources = {str(path.relative_to(SOURCE)) for path in (SOURCE / "zeph").rglob("*") if path.suffix in (".py", ".typed")}
            self.assertEqual(sources, {name for name in names if name.startswith("zeph/")})
            show = "import zeph, zeph.rados; print(zeph.__file__)"
            done = subprocess.run([sys.executable, "-c", show], cwd=folder, env={"PYTHONPATH": str(file)}, check=True, capture_output=True,
                                  text=True, timeout=60)
            self.assertIn(file.name, done.stdout)
