"""mon_command: Ceph's commands, and Zeph's own.

The monitors build Ceph's replies to queries, with the code that the ceph command line uses (internal/core/cephreply). This
module renames the arguments of changes, and adds Zeph's own keys to the replies of commands that both systems have.
"""
from __future__ import annotations

import base64
import errno
import json
from typing import Any, Callable

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from zeph import _snap, errors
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
    "osd pause": ("flag set", ""),
    "osd unpause": ("flag unset", ""),
    "osd add-noout": ("osd set-group", "ids:who"),
    "osd rm-noout": ("osd unset-group", "ids:who"),
    "osd create": ("osd new", "uuid:store"),
    "osd new": ("osd new", "uuid:store"),
    "osd pg-upmap-items": ("osd upmap", ""),
    "osd rm-pg-upmap-items": ("osd upmap", ""),
    "osd pg-upmap-primary": ("osd upmap", ""),
    "osd rm-pg-upmap-primary": ("osd upmap", ""),
    "health mute": ("health mute", "ttl:duration"),
    "mon remove": ("mon rm", ""),
    **{prefix: (prefix, "") for prefix in ("mon rm", "osd out", "osd in", "osd down", "osd destroy", "osd purge")},
    "osd pool create": ("pool create", "pool:name autoscale_mode:pg_autoscale_mode pool_type:type erasure_code_profile:profile"),
    "osd erasure-code-profile set": ("osd erasure-code-profile set", ""),
    "osd erasure-code-profile rm": ("osd erasure-code-profile rm", ""),
    "osd pool delete": ("pool rm", "pool:name pool2:name2"),
    "osd pool rm": ("pool rm", "pool:name pool2:name2"),
    "osd pool rename": ("pool rename", "srcpool:name destpool:to"),
    "osd pool mksnap": ("snap create", "pool:name"),
    "osd pool rmsnap": ("snap rm", "pool:name"),
    "osd pool set": ("pool set", "pool:name var:key val:value"),
    "osd pool set-quota": ("pool quota", "pool:name max_bytes:bytes max_objects:objects"),
    "osd pool application enable": ("pool set", "pool:name app:application"),
    "osd crush reweight": ("crush weight", ""),
    "osd crush move": ("crush move", "args:location"),
    "osd crush add": ("crush add", "id:name args:location"),
    "osd crush set": ("crush add", "id:name args:location"),
    "osd crush create-or-move": ("crush add", "id:name args:location"),
    "osd crush rm": ("crush rm", ""),
    "osd crush remove": ("crush rm", ""),
    "osd crush set-device-class": ("crush set-device-class", ""),
    "osd crush rm-device-class": ("crush rm-device-class", ""),
    "osd crush rule create-replicated": ("crush rule create-replicated", ""),
    "osd crush rule create-simple": ("crush rule create-replicated", ""),
    "osd crush rule create-erasure": ("crush rule create-erasure", ""),
    "osd crush rule rm": ("crush rule rm", ""),
}

# Errors that mean that there is nothing to do, which is a success in Ceph.
_DONE = {"pool create": errors.Exists, "pool rm": errors.NoPool, "crush rule create-replicated": errors.Exists,
         "crush rule create-erasure": errors.Exists, "osd erasure-code-profile rm": errors.NotFound,
         "snap create": errors.Exists, "snap rm": errors.NoSnapshot,
         **dict.fromkeys(("crush rm", "crush rule rm", "mon rm", "osd out", "osd in", "osd down", "osd destroy", "osd purge"),
                         errors.NotFound)}

# Ceph's other names for a command.
_ALIASES = {"auth list": "auth ls", "auth export": "auth get", "auth print_key": "auth get-key",
            "osd crush rule list": "osd crush rule ls"}

_CONFIRMATIONS = ("yes_i_really_mean_it", "yes_i_really_really_mean_it")


class Invalid(Exception):
    """The command has a format or an argument that Zeph cannot honor."""


def run(send: Send, prefix: str, args: Args, timeout: float = 30) -> Result:
    """Runs a command. Raises Invalid, or one of Zeph's errors. timeout limits the wait for a new snapshot, in seconds."""
    form = args.pop("format", None)
    if form not in (None, "plain", "json", "json-pretty"):
        raise Invalid(f"format {form}: expected json, json-pretty or plain")
    for name in _CONFIRMATIONS:
        if args.pop(name, False) in (True, "true", "--" + name.replace("_", "-")) and prefix != "osd set":
            args["yes"] = True
    prefix = _ALIASES.get(prefix, prefix)
    if prefix in _CHANGES:
        return _change(send, prefix, args, form, timeout)
    if prefix.startswith("auth ") and "entity" in args:
        return _auth(send, prefix, args, form)
    return _query(send, prefix, args, form)


def _query(send: Send, prefix: str, args: Args, form: str | None) -> Result:
    shared = prefix in _SHARED
    try:
        # Without a format, Ceph prints text, but Zeph's own commands return JSON.
        reply = send("ceph " + prefix, {**args, "format": form or ("json" if shared else "plain")}).json()
    except (errors.Denied, errors.NoAccess) as error:   # not a query of Ceph's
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
            raise Invalid(_why_unknown(prefix, error)) from error
        raise
    if not answer.json():
        return 0, b"", answer.text
    if prefix in _SHARED and form and not misspelled:
        return 0, answer.raw, f"this reply has only Zeph's keys; Ceph's need the mon caps 'allow r' ({why})"
    return 0, answer.raw, ""


