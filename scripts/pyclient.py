#!/usr/bin/env python3
"""A Zeph client in Python on top of libzmq, written from docs/reference/wire.md.

usage: pyclient.py [--cluster FILE] map                     print the epoch of the osdmap, and its size
       pyclient.py [--cluster FILE] where POOL/OBJECT       print the placement, which a monitor computes
       pyclient.py [--cluster FILE] put POOL/OBJECT [FILE]  store a file, or standard input
       pyclient.py [--cluster FILE] get POOL/OBJECT [FILE]  read to a file, or standard output

It does not authenticate, so start a cluster that needs no key: zeph lab up --auth none

It keeps no map and computes no placement: it asks a monitor where an object is. It stores an object as one message of
at most 16 MiB. Zeph's own clients stripe objects over 4 MiB, and this one neither reads nor replaces a striped object.
"""
import argparse
import json
import os
import random
import re
import sys
import time

import zmq

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "internal", "net", "messenger", "zmq", "testdata"))

from zephsession import Refused, Session  # noqa: E402
from zephwire import FAILED, REPLY, loads  # noqa: E402

WRITE, READ, GET_MAPS, COMMAND = 6, 7, 21, 31         # message types
MAY_READ, MAY_WRITE, ADMIN = 1, 2, 8                  # permissions that a request needs
WRITE_FULL, IS_VERSION, READ_RANGE = 3, 15, 17        # steps
SET_XATTR, IS_XATTR, LIST_XATTRS = 8, 16, 20
BUSY, CLOSING, NOT_FOUND, MISMATCH = 14, 15, 19, 21   # errors
WRONG_PRIMARY, INTERRUPTED, NO_QUORUM, OVERTAKEN = 22, 23, 27, 28
AMBIGUOUS = (10, 12, 16, 17, INTERRUPTED, 24, 31)     # errors after which the request may have been executed
AGAIN = (BUSY, CLOSING, WRONG_PRIMARY, INTERRUPTED, NO_QUORUM, OVERTAKEN)
PIECE = 4 << 20                                       # bytes that one read requests
SILENCE = 5.0                                         # seconds to wait for a reply, plus the time for its data
SLOWEST_RATE = 500_000                                # bytes per second; libzmq does not show a transfer's progress

# The features pg_split, pg_upmap_primaries and snapshots. This client asks a monitor for the object's PG and primary
# before every attempt, and sends that answer's epoch, which must not be older than any snapshot that it has heard of.
FEATURES = 1 << 1 | 1 << 2 | 1 << 3

# Sockets whose proxy has not connected. libzmq 4.3.5 aborts the process if one is closed after the proxy has failed.
UNCLOSABLE = []


class Gone(Exception):
    """No reply was received. The request may or may not have been executed."""


class Unknown(Gone):
    """A write has failed, but one of its attempts may have been executed, or may still be."""


class Unsupported(Exception):
    """The object is not a plain one: see docs/reference/striping.md."""


class Link:
    """A session of one class with one daemon."""

    def __init__(self, client, endpoint, of, deadline):
        self.session = Session(client.name, client.gid, client.fsid)
        self.socket = s = client.context.socket(zmq.DEALER)
        s.linger, s.immediate = 0, 1
        s.reconnect_ivl = -1  # a new connection would need a new hello
        if client.proxy:
            if not endpoint.startswith("tcp://"):
                raise Gone(f"{endpoint} is not a TCP address")
            s.socks_proxy, s.ipv6 = client.proxy.encode(), "[" in client.proxy
            UNCLOSABLE.append(s)
        s.connect(endpoint)
        self._send(self.session.hello(of, features=FEATURES), deadline)
        if client.proxy:
            UNCLOSABLE.remove(s)
        self.session.welcomed(self._receive(deadline))

    def call(self, type, body, bulk, request, need, expect, epoch, deadline):
        """Sends a request and waits for the reply's body and bulk."""
        self.session.post(type, body, bulk, request, expect=expect, need=need, epoch=epoch)
        while True:
            for frame in self.session.outgoing():
                self._send(frame, deadline)
            message = self.session.take(self._receive(deadline))
            if message is None or not message[0].flags & REPLY or message[0].request != request:
                continue  # credit, a map that this client does not keep, or a late reply
            header, body, bulk = message
            if header.flags & FAILED:
                raise Refused(body)
            return body, bulk

    def _send(self, frame, deadline):
        if not self.socket.poll(_left(deadline), zmq.POLLOUT):
            raise Gone("no connection")
        self.socket.send(frame)

    def _receive(self, deadline):
        if not self.socket.poll(_left(deadline), zmq.POLLIN):
            raise Gone("no answer")
        return self.socket.recv()

    def close(self):
        self.socket.close()


