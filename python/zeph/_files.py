"""Reads text files as editors and shells save them."""
from __future__ import annotations

import re

LONGEST = 1 << 20   # bytes


def read_text(path: str) -> str:
    """Returns the text of a file in UTF-8 or UTF-16, with "\\n" at the end of each line.

    Raises OSError if the file cannot be read, and ValueError if it is not such a text file.
    """
    with open(path, "rb") as f:
        data = f.read(LONGEST + 1)
    if len(data) > LONGEST:
        raise ValueError(f"larger than {LONGEST >> 10} KiB")
    return decode(data)


def decode(data: bytes) -> str:
    """Returns the text of a file with this content."""
    if data[:2] in (b"\xff\xfe", b"\xfe\xff"):
        encoding = "utf-16"
    elif re.match(rb"[^\0]\0[^\0]\0", data):
        encoding = "utf-16-le"
    elif re.match(rb"\0[^\0]\0[^\0]", data):
        encoding = "utf-16-be"
    else:
        encoding = "utf-8-sig"
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as e:
        raise ValueError("expected text in UTF-8") from e
    if "\0" in text:
        raise ValueError("expected text, not a binary file")
    return re.sub("\x1b\\[[0-9;]*m", "", text).replace("\r\n", "\n").replace("\r", "\n")
