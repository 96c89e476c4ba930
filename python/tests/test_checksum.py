import unittest

from zeph._checksum import checksum


class Checksum(unittest.TestCase):
    def test_values_of_the_library_in_go(self) -> None:
        for kind in (bytes, bytearray, memoryview):
            for data, want in ((b"", "ef46db3751d8e999"), (b"Hello, Zeph!", "d83bb7d338b22676")):
                self.assertEqual(want, checksum(kind(data)))
