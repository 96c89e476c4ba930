"""Prints the changes to the public names of the package zeph that can break a program.

    python_api.py OLD NEW

OLD and NEW are directories that contain the package.
"""
from __future__ import annotations

import dataclasses
import dis
import importlib
import inspect
import pkgutil
import sys
from typing import Any, Iterator

Parameter = inspect.Parameter
MISSING = object()


def load(directory: str) -> dict[str, Any]:
    """Imports the package from a directory, and returns its public modules by name."""
    for name in [name for name in sys.modules if name.split(".")[0] == "zeph"]:
        del sys.modules[name]
    sys.path.insert(0, directory)
    package = importlib.import_module("zeph")
    names = ["zeph"] + [m.name for m in pkgutil.walk_packages(package.__path__, "zeph.") if "._" not in m.name]
    modules = {name: importlib.import_module(name) for name in names}
    sys.path.pop(0)
    return modules


def members(owner: Any) -> dict[str, Any]:
    """Returns the public members of a module or class, without what a module merely imports."""
    if inspect.ismodule(owner):
        own = [name for name, value in vars(owner).items()
               if name[0] != "_" and not inspect.ismodule(value) and getattr(value, "__module__", owner.__name__) == owner.__name__]
        return {name: getattr(owner, name) for name in getattr(owner, "__all__", own)}
    found: dict[str, Any] = {}
    for base in reversed(owner.__mro__):
        if base.__module__.split(".")[0] != "zeph":
            continue
        if dataclasses.is_dataclass(base):
            found.update(dict.fromkeys(field.name for field in dataclasses.fields(base)))
        if code := getattr(vars(base).get("__init__"), "__code__", None):
            found.update({i.argval: None for i in dis.get_instructions(code) if i.opname == "STORE_ATTR"})
        found.update({name: getattr(owner, name) for name, value in vars(base).items() if not name.startswith("__") or inspect.isfunction(value)})
    return {name: value for name, value in found.items() if name[0] != "_" or name.endswith("__")}


def compare(name: str, old: Any, new: Any) -> Iterator[str]:
    if new is MISSING:
        yield f"{name}: removed"
    elif inspect.isclass(old) and not inspect.isclass(new) or callable(old) and not callable(new):
        yield f"{name}: changed to a {type(new).__name__}"
    elif inspect.ismodule(old) or inspect.isclass(old):
        for base in getattr(old, "__mro__", ())[1:]:
            if base.__name__[0] != "_" and base.__name__ not in [b.__name__ for b in new.__mro__]:
                yield f"{name}: no longer derives from {base.__name__}"
        kept = members(new)
        for member, value in members(old).items():
            yield from compare(f"{name}.{member}", value, kept.get(member, getattr(new, member, MISSING)))
    elif inspect.isfunction(old) or inspect.ismethod(old):
        yield from compare_parameters(name, inspect.signature(old), inspect.signature(new))
    elif isinstance(old, (int, float, str, bytes)) and old != new and not name.endswith("__version__"):
        yield f"{name}: changed from {old!r} to {new!r}"


def compare_parameters(name: str, old: inspect.Signature, new: inspect.Signature) -> Iterator[str]:
    """Checks that the new signature accepts the shortest and the longest calls that the old one did."""
    was = list(old.parameters.values())
    named = [p for p in was if p.kind not in (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)]
    for passed in [p for p in named if p.default is Parameter.empty], named:
        for positional in [Parameter.POSITIONAL_ONLY], [Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD]:
            try:
                bound = new.bind(*[p.name for p in passed if p.kind in positional], **{p.name: p.name for p in passed if p.kind not in positional})
            except TypeError as error:
                yield f"{name}: {error}"
                return
            if any(isinstance(value, str) and key != value and key in old.parameters for key, value in bound.arguments.items()):
                yield f"{name}: parameters are reordered"
                return
    for p in was:
        if p not in named and p.kind not in [q.kind for q in new.parameters.values()]:
            yield f"{name}: no longer accepts {p}"


def main(old_directory: str, new_directory: str) -> None:
    old, new = load(old_directory), load(new_directory)
    for name, module in old.items():
        for change in compare(name, module, new.get(name, MISSING)):
            print(change)


if __name__ == "__main__":
    main(*sys.argv[1:])
