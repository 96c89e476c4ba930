"""Finds the cluster, client and key from a Ceph program's files, environment, arguments and options."""
from __future__ import annotations

import dataclasses
import errno
import os
import re
import shlex
import socket
import uuid
from typing import Sequence

from zeph import _cluster
from zeph._files import read_text
from zeph.rados import _options
from zeph.rados._arguments import check_text
from zeph.rados._errors import Error, ObjectNotFound, PermissionDeniedError, invalid, translated

CEPH = "/etc/ceph"
_MON_PORT = "7100"      # the default of zeph-mon new-cluster

# The arguments that are not named after an option, with what they set.
_ARGUMENTS = {"--id": "id", "--user": "id", "--name": "name", "-n": "name", "--conf": "conf", "-c": "conf", "--cluster": "cluster",
              "-k": "keyring", "-K": "keyfile", "-m": "mon_host"}
_SWITCH = re.compile(r"(log|err)_to_\w+")   # options whose argument needs no value


@dataclasses.dataclass
class Target:
    """The arguments of a connection."""

    file: str
    name: str | None
    keyring: str | None
    key: str | None = dataclasses.field(repr=False)
    needs_key: bool


class Config:
    """The configuration of a Rados. As in Ceph, precedence is conf_set, arguments, environment, then files."""

    def __init__(self, name: str | None, cluster_name: str | None) -> None:
        self._given_name, self._given_cluster = _client(name) if name else None, cluster_name
        self._name, self._cluster_name = self._given_name, cluster_name or "ceph"
        self._conffile = ""                 # the cluster file that the program named, if any
        self._default_conffile = ""         # the file that the environment names
        self._searches = False              # the program asked for Ceph's default files
        self._confs: dict[str, _options.Sections] = {}  # each ceph.conf that the program has named, by path
        self._environment: dict[str, str] = {}
        self._arguments: dict[str, str] = {}
        self._set: dict[str, str] = {}

    def read_environment(self, conffile: str | None) -> None:
        """Applies what librados applies when it is created."""
        self._default_conffile = os.environ.get("CEPH_CONF", "")
        if keyring := os.environ.get("CEPH_KEYRING"):
            self._environment["keyring"] = keyring
        self.parse_variable("CEPH_ARGS")
        if conffile is not None:
            self.read_file(conffile)

    def read_file(self, path: str | None) -> None:
        """Reads a cluster file or a ceph.conf. None selects the default file."""
        path = os.fspath(path or "")
        if not path or _is_absent_default(path):
            self._searches = True
            if not self._conffile and not self._confs:
                self._files()   # only a check, because a later argument may still select another default
                return
            path = self._default_file()
        if path and (sections := _read(path)):
            self._confs[path] = sections
        elif path:
            self._conffile = path

    def parse_variable(self, variable: str) -> None:
        """Applies the arguments in an environment variable.

        They do not override the name and file that the program gives.
        """
        found, rest = _parse(os.environ.get(variable, "").split())
        if rest:
            raise invalid(f"{variable}: Zeph does not support {rest[0].partition('=')[0]}")
        name, cluster_name = found.pop("name", self._name), found.pop("cluster", self._cluster_name)
        self._name, self._cluster_name = self._given_name or name, self._given_cluster or cluster_name
        self._default_conffile = found.pop("conf", self._default_conffile)
        self._environment.update(found)

    def parse_argv(self, args: Sequence[str]) -> list[str]:
        """Applies arguments, and returns those that are not for librados."""
        if isinstance(args, str):
            raise TypeError("args must be a list of strings")
        found, rest = _parse(args or ())
        for what, given in (("name", self._given_name), ("cluster", self._given_cluster)):
            if given and found.get(what, given) != given:
                raise invalid(f"the arguments select the {what} {found[what]}, but the program has selected {given}")
        if "name" in found:
            self._name = self._given_name = found.pop("name")
        if "cluster" in found:
            self._cluster_name = self._given_cluster = found.pop("cluster")
        if "conf" in found:
            self.read_file(found.pop("conf"))
        self._arguments.update(found)
        return rest

    def set(self, option: str, value: object) -> None:
        """Sets an option."""
        check_text(option=option)
        if not isinstance(value, (str, int, float, os.PathLike)) and value is not None:
            raise TypeError(f"the value of {option} must be a string, not {type(value).__name__}")
        option, text = _options.normal(option), "" if value is None else str(value)
        _options.check(option, text)
        self._set[option] = text

    def get(self, option: str) -> str | None:
        """Returns the value of an option, or None if nothing sets it."""
        return self._values(self._files()[1]).get(_options.normal(option))

    def timeout(self, option: str) -> float | None:
        """Returns a timeout in seconds, or None if nothing sets it."""
        value = self.get(option)
        return _options.seconds(option, value) if value else None

    def identity(self) -> tuple[object, ...]:
        """Returns everything that selects the cluster, the client and its key."""
        path, confs = self._files()
        values = self._values(confs)
        return path, self._name, [values.get(option) for option in _options.IDENTITY]

    def _files(self) -> tuple[str, dict[str, _options.Sections]]:
        """Returns the cluster file's path (empty for the command line's default) and each ceph.conf that applies."""
        path = "" if self._conffile or self._confs else self._default_file()
        sections = _read(path) if path else None
        return ("", {path: sections}) if sections else (self._conffile or path, self._confs)

    def _default_file(self) -> str:
        if self._default_conffile and not _is_absent_default(self._default_conffile):
            return self._default_conffile
        name = self._cluster_name
        if name == "ceph" and (not self._searches or os.environ.get("ZEPH_CLUSTER")):
            return ""
        paths = [os.path.join(directory, f"{name}.conf") for directory in (CEPH, os.path.expanduser("~/.ceph"))]
        found = next(filter(os.path.lexists, paths), "")
        if not found and name != "ceph":
            raise ObjectNotFound(f"cluster {name}: neither {' nor '.join(paths)} exists (make one a link to its cluster file)", errno.ENOENT)
        return found

    def _values(self, confs: dict[str, _options.Sections]) -> dict[str, str]:
        name, values = self._name or "client.admin", {}
        for path, sections in confs.items():
            for section in ("global", "client", name):
                for option, value in sections.get(section, {}).items():
                    _options.check(option, value, path)
                    values[option] = value
        meta = {"cluster": self._cluster_name, "name": name, "type": "client", "id": name.removeprefix("client."),
                "host": socket.gethostname().partition(".")[0], "pid": str(os.getpid()), "home": os.path.expanduser("~")}

        def expand(variable: re.Match[str]) -> str:
            return meta.get(variable[0].strip("${}"), variable[0])

        values.update({**self._environment, **self._arguments, **self._set})
        return {option: re.sub(r"\$\{\w+\}|\$[a-z]+", expand, value) for option, value in values.items()}

    def target(self) -> Target:
        """Returns what to connect to. Raises an error if the configuration describes a different cluster."""
        path, confs = self._files()
        values = self._values(confs)
        fsid, hosts = values.get("fsid"), values.get("mon_host")
        if not (path or fsid or hosts) and (vague := confs.keys() - {f"{CEPH}/ceph.conf"}):
            raise invalid(f"{min(vague)} does not say which cluster it is for: add the fsid, or make it a link to a cluster file")
        file = _cluster.find(path)
        advice = "select its cluster file with conffile or $ZEPH_CLUSTER"
        if fsid and fsid.lower() != str(uuid.UUID(bytes=file.fsid)):
            raise invalid(f"fsid {fsid} is not the cluster of {file.path} ({advice})")
        if hosts and not _addresses(hosts) & _addresses(" ".join(file.monitors.values())):
            raise invalid(f"mon_host {hosts} has none of the monitors in {file.path} ({advice})")
        key = values.get("key") or (_read_text("keyfile", values["keyfile"]) if values.get("keyfile") else None)
        if key is not None and not key.strip():
            raise invalid("the key is empty (to print it: zeph auth get-key NAME)")
        methods = _options.items(values.get("auth_supported") or values.get("auth_client_required") or "")
        return Target(file.path, self._name, self._keyring(values.get("keyring", "")), key and key.strip(), set(methods) == {"cephx"})

    def _keyring(self, value: str) -> str | None:
        """Returns the first listed keyring that exists, or None for Zeph's default if only Ceph's defaults are
        listed."""
        paths = [value] if os.path.lexists(value) else _options.items(value)
        cluster, name = self._cluster_name, self._name or "client.admin"
        defaults = {f"{CEPH}/{file}" for file in (f"{cluster}.{name}.keyring", f"{cluster}.keyring", "keyring", "keyring.bin")}
        found = next(filter(os.path.lexists, paths), None)
        if not found and not defaults.issuperset(paths):
            raise ObjectNotFound(f"keyring {value}: no such file (to print one: zeph auth get {shlex.quote(name)})", errno.ENOENT)
        return found


