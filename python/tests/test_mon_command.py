"""mon_command with Ceph's commands. TestAgainstCeph in internal/cli compares the replies with a real Ceph's."""
import errno
import json
import unittest
from typing import Any

import zeph.rados as rados
from tests import lab


def paths(value: Any, path: str = "") -> set[str]:
    """Returns the paths of a JSON value with their types, without the rates that come and go."""
    if isinstance(value, dict):
        return {path + "{}"}.union(*(paths(inner, f"{path}.{key}") for key, inner in value.items() if not key.endswith("_sec")))
    if isinstance(value, list):
        return {path + "[]"}.union(*(paths(inner, path + "[]") for inner in value))
    return {f"{path} {'str' if isinstance(value, str) else 'number'}"}


class MonCommand(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = rados.Rados(conffile=lab.start().file)
        self.cluster.connect()
        self.addCleanup(self.cluster.shutdown)

    def send(self, prefix: str, **args: Any) -> tuple[int, bytes, str]:
        return self.cluster.mon_command(json.dumps({"prefix": prefix, **args}), b"")

    def ask(self, prefix: str, **args: Any) -> Any:
        status, output, text = self.send(prefix, format="json", **args)
        self.assertEqual((0, ""), (status, text))
        return json.loads(output)

    def test_pool_create(self) -> None:
        self.assertEqual(0, self.send("osd pool create", pool="rook", pg_num=0, pgp_num=0, size=1)[0])
        self.addCleanup(self.cluster.delete_pool, "rook")
        self.assertEqual(0, self.send("osd pool create", pool="rook", pg_num=0)[0])
        self.assertEqual(-errno.EINVAL, self.send("osd pool create", pool="rook", pool_type="erasure")[0])

    def test_same_answers_as_the_command_line(self) -> None:
        for line, prefix, args in (
                ("df detail", "df", {"detail": "detail"}), ("osd tree up", "osd tree", {"states": ["up"]}), ("osd ls", "osd ls", {}),
                ("osd pool get demo size", "osd pool get", {"pool": "demo", "var": "size"}), ("mon dump", "mon dump", {}),
                ("pg ls 1", "pg ls", {"pool": 1}), ("osd find 0", "osd find", {"id": 0})):
            with self.subTest(line):
                wanted = paths(json.loads(lab.start().zeph("ceph", *line.split(), "-f", "json")))
                self.assertEqual(set(), wanted - paths(self.ask(prefix, **args)))
        self.assertEqual((0, b"size: 3\n", ""), self.send("osd pool get", pool="demo", var="size"))
        self.assertRegex(self.send("health", format="plain")[1], rb"\AHEALTH_\w+.*\n\Z")

    def test_old_keys_stay(self) -> None:
        status = self.ask("status")
        self.assertEqual(status["osds"]["total"], status["osdmap"]["num_osds"])
        self.assertIsInstance(status["health"]["checks"], dict)
        self.assertIsInstance(json.loads(self.send("status")[1])["health"]["checks"], list)
        self.assertLessEqual({"stored_bytes", "stats"}, set(self.ask("df")["pools"][0]))
        self.assertLessEqual({"pgs", "pg_stats"}, set(self.ask("pg ls", pool="demo")))
        self.assertIn("primary", self.ask("pg map", pool="demo", object="x"))
        self.assertIn("pools", self.ask("pool ls"))

    def test_erasure_commands(self) -> None:
        self.assertEqual(0, self.send("osd erasure-code-profile set", name="small", profile=["k=2", "m=1"])[0])
        self.assertEqual("1", self.ask("osd erasure-code-profile get", name="small")["m"])
        self.assertEqual(0, self.send("osd pool create", pool="ec", pg_num=1, pool_type="erasure", erasure_code_profile="small")[0])
        self.assertEqual("small", self.ask("osd pool get", pool="ec", var="erasure_code_profile")["erasure_code_profile"])
        self.assertEqual(0, self.send("osd pool rm", pool="ec", pool2="ec", yes_i_really_really_mean_it=True)[0])
        for _ in range(2):
            self.assertEqual(0, self.send("osd erasure-code-profile rm", name="small")[0])
        self.assertNotIn("small", self.ask("osd erasure-code-profile ls"))

    def test_errors(self) -> None:
        self.assertEqual(-errno.ENOENT, self.send("osd pool get", pool="nothing", var="size")[0])
        self.assertEqual(-errno.EINVAL, self.send("osd pool get", pool="demo", colour="red")[0])
        self.assertEqual(-errno.EINVAL, self.send("pg ls", states=["blue"], format="json")[0])
        self.assertEqual(-errno.EBUSY, self.send("osd ok-to-stop", ids=["0", "1", "2", "3"], format="json")[0])
        self.assertEqual(-errno.EINVAL, self.send("osd pool create", pool="ec", pool_type="mirrored")[0])

    def test_unsupported_commands_say_so(self) -> None:
        for prefix, args in (("config-key get", {"key": "k"}), ("fs ls", {"format": "json"})):
            status, _, text = self.send(prefix, **args)
            self.assertEqual(-errno.EINVAL, status)
            self.assertIn(f"{prefix}: unsupported: ", text)
            self.assertNotIn("0.2", text)

    def test_changes(self) -> None:
        for prefix, args in 2 * [("osd pool create", {"pg_num": 1, "pgp_num": 1, "autoscale_mode": "warn"})] + [
                ("osd pool set-quota", {"field": "max_objects", "val": "7"}), ("osd pool application enable", {"app": "rbd"})]:
            self.assertEqual((0, b""), self.send(prefix, pool="made", **args)[:2])
        self.assertEqual(-errno.EPERM, self.send("osd pool set", pool="made", var="size", val="1")[0])
        self.assertEqual(7, self.ask("osd pool get-quota", pool="made")["quota_max_objects"])
        self.assertEqual("warn", self.ask("osd pool get", pool="made", var="pg_autoscale_mode")["pg_autoscale_mode"])
        self.assertEqual(0, self.send("osd pool delete", pool="made", pool2="made", yes_i_really_really_mean_it=True)[0])
        self.assertNotIn("made", self.ask("osd pool ls"))

    def test_changes_to_osds(self) -> None:
        def change(prefix: str, **args: Any) -> None:
            status, _, text = self.send(prefix, **args)
            self.assertEqual(0, status, f"{prefix}: {text}")

        def node() -> Any:
            return next(one for one in self.ask("osd tree")["nodes"] if one["id"] == osd)

        osd = self.ask("osd create")["osdid"]
        change("osd crush create-or-move", id=osd, weight=0, args=["root=spare", "host=first"])
        change("osd crush create-or-move", id=osd, weight=5, args=["root=spare", "host=second"])
        self.assertEqual(("second", 0), (self.ask("osd find", id=osd)["host"], node()["crush_weight"]))
        change("osd crush set", id=osd, weight=2, args=["root=spare", "host=second"])
        self.assertEqual(2, node()["crush_weight"])
        change("osd add-noout", ids=[str(osd)])
        self.assertIn("noout", self.ask("osd info", id=osd)["state"])
        change("osd rm-noout", ids=[str(osd)])
        for _ in range(2):
            change("osd purge", id=osd, yes_i_really_mean_it=True)
        for name in ("first", "second", "spare"):
            change("osd crush remove", name=name)
        self.assertEqual(-errno.ENOENT, self.send("osd in", ids=[str(osd), "0"])[0])
        change("health mute", code="OSD_DOWN", ttl="1h", sticky=True)
        change("health unmute", code="OSD_DOWN")
        change("osd rm-pg-upmap-items", pgid="1.0")
        self.assertEqual(-errno.EINVAL, self.send("osd pg-upmap-items", pgid="1.0")[0])
        self.assertEqual(-errno.EINVAL, self.send("osd pause", flag="noup")[0])

    def test_keys(self) -> None:
        made = self.ask("auth get-or-create", entity="client.made", caps=["mon", "allow r"])
        self.assertEqual([{"entity": "client.made", "key": self.ask("auth get-key", entity="client.made")["key"], "caps": {"mon": "allow r"}}], made)
        self.assertEqual(0, self.send("auth rm", entity="client.made", yes=True)[0])
