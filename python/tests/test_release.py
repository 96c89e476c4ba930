from __future__ import annotations

import unittest

from zeph._release import PROTOCOL, why_too_old


class ReleaseTest(unittest.TestCase):
    def test_old_releases_are_recognized(self) -> None:
        for version in "0.12.0", "0.6.0-dev", "(devel)", "v2+src1a2b3c4d":
            software = f"zeph-mon {version}, go1.26.8, linux/amd64"
            self.assertIn("older than 0.13", why_too_old("mon.a", None, software))
            self.assertEqual(why_too_old("mon.a", PROTOCOL, software), "")

    def test_others_are_accepted(self) -> None:
        for software in "zephtest", "proxy 0.12.0", "", None, 7:
            self.assertEqual(why_too_old("mon.a", None, software), "")