def _why_unknown(prefix: str, error: errors.Error) -> str:
    """Returns the message for a command that the monitors do not have."""
    if prefix.startswith("config-key "):
        return "unsupported: the monitors have no key-value store; use an object instead"
    return f"unsupported: {error}; run it with zeph ceph, which supports more commands and names the alternative to the others"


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


def _change(send: Send, prefix: str, args: Args, form: str | None, timeout: float) -> Result:
    command, renames = _CHANGES[prefix]
    if command == "pool create":
        if args.get("pool_type", "replicated") == "replicated":
            args.pop("pool_type", None)                 # the default
            renames += " erasure_code_profile:rule"     # as in Ceph, whose command line has the rule in this position
        elif args["pool_type"] != "erasure":
            raise Invalid(f"pool_type {args['pool_type']}: expected replicated or erasure")
        for name in "pg_num", "pgp_num", "size":        # in Ceph, 0 selects the default
            if str(args.get(name)) == "0":
                del args[name]
        if str(args.pop("pgp_num", args.get("pg_num"))) != str(args.get("pg_num")):
            raise Invalid("pgp_num must equal pg_num")
        if args.get("autoscale_mode") == "off":         # the default
            del args["autoscale_mode"]
    elif command == "osd erasure-code-profile set":
        args["profile"] = " ".join(_words(args.get("profile", [])))
        args.pop("yes", None)                           # Ceph requires it together with force
    elif command == "pool quota" and "field" in args:
        args[str(args.pop("field"))] = args.pop("val", "")
    elif command == "pool set" and (args.get("var"), str(args.get("val"))) == ("size", "1") and not args.get("yes"):
        return -errno.EPERM, b"", f"{prefix}: each object would have only one copy; to confirm, set yes_i_really_mean_it"
    elif prefix in ("osd pause", "osd unpause"):
        _add(args, "flag", "pause")
    elif prefix.endswith("-noout"):
        _add(args, "flags", "noout")
    elif command == "osd upmap":
        entry = [args.pop("pgid", ""), *([] if prefix.startswith("osd rm-") else _words(args.pop("id", [])))]
        if not entry[0] or len(entry) == 1 and not prefix.startswith("osd rm-"):    # a PG alone would remove its upmap
            raise Invalid("pgid or id is missing")
        _add(args, "primaries" if prefix.endswith("primary") else "items", " ".join(map(str, entry)))
    elif command == "crush add":
        args["id"] = "osd." + str(args.get("id", "")).removeprefix("osd.")
        if prefix.endswith("create-or-move") and _is_placed(send, args["id"]):
            command = "crush move"
            args.pop("weight", None)                    # as in Ceph, it is only the initial weight
    elif prefix.endswith("create-simple") and args.pop("mode", "firstn") != "firstn":
        raise Invalid("mode must be firstn; for erasure pools, use osd crush rule create-erasure")
    names = dict(pair.split(":") for pair in renames.split())
    renamed = {names.get(name, name): value for name, value in args.items()}
    if len(renamed) < len(args):
        raise Invalid("two arguments have the same meaning")
    try:
        answer = send(command, renamed)
    except errors.Failed as error:
        if isinstance(error, errors.Exists) and "cannot change to type" in str(error):
            return -errno.EINVAL, b"", str(error)
        # With several OSDs, the error means that the others were skipped.
        if isinstance(error, _DONE.get(command, ())) and len(_words(args.get("id", [])) + _words(args.get("ids", []))) < 2:
            return 0, b"", str(error)
        raise
    if command == "snap create":
        _snap.await_pgs(lambda: send("snap pending", {"name": renamed["name"], "snap": renamed["snap"]}).json(), timeout)
    if command == "osd new":
        own = answer.json()
        is_text = form == "plain" or not form and prefix == "osd create"
        return 0, (f"{own['id']}\n" if is_text else json.dumps({**own, "osdid": own["id"]})).encode(), ""
    if command == prefix and answer.json():             # Zeph's own command keeps its reply
        return 0, answer.raw, ""
    return 0, b"", answer.text


def _add(args: Args, name: str, value: str) -> None:
    """Adds an argument that Ceph's command implies."""
    if name in args:
        raise Invalid(f'unknown argument "{name}"')
    args[name] = value


def _words(value: Any) -> list[str]:
    """Returns the elements of an argument that is a list or a single value."""
    return " ".join(map(str, value if isinstance(value, list) else [value])).replace(",", " ").split()


def _is_placed(send: Send, osd: str) -> bool:
    """Reports whether an OSD is in a CRUSH bucket."""
    return any(f"osd.{one['id']}" == osd and one["location"] for one in send("osd ls", {}).json()["osds"])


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
    try:
        answer = send(command, args)
    except errors.NotFound as error:
        if command != "auth rm":
            raise
        return 0, b"", str(error)
    if command not in ("auth get", "auth get-or-create"):
        return 0, b"", answer.text
    entity = {"key": "", "cluster": "", **answer.json()}
    if prefix.endswith("-key"):
        return 0, (entity["key"] if form in (None, "plain") else json.dumps({"key": entity["key"]})).encode(), ""
    if form in (None, "plain"):
        return 0, "[{entity}]\n\tkey = {key}\n\tcluster = {cluster}\n".format(**entity).encode(), ""
    return 0, json.dumps([{name: entity[name] for name in ("entity", "key", "caps")}]).encode(), ""
