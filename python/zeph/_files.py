"""Reads text files as editors, shells and web pages leave them. The rules are those of Go's internal/text/textfile."""
from __future__ import annotations

import codecs
import re

LONGEST = 1 << 20   # bytes

_COLOR = re.compile(r"\x1b\[[\0-?]*.?", re.DOTALL)
_INVISIBLE = "\ufeff\u200b\u2060"
# Unicode's spaces, and the non-breaking space of Windows' legacy encodings as surrogateescape decodes it.
_SPACES = "\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000\udca0"
# A quote that follows a letter or digit is an apostrophe, and an unclosed string ends with its line.
_QUOTED = r"""(?<![A-Za-z0-9])(?:"(?:\\["\\]|[^"\n])*"?|'[^'\n]*'?)"""
_ODD_SPACE = re.compile(f"({_QUOTED})|([{_SPACES}])|[{_INVISIBLE}]")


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
    """Returns the text of a file with this content. Bytes that are not valid UTF-8 become U+FFFD."""
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    encoding, errors = ("utf-16", "replace") if is_utf16 else ("utf-8-sig", "surrogateescape")
    text = _COLOR.sub("", data.decode(encoding, errors))
    if "\0" in text:
        raise ValueError("expected text in UTF-8, not a binary file")
    return re.sub("[\udc80-\udcff]", "\ufffd", plain_spaces(text.replace("\r\n", "\n").replace("\r", "\n")))


def plain_spaces(text: str) -> str:
    """Replaces non-breaking spaces with ASCII spaces and removes zero-width characters, except in quoted strings."""
    return _ODD_SPACE.sub(lambda m: m[1] or (" " if m[2] else ""), text)
