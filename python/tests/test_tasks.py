"""run_all overlaps the requests of its tasks, and stops them in an orderly way."""
from __future__ import annotations

import threading
import time
import unittest
from typing import Any
from unittest import mock

from zeph import _tasks
from zeph._request import Request
from zeph._retry import Retries
from zeph._session import Call
from zeph._tasks import Task, blocking, run, run_all
from zeph._wire import Type
from zeph._workers import Team, interrupted_when


def always(_: Exception) -> bool:
    return True


def fail() -> None:
    raise KeyError


class TestTasks(unittest.TestCase):
    def setUp(self) -> None:
        self.events: list[str] = []

    def request(self, name: str, error: type[BaseException] | None = None, replies: bool = True) -> Task[str]:
        def send() -> Call:
            self.events.append(f"send {name}")
            call = Call(Type.PING, {}, request=1)
            if replies:
                call.end(mock.Mock())
            return call

        try:
            yield send
        except GeneratorExit:
            self.events.append(f"stop {name}")
            raise
        self.events.append(f"end {name}")
        if error:
            raise error
        return name

    def test_run_sends_nothing_ahead(self) -> None:
        self.assertEqual(("a", ["end a"]), (run(self.request("a")), self.events))

    def test_all_are_sent_before_any_ends(self) -> None:
        self.assertEqual(["a", "b"], run_all([self.request("a"), self.request("b")], always, True))
        self.assertEqual(["send a", "send b", "end a", "end b"], self.events)

    def test_a_missing_reply_does_not_hold_up_the_others(self) -> None:
        with mock.patch.object(_tasks, "PROMPT", 0):
            self.assertEqual(["a", "b"], run_all([self.request("a", replies=False), self.request("b")], always, True))

    def test_blocking_tasks_overlap(self) -> None:
        together = threading.Barrier(_tasks.THREADS, timeout=60)
        outcomes = run_all([blocking(together.wait) for _ in range(_tasks.THREADS)], always, True)
        self.assertCountEqual(range(_tasks.THREADS), outcomes)

    def test_a_fatal_error_stops_only_later_tasks(self) -> None:
        first, second, *rest = run_all([blocking(lambda: "a"), self.request("b", KeyError), self.request("c"), blocking(fail)], always, True)
        self.assertEqual(("a", KeyError, [None, None]), (first, type(second), rest))
        self.assertEqual(["send b", "send c", "end b", "stop c"], self.events)

    def test_other_errors_stop_nothing(self) -> None:
        first, second = run_all([blocking(fail), self.request("b")], lambda _: False, True)
        self.assertEqual((KeyError, "b"), (type(first), second))

    def test_an_interrupt_stops_the_tasks_in_flight(self) -> None:
        with self.assertRaises(KeyboardInterrupt):
            run_all([self.request("a", KeyboardInterrupt), self.request("b")], always, True)
        self.assertEqual(["send a", "send b", "end a", "stop b"], self.events)

    def test_a_write_is_awaited_before_its_task_is_stopped(self) -> None:
        def write(call: Call) -> Task[None]:
            yield lambda: call
            yield None

        waits: list[float] = []
        for has_effects, expected in (True, [1, 1, 1, 0.5]), (False, [1]):
            waits.clear()
            call = mock.Mock(deadline=3.5, wait=waits.append)   # it gets no reply, and time passes only while it waits
            with mock.patch.object(_tasks, "PROMPT", 1), mock.patch.object(_tasks, "THREADS", 1), \
                    mock.patch.object(_tasks, "time", mock.Mock(monotonic=lambda: sum(waits))):
                run_all([blocking(fail), write(call)], always, has_effects)
            self.assertEqual(expected, waits)

    def test_an_interrupt_waits_only_briefly_for_a_write(self) -> None:
        call = mock.Mock(deadline=130)
        call.wait.side_effect = [KeyboardInterrupt, False]
        with mock.patch.object(_tasks, "time", mock.Mock(monotonic=lambda: 100)), self.assertRaises(KeyboardInterrupt):
            run_all([(send for send in [lambda: call])], always, True)
        self.assertEqual([mock.call(_tasks.PROMPT)] * 2, call.wait.mock_calls)

    def test_an_interrupt_reaches_a_task_that_retries_in_a_thread(self) -> None:
        both = threading.Barrier(2, timeout=60)

        def interrupt() -> None:
            both.wait()
            raise KeyboardInterrupt

        def retry() -> None:
            request = Request(1, True, time.monotonic() + 60)
            both.wait()
            try:
                while True:
                    request.pause()
            except KeyboardInterrupt:
                request.pause()     # a cleanup is not interrupted again
                self.events.append("interrupted")

        submit = Team.submit

        def submit_and_interrupt(team: Team, *args: Any) -> Any:
            submit(team, *args)
            return mock.Mock(result=interrupt)

        with mock.patch.object(_tasks, "PROMPT", 0), mock.patch.object(Team, "submit", submit_and_interrupt), \
                self.assertRaises(KeyboardInterrupt):
            run_all([blocking(retry)], always, True)
        self.assertEqual(["interrupted"], self.events)

    def test_an_interrupt_stops_the_rest_if_no_thread_can_be_started(self) -> None:
        tasks = [blocking(mock.Mock(side_effect=KeyboardInterrupt)), blocking(lambda: self.events.append("ran"))]
        with mock.patch("threading.Thread.start", side_effect=RuntimeError), self.assertRaises(KeyboardInterrupt):
            run_all(tasks, always, True)
        self.assertEqual([], self.events)

    def test_an_interrupt_reaches_nested_threads_and_retries_of_conflicts(self) -> None:
        with interrupted_when(lambda: True):
            future = Team(2).submit(Retries(30).pause)
        self.assertIsInstance(future.exception(), KeyboardInterrupt)

    def test_waiting_for_a_thread_does_not_count_against_the_timeout(self) -> None:
        request = Request(1, False, deadline=30)
        with mock.patch("zeph._request.time", mock.Mock(monotonic=mock.Mock(side_effect=[1, 101]))):
            run(request.block())
        self.assertEqual(130, request.deadline)
