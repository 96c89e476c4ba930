"""Reads lines of CBOR in hexadecimal. Prints each as zephwire encodes it again, or "malformed"."""
import sys

from zephwire import Malformed, dumps, loads

for line in sys.stdin:
    try:
        print(dumps(loads(bytes.fromhex(line))).hex())
    except Malformed:
        print("malformed")
