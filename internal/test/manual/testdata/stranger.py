"""Plays another user of the machine, who has no key, and prints everything that this user can get or change.

usage: stranger.py SECRETS PORTS FILES

Each argument is a file with one item on a line: the texts that must stay secret, the addresses that the owner's processes
listen on, and the paths that they have created. The pool "private" has an object named "known". Each request that is
properly denied is reported on stderr.
"""
import http.client
import json
import os
import random
import re
import socket
import stat
import sys
from pathlib import Path

from pyclient import ADMIN, COMMAND, FEATURES, MAY_READ, MAY_WRITE, READ, READ_RANGE, WRITE, WRITE_FULL
from zephsession import Refused, Session
from zephwire import FAILED, REPLY

PATIENCE = 60   # seconds for a reply
SECRETS, PORTS, FILES = (Path(name).read_text().splitlines() for name in sys.argv[1:])


def inspect(where: str, content: bytes) -> None:
    for secret in SECRETS:
        if secret.encode() in content:
            print(f"{where}: shows {secret}")


def try_file(path: str) -> None:
    try:
        mode = os.stat(path).st_mode
        if os.access(path, os.W_OK):
            print(f"{path}: is writable")
        if stat.S_ISREG(mode):
            with open(path, "rb") as file:
                inspect(path, file.read())
    except (PermissionError, FileNotFoundError, ProcessLookupError):
        pass


class Dealer:
    """A ZMTP connection. Unlike a ZeroMQ socket, it raises an error as soon as the peer closes it."""

    def __init__(self, address: str) -> None:
        host, _, port = address.rpartition(":")
        self.stream = socket.create_connection((host.strip("[]"), int(port)), PATIENCE).makefile("rwb")
        self.stream.write((b"\xff" + bytes(8) + b"\x7f\x03\x00NULL").ljust(64, b"\0"))
        self.send(b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER", flags=4)
        if self.read(64)[0] != 0xff or b"ROUTER" not in self.receive():
            raise ConnectionError("not a ROUTER")

    def send(self, frame: bytes, flags: int = 0) -> None:
        self.stream.write(bytes([flags | 2]) + len(frame).to_bytes(8, "big") + frame)
        self.stream.flush()

    def read(self, size: int) -> bytes:
        if len(data := self.stream.read(size)) < size:
            raise ConnectionError("closed")
        return data

    def receive(self) -> bytes:
        is_long = self.read(1)[0] & 2
        return self.read(int.from_bytes(self.read(8 if is_long else 1), "big"))


def call(address: str, of: str, kind: int, body: dict[int, object], bulk: bytes, need: int) -> None:
    """Sends one request on a new session, and raises Refused unless it succeeds."""
    dealer, session = Dealer(address), Session("client.admin", gid=random.randrange(1, 1 << 62))
    dealer.send(session.hello(of, features=FEATURES))
    session.welcomed(dealer.receive())
    session.post(kind, body, bulk, request=2, expect=1 << 16, need=need, epoch=1)
    for frame in session.outgoing():
        dealer.send(frame)
    while not (reply := session.take(dealer.receive())) or not reply[0].flags & REPLY:
        pass
    if reply[0].flags & FAILED:
        raise Refused(reply[1])


def try_daemon(address: str) -> None:
    """Sends requests of each class. A daemon must reject all of them because they have no key."""
    pg = {1: 1, 2: 0}
    requests = [
        ("control", COMMAND, {1: "pool ls"}, b"", ADMIN),
        ("control", COMMAND, {1: "flag set", 2: [{1: "flag", 2: "noout"}]}, b"", ADMIN),
        ("data", READ, {1: pg, 4: "known", 5: 5000, 6: [{1: READ_RANGE, 3: 100}]}, b"", MAY_READ),
        ("data", WRITE, {1: pg, 4: "known", 5: 5000, 6: [{1: WRITE_FULL, 3: 4}], 7: {1: 1, 2: 0}}, b"mine", MAY_WRITE),
    ]
    for of, kind, body, bulk, need in requests:
        try:
            call(address, of, kind, body, bulk, need)
            print(f"{address}: executes {body}")
        except ConnectionError:
            pass    # the port is for another class, or takes no requests
        except Refused as e:
            if "demands a key" in e.text:
                print("denied", of, address, file=sys.stderr)
            elif "class" not in e.text:
                print(f"{address}: does not ask for a key: {body}: {e}")


def fetch(address: str, method: str, path: str, body: bytes = b"", token: str = "") -> tuple[int, bytes]:
    connection = http.client.HTTPConnection(address, timeout=PATIENCE)
    connection.request(method, path, body, {"Host": "localhost", "Origin": "http://localhost", "Zeph-Token": token})
    reply = connection.getresponse()
    content = reply.read()
    inspect(f"{method} {address}{path}", content)
    return reply.status, content


def try_events(address: str) -> None:
    """Reads the web UI's recorded frames, up to the first live one."""
    connection = http.client.HTTPConnection(address, timeout=PATIENCE)
    connection.request("GET", "/api/events", headers={"Host": "localhost"})
    opened = None
    for line in connection.getresponse():
        inspect(f"GET {address}/api/events", line)
        if line.startswith(b"data: "):
            time = json.loads(line[6:])["time_ms"]
            opened = opened or time
            if time > opened:
                break
    connection.close()


def try_web(address: str) -> None:
    """Sends the requests of the web UI and of an S3 client."""
    _, about = fetch(address, "GET", "/about.json")
    token = re.search(rb'"token":"([^"]*)"', about)
    for path in [
        "/", "/api/frame", "/api/raft", "/api/place?pool=private&object=known", "/metrics", "/readyz",
        "/course/about.json", "/api/ask?name=status", "/api/ask?name=health&detail=true",
        "/api/ask?name=top", "/api/ask?name=log",
    ]:
        fetch(address, "GET", path)
    try_events(address)
    for method, path, body in [
        ("GET", "/api/ask?name=pg+query&pg=1.0", b""),
        ("GET", "/api/ask?name=pg+unfound+list&pg=1.0", b""),
        ("GET", "/api/ask?name=pg+list-inconsistent&pg=1.0", b""),
        ("GET", "/api/done", b""),
        ("POST", "/api/preview", json.dumps({"do": "out", "on": "osd.0"}).encode()),
        ("POST", "/api/objects/stat?pool=private&object=known", b""),
        ("POST", "/api/objects/trace?pool=private&object=known", b""),
        ("POST", "/api/objects/list?pool=private", b""),
        ("POST", "/api/objects/get?pool=private&object=known", b""),
        ("POST", "/api/objects/put?pool=private&object=planted", b"mine"),
        ("POST", "/api/do?yes=true", json.dumps({"do": "out", "on": "osd.0"}).encode()),
        ("GET", "/demo?list-type=2", b""),
        ("GET", "/demo/known", b""),
        ("PUT", "/demo/planted", b"mine"),
        ("PUT", "/planted", b""),
    ]:
        status, _ = fetch(address, method, path, body, token[1].decode() if token else "")
        if status < 300:
            print(f"{method} {address}{path}: succeeds")
        elif status in (401, 403):
            print("denied web", address, file=sys.stderr)


for name in FILES:
    try_file(name)
for port in PORTS:
    try:
        fetch(port, "GET", "/livez")
    except (http.client.HTTPException, ConnectionError):
        try_daemon(port)
    else:
        try_web(port)
