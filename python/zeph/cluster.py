"""Cluster: a connection to a cluster."""
from __future__ import annotations

from types import TracebackType
from typing import Any, Mapping, Sequence, Union

from zeph._connection import Connection
from zeph._monitors import CommandAnswer
from zeph._request import DEFAULT_TIMEOUT
from zeph.errors import Exists
from zeph.pool import Pool

Argument = Union[str, int, float, Sequence[Union[str, int]]]    # a command argument


def connect(cluster: str | None = None, *, name: str | None = None, keyring: str | None = None,
            timeout: float = DEFAULT_TIMEOUT) -> Cluster:
    """Connects to a cluster, by default to the one that the command line uses.

    cluster: path of the cluster file. Default: $ZEPH_CLUSTER, then ./zeph.yaml, then the running lab or
             /etc/zeph/zeph.yaml. If there are both, the call fails
    name:    whose key to use, such as "bob" or "client.bob". Default: the only client in the keyring, or admin
    keyring: path of a keyring, or of a directory of keyrings. Default: $ZEPH_KEYRING, then next to the cluster file
    timeout: limit for each request in seconds. An OSD failure that is resolved within it goes unnoticed. Only the
        default is extended while data is moving over a slow link
    """
    connected = Cluster(Connection(cluster, name, keyring, timeout), timeout)
    try:
        connected.pools()  # fail now if no monitor responds or the key is rejected
    except BaseException:
        connected.close()
        raise
    return connected


class Cluster:
    """A thread-safe connection to a cluster. Close it with close(), or use it in a with statement."""

    def __init__(self, connection: Connection, timeout: float) -> None:
        self._connection, self._timeout = connection, timeout

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        """Removes the watches and closes the connection. Calls in progress fail."""
        self._connection.close()

    def pool(self, name: str) -> Pool:
        """Finds a pool. Raises NoPool if there is none."""
        return Pool(self._connection, self._connection.pool(name), name, "", self._timeout)

    def create_pool(self, name: str, *, size: int | None = None, min_size: int | None = None, pg_num: int | None = None,
                    rule: str | None = None, application: str | None = None, exist_ok: bool = False,
                    erasure_profile: str | None = None) -> Pool:
        """Creates a pool and returns it. Omitted options get the cluster's defaults.

        size:        number of replicas
        min_size:    number of replicas that a PG needs to serve requests
        pg_num:      number of placement groups
        rule:        name of the CRUSH rule
        application: what the pool is used for
        exist_ok:    if the pool exists, return it unchanged instead of raising Exists
        erasure_profile: makes the pool erasure-coded; "default" has k=2 and m=2; see set_erasure_profile
        """
        if not isinstance(name, str):
            raise TypeError(f"the name of a pool must be a string, not {type(name).__name__}")
        options = {"size": size, "min_size": min_size, "pg_num": pg_num, "rule": rule, "application": application,
                   "profile": erasure_profile}
        try:
            self.command("pool create", name=name, **{key: value for key, value in options.items() if value is not None})
        except Exists:
            if not exist_ok:
                raise
        return self.pool(name)

    def set_erasure_profile(self, name: str, *, k: int = 2, m: int = 2, failure_domain: str = "host",
                            root: str = "default", device_class: str = "") -> None:
        """Defines a template for erasure pools. Raises Denied if a profile with that name has other values.

        k:              number of data shards
        m:              number of parity shards, and of OSDs whose loss a clean pool survives
        failure_domain: bucket type that holds at most one shard of an object
        root:           bucket that contains the OSDs
        device_class:   use only OSDs of this device class
        """
        values = f"k={k} m={m} crush-failure-domain={failure_domain} crush-root={root} crush-device-class={device_class}"
        self.command("osd erasure-code-profile set", name=name, profile=values)

    def pools(self) -> list[str]:
        """Returns the names of all pools."""
        return [pool["name"] for pool in self.command("pool ls")["pools"]]

    def command(self, command: str, /, **args: Argument) -> Any:
        """Sends a command to the monitors, such as command("osd out", id=3) for `zeph osd out 3`.

        Returns the decoded JSON reply, as `zeph COMMAND --json` prints it, or the text if there is no JSON. A command
        that changes something is executed at most once.
        """
        answer = self._command(None, command, args, self._connection.mon_timeout)
        return answer.json() or answer.text

    def _command(self, monitor: str | None, command: str, args: Mapping[str, Argument], timeout: float) -> CommandAnswer:
        return self._connection.command_to(monitor, command, {name: _text(name, value) for name, value in args.items()}, timeout)


def _text(name: str, value: Argument) -> str:
    """Returns an argument of a command as the monitors expect it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (str, int, float)):
        return str(value)
    if isinstance(value, (list, tuple)):
        return ",".join(_text(name, item) for item in value)
    raise TypeError(f"argument {name} must be a string, a number or a list, not {type(value).__name__}")
