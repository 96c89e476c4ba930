"""Rados: a connection to a cluster, with the API of Ceph's module."""
from __future__ import annotations

import copy
import errno
import json
import re
from contextlib import contextmanager
from types import TracebackType
from typing import Any, Callable, Iterator, Mapping, NoReturn, Sequence

import zeph
from zeph import errors
from zeph._connection import Connection
from zeph._request import DEFAULT_TIMEOUT
from zeph.rados import _commands
from zeph.rados._arguments import check_text
from zeph.rados._background import Background
from zeph.rados._config import Config
from zeph.rados._errors import (Error, IsConnected, ObjectNotFound, PermissionDeniedError, RadosStateError, invalid, refusal, refuses,
                                translate, translated, unsupported)
from zeph.rados._ioctx import Ioctx
from zeph.rados._locks import Locks
from zeph.rados._unsupported import NO_LOG

_NO_AUID = 2 ** 64 - 1

_MISSING = {
    **dict.fromkeys(("osd_command", "pg_command"), "such commands in Python; use the command line"),
    **dict.fromkeys(("monitor_log", "monitor_log2"), NO_LOG),
    **dict.fromkeys(("blacklist_add", "blocklist_add"), "list of blocked clients; remove the client's key"),
    **dict.fromkeys(("service_daemon_register", "service_daemon_update"), "service map"),
    "get_addrs": "fixed addresses for clients; get_instance_id identifies the connection",
    "ping_monitor": "such ping; use mon_command with a target",
}


class Version:
    """A version of the library."""

    def __init__(self, major: int, minor: int, extra: int) -> None:
        self.major, self.minor, self.extra = major, minor, extra

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}.{self.extra}"