def _left(deadline):
    """Returns the milliseconds until the deadline."""
    return max(0, int(1000 * (deadline - time.monotonic())))


class Client:
    """One incarnation of a client. It has a new gid, and uses each request id for one request only."""

    def __init__(self, cluster, name="client.py", patience=30):
        with open(cluster, encoding="utf-8-sig") as f:
            text = f.read()
        self.fsid = bytes.fromhex(re.search(r"^fsid:\s*([0-9a-f-]{36})", text, re.M)[1].replace("-", ""))
        self.monitors = re.findall(r"\bcontrol:\s*\"?(tcp://[^\s,\"}]+)", text)
        self.proxy = None
        if re.search(r"^[^#\n]*\bproxy[\"']?\s*:(?!\d)", text, re.M):
            line = re.search(r"^proxy:\s*[\"']?socks5h?://([\w.:\[\]-]+:\d+)[\"']?\s*(#.*)?$", text, re.M)
            if not line:
                sys.exit(f"pyclient: {cluster}: expected a line such as proxy: socks5://127.0.0.1:7180")
            self.proxy = line[1]
        self.name, self.gid, self.patience = name, random.SystemRandom().getrandbits(63) + 1, patience
        self.context, self.requests, self.links = zmq.Context(), 0, {}
        self.snap = 0  # the epoch of the newest snapshot that a reply has named

    def _call(self, endpoint, of, *args, wait=SILENCE):
        """Sends a request to a daemon, on the existing session or a new one."""
        deadline = time.monotonic() + wait
        try:
            if (endpoint, of) not in self.links:
                self.links[endpoint, of] = Link(self, endpoint, of, min(deadline, time.monotonic() + SILENCE))
            return self.links[endpoint, of].call(*args, deadline)
        except Gone:  # a resend gets a new session, where a late reply cannot be taken for its own
            link = self.links.pop((endpoint, of), None)
            if link:
                link.close()
            raise

    def _request(self):
        self.requests += 1
        return self.requests

    def _until_done(self, attempt):
        """Retries an attempt after retryable errors, for up to `patience` seconds."""
        end, resend = time.monotonic() + self.patience, False
        while True:
            try:
                return attempt(resend)
            except (Gone, Refused) as e:
                if isinstance(e, Refused) and e.code not in AGAIN or time.monotonic() > end:
                    raise
                resend = resend or isinstance(e, Gone) or e.code == INTERRUPTED
            time.sleep(0.1)

    def _ask_monitor(self, *args):
        """Asks the monitors in turn. The one that replied last is tried first."""

        def attempt(_):
            for _ in self.monitors:
                try:
                    return self._call(self.monitors[0], "control", *args, wait=2.0)
                except Gone:
                    self.monitors.append(self.monitors.pop(0))
            raise Gone("no monitor answers")

        return self._until_done(attempt)

    def map(self):
        """Returns the epoch and the encoding of the newest osdmap, which arrives in parts."""
        encoded, epoch = b"", 0
        while True:
            body = {2: True, **({3: epoch} if epoch else {}), **({4: len(encoded)} if encoded else {})}
            body, part = self._ask_monitor(GET_MAPS, body, b"", self._request(), MAY_READ, 1 << 20, 0)
            epoch, encoded = body[4], encoded + bytes(part)
            if len(encoded) >= body.get(5, 0):
                return epoch, encoded

    def command(self, name, **args):
        """Sends a command to the monitors. Returns the decoded JSON reply, or None."""
        body = {1: name, 2: [{1: k, 2: v} for k, v in args.items()]}
        _, answer = self._ask_monitor(COMMAND, body, b"", self._request(), ADMIN, 1 << 19, 0)
        return json.loads(bytes(answer)) if answer else None

    def where(self, pool, name):
        """Returns the placement of an object: its PG, the OSDs, and the endpoints of the primary."""
        return self.command("pg map", pool=pool, object=name)

    def _primary(self, pool, name):
        """Returns the placement of an object, its PG as messages encode it, and the primary's endpoint."""
        at = self.where(pool, name)
        if at["primary"] < 0:
            raise Gone(f"pg {at['pg']} has no primary now")
        if at["epoch"] < self.snap:
            raise Gone("the monitor's map is older than the newest snapshot")
        return at, {1: at["pool_id"], 2: at["pg_seed"]}, at["primary_addrs"]["public.data"]

    def put(self, pool, name, data):
        """Replaces an object. Repeated sends have the same request id and floor, so it is written only once."""
        request, floor, is_open = self._request(), None, False
        steps = [{1: IS_XATTR, 3: len(b"plain"), 4: "zeph.kind", 6: True},  # 6 sets the kind of a new object
                 {1: SET_XATTR, 4: "zeph.xxh64"},                           # clears the checksum of the old data
                 {1: WRITE_FULL, 3: len(data)}]

        def attempt(resend):
            nonlocal floor, is_open
            at, pg, endpoint = self._primary(pool, name)
            floor = floor or {1: at["epoch"], 2: 0}
            body = {1: pg, 4: name, 5: 5000, 6: steps, 7: floor}
            if resend:
                body[8] = True
            try:
                return self._call(endpoint, "data", WRITE, body, b"plain" + data, request, MAY_WRITE, 0, at["epoch"],
                                  wait=SILENCE + len(data) / SLOWEST_RATE)
            except (Gone, Refused) as e:
                is_open = is_open or isinstance(e, Gone) or e.code in AMBIGUOUS
                raise

        try:
            body, _ = self._until_done(attempt)
            self.snap = max(self.snap, body.get(5, 0))
            _succeeded(body.get(2, []))
        except (Gone, Refused) as e:
            if is_open:
                raise Unknown(f"the object may or may not have been stored: {e}") from e
            if isinstance(e, Refused) and e.code == MISMATCH:
                raise Unsupported("the object is striped: replace it with zeph put, or remove it with zeph rm") from e
            raise
        return body[1]

    def get(self, pool, name):
        """Reads an object. All parts are of the same version."""
        while True:
            try:
                return self._get(pool, name)
            except Refused as e:
                if e.code != MISMATCH:
                    raise  # otherwise it was replaced during the read: start over

    def _get(self, pool, name):
        data, size, version = b"", None, None
        while size is None or len(data) < size:
            first = {1: IS_VERSION, 5: version} if version else {1: LIST_XATTRS}
            steps = [first, {1: READ_RANGE, 2: len(data), 3: PIECE}]

            def attempt(_):
                at, pg, endpoint = self._primary(pool, name)
                body = {1: pg, 4: name, 5: 5000, 6: steps}
                return self._call(endpoint, "data", READ, body, b"", self._request(), MAY_READ, PIECE, at["epoch"],
                                  wait=SILENCE + PIECE / SLOWEST_RATE)

            body, part = self._until_done(attempt)
            self.snap = max(self.snap, body.get(7, 0))
            _succeeded(body.get(4, []))
            if not version:
                length = body[4][0].get(2, 0)
                _check_plain(bytes(part[:length]))
                part = part[length:]
            size, version, data = body.get(2, 0), body.get(1), data + bytes(part)
        return data


