"""One end of a session, without a network: what it sends under backpressure, and which replies it accepts."""
import unittest

from zeph import errors
from zeph._connection import OMAP_PAGE
from zeph._session import OVERDRAFT, WINDOW, Call, Lost, Refused, Sender, Session
from zeph._wire import LONGEST_FRAME, HEADER, Class, Flag, Header, Malformed, Type, dumps, parse

ID = bytes(range(16))


class TestSession(unittest.TestCase):
    def setUp(self) -> None:
        self.counter = 1
        self.session = Session(Sender("client.app", 7), Class.DATA, "osd.3")
        self.session.hello()
        self.session.welcomed(self.frame(Header(type=Type.HELLO, flags=Flag.REPLY, request=1), {1: ID, 4: 3000, 5: 2000, 6: 17000}, counter=1))

    def frame(self, header: Header, body: dict, bulk: bytes = b"", counter: int = 0) -> bytes:  # type: ignore[type-arg]
        """Returns a frame of the daemon."""
        self.counter += not counter
        header.counter, header.session, header.entity, header.gid = counter or self.counter, ID, "osd.3", 9
        encoded = dumps(body)
        return header.encode(len(encoded), len(bulk)) + encoded + bulk

    def post(self, request: int, bulk: bytes = b"", expect: int = 0, spare: int = 0) -> Call:
        call = Call(Type.WRITE, {1: 1}, bulk, request=request, expect=expect, spare=spare)
        self.session.post(call)
        return call

    def sent(self) -> list[int]:
        """Returns the ids of the requests that may be sent now."""
        return [parse(f).request for f in self.session.outgoing()]

    def test_requests_wait_for_credit(self) -> None:
        for i in range(1, 5):
            self.post(i, bytes(800))
        self.assertEqual(self.sent(), [1, 2])
        self.session.take(self.frame(Header(type=Type.CREDIT), {1: HEADER.size + 803}))
        self.assertEqual(self.sent(), [3])
        self.session.take(self.frame(Header(type=Type.CREDIT), {1: 3 * (HEADER.size + 803)}))
        self.assertEqual(self.sent(), [4])
        self.assertRaises(Malformed, self.session.take, self.frame(Header(type=Type.CREDIT), {1: 1 << 20}))

    def test_requests_wait_for_space_for_their_answers(self) -> None:
        first = self.post(1, expect=5000)
        self.post(2, expect=5000)
        self.assertEqual(self.sent(), [1])
        self.session.take(self.frame(Header(type=Type.WRITE, flags=Flag.REPLY, request=1), {1: 2}, b"bulk"))
        self.assertEqual((first.answer and bytes(first.answer.bulk), self.sent()), (b"bulk", [2]))

    def test_spare_room_is_reserved_but_not_expected(self) -> None:
        first = self.post(1, spare=OVERDRAFT // 2 + 5000)
        self.post(2, spare=OVERDRAFT // 2 + 5000)
        self.assertEqual((self.sent(), self.session.expected), ([1], first.cost))
        self.session.take(self.frame(Header(type=Type.WRITE, flags=Flag.REPLY, request=1), {1: 2}))
        self.assertEqual(self.sent(), [2])

    def test_stuck_calls_leave_room(self) -> None:
        """The calls of each row get no reply, as in a PG that is not active."""
        page, get, chunk, largest = (0, OMAP_PAGE), (128 << 10, 80 << 10), (4 << 20, 0), (16 << 20, 0)
        for stuck, n, last, is_sent in ((page, 64, get, True), (page, 64, largest, True), (get, 64, get, True), (get, 64, largest, True),
                                        (largest, 1, get, True), (page, 90, page, False), (get, 124, get, False), (chunk, 4, chunk, False)):
            with self.subTest(stuck=stuck, n=n, last=last):
                self.setUp()
                self.session.replies, self.session.window = LONGEST_FRAME, WINDOW
                for request, (expect, spare) in enumerate([stuck] * n + [last], 1):
                    self.post(request, expect=expect, spare=spare)
                self.assertEqual(len(self.sent()), n + is_sent)

    def test_credit_for_the_daemon(self) -> None:
        note = self.frame(Header(type=Type.PING), {1: 0}, bytes(WINDOW // 16))
        for _ in range(4):
            self.session.take(note)
            self.session.last_received = 1
        [credit] = self.session.outgoing()
        self.assertEqual((parse(credit).type, credit[HEADER.size:]), (Type.CREDIT, dumps({1: 4 * len(note)})))

    def test_a_request_that_the_daemon_would_refuse(self) -> None:
        call = self.post(1, bytes(4000))
        self.post(2)
        self.assertEqual(self.sent(), [2])
        self.assertIsInstance(call.error, errors.TooLarge)

    def test_errors(self) -> None:
        call = self.post(1)
        self.sent()
        self.session.take(self.frame(Header(type=Type.WRITE, flags=Flag.REPLY | Flag.FAILED, request=1, epoch=4), {1: 22, 2: "osd.1"}))
        self.assertIsInstance(call.error, Refused)
        self.session.take(self.frame(Header(type=Type.WRITE, flags=Flag.REPLY, request=1), {}))     # a late reply
        self.assertRaises(Lost, self.session.take, self.frame(Header(type=Type.HELLO, flags=Flag.REPLY | Flag.FAILED), {1: 17}))
        self.assertRaises(Malformed, self.session.take, self.frame(Header(type=Type.PING), {}, counter=2))
