"""Authenticates sessions and seals their messages. See "Authentication" in docs/reference/wire.md.

The handshake is Noise_IX_25519_AESGCM_SHA256 (noiseprotocol.org). This is the initiator's side:

    h = Handshake(key, prologue)
    send(h.greet(payload))              # -> e, s
    payload, channel = h.finish(receive())   # <- e, ee, se, s, es
"""
from __future__ import annotations

import dataclasses
import hashlib
import hmac

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from zeph import _buffers
from zeph._wire import SLICE, TAG, Bytes

NAME = b"Noise_IX_25519_AESGCM_SHA256"
GREETING = 32 + 32              # bytes of message 1 without its payload: two public keys
REKEY_EVERY = 1 << 16           # frames after which both sides rekey
LAST_NUMBER = (1 << 64) - 1
LARGE = 256 << 10               # bytes of bulk from which avoiding copies is worth a slower setup
_MODIFIED = "the message was modified in transit, or is out of order"


class Unsealed(ValueError):
    """The bytes were modified in transit, or belong elsewhere in the stream."""


def public_bytes(key: X25519PrivateKey) -> bytes:
    """Returns the public half of a key."""
    return key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)


def _nonce(number: int) -> bytes:
    return number.to_bytes(12, "big")


def _open(cipher: AESGCM, number: int, sealed: Bytes, header: Bytes) -> bytes:
    try:
        return cipher.decrypt(_nonce(number), bytes(sealed), bytes(header))
    except InvalidTag as e:
        raise Unsealed(_MODIFIED) from e


def _open_large(key: bytes, parts: list[tuple[int, Bytes]]) -> memoryview:
    """Decrypts parts, each with the number of its nonce, into one buffer.

    It avoids the copies that AESGCM needs in older versions of cryptography.
    """
    opened = _buffers.take(sum(len(sealed) for _, sealed in parts))     # update_into needs room for almost another block
    size, aes = 0, algorithms.AES(key)
    for number, sealed in parts:
        decryptor = Cipher(aes, modes.GCM(_nonce(number), bytes(sealed[-TAG:]))).decryptor()
        size += decryptor.update_into(sealed[:-TAG], opened[size:])
        try:
            decryptor.finalize()
        except InvalidTag as e:
            raise Unsealed(_MODIFIED) from e
    return opened[:size]


def _slices(number: int, sealed: Bytes) -> list[tuple[int, Bytes]]:
    """Splits sliced bulk. Each nonce has the slice's position and marks the last one, so none can be moved or cut off."""
    starts = range(0, len(sealed), SLICE + TAG)
    return [(position << 72 | (position == len(starts)) << 64 | number, sealed[start:start + SLICE + TAG])
            for position, start in enumerate(starts, 1)]


class Sealer:
    """Encrypts or decrypts the frames of one direction of a session. Nonces are derived from the counter."""

    def __init__(self, key: bytes) -> None:
        self._key, self._cipher, self._rekeys = key, AESGCM(key), 0

    def _turn_to(self, counter: int) -> None:
        """Rekeys as many times as needed to reach this counter."""
        while self._rekeys < counter // REKEY_EVERY:
            self._key = self._cipher.encrypt(_nonce(LAST_NUMBER), bytes(32), b"")[:32]
            self._cipher = AESGCM(self._key)
            self._rekeys += 1

    def seal(self, counter: int, header: bytes, body: bytes, bulk: Bytes) -> tuple[bytes, ...]:
        """Returns the header, the encrypted body, and the encrypted bulk if there is any."""
        self._turn_to(counter)
        sealed = self._cipher.encrypt(_nonce(2 * counter), body, header)
        return (header, sealed, self._cipher.encrypt(_nonce(2 * counter + 1), bytes(bulk), b"")) if len(bulk) else (header, sealed)

    def open(self, counter: int, header: Bytes, body: int, sealed: Bytes, is_sliced: bool = False) -> tuple[Bytes, Bytes]:
        """Returns the body, which has the given length, and the bulk."""
        self._turn_to(counter)
        opened = _open(self._cipher, 2 * counter, sealed[:body + TAG], header)
        rest = sealed[body + TAG:]
        if is_sliced:
            return opened, _open_large(self._key, _slices(2 * counter + 1, rest))
        if len(rest) >= LARGE:
            return opened, _open_large(self._key, [(2 * counter + 1, rest)])
        return opened, _open(self._cipher, 2 * counter + 1, rest, b"") if len(rest) else b""


@dataclasses.dataclass
class Channel:
    """The result of a handshake."""

    peer: bytes     # public key of the daemon
    out: Sealer
    incoming: Sealer


class Handshake:
    """The initiator's side of the handshake."""

    def __init__(self, key: X25519PrivateKey, prologue: bytes) -> None:
        self._static, self._ephemeral = key, X25519PrivateKey.generate()
        self._hash = self._chain = NAME.ljust(32, b"\0")
        self._mix_hash(prologue)

    def greet(self, payload: bytes) -> bytes:
        """Returns message 1. Nothing in it is encrypted."""
        parts = public_bytes(self._ephemeral), public_bytes(self._static), payload
        for part in parts:
            self._mix_hash(part)
        return b"".join(parts)

    def finish(self, message: Bytes) -> tuple[bytes, Channel]:
        """Reads message 2. Returns its payload, and the keys of the session."""
        message = bytes(message)
        if len(message) < 64 + 2 * TAG:
            raise Unsealed(f"the daemon's proof has only {len(message)} bytes")
        theirs = message[:32]
        self._mix_hash(theirs)
        self._mix_key(self._ephemeral, theirs)
        cipher = self._mix_key(self._static, theirs)
        peer = self._decrypt(cipher, message[32:64 + TAG])
        cipher = self._mix_key(self._ephemeral, peer)
        payload = self._decrypt(cipher, message[64 + TAG:])
        out, incoming = self._derive(b"")
        return payload, Channel(peer, Sealer(out), Sealer(incoming))

    def _mix_hash(self, data: bytes) -> None:
        self._hash = hashlib.sha256(self._hash + data).digest()

    def _mix_key(self, ours: X25519PrivateKey, theirs: bytes) -> AESGCM:
        """Adds a shared secret to the chain. Returns the cipher for what follows."""
        try:
            shared = ours.exchange(X25519PublicKey.from_public_bytes(theirs))
        except ValueError as e:
            raise Unsealed("the daemon's key is not valid") from e
        self._chain, key = self._derive(shared)
        return AESGCM(key)

    def _decrypt(self, cipher: AESGCM, sealed: bytes) -> bytes:
        opened = _open(cipher, 0, sealed, self._hash)
        self._mix_hash(sealed)
        return opened

    def _derive(self, secret: bytes) -> tuple[bytes, bytes]:
        """Derives two keys from the chaining key and a secret, using Noise's HKDF."""
        temporary = hmac.digest(self._chain, secret, "sha256")
        first = hmac.digest(temporary, b"\1", "sha256")
        return first, hmac.digest(temporary, first + b"\2", "sha256")
