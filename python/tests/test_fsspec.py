"""Runs the suites that need newer packages than Debian 12 has, with the Pythons that two variables name."""
import os
import subprocess
import sys
import tempfile
import unittest

from tests import lab, test_wheel

MODULES = "cbor2 cryptography fsspec pandas pyarrow pytest xxhash yaml zmq"


class Fsspec(unittest.TestCase):
    def run_with(self, variable: str, modules: str, *suites: str) -> None:
        python = os.environ.get(variable, sys.executable)
        probe = "import importlib.util, sys; assert all(map(importlib.util.find_spec, sys.argv[1:])); import fsspec.tests.abstract.pipe"
        if subprocess.run([python, "-c", probe, *modules.split()], capture_output=True, timeout=60, check=False).returncode:
            self.skipTest(f"set {variable} to a Python with current versions of: {modules}")
        with tempfile.TemporaryDirectory() as directory:
            # fsspec finds the file system through the wheel's entry point.
            env = {**os.environ, "PYTHONPATH": str(test_wheel.build(directory)), "ZEPH_CLUSTER": lab.start().file}
            done = subprocess.run([python, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--basetemp", os.path.join(directory, "tmp"), *suites],
                                  cwd=test_wheel.SOURCE, env=env, capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"\n\d+ passed")
        self.assertNotIn("skipped", done.stdout)

    def test_with_current_packages(self) -> None:
        """The tests after the first check the current interpreter and dependencies."""
        self.run_with("FSSPEC_PYTHON", MODULES, "tests/fsspec_suite.py", "tests/test_checksum.py", "tests/test_closing.py",
                      "tests/test_open.py::Writing", "tests/test_wire.py")

    def test_libraries(self) -> None:
        self.run_with("ZEPH_TEST_LIBRARIES_PYTHON", f"{MODULES} dask duckdb polars xarray zarr", "tests/libraries_suite.py")