def _check_plain(xattrs: bytes) -> None:
    """Raises an error unless the data of an object with these attributes is its content."""
    values = {pair[1]: pair.get(2, b"") for pair in loads(xattrs).get(1, [])}
    kind = values.get("zeph.kind", b"plain")
    if kind == b"void":
        raise Refused({1: NOT_FOUND, 2: "no such object"})
    if kind != b"plain":
        raise Unsupported(f"the object's kind is {kind.decode(errors='replace')}: read it with zeph get")


def _succeeded(results):
    for r in results:
        if r.get(1):
            raise Refused({1: r[1], 2: "no such object" if r[1] == NOT_FOUND else "the object changed" if r[1] == MISMATCH else ""})


def main():
    p = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    p.add_argument("--cluster", default=os.environ.get("ZEPH_CLUSTER", "zeph.yaml"))
    p.add_argument("verb", choices=["map", "where", "put", "get"])
    p.add_argument("object", nargs="?", default="")
    p.add_argument("file", nargs="?")
    args = p.parse_args()
    client = Client(args.cluster)
    if args.verb == "map":
        epoch, encoded = client.map()
        print(f"epoch {epoch}, {len(encoded)} bytes")
        return
    pool, slash, name = args.object.partition("/")
    if not slash or not name:
        p.error(f"{args.object!r}: expected POOL/OBJECT")
    if args.verb == "where":
        print(json.dumps(client.where(pool, name), indent=2))
    elif args.verb == "put":
        with open(args.file, "rb") if args.file else sys.stdin.buffer as f:
            version = client.put(pool, name, f.read())
        print(f"{args.object}: version {version[1]}.{version[2]}", file=sys.stderr)
    else:
        data = client.get(pool, name)
        with open(args.file, "wb") if args.file else sys.stdout.buffer as f:
            f.write(data)


if __name__ == "__main__":
    status = 0
    try:
        main()
    except (Refused, Gone, Unsupported) as e:
        print(f"pyclient: {e}", file=sys.stderr)
        status = 1
    if UNCLOSABLE:  # a normal exit would close them
        if status:
            print(f"  check that the proxy socks5://{UNCLOSABLE[0].socks_proxy.decode()} and the daemons are running", file=sys.stderr)
        if not sys.stdout.closed:
            sys.stdout.flush()
        os._exit(status)
    sys.exit(status)