@refuses(_MISSING)
class Rados:
    """A connection to a cluster: configuring, then connected, and finally shutdown.

    rados_id, name: whose key to use: "bob", or "client.bob". Default: as the command line
    clustername:    NAME selects /etc/ceph/NAME.conf or ~/.ceph/NAME.conf, unless conffile names a file
    conffile:       a Zeph cluster file, or a ceph.conf for the cluster that the command line uses
    conf:           options. help(zeph.rados) lists them; any other is rejected
    """

    NO_CONF_FILE, DEFAULT_CONF_FILES = -1, -2   # for conffile; the same as None and ""

    state = "configuring"
    rados_id: str | None = None
    conffile: str | int | None = None
    conf_defaults: Mapping[str, str] | None = None
    parsed_args: Sequence[str] = ()             # what conf_parse_argv last returned
    monitor_callback = monitor_callback2 = None

    def __init__(self, rados_id: str | None = None, name: str | None = None, clustername: str | None = None,
                 conf_defaults: Mapping[str, str] | None = None, conffile: str | int | None = None,
                 conf: Mapping[str, str] | None = None, flags: int = 0, context: object = None) -> None:
        path: Any = None if conffile == self.NO_CONF_FILE else "" if conffile == self.DEFAULT_CONF_FILES else conffile
        for key, value in (("rados_id", rados_id), ("name", name), ("clustername", clustername), ("conffile", path)):
            if value is not None and not isinstance(value, str):
                raise TypeError(f"{key} must be a string, not {type(value).__name__}")
        if rados_id and name:
            raise Error("Rados: name and rados_id are two forms of the same; give one of them")
        if flags or context:
            raise unsupported("Rados: Zeph has no flags for a connection, and no contexts of librados")
        self._config = Config(f"client.{rados_id.removeprefix('client.')}" if rados_id else name, clustername)
        self._config.read_environment(path)
        for option, value in {**(conf_defaults or {}), **(conf or {})}.items():
            self._config.set(option, value)
        self.state, self.rados_id, self.conffile = "configuring", rados_id or (name or "").removeprefix("client.") or None, conffile
        self.conf_defaults = conf_defaults
        self._cluster: zeph.Cluster | None = None
        self._timeout: float = DEFAULT_TIMEOUT
        self._locks, self._background = Locks(), Background()

    def __enter__(self) -> Rados:
        if self.state != "connected":
            self.connect()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.shutdown()

    def connect(self, timeout: float = 0) -> None:
        """Connects to the cluster. The timeout applies to requests that no option limits; 0 means 30 seconds."""
        self.require_state("configuring")
        if timeout and not timeout > 0:
            raise invalid(f"timeout {timeout}: expected a positive number of seconds")
        self._timeout = timeout or DEFAULT_TIMEOUT
        with translated():
            target = self._config.target()
            connection = Connection(target.file, target.name, target.keyring, self._timeout, target.key)
            try:
                if target.needs_key and connection.no_key:
                    raise PermissionDeniedError(f"auth_client_required is cephx, but {connection.no_key}", errno.EACCES)
                connection.command_to(None, "pool ls", {}, self._config.timeout("client_mount_timeout") or self._timeout)
            except BaseException:
                connection.close()
                raise
        self._cluster = zeph.Cluster(connection, self._config.timeout("rados_osd_op_timeout") or self._timeout)
        self._background = Background()     # with new locks, in case a monkey patch has been applied since __init__
        self.state = "connected"
        self._set_timeouts()

    def _set_timeouts(self) -> None:
        connection = self._connected()._connection
        self._background.timeout = self._config.timeout("rados_osd_op_timeout")
        connection.osd_timeout = self._background.timeout or self._timeout
        connection.mon_timeout = self._config.timeout("rados_mon_op_timeout") or self._timeout

    def shutdown(self) -> None:
        """Closes the connection and its watches, after all asynchronous operations have completed."""
        self._background.flush()
        if self._cluster:
            self._cluster.close()
        self._cluster, self.state = None, "shutdown"

    def require_state(self, *states: str) -> None:
        """Raises RadosStateError unless the connection is in one of the states."""
        if self.state not in states:
            raise RadosStateError(f"the connection is {self.state}; this call needs it {' or '.join(states)}")

    def _connected(self) -> zeph.Cluster:
        self.require_state("connected")
        assert self._cluster
        return self._cluster

    def version(self) -> Version:
        """Returns the version of this library."""
        numbers = [int(n) for n in re.findall(r"\d+", zeph.__version__)]
        return Version(*(numbers + [0, 0, 0])[:3])

    # Options

    @contextmanager
    def _configuring(self) -> Iterator[Config]:
        """Yields the configuration for a change, which takes effect entirely or not at all."""
        self.require_state("configuring", "connected")
        config = copy.deepcopy(self._config)
        yield config
        if self.state == "connected" and config.identity() != self._config.identity():
            raise IsConnected("the cluster, the client and its key cannot change after connect()", errno.EISCONN)
        self._config = config
        if self.state == "connected":
            self._set_timeouts()

    def conf_read_file(self, path: str | None = None) -> None:
        """Reads a file, like conffile. None selects the default file."""
        with self._configuring() as config:
            config.read_file(path)
        self.conffile = path

    def conf_parse_env(self, var: str | None = "CEPH_ARGS") -> None:
        """Applies the arguments in an environment variable. CEPH_ARGS applies even without this call."""
        with self._configuring() as config:
            if var:
                config.parse_variable(var)

    def conf_parse_argv(self, args: Sequence[str]) -> list[str]:
        """Applies arguments such as --id app or --keyring=FILE, and returns the others."""
        with self._configuring() as config:
            rest = config.parse_argv(args)
        self.parsed_args = rest
        return rest

    def conf_get(self, option: str) -> str | None:
        """Returns an option that was set, or None."""
        self.require_state("configuring", "connected")
        return self._config.get(option)

    def conf_set(self, option: str, val: str) -> None:
        """Sets an option. Raises ObjectNotFound if Zeph does not support it."""
        with self._configuring() as config:
            config.set(option, val)

    # The cluster

    def get_fsid(self) -> str:
        """Returns the id of the cluster."""
        with translated():
            return str(self._connected().command("status")["fsid"])

    def get_instance_id(self) -> int:
        """Returns the number that identifies this connection to the cluster."""
        return self._connected()._connection._client.network.sender.gid

    def get_cluster_stats(self) -> dict[str, int]:
        """Returns the cluster's space usage in KiB, and the number of objects."""
        with translated():
            use = self._connected().command("df")
        return {"kb": use["size_bytes"] // 1024, "kb_used": use["used_bytes"] // 1024, "kb_avail": use["avail_bytes"] // 1024,
                "num_objects": use["objects"]}

    def wait_for_latest_osdmap(self) -> int:
        """Makes later requests use the newest osdmap. Returns 0."""
        self._connected()._connection.forget_map()
        return 0

    def mon_command(self, cmd: str, inbuf: bytes = b"", timeout: float = 0, target: str | None = None) -> tuple[int, bytes, str]:
        """Sends the monitors a JSON command, named by its "prefix". Returns a status, the output and a message.

        The status is 0 or a negative errno. The command is Ceph's, with Ceph's arguments and reply, or one of Zeph's own.

        timeout: in seconds; 0 uses rados_mon_op_timeout
        target:  the name of the monitor to ask; None for any
        """
        cluster = self._connected()
        try:
            args = json.loads("".join(cmd))
            name = str(args.pop("prefix"))
        except (ValueError, KeyError, AttributeError, TypeError):
            return -errno.EINVAL, b"", f'{cmd!r}: expected JSON such as {{"prefix": "status"}}'
        if inbuf:
            return -errno.EINVAL, b"", f"{name}: no command reads inbuf; pass the data as an argument"
        monitor = None if target in (None, "") else "mon." + str(target).removeprefix("mon.")
        try:
            limit = timeout or cluster._connection.mon_timeout
            return _commands.run(lambda command, given: cluster._command(monitor, command, given, limit), name, args, limit)
        except _commands.Invalid as error:
            return -errno.EINVAL, b"", f"{name}: {error}"
        except TypeError as error:
            return -errno.EINVAL, b"", str(error)
        except errors.Error as error:
            translated_error = translate(error)
            return -(translated_error.errno or errno.EINVAL), b"", str(error)

    def mgr_command(self, cmd: str, inbuf: bytes = b"", timeout: float = 0, target: str | None = None) -> tuple[int, bytes, str]:
        """Same as mon_command, because the leading monitor does the job of Ceph's mgr."""
        if target:
            return -errno.ENOENT, b"", f"there is no mgr {target}; omit the target"
        return self.mon_command(cmd, inbuf, timeout)

    # Pools

    def list_pools(self) -> list[str]:
        """Returns the names of all pools."""
        with translated():
            return self._connected().pools()

    def pool_lookup(self, pool_name: str) -> int | None:
        """Returns the id of a pool, or None if there is none."""
        check_text(pool_name=pool_name)
        try:
            with translated():
                return self._connected().pool(pool_name).id
        except Error as error:
            if error.errno == errno.ENOENT:
                return None
            raise

    def pool_reverse_lookup(self, pool_id: int) -> str | None:
        """Returns the name of the pool with an id, or None if there is none."""
        with translated():
            reply = self._connected().command("pool ls")
            name: str | None = next((pool["name"] for pool in reply["pools"] if pool["id"] == pool_id), None)
            if name is None and reply.get("doubt"):
                raise errors.TryAgain(f"cannot tell whether pool {pool_id} exists: {reply['doubt']}")
        return name

    def _pool_name(self, pool_id: int) -> str:
        name = self.pool_reverse_lookup(pool_id)
        if name is None:
            raise ObjectNotFound(f"there is no pool with id {pool_id}", errno.ENOENT)
        return name

    def get_pool_base_tier(self, pool_id: int) -> int:
        """Returns the pool's own id, because no pool is a cache tier."""
        self._pool_name(pool_id)
        return pool_id

    def get_inconsistent_pgs(self, pool_id: int) -> list[str]:
        """Returns the PGs of a pool in which a scrub has found errors."""
        with translated():
            return [pg["pg"] for pg in self._connected().command("pg ls", pool=self._pool_name(pool_id), state="inconsistent")["pgs"]]

    def pool_exists(self, pool_name: str) -> bool:
        """Reports whether a pool exists."""
        return self.pool_lookup(pool_name) is not None

    def create_pool(self, pool_name: str, crush_rule: int | None = None, auid: int | None = None) -> None:
        """Creates a pool."""
        check_text(pool_name=pool_name)
        if auid not in (None, _NO_AUID):
            raise invalid(f"create pool {pool_name}: pools have no auid; give the client caps for the pool instead")
        args = {}
        if crush_rule is not None:
            with translated():
                rules = self._connected().command("crush rule ls")["rules"]
            args = {"rule": rule["name"] for rule in rules if rule["id"] == crush_rule}
            if not args:
                raise Error(f"create pool {pool_name}: there is no CRUSH rule {crush_rule}", errno.ENOENT)
        with translated():
            self._connected().command("pool create", name=pool_name, **args)

    def delete_pool(self, pool_name: str) -> None:
        """Removes a pool with all its objects."""
        check_text(pool_name=pool_name)
        with translated():
            self._connected().command("pool rm", name=pool_name, name2=pool_name, yes="true")

    def open_ioctx(self, ioctx_name: str) -> Ioctx:
        """Returns an I/O context for a pool."""
        check_text(ioctx_name=ioctx_name)
        with translated():
            return Ioctx(self._connected(), self._connected().pool(ioctx_name), self._locks, self._background)

    def open_ioctx2(self, pool_id: int) -> Ioctx:
        """Returns an I/O context for the pool with an id."""
        while (ioctx := self.open_ioctx(self._pool_name(pool_id))).get_pool_id() != pool_id:
            ioctx.close()   # another pool has taken the name meanwhile
        return ioctx

    def __getattr__(self, name: str) -> Callable[..., NoReturn]:
        return refusal("Rados", name, _MISSING)
