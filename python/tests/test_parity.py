"""Compares zeph.rados with what was recorded from Ceph's module. To record it again, see parity/programs.py."""
from __future__ import annotations

import errno
import functools
import inspect
import json
import os
import unittest
from unittest import mock

import zeph.rados as rados
from tests import lab
from tests.parity import programs

RECORDED = json.loads(programs.RECORDED.read_text())

# What the module of Ceph 18.2.7 has in addition.
CEPH_18 = {
    "OMAP_KEY_TYPE": "attribute",
    "Ioctx.get_omap_keys": "(self, read_op, start_after, max_return, omap_key_type)",
    "Ioctx.get_omap_vals": "(self, read_op, start_after, filter_prefix, max_return, omap_key_type)",
    "Ioctx.get_omap_vals_by_keys": "(self, read_op, keys, omap_key_type)",
}


class Parity(unittest.TestCase):
    maxDiff = None

    def test_programs(self) -> None:
        with mock.patch.dict(os.environ, ZEPH_CLUSTER=lab.start().file), rados.Rados(conffile=lab.start().file) as cluster:
            for program in programs.PROGRAMS:
                with self.subTest(program.__name__):
                    got, want = programs.run(program, rados, cluster), RECORDED[program.__name__]
                    self.assertEqual([], [f"{call}: {got.get(call)}; Ceph: {want.get(call)}" for call in {**want, **got}
                                          if got.get(call) != want.get(call)][:5])

    def test_every_name_works_or_says_that_it_is_unsupported(self) -> None:
        for name, kind in {**RECORDED["names"], **CEPH_18}.items():
            with self.subTest(name):
                value = functools.reduce(getattr, name.split("."), rados)
                function = value.__init__ if inspect.isclass(value) else value
                if inspect.isfunction(function) and (function.__doc__ or "").startswith("Unsupported"):
                    with self.assertRaisesRegex(rados.OSError, f"unsupported: {name.split('.')[-1]}: Zeph has no") as raised:
                        value()
                    self.assertEqual(errno.EOPNOTSUPP, raised.exception.errno)
                elif kind.startswith("("):
                    self.assertEqual(kind, f"({', '.join(inspect.signature(value).parameters)})")
                elif kind == "function":
                    self.assertTrue(callable(value))
                elif kind.startswith("="):
                    self.assertEqual(kind, f"= {value!r}")
                elif kind.startswith("class"):
                    self.assertIn(kind.removeprefix("class").strip() or "object", [base.__name__ for base in value.__mro__])
