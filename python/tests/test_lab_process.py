"""Tests how a lab's daemons are recognized where there is no /proc, as on macOS."""
import subprocess
import sys
import unittest

from zeph import _lab


class LabProcessTest(unittest.TestCase):
    def test_a_daemon_is_identified_with_ps(self) -> None:
        command = [sys.executable, "-c", "import sys; sys.stdin.read()", "--cluster", "/my lab/zeph.yaml"]
        other_zone = "Thu Jan  1 09:00:00 1970"
        with subprocess.Popen(command, stdin=subprocess.PIPE) as daemon:
            began = subprocess.check_output(["ps", "-p", str(daemon.pid), "-o", "lstart="], text=True).strip()
            self.assertTrue(_lab._is_running(daemon.pid, began, "/moved"))
            self.assertTrue(_lab._is_running(daemon.pid, other_zone, "/my lab"))
            self.assertFalse(_lab._is_running(daemon.pid, other_zone, "/other"))
        self.assertFalse(_lab._is_running(daemon.pid, began, "/my lab"))
