"""Tests which error a caller gets after a request was sent several times."""
import unittest
from typing import Optional, Union
from unittest import mock

from zeph import errors
from zeph._link import Peer
from zeph._request import Request
from zeph._session import Call, Lost, Refused, Sender, Session
from zeph._wire import Class, Code, Type, Version

Event = Union[Code, str]    # the code of a reply, or "unsent" or "lost"


def outcome(changes: bool, *events: Event, runs: tuple[int, ...] = (1,)) -> Optional[type[errors.Error]]:
    """Returns the error class after this sequence of send results, or None if the request is sent again."""
    request = Request(1, changes, 0)
    try:
        for i, event in enumerate(events):
            call = Call(Type.WRITE, {}, request=1)
            call.session, call.sent = Session(Sender("client.a", 1), Class.DATA, "osd.1"), event != "unsent"
            call.session.gid = runs[i % len(runs)]
            if isinstance(event, Code):
                request.refused(call, Peer("", Class.DATA, "osd.1"), Refused({1: int(event)}))
            else:
                request.lost(call, Lost(event))
    except errors.Error as e:
        return type(request.outcome(e))
    return None


class TestRequest(unittest.TestCase):
    def test_outcomes(self) -> None:
        for want, *events in (
                (None, "lost", Code.WRONG_PRIMARY, Code.BUSY, Code.INTERRUPTED, Code.LOG_IN_AGAIN),
                (errors.Mismatch, Code.MISMATCH),
                # The OSD checked for a result of the first send, so the error is definite.
                (errors.Mismatch, "lost", Code.MISMATCH),
                (errors.NoAccess, "unsent", Code.NO_ACCESS),
                (errors.Unknown, "lost", Code.NO_ACCESS),
                (errors.Unknown, "lost", Code.FORGOTTEN),
                (errors.Unknown, Code.INTERNAL),
                # The same incarnation would already have replied to the first send.
                (errors.TryAgain, "lost", Code.EXPIRED),
        ):
            with self.subTest(events):
                self.assertEqual(outcome(True, *events), want)  # type: ignore[arg-type]
        self.assertEqual(outcome(True, "lost", Code.EXPIRED, runs=(1, 2)), errors.Unknown)

    def test_only_a_new_map_saves_the_pause(self) -> None:
        request = Request(1, True, float("inf"))
        for code, ours, theirs, pauses in ((Code.WRONG_PRIMARY, 5, 6, False), (Code.WRONG_PRIMARY, 5, 6, True),
                                           (Code.WRONG_PRIMARY, 6, 6, True), (Code.BUSY, 6, 7, True),
                                           (Code.INTERRUPTED, 6, 7, False)):
            call = Call(Type.WRITE, {}, request=1, epoch=ours)
            request.refused(call, Peer("", Class.DATA, "osd.1"), Refused({1: int(code)}, theirs))
            with mock.patch.object(request, "pause") as pause:
                request.pause_after(call)
            self.assertEqual(pause.called, pauses, (code, ours, theirs))

    def test_rejections_after_a_timeout_on_the_same_session(self) -> None:
        for want, kind, reply in (
                (errors.Unknown, Type.WRITE, {1: Code.EXPIRED}),            # it may be the reply to the first send
                (errors.TryAgain, Type.WRITE, {1: Code.EXPIRED, 55: 2}),    # both sends have expired
                (errors.Unknown, Type.COMMAND, {1: Code.EXISTS}),           # an older monitor may still execute it
                (errors.Exists, Type.COMMAND, {1: Code.EXISTS, 58: True}),
                (errors.Unknown, Type.NOTIFY, {1: Code.NO_POOL}),           # the watchers may have received it
        ):
            request, call = Request(1, True, 0), Call(kind, {}, request=1)
            call.session, call.sent = Session(Sender("client.a", 1), Class.DATA, "osd.1"), True
            request.lost(call, Lost("no reply"))
            with self.assertRaises(errors.Error) as caught:
                request.refused(call, Peer("", Class.DATA, "osd.1"), Refused(reply))
            self.assertIs(type(request.outcome(caught.exception)), want, (kind, reply))

    def test_reads_are_never_unknown(self) -> None:
        for want, *events in ((errors.NoAccess, "lost", Code.NO_ACCESS), (errors.TryAgain, Code.INTERNAL), (errors.TryAgain, "lost", Code.EXPIRED)):
            self.assertEqual(outcome(False, *events), want)  # type: ignore[arg-type]

    def test_a_child_does_not_get_a_floor_from_after_the_split(self) -> None:
        for newest, in_child in ((Version(2, 500), Version(2, 500)), (Version(3, 500), Version(2))):
            request = Request(1, True, 0)
            request.choose_floor((1, 0), 2, newest)
            self.assertEqual((request.floor_in((1, 0)), request.floor_in((1, 4))), (newest, in_child))

    def test_the_log_says_that_a_request_waits(self) -> None:
        with mock.patch("zeph._request.TELL_AFTER", 0), mock.patch.object(Request, "_tell_at", 0), self.assertLogs("zeph") as log:
            Request(1, True, 0).waits("osd.1 has not answered yet")
        self.assertIn("osd.1 has not answered yet (to see what is wrong: zeph status)", log.output[0])

    def test_the_time_is_over(self) -> None:
        for changes, sent, want in ((True, True, errors.Unknown), (True, False, errors.TryAgain), (False, True, errors.TryAgain)):
            request, call = Request(1, changes, 0), Call(Type.WRITE, {}, request=1)
            call.sent = sent
            request.lost(call, Lost("osd.1 does not answer"))
            with self.assertRaisesRegex(errors.TryAgain, "osd.1") as caught:
                request.pause()
            self.assertIs(type(request.outcome(caught.exception)), want)
