"""A reported success has taken effect once, and a reported failure never, even if the reply was late."""
from __future__ import annotations

import contextlib
import functools
import pathlib
import runpy
import tempfile
import unittest
from collections.abc import Callable
from typing import Any
from unittest import mock

import lab
import late
import zeph
from zeph import _tasks, rados
from zeph._link import Peer
from zeph._network import Network
from zeph._put import Conditions
from zeph._record import PIECE
from zeph._session import Answer, Call

SILENCE = 0.1   # seconds after which the request with the late reply is resent


def succeeds(call: Callable[[], object], *failures: type[Exception]) -> bool:
    with contextlib.suppress(*failures):
        call()
        return True
    return False


class TestLateReply(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.direct = stack.enter_context(zeph.connect(lab.start().file))
        self.rival = self.direct.pool("demo")
        self.proxy = stack.enter_context(late.Proxy())
        stack.callback(self.proxy.shutdown)
        file = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "zeph.yaml")
        file.write_text(f"{pathlib.Path(lab.start().file).read_text()}proxy: {self.proxy.url}\n")
        self.file, self.name = str(file), f"late/{self._testMethodName}"
        self.cluster = stack.enter_context(zeph.connect(self.file, name="keyless"))     # so that nothing is sealed
        self.pool = self.cluster.pool("demo")
        stack.callback(succeeds, functools.partial(self.rival.remove, self.name), zeph.NotFound)
        call = Network.call

        def resend_early(network: Network, to: Peer, what: Call, until: float, silence: float, *more: Any) -> Answer:
            delay = self.proxy.delay
            is_awaited = delay and not (delay.first or delay.skip) and delay.marker in what.body + bytes(what.bulk)
            return call(network, to, what, until, SILENCE if is_awaited else silence, *more)

        stack.enter_context(mock.patch.object(Network, "call", resend_early))

    def ioctx(self) -> rados.Ioctx:
        return self.stack.enter_context(rados.Rados(conffile=self.file)).open_ioctx("demo")

    def check_append(self, append: Callable[[str, bytes], object]) -> None:
        with self.proxy.late(b"charge;", lambda: self.rival.append(self.name, b"other;")):
            append(self.name, b"charge;")
        self.assertCountEqual([b"charge", b"other", b""], self.pool.get(self.name).split(b";"))

    def test_append(self) -> None:
        self.check_append(self.pool.append)

    def test_rados_append(self) -> None:
        self.check_append(self.ioctx().append)

    def test_aio_append(self) -> None:
        ioctx = self.ioctx()
        self.check_append(lambda name, data: ioctx.aio_append(name, data).wait_for_complete())

    def test_failed_condition(self) -> None:
        self.rival.put(self.name, b"taken")
        with self.proxy.late(b"mine", lambda: self.rival.remove(self.name)):
            stored = succeeds(lambda: self.pool.put(self.name, b"mine", if_absent=True), zeph.Exists)
        self.assertEqual(stored, succeeds(lambda: self.pool.get(self.name), zeph.NotFound))

    def test_a_write_that_was_sent_ahead(self) -> None:
        self.pool.put(self.name, b"taken")  # also opens the session, without which nothing is sent ahead
        task = self.pool._put_task(self.name, b"mine", Conditions(if_absent=True))
        with self.proxy.late(b"mine", lambda: self.rival.remove(self.name)), mock.patch.object(_tasks, "PROMPT", SILENCE):
            outcome, = _tasks.run_all([task], lambda _: True, has_effects=True)
        self.assertIsInstance(outcome, (zeph.Info, zeph.Exists))
        self.assertEqual(isinstance(outcome, zeph.Info), succeeds(lambda: self.pool.get(self.name), zeph.NotFound))

    def test_rados_exclusive_create(self) -> None:
        ioctx = self.ioctx()
        with rados.WriteOpCtx() as op, self.proxy.late(b"mine", lambda: None):
            op.new(rados.LIBRADOS_CREATE_EXCLUSIVE)
            op.write_full(b"mine")
            ioctx.operate_write_op(op, self.name)   # must not fail because of its own first send
        self.assertEqual(b"mine", ioctx.read(self.name))

    def test_each_step_of_a_striped_put(self) -> None:
        data = bytes(PIECE + 1)
        found: list[bytes] = []

        def toggle() -> None:
            if succeeds(lambda: found.append(self.rival.get(self.name)), zeph.NotFound):
                self.rival.remove(self.name)
            else:
                self.rival.put(self.name, b"rival")

        for step in range(6):   # read, note, two chunks, read, switch
            with self.subTest(step), mock.patch("zeph._put.PARALLEL", 1):
                succeeds(lambda: self.rival.remove(self.name), zeph.NotFound)
                found.clear()
                with self.proxy.late(self.name.encode(), toggle, skip=step):
                    stored = succeeds(lambda: self.pool.put(self.name, data, if_absent=True), zeph.Exists)
                toggle()
                self.assertEqual(int(stored), found.count(data))

    def test_rejected_command(self) -> None:
        remove = functools.partial(self.direct.command, "osd erasure-code-profile rm", name="late")
        self.direct.command("osd erasure-code-profile set", name="late", profile="k=2 m=1")
        with self.proxy.late(b"profile set", remove):
            is_set = succeeds(lambda: self.cluster.command("osd erasure-code-profile set", name="late", profile="k=3 m=1"),
                              zeph.Failed)
        self.cluster.command("flag unset", flag="noscrub")  # is executed after the resend
        self.assertEqual(is_set, "late" in str(self.cluster.command("osd erasure-code-profile ls")))

    def test_notify(self) -> None:
        payloads: list[bytes] = []
        ioctx = self.stack.enter_context(rados.Rados(conffile=lab.start().file)).open_ioctx("demo")
        self.rival.put(self.name, b"")
        with ioctx.watch(self.name, lambda *event: payloads.append(event[-1])):
            with self.proxy.late(b"ring", lambda: None):
                self.pool.notify(self.name, b"ring")
            self.pool.notify(self.name, b"last")
        self.assertEqual([b"ring", b"last"], payloads)

    def test_pyclient(self) -> None:
        client = runpy.run_path(str(lab.ROOT / "scripts" / "pyclient.py"))["Client"](self.file)
        self.addCleanup(lambda: client.context.destroy())   # keeps the sockets referenced until then

        def replace() -> None:
            while not succeeds(lambda: self.rival.put(self.name, b"newer", if_exists=True), zeph.NotFound):
                pass

        with self.proxy.late(b"older", replace):
            client.put("demo", self.name, b"older")
        self.assertEqual(b"newer", self.rival.get(self.name))
