"""Runs fsspec_suite.py, which needs newer packages than Debian 12 has, with the Python that $FSSPEC_PYTHON names."""
import os
import subprocess
import sys
import tempfile
import unittest

from tests import lab, test_wheel

MODULES = "cbor2 cryptography fsspec pandas pyarrow pytest xxhash yaml zmq"


class Fsspec(unittest.TestCase):
    def test_with_current_packages(self) -> None:
        python = os.environ.get("FSSPEC_PYTHON", sys.executable)
        probe = "import importlib.util, sys; assert all(map(importlib.util.find_spec, sys.argv[1:])); import fsspec.tests.abstract.pipe"
        if subprocess.run([python, "-c", probe, *MODULES.split()], capture_output=True, timeout=60, check=False).returncode:
            self.skipTest("set FSSPEC_PYTHON to a Python with current versions of fsspec, pandas, pyarrow, pytest and zeph's dependencies")
        with tempfile.TemporaryDirectory() as directory:
            # fsspec finds the file system through the wheel's entry point. The other tests check current dependencies.
            env = {**os.environ, "PYTHONPATH": str(test_wheel.build(directory)), "ZEPH_CLUSTER": lab.start().file}
            done = subprocess.run([python, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--basetemp", os.path.join(directory, "tmp"),
                                   "tests/fsspec_suite.py", "tests/test_checksum.py", "tests/test_closing.py",
                                   "tests/test_open.py::Writing", "tests/test_wire.py"],
                                  cwd=test_wheel.SOURCE, env=env, capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"\n\d+ passed")
        self.assertNotIn("skipped", done.stdout)
