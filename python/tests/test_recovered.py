"""Tests that a pool is reported as missing only by monitors that can tell."""
import time
import unittest
from unittest import mock

from zeph import errors
from zeph._places import Places

POOL = {"id": 1, "name": "demo", "pg_num": 4}
DOUBTED = {"pools": [], "doubt": "the recovery is unconfirmed"}


class TestDoubt(unittest.TestCase):
    def places(self, *replies: object) -> Places:
        return Places(mock.Mock(query=mock.Mock(side_effect=replies)))

    def test_waits_for_the_pool(self) -> None:
        later = time.monotonic() + 600
        self.assertEqual(self.places(DOUBTED, {"pools": [POOL]}).pool(1, later).name, "demo")
        self.assertEqual(self.places({**DOUBTED, "pools": [POOL]}).pool_named("demo", later).id, 1)
        self.assertRaises(errors.NoPool, self.places(DOUBTED, DOUBTED, {"pools": []}).pool_named, "demo", later)

    def test_timeout_names_the_state(self) -> None:
        with self.assertRaisesRegex(errors.TryAgain, "cannot tell whether pool 'demo' exists: .* unconfirmed"):
            self.places(DOUBTED, DOUBTED).pool_named("demo", 0.0)

    def test_only_a_lookup_by_name_may_be_stale(self) -> None:
        def query(command: str, args: dict[str, str], deadline: float) -> object:
            return {"pools": [POOL if args.get("allow_stale") else {**POOL, "name": "renamed"}]}

        places, later = Places(mock.Mock(query=query)), time.monotonic() + 600
        self.assertEqual(places.pool_named("demo", later).id, 1)
        self.assertEqual(places.pool_named("renamed", later).id, 1)
        self.assertEqual(places.current_name(1, later), "renamed")
