"""mon_command: Ceph's commands, and Zeph's own.

The monitors build Ceph's replies to queries, with the code that the ceph command line uses (internal/cephreply). This
module renames the arguments of changes, and adds Zeph's own keys to the replies of commands that both systems have.
"""
from __future__ import annotations

import base64
import errno
import json
from typing import Any, Callable

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from zeph import errors
from zeph._monitors import CommandAnswer
from zeph._noise import public_bytes

Args = dict[str, Any]
Result = tuple[int, bytes, str]
Send = Callable[[str, Args], CommandAnswer]

# Queries that have the same name in both systems.
_SHARED = {
    "status", "health", "df", "features", "mon dump", "mon ok-to-stop", "osd tree", "osd df", "osd ls", "osd dump", "osd ok-to-stop",
    "osd safe-to-destroy", "pg ls", "pg dump", "pg map", "balancer status", "config ls", "config get", "auth ls",
}

# Ceph's changes, with Zeph's command and the arguments whose names differ, as CEPH:ZEPH.
_CHANGES = {
    "osd set": ("flag set", "key:flag"),
    "osd unset": ("flag unset", "key:flag"),
    "osd pool create": ("pool create", "pool:name autoscale_mode:pg_autoscale_mode erasure_code_profile:rule"),
    "osd pool delete": ("pool rm", "pool:name pool2:name2"),
    "osd pool rm": ("pool rm", "pool:name pool2:name2"),
    "osd pool rename": ("pool rename", "srcpool:name destpool:to"),
    "osd pool set": ("pool set", "pool:name var:key val:value"),
    "osd pool set-quota": ("pool quota", "pool:name max_bytes:bytes max_objects:objects"),
    "osd pool application enable": ("pool set", "pool:name app:application"),
    "osd crush reweight": ("crush weight", ""),
    "osd crush move": ("crush move", "args:location"),
    "osd crush rm": ("crush rm", ""),
    "osd crush set-device-class": ("crush set-device-class", ""),
    "osd crush rm-device-class": ("crush rm-device-class", ""),
    "osd crush rule create-replicated": ("crush rule create-replicated", ""),
    "osd crush rule rm": ("crush rule rm", ""),
}

# Errors that mean that there is nothing to do, which is a success in Ceph.
_DONE = {"pool create": errors.Exists, "pool rm": errors.NoPool, "crush rm": errors.NotFound,
         "crush rule create-replicated": errors.Exists, "crush rule rm": errors.NotFound}

_CONFIRMATIONS = ("yes_i_really_mean_it", "yes_i_really_really_mean_it")


class Invalid(Exception):
    """The command has a format or an argument that Zeph cannot honor."""


def run(send: Send, prefix: str, args: Args) -> Result:
    """Runs a command. Raises Invalid, or one of Zeph's errors."""
    form = args.pop("format", None)
    if form not in (None, "plain", "json", "json-pretty"):
        raise Invalid(f"format {form}: expected json, json-pretty or plain")
    for name in _CONFIRMATIONS:
        if args.pop(name, False) in (True, "true", "--" + name.replace("_", "-")) and prefix != "osd set":
            args["yes"] = True
    if prefix in _CHANGES:
        return _change(send, prefix, args)
    if prefix.startswith("auth ") and "entity" in args:
        return _auth(send, prefix, args, form)
    return _query(send, prefix, args, form)


def _query(send: Send, prefix: str, args: Args, form: str | None) -> Result:
    shared = prefix in _SHARED
    try:
        # Without a format, Ceph prints text, but Zeph's own commands return JSON.
        reply = send("ceph " + prefix, {**args, "format": form or ("json" if shared else "plain")}).json()
    except (errors.Denied, errors.NoAccess) as error:   # not a query of Ceph's, or an older monitor
        return _own(send, prefix, args, form, error)
    output, number = reply["output"], reply["errno"]
    if shared and form != "plain" and (output[:1] in ("{", "[") or not form or number == errno.EINVAL):
        try:
            own = send(prefix, args).json()
        except (errors.Denied, errors.NotFound):        # the arguments are Ceph's
            pass
        else:
            ceph = json.loads(output) if output[:1] in ("{", "[") else None
            merged = _merge(ceph, own) if form and ceph is not None else _merge(own, ceph)
            output = json.dumps(merged, indent=4 if form == "json-pretty" else None)
            if not form or ceph is None:
                return 0, output.encode(), ""
    return -number, (output + "\n" if output else "").encode(), reply["text"]