def _client(name: str) -> str:
    if not re.fullmatch(r"client\..+", name):
        raise invalid(f"name {name!r}: expected client.ID, such as client.admin")
    return name


def _is_absent_default(path: str) -> bool:
    """Reports whether a path is Ceph's default and does not exist.

    Programs name it out of habit, so only it may be missing.
    """
    return os.path.normpath(path) == f"{CEPH}/ceph.conf" and not os.path.lexists(path)


def _read_text(what: str, path: str) -> str:
    try:
        return read_text(path)
    except OSError as error:
        kind = {errno.ENOENT: ObjectNotFound, errno.EACCES: PermissionDeniedError}.get(error.errno, Error)
        raise kind(f"{what} {path}: {error.strerror}", error.errno) from error
    except ValueError as error:
        raise invalid(f"{what} {path}: {error}") from error


def _read(path: str) -> _options.Sections | None:
    """Returns the sections of a ceph.conf, or None for a valid cluster file."""
    sections = _options.parse_conf(path, _read_text("conffile", path))
    if not sections:
        with translated():
            _cluster.find(path)
    return sections


def _parse(args: Sequence[str]) -> tuple[dict[str, str], list[str]]:
    """Returns what arguments set, and the arguments that are unknown."""
    found: dict[str, str] = {}
    rest: list[str] = []
    words = iter(args)
    for word in words:
        check_text(argument=word)
        if word == "--":
            return found, [*rest, word, *words]
        flag, joined, value = word.partition("=")
        option = _ARGUMENTS.get(flag) or _options.normal(flag[2:])
        if flag not in _ARGUMENTS and not (flag.startswith("--") and _options.is_known(option)):
            rest.append(word)
            continue
        if not joined:
            value = "true" if _SWITCH.fullmatch(option) else next(words, "")
        if not value and (not joined or flag in _ARGUMENTS):
            raise invalid(f"{flag}: its value is missing")
        if flag == "-n" and "." not in value:   # not a name, so the flag is the program's own
            rest += [word] if joined else [word, value]
            continue
        if option in ("id", "name"):
            option, value = "name", _client(f"client.{value}" if option == "id" else value)
        elif flag not in _ARGUMENTS:
            _options.check(option, value)
        found[option] = value
    return found, rest


def _addresses(text: str) -> set[str]:
    """Returns HOST:PORT for each monitor in mon_host, such as "[v2:10.0.0.1:7100/0], b.example", or in endpoints."""
    found = set()
    for item in _options.items(text.lower()):
        address = re.match(r"(?:\[?v[12]:|tcp://)?(\[[0-9a-f:]+\]|[^:/\]]*)(?::(\d+))?", item)
        assert address
        found.add(f"{address[1]}:{address[2] or _MON_PORT}")
    return found
