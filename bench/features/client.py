"""Runs one step of the benchmark through one of the Python package's interfaces: INTERFACE STEP FILES.

It uploads the directory "tree" to demo/a/, and downloads to "got". Except with fsspec, 16 threads share the files.
"""
import os
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterable

import zeph

Steps = dict[str, Callable[[], Any]]


def each(function: Callable[[str], Any], names: Iterable[str]) -> None:
    """Calls a function for each name."""
    rest = iter(list(names))
    with ThreadPoolExecutor(16) as threads:
        for thread in [threads.submit(lambda: all(function(name) or True for name in rest)) for _ in range(16)]:
            thread.result()


def local() -> Iterable[str]:
    """Yields the object's name for each file of the input."""
    return ("a" + os.path.join(top, name).removeprefix("tree") for top, _, names in os.walk("tree") for name in names)


def load(name: str) -> bytes:
    """Returns the content of an object's file."""
    return pathlib.Path("tree", name[2:]).read_bytes()


def save(name: str, data: bytes) -> None:
    """Writes a download, without syncing it."""
    path = pathlib.Path("got", name[2:])
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)


def python() -> Steps:
    """Returns the steps of zeph.Pool."""
    pool = zeph.connect().pool("demo")

    def names(prefix: str) -> list[str]:
        return [info.name for info in pool.list(prefix)]

    return {"put": lambda: each(lambda name: pool.put(name, load(name)), local()),
            "list": lambda: len(names("a/")),
            "get": lambda: each(lambda name: save(name, pool.get(name)), names("a/")),
            "copy": lambda: each(lambda name: pool.copy(name, "b" + name[1:]), names("a/")),
            "remove": lambda: each(pool.remove, names("b/"))}


def fsspec() -> Steps:
    """Returns the steps of the fsspec file system."""
    import fsspec
    zeph.register_fsspec()
    fs = fsspec.filesystem("zeph")
    return {"put": lambda: fs.put("tree/", "demo/a/", recursive=True),
            "list": lambda: sum(len(files) for _, _, files in fs.walk("demo/a")),
            "get": lambda: fs.get("demo/a/", "got", recursive=True),
            "copy": lambda: fs.copy("demo/a/", "demo/b/", recursive=True),
            "remove": lambda: fs.rm("demo/b", recursive=True)}


def rados() -> Steps:
    """Returns the steps of zeph.rados."""
    import zeph.rados
    cluster = zeph.rados.Rados(conffile=os.environ["ZEPH_CLUSTER"])
    cluster.connect()
    ioctx = cluster.open_ioctx("demo")

    def names() -> list[str]:
        return [found.key for found in ioctx.list_objects()]

    return {"put": lambda: each(lambda name: ioctx.write_full(name, load(name)), local()),
            "list": lambda: len(names()),
            "get": lambda: each(lambda name: save(name, ioctx.read(name, ioctx.stat(name)[0])), names()),
            "remove": lambda: each(ioctx.remove_object, names())}


if __name__ == "__main__":
    interface, step, files = sys.argv[1:]
    result = {"python": python, "fsspec": fsspec, "rados": rados}[interface]()[step]()
    if step == "list" and result != int(files):
        sys.exit(f"{result} of {files} files were listed")
