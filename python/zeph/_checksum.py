"""xxhash64, the object checksum."""
from __future__ import annotations

import xxhash

from zeph._wire import Bytes


def checksum(data: Bytes) -> str:
    """Returns the checksum of data, as 16 hexadecimal digits."""
    return str(xxhash.xxh64_hexdigest(data))
