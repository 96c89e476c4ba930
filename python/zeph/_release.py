"""Recognizes the daemons that are too old for this client, as internal/core/compat/release.go does."""
from __future__ import annotations

import re

PROTOCOL = 1    # sent in the hello; releases up to 0.12 send no number

_OWN = re.compile(r"zeph-(?:mon|osd) [^, ]+")


def why_too_old(daemon: str, protocol: object, software: object) -> str:
    """Says what to do if a welcome is from one of Zeph's daemons and has no protocol number. Otherwise returns ""."""
    own = _OWN.match(software) if not protocol and isinstance(software, str) else None
    if not own:
        return ""
    return (f"{daemon} runs {own[0]!r}, which is older than 0.13 and cannot work with 0.14 or later: "
            "upgrade the cluster, or use the Python package of its release")
