"""Recognizes the daemons that are too old for this client, as internal/core/compat/release.go does."""
from __future__ import annotations

import re

PROTOCOL = 1    # sent in the hello; releases up to 0.12 send no number

_OWN = re.compile(r"zeph-(?:mon|osd) ([^, ]+)")
_OLD_COMMIT = re.compile("4f25ed08|0ec64774|01b2745c|147cb23b|7682e7e9|ac1ab884|604f3f42|def6bc13|58029c82|425c09e9|6f209f9c")
_OLD_VERSION = re.compile(r"v0\.0\.0-.*|(v?0\.([1-9]|1[01])\.0(-dev)?|\(devel\)|unknown|latest)(\+.*)?")
_COMMIT_OF_0_12 = "0b7d578f"


def why_too_old(daemon: str, protocol: object, software: object) -> str:
    """Says what to do if a welcome shows a release before 0.12. Returns "" for any other, or if it cannot tell."""
    own = _OWN.match(software) if not protocol and isinstance(software, str) else None
    if not own or _COMMIT_OF_0_12 in own[1] or not (_OLD_COMMIT.search(own[1]) or _OLD_VERSION.fullmatch(own[1])):
        return ""
    return (f"{daemon} runs {own[0]!r}, which is older than 0.12 and cannot work with 0.13 or later: "
            "upgrade the cluster, or use the Python package of its release")