def _own(send: Send, prefix: str, args: Args, form: str | None, why: errors.Error) -> Result:
    """Runs a command of Zeph's. why is the error for Ceph's command of the same name."""
    misspelled = "unknown argument" in str(why)
    if prefix not in _SHARED and misspelled:
        raise Invalid(str(why))
    if prefix in _SHARED and form == "plain":
        raise Invalid(f"there is no text for this command: {why}")
    try:
        answer = send(prefix, args)
    except errors.Denied as error:
        if isinstance(why, errors.NoAccess):
            raise why from error
        if "no such command" in str(error):
            raise Invalid(f"{error}; monitors of release 0.2 have none of Ceph's commands") from error
        raise
    if not answer.json():
        return 0, b"", answer.text
    if prefix in _SHARED and form and not misspelled:
        return 0, answer.raw, f"this reply has only Zeph's keys; Ceph's need upgraded monitors and the mon caps 'allow r' ({why})"
    return 0, answer.raw, ""


def _merge(first: Any, second: Any) -> Any:
    """Returns first, with the keys that only second has. The elements of lists are paired by their ids."""
    if isinstance(first, dict) and isinstance(second, dict):
        return {**second, **{key: _merge(value, second.get(key)) for key, value in first.items()}}
    if isinstance(first, list) and isinstance(second, list):
        by_id = {_id(element): element for element in second}
        return [element if _id(element) is None else _merge(element, by_id.get(_id(element))) for element in first]
    return first


def _id(element: Any) -> Any:
    keys = ("pgid", "pg", "id", "osd", "pool", "entity", "code", "name")
    return next((element[key] for key in keys if key in element), None) if isinstance(element, dict) else None


def _change(send: Send, prefix: str, args: Args) -> Result:
    command, renames = _CHANGES[prefix]
    if command == "pool create":
        if args.pop("pool_type", "replicated") != "replicated":
            raise Invalid("all pools are replicated")
        if str(args.pop("pgp_num", args.get("pg_num"))) != str(args.get("pg_num")):
            raise Invalid("pgp_num must equal pg_num")
        if args.get("autoscale_mode") == "off":         # the default; older monitors reject the argument
            del args["autoscale_mode"]
    elif command == "pool quota" and "field" in args:
        args[str(args.pop("field"))] = args.pop("val", "")
    elif command == "pool set" and (args.get("var"), str(args.get("val"))) == ("size", "1") and not args.get("yes"):
        return -errno.EPERM, b"", f"{prefix}: each object would have only one copy; to confirm, set yes_i_really_mean_it"
    names = dict(pair.split(":") for pair in renames.split())
    renamed = {names.get(name, name): value for name, value in args.items()}
    if len(renamed) < len(args):
        raise Invalid("two arguments have the same meaning")
    try:
        return 0, b"", send(command, renamed).text
    except errors.Failed as error:
        if isinstance(error, _DONE.get(command, ())):
            return 0, b"", str(error)
        raise


def _auth(send: Send, prefix: str, args: Args, form: str | None) -> Result:
    """Runs an auth command with Ceph's arguments."""
    command = {"auth get-key": "auth get", "auth print-key": "auth get", "auth get-or-create-key": "auth get-or-create",
               "auth del": "auth rm"}.get(prefix, prefix)
    args["name"], caps = args.pop("entity"), args.pop("caps", [])
    if not isinstance(caps, list) or len(caps) % 2 or len({"mon", "osd"}.intersection(map(str, caps[::2]))) < len(caps) // 2:
        raise Invalid('caps: expected mon and osd at most once, as in ["mon", "allow r"]')
    args.update(zip(caps[::2], caps[1::2]))
    if command == "auth get-or-create":
        key = X25519PrivateKey.generate()
        args["key"] = base64.b64encode(key.private_bytes(Encoding.Raw, PrivateFormat.Raw, NoEncryption()) + public_bytes(key)).decode()
    answer = send(command, args)
    if command not in ("auth get", "auth get-or-create"):
        return 0, b"", answer.text
    entity = {"key": "", "cluster": "", **answer.json()}
    if prefix.endswith("-key"):
        return 0, (entity["key"] if form in (None, "plain") else json.dumps({"key": entity["key"]})).encode(), ""
    if form in (None, "plain"):
        return 0, "[{entity}]\n\tkey = {key}\n\tcluster = {cluster}\n".format(**entity).encode(), ""
    return 0, json.dumps([{name: entity[name] for name in ("entity", "key", "caps")}]).encode(), ""
