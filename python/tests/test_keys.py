"""Keyrings, tickets and sealed frames, as the Go code writes them."""
import os
import tempfile
import unittest

from zeph import errors
from zeph._keyring import Keyrings, parse, read
from zeph._noise import Sealer, Unsealed

RING = """[client.app]
\tkey = iXYLdAVQN7Ya/o2hO5KctIlJL2rkBQarsU+a7W29obtpdMwq/gFPBJn2kUw9AeAGXizF1dL6apZqckBRhT3IWg==
\tcluster = YppO8VfGvD2P9jst9J3KRucPJF1OzJVkcdgXflgamKo= SiTmGTV09ePxnaCelmPIbjllwuEBwVhJiMFg1y2o6iM=
\tticket = pQFqY2xpZW50LmFwcAJYIGl0zCr+AU8EmfaRTD0B4AZeLMXV0vpqlmpyQFGFPchaA2dhbGxvdyByBAcFCRadezZbTy+0aWDvvpsB/PlMUyZFFhJH0v14Pda6mC\
JIqku6UISVvOZJmYmnPn1gnIovKrC3JX8HTAVtp8YVDg4=
\tcaps osd = "allow rw pool=app"
"""


class TestKeys(unittest.TestCase):
    def test_keyring(self) -> None:
        entry = parse(RING)["client.app"]
        key = entry.parse_key()
        key.salt = b"salt"
        self.assertEqual(key.gid(), 16574841453756946077)
        claims = key.open_ticket(entry.ticket)
        self.assertEqual((claims[1], claims[2], claims[3]), ("client.app", key.public, "allow r"))
        self.assertRaises(ValueError, key.open_ticket, entry.ticket[:-1] + b"\0")
        self.assertRaises(ValueError, key.open_ticket, b"")

    def test_keyring_as_saved(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "keyring")
            for name, saved in {
                    "a mark and Windows line ends": b"\xef\xbb\xbf" + RING.replace("\n", "\r\n").encode(),
                    "old Mac line ends": RING.replace("\n", "\r").encode(),
                    "UTF-16": RING.encode("utf-16"),
                    "comments and no spaces": b"# of jo\n\n" + RING.replace("\t", "").replace(" = ", "=").encode(),
                    "quotes": RING.replace("key = ", 'key = "').replace("Wg==", 'Wg=="').encode()}.items():
                with open(path, "wb") as f:
                    f.write(saved)
                with self.subTest(name):
                    self.assertEqual(read(path), parse(RING))

    def test_keyrings_that_are_wrong_do_not_show_secrets(self) -> None:
        key = RING.split()[3]
        for text, why in {"key = " + key: "expected a section", "[app]\n": "such as [client.app]",
                          RING.replace("key =", "kee ="): "line 2: unknown line", RING.replace("ticket = ", "ticket = ?"): "expected base64",
                          RING.replace(key, key[4:]): "88 characters", RING.replace(key, "A" + key[1:]): "halves do not match"}.items():
            with self.assertRaises(ValueError) as caught:
                parse(text)["client.app"].parse_key()
            self.assertIn(why, str(caught.exception))
            self.assertNotIn(key[8:40], str(caught.exception))

    def test_a_keyring_says_what_it_is_missing(self) -> None:
        with tempfile.NamedTemporaryFile("w") as f:
            f.write(f"[client.bare]\nkey = {RING.split()[3]}\n[client.ceph]\nkey = AQAAAAAAAAAAABAA{'A' * 22}==\n[client.empty]\n")
            f.flush()
            find = Keyrings(f.name, "zeph.yaml", bytes(16)).find
            self.assertRaisesRegex(errors.Failed, 'no line "cluster = …"', find, "client.bare")
            self.assertRaisesRegex(errors.Failed, "key of a Ceph cluster", find, "client.ceph")
            self.assertIn('no line "key = …"', find("client.empty")[1])

    def test_places_of_keys(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            cluster = os.path.join(folder, "zeph.yaml")
            for path, given in ((os.path.join(folder, "zeph.client.app.keyring"), None), (os.path.join(folder, "client.app.keyring"), folder),
                                (os.path.join(folder, "mine"), os.path.join(folder, "mine"))):
                with open(path, "w", encoding="utf-8") as f:
                    f.write(RING)
                found, _ = Keyrings(given, cluster, bytes(16)).find("client.app")
                self.assertIsNotNone(found)
                os.remove(path)
            self.assertIn("No such file", Keyrings(None, cluster, bytes(16)).find("client.app")[1])
            with open(os.path.join(folder, "zeph.client.anna.keyring"), "w", encoding="utf-8") as f:
                f.write(RING)
            self.assertIn("connect with name='anna'", Keyrings(None, cluster, bytes(16)).find("client.admin")[1])
            with open(cluster, "w", encoding="utf-8") as f:
                f.write("[client.app]\nkey")
            self.assertRaises(errors.Failed, Keyrings(cluster, cluster, bytes(16)).find, "client.app")

    def test_sealed_frames(self) -> None:
        sealer, opener = Sealer(bytes(range(32))), Sealer(bytes(range(32)))
        for counter, body, bulk in ((2, "7927a978fdc70bef7410f36d00c1e071f2902256", "fad4ae09ecd74077f60f75a42ae6385bbc429eb6"),
                                    (3 * 65536 + 7, "6ce2cd7c9f79473e121335a8c92d9729126e6922", "13e67529511ea5d273a8f5474a20647fcc213cb4")):
            sealed = sealer.seal(counter, b"header", b"body", b"bulk")
            self.assertEqual([part.hex() for part in sealed[1:]], [body, bulk])
            self.assertEqual(opener.open(counter, b"header", 4, b"".join(sealed[1:])), (b"body", b"bulk"))
            self.assertRaises(Unsealed, opener.open, counter, b"Header", 4, b"".join(sealed[1:]))
            self.assertRaises(Unsealed, opener.open, counter + 1, b"header", 4, b"".join(sealed[1:]))
