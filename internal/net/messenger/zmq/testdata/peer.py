"""Runs a libzmq socket's part of the dialogues in interop_test.go.

usage: peer.py TYPE bind|connect ENDPOINT

Prints its endpoint if it binds, and then what it receives. Exits when its input is closed.
"""
import select
import sys

import zmq

kind, role, endpoint = sys.argv[1:]
sock = zmq.Context().socket(getattr(zmq, kind))
sock.linger = 0
sock.rcvtimeo = sock.sndtimeo = 20000  # ms
if kind == "SUB":
    sock.subscribe(b"")
if role == "bind":
    sock.bind(endpoint)
    print(sock.getsockopt(zmq.LAST_ENDPOINT).rstrip(b"\0").decode(), flush=True)
else:
    sock.connect(endpoint)


def done(seconds):
    """Reports whether the input is closed. Waits for that up to the given time."""
    return bool(select.select([sys.stdin], [], [], seconds)[0])


def receive():
    print(sock.recv().decode(), flush=True)


if kind == "ROUTER":
    sender, text = sock.recv_multipart()
    print(text.decode(), flush=True)
    sock.send_multipart([sender, b"pong"])
elif kind == "DEALER":
    sock.send(b"ping")
    receive()
elif kind == "XPUB":
    assert sock.recv() == b"\x01"
    sock.send(b"news")
elif kind == "PUB":
    while not done(0.005):  # a PUB does not know when a subscription has arrived
        sock.send(b"news")
elif kind == "XSUB":
    sock.send(b"\x01")
    receive()
elif kind in ("SUB", "PULL"):
    receive()
elif kind == "PUSH":
    sock.send(b"news")
elif kind == "REQ":
    sock.send(b"ping")
done(20)
