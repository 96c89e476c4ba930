"""The options of librados: which ones Zeph honors, which cannot affect a result, and their ceph.conf syntax."""
from __future__ import annotations

import errno
import re

from zeph.rados._errors import ObjectNotFound, invalid

TIMEOUTS = ("rados_osd_op_timeout", "rados_mon_op_timeout", "client_mount_timeout")
IDENTITY = ("keyring", "key", "keyfile", "fsid", "mon_host", "auth_client_required", "auth_supported")
HONORED = IDENTITY + TIMEOUTS

# Options for librados logging and tuning, and for libraries on top of it.
_WITHOUT_EFFECT = re.compile(r"(debug|log|err_to|ms_tcp|objecter_inflight|rbd|rgw)_\w+|admin_socket|crash_dir|run_dir")
# A ceph.conf is shared with daemons and CephFS clients, whose options librados does not use either.
_OF_OTHERS = re.compile(r"(osd|mon|mds|mgr|bluestore|bluefs|filestore|journal|fuse|client)_\w+|(public|cluster)_(network|addr)"
                        r"|auth_(cluster|service)_required|auth_allow_\w+|ms_bind_\w+|max_open_files|pid_file|host|container_image")

_UNITS = {**dict.fromkeys(("", "s", "sec", "second", "seconds"), 1), **dict.fromkeys(("m", "min", "minute", "minutes"), 60),
          **dict.fromkeys(("h", "hr", "hour", "hours"), 3600), **dict.fromkeys(("d", "day", "days"), 86400)}
_PERIOD = re.compile(r"\s*(\d+(?:\.\d*)?)\s*([a-z]*)")
_SECTION = re.compile(r"\[([^\]]+)\]\s*(?:[#;].*)?")
_SETTING = re.compile(r"""([\w .-]+)=\s*(?:"([^"]*)"\s*|'([^']*)'\s*|((?:\\.|[^\\#;])*))(?:[#;].*)?""")

Sections = dict[str, dict[str, str]]


def normal(option: str) -> str:
    """Returns the name of an option with underscores. Ceph also accepts spaces and hyphens."""
    return "_".join(re.split(r"[\s_-]+", option.strip()))


def is_known(option: str) -> bool:
    """Reports whether a program may set an option."""
    return option in HONORED or bool(_WITHOUT_EFFECT.fullmatch(option))


def check(option: str, value: str, file: str = "") -> None:
    """Rejects an invalid value, or an option that would be ignored. file names the ceph.conf that it came from."""
    if not is_known(option) and not (file and _OF_OTHERS.fullmatch(option)):
        raise ObjectNotFound(f"{file and file + ': '}option {option} is unknown, or Zeph does not support it (it has {', '.join(HONORED)})",
                             errno.ENOENT)
    if option in TIMEOUTS:
        seconds(option, value)
    if option in ("auth_client_required", "auth_supported") and not set(items(value)) <= {"cephx", "none"}:
        raise invalid(f"{option} {value!r}: expected cephx, none or both")


def items(value: str) -> list[str]:
    """Splits a list."""
    return re.findall(r"[^\s,;]+", value)


def seconds(option: str, value: str) -> float:
    """Parses a timeout, such as 30 or 1m30s. As in Ceph, 0 means that there is none."""
    periods = _PERIOD.findall(value)
    if _PERIOD.sub("", value).strip() or any(unit not in _UNITS for _, unit in periods):
        raise invalid(f"{option} {value!r}: expected a duration, such as 30 or 2m")
    return sum(float(number) * _UNITS[unit] for number, unit in periods) or float("inf")


def parse_conf(path: str, text: str) -> Sections | None:
    """Returns the options in each section of a ceph.conf, or None if the text does not start like one."""
    sections: Sections = {}
    section, line = None, ""
    for number, part in enumerate([*text.split("\n"), ""], 1):
        line = (line + part).strip()
        if line.endswith("\\") and line[0] not in "#;":  # continued on the next line
            line = line[:-1]
            continue
        if heading := _SECTION.fullmatch(line):
            section = sections.setdefault(heading[1].strip(), {})
        elif line and line[0] not in "#;":
            if section is None:
                return None
            setting = _SETTING.fullmatch(line)
            if not setting:  # the line is not shown, because it may contain a key
                raise invalid(f"{path}: line {number}: expected [SECTION] or OPTION = VALUE")
            section[normal(setting[1])] = setting[2] or setting[3] or re.sub(r"\\(.)", r"\1", setting[4] or "").strip()
        line = ""
    return sections or None
