"""Tests which cluster and client a Rados object selects, and which settings it rejects."""
from __future__ import annotations

import os
import pathlib
import random
import tempfile
import unittest
from typing import Any
from unittest import mock

import zeph.rados as rados
from zeph.rados import _config, _options

FSID = "6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11"
CLUSTER = f"fsid: {FSID}\nmons:\n  a: {{control: tcp://127.0.0.1:7100}}\n  b: {{control: 'tcp://[::1]:7200'}}\n"


class Selection(unittest.TestCase):
    """None of these tests connects to a cluster."""

    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(directory.name)
        self.etc = os.path.abspath("etc")
        os.mkdir(self.etc)
        for patch in (mock.patch.dict(os.environ, HOME=directory.name, clear=True), mock.patch.object(_config, "CEPH", self.etc)):
            patch.start()
            self.addCleanup(patch.stop)
        for name, text in {"zeph.yaml": CLUSTER, "backup.conf": CLUSTER, "slip.conf": CLUSTER + "  d {control: x}\n", "empty.conf": "",
                           "a": "", "b": "", "c": "", "ceph.client.app.keyring": "", "secret": "KEY\r\n"}.items():
            pathlib.Path(name).write_text(text, encoding="utf-8")
        os.symlink("moved", "dangling.conf")

    def target(self, env: dict[str, str] | None = None, argv: str = "", ini: str = "", **how: Any) -> _config.Target:
        if ini:
            pathlib.Path("my.conf").write_text(ini, encoding="utf-8")
            how["conffile"] = "my.conf"
        with mock.patch.dict(os.environ, env or {}):
            cluster = rados.Rados(**how)
            self.assertEqual([], cluster.conf_parse_argv(argv.split()))
            return cluster._config.target()

    def test_cluster(self) -> None:
        default, backup = f"{self.etc}/ceph.conf", {"CEPH_CONF": "backup.conf"}
        table: dict[str, list[dict[str, Any]]] = {
            "zeph.yaml": [{}, {"conffile": ""}, {"conffile": default}, {"clustername": "ceph"}, {"conffile": "zeph.yaml", "env": backup},
                          {"conffile": "zeph.yaml", "clustername": "other"}, {"ini": f"[global]\nfsid = {FSID.upper()}"},
                          *({"conf": {"mon_host": hosts}} for hosts in ("127.0.0.1", "x,[v2:127.0.0.1:7100/0,v1:x:1]", "[v2:[::1]:7200]"))],
            "backup.conf": [{"conffile": "backup.conf"}, {"env": backup}, {"conffile": "", "env": {**backup, "ZEPH_CLUSTER": "zeph.yaml"}},
                            {"conffile": default, "env": backup}, {"env": {"CEPH_ARGS": "-c backup.conf", "CEPH_CONF": "typo.conf"}},
                            {"argv": "--conf=backup.conf"}, {"conffile": "backup.conf", "argv": "--cluster other"}],
            "site.conf": [{"clustername": "site"}, {"conffile": "", "argv": "--cluster site"}, {"env": {"CEPH_ARGS": "--cluster site"}}]}
        os.symlink("../backup.conf", "etc/site.conf")
        for want, ways in table.items():
            for how in ways:
                with self.subTest(how):
                    self.assertEqual(want, os.path.basename(self.target(**how).file))
        os.symlink("../backup.conf", default)
        self.assertEqual(default, self.target(conffile="").file)
        os.remove("backup.conf")
        self.assertRaises(rados.ObjectNotFound, self.target, conffile=default)

    def test_client(self) -> None:
        ini = f"""# by jo
            [client.app]
            keyring = "$cluster.${{name}}.keyring" ; its own
            [global]
            fsid = {FSID}
            osd pool default size = 3
            keyring = missing, \\
                a
            [osd]
            anything = 1"""
        env = {"CEPH_ARGS": "--id app --keyring b --log-to-stderr --debug-ms 1", "CEPH_KEYRING": "c"}
        table: list[tuple[dict[str, Any], str | None, str | None]] = [
            ({"ini": ini}, None, "a"), ({"ini": ini, "rados_id": "app"}, "client.app", "ceph.client.app.keyring"),
            ({"ini": ini, "argv": "-n client.app"}, "client.app", "ceph.client.app.keyring"),
            ({"ini": ini, "env": {"CEPH_KEYRING": "c"}}, None, "c"), ({"ini": ini, "env": env}, "client.app", "b"),
            ({"env": env, "name": "client.bob"}, "client.bob", "b"), ({"env": env, "argv": "--user bob -k a"}, "client.bob", "a"),
            ({"argv": "-k a", "conf": {"keyring": "b"}}, None, "b"), ({"conf_defaults": {"keyring": "a"}}, None, "a"),
            ({"conf": {"keyring": f"{self.etc}/ceph.client.admin.keyring"}}, None, None)]
        for how, *want in table:
            with self.subTest(how):
                target = self.target(**how)
                self.assertEqual(want, [target.name, target.keyring])
        self.assertEqual("KEY", self.target(argv="--keyfile secret").key)

    def test_rejected(self) -> None:
        table: list[tuple[dict[str, Any], str]] = [
            ({"conffile": "typo.conf"}, "typo.conf: No such file"), ({"conffile": "dangling.conf"}, "No such file"),
            ({"conffile": "slip.conf"}, "slip.conf: mon.d"), ({"conffile": "empty.conf"}, "fsid"), ({"conffile": "etc"}, "directory"),
            ({"conffile": "ceph.conf"}, "No such file"), ({"env": {"CEPH_CONF": "typo.conf"}}, "typo.conf"),
            ({"clustername": "backup"}, "backup.conf"), ({"clustername": "other", "conffile": f"{self.etc}/ceph.conf"}, "other.conf"),
            ({"ini": "[global]\nfsid = " + FSID.replace("6", "7")}, "is not the cluster"), ({"ini": "[global]\n"}, "which cluster"),
            ({"ini": "[global]\nmon host = 127.0.0.1:1"}, "none of the monitors"), ({"argv": "-m [::1]"}, "none of the monitors"),
            ({"ini": "[global]\nfsid"}, "line 2"), ({"ini": "[client]\nkeyrng = a"}, "my.conf: option keyrng"),
            ({"conf": {"rados_osd_op_timeot": "2"}}, "unknown"), ({"conf": {"ms_client_mode": "secure"}}, "does not support"),
            ({"conf": {"rados_osd_op_timeout": "-1"}}, "duration"), ({"conf": {"auth_client_required": "gss"}}, "cephx"),
            ({"conf": {"keyring": "ceph.client.admin.keyring"}}, "no such file"), ({"conf": {"keyfile": "a"}}, "empty"),
            ({"conf": {"keyring": f"{self.etc}/ceph.client.app.keyring"}}, "no such file"), ({"env": {"CEPH_KEYRING": "x"}}, "no such file"),
            ({"env": {"CEPH_ARGS": "--idd=app"}}, "CEPH_ARGS: .* --idd"), ({"argv": "--id"}, "value is missing"),
            ({"argv": "--name app"}, "client.ID"), ({"rados_id": "bob", "argv": "--id app"}, "has selected client.bob"),
            ({"flags": 1}, "flags"), ({"context": object()}, "contexts")]
        for how, why in table:
            with self.subTest(how):
                self.assertRaisesRegex(rados.Error, why, self.target, **how)

    def test_later_calls(self) -> None:
        cluster = rados.Rados()
        self.assertEqual(["run", "-n", "5", "--fast", "--", "--id", "x"],
                         cluster.conf_parse_argv("run -n 5 --rados-osd-op-timeout 1m30s --fast -- --id x".split()))
        self.assertEqual(("1m30s", 90), (cluster.conf_get("rados osd op timeout"), cluster._config.timeout("rados_osd_op_timeout")))
        self.assertRaises(rados.ObjectNotFound, cluster.conf_read_file, "typo.conf")
        self.assertRaises(rados.ObjectNotFound, cluster.conf_parse_argv, ["--id", "bob", "-c", "typo.conf"])
        self.assertIsNone(cluster._config.target().name)
        with mock.patch.dict(os.environ, MINE="--id app"):
            cluster.conf_parse_env("MINE")
        cluster.conf_read_file("backup.conf")
        target = cluster._config.target()
        self.assertEqual(("backup.conf", "client.app"), (target.file, target.name))

    def test_any_text_is_parsed_or_rejected(self) -> None:
        pick = random.Random(1)
        for _ in range(2000):
            text = "[a]\n" + "".join(pick.choices("[]=\\\"'#; \nk", k=pick.randrange(12)))
            try:
                self.assertIn("a", _options.parse_conf("f", text) or {})
            except rados.InvalidArgumentError as error:
                self.assertIn("f: line", str(error))
