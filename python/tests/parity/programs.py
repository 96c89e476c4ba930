"""Programs that must give the same results with Ceph's rados module and with zeph.rados.

Each program yields descriptions of calls with their results. test_parity compares them with ceph16.json, which this
command records from a real Ceph, along with the module's public names:

    sudo scripts/no-uplink.sh python/tests/parity/with-ceph.sh python3 python/tests/parity/programs.py
"""
from __future__ import annotations

import hashlib
import inspect
import json
import pathlib
import random
import threading
import time
from typing import Any, Callable, Iterator

RECORDED = pathlib.Path(__file__).with_name("ceph16.json")
MIB = 1 << 20

Results = Iterator[tuple[str, str]]
Call = tuple[Any, ...]  # the name of a method of WriteOp, or of an Ioctx method that takes one, and its arguments


def show(value: Any) -> str:
    """Returns the repr of a value, shortened if it is long."""
    text = f"{len(value)} bytes {hashlib.sha1(value).hexdigest()[:12]}" if isinstance(value, bytes) and len(value) > 40 else repr(value)
    return text if len(text) <= 120 else f"{text[:60]}... {hashlib.sha1(text.encode()).hexdigest()[:12]}"


def outcome(call: Callable[..., Any], *args: Any, **options: Any) -> str:
    """Returns the result of a call, or the class and numbers of its error."""
    try:
        return show(call(*args, **options))
    except Exception as error:
        return " ".join([type(error).__name__, *(f"{name}={getattr(error, name)}" for name in ("errno", "offset") if hasattr(error, name))])


def describe(calls: list[Call]) -> str:
    return "; ".join(f"{name}({', '.join(map(show, args))})" for name, *args in calls)


class Client:
    """An Ioctx in an empty namespace, with shorthands."""

    def __init__(self, rados: Any, cluster: Any, namespace: str) -> None:
        self.rados, self.cluster, self.io = rados, cluster, cluster.open_ioctx("demo")
        self.io.set_namespace(namespace)

    def write(self, name: str, *calls: Call, **options: Any) -> None:
        with self.rados.WriteOpCtx() as op:
            for method, *args in calls:
                getattr(op, method)(*args) if hasattr(op, method) else getattr(self.io, method)(op, *args)
            self.io.operate_write_op(op, name, **options)

    def read(self, name: str, method: str, *args: Any) -> list[Any]:
        with self.rados.ReadOpCtx() as op:
            rows, _ = getattr(self.io, method)(op, *args)
            self.io.operate_read_op(op, name)
            return list(rows)

    def omap(self, name: str) -> dict[str, bytes]:
        found: dict[str, bytes] = {}
        while page := self.read(name, "get_omap_vals", next(reversed(found), ""), "", -1):
            found.update(page)
        return found

    def state(self, name: str) -> str:
        """Describes an object's data, attributes and omap."""
        try:
            size, _ = self.io.stat(name)
        except self.rados.ObjectNotFound:
            return "missing"
        return " ".join(map(show, (self.io.read(name, size + 1), dict(self.io.get_xattrs(name)), self.omap(name))))

    def change(self, name: str, *calls: Call) -> tuple[str, str]:
        """Executes a write operation, and describes it and the object afterwards."""
        return f"{name}: {describe(list(calls))}", f"{outcome(self.write, name, *calls)} -> {self.state(name)}"

    def call(self, method: str, name: str, *args: Any) -> tuple[str, str]:
        """Calls a method of the Ioctx, waits if it is asynchronous, and describes the object afterwards."""
        def run() -> Any:
            result = getattr(self.io, method)(name, *args)
            if method.startswith("aio_"):
                result.wait_for_complete_and_cb()
                return result.get_return_value()
            return result

        return describe([(method, name, *args)]), f"{outcome(run)} -> {self.state(name)}"


FILLED = [("write_full", b"hello"), ("set_xattr", "x", b"1"), ("set_omap", ("a", "b", "c"), (b"1", b"2", b"3"))]
MARK = ("set_xattr", "done", b"yes")    # shows whether an operation took effect
FAILOK = ("set_flags", 2)


def omap_reads(c: Client) -> Results:
    c.write("o", ("set_omap", ("a", "a1", b"a2", "b", "b1", "é", "\U0010ffff", "empty"), (b"1", "text", b"\0\xff", b"4", b"5", b"6", b"7", b"")))
    for call in [("get_omap_vals", *args) for args in (("", "", -1), ("", "", 0), ("", "", 2), ("a", "", 2), ("", "a", -1), ("a1", "a", 9),
                                                       ("a", "b", -5), ("b", "a", 9), ("", "é", 9), ("é", "", 9), ("", "zz", 9))] + [
            ("get_omap_keys", "", -1), ("get_omap_keys", "a2", 2), ("get_omap_vals_by_keys", ()),
            ("get_omap_vals_by_keys", ("b", b"a", "b", "a0", "é", "empty")), ("get_omap_vals_by_keys", (1,))]:
        yield describe([call]), outcome(c.read, "o", *call)
    yield "missing object", outcome(c.read, "none", "get_omap_keys", "", 1)
    with c.rados.ReadOpCtx() as op:
        rows, status = c.io.get_omap_keys(op, "", 2)
        c.io.operate_read_op(op, "o")
        yield "the iterator", show((isinstance(rows, c.rados.OmapIterator), status, next(rows), list(rows), list(rows)))


def omap_writes(c: Client) -> Results:
    for calls in ([("remove_omap_range2", "a", "c")], [("remove_omap_range2", "", "b")], [("remove_omap_range2", "b", "b")],
                  [("remove_omap_range2", "b", "z"), ("set_omap", ("c",), (b"new",))],
                  [("set_omap", ("b1", "d"), (b"4", b"5")), ("remove_omap_range2", "b", "c")],
                  [("remove_omap_keys", (b"a", "zz"))], [("remove_omap_keys", ())], [("set_omap", (), ())],
                  [("set_omap", ("k", "k"), (b"1", b"2"))], [("clear_omap",), ("set_omap", (b"z",), (b"1",))],
                  *([("omap_cmp", key, value, how), MARK] for key, value in (("b", "1"), ("b", "2"), ("b", "3"), ("no", "")) for how in (1, 3, 5)),
                  [("omap_cmp", "b", "1", 2), MARK], [("omap_cmp", "b", "2")], [("omap_cmp", "b", "1"), FAILOK, MARK],
                  [("new", 0), ("omap_cmp", "no", ""), MARK], [MARK, ("omap_cmp", "b", "9")]):
        outcome(c.io.remove_object, "full")
        c.write("full", *FILLED)
        yield c.change("full", *calls)
        yield c.change("none", *calls)
        outcome(c.io.remove_object, "none")
    yield c.change("full", ("set_omap", ("b",), (b"9",)), ("omap_cmp", "b", "2"), MARK)


def many_keys(c: Client) -> Results:
    for n in (5000, 20_000):
        keys = tuple(f"measure_{i * 7919 % n:06}" for i in range(n))
        fill = ("set_omap", keys, (b"12345678",) * n)
        yield c.change(f"sack{n}", fill, ("new", 1))
        yield c.change(f"sack{n}", fill)
        yield c.change(f"sack{n}", ("remove_omap_keys", keys[3:]))
    c.write("pages", ("set_omap", keys[:1020], (b"v" * 2000,) * 1020))
    yield "pages", outcome(c.read, "pages", "get_omap_vals", "", "", -1)
    yield "by keys", outcome(c.read, "pages", "get_omap_vals_by_keys", keys[500:1700])


def extents(c: Client) -> Results:
    c.write("o", *FILLED)
    for args in ((b"hello",), (b"hex",), (b"x",), (b"lx", 3), (b"lo\0\0", 3), (b"\0", 99), (b"",)):
        if args != (b"x",):     # Ceph's module fails an assertion if the first byte differs
            yield c.call("cmpext", "o", *args)
        yield c.call("aio_cmpext", "o", *args)
        yield c.change("o", ("cmpext", *args), ("set_xattr", "x", args[0] + b"."))
        with c.rados.ReadOpCtx() as op:
            op.cmpext(*args)
            rows, _ = c.io.get_omap_keys(op, "", 1)
            yield f"read with cmpext{args}", outcome(lambda: (c.io.operate_read_op(op, "o"), list(rows)))
    yield c.call("aio_cmpext", "none", b"x")
    for calls in ([("cmpext", b"\0")], [("cmpext", b"\0x"), MARK], [("cmpext", b"\0"), MARK]):
        yield c.change("none", *calls)
    for args in ((b"ab", 0), (b"ab", 5), (b"", 4), (b"ab", 4, 1), (b"c", 2, 8), (b"d", 2, 200 * MIB)):
        yield c.call("writesame", "same", *args)
        yield c.call("aio_writesame", "aio", *args)
        yield c.change("op", MARK, ("writesame", *args))


def attributes(c: Client) -> Results:
    for call in (("aio_rmxattr", "x"), ("rm_xattr", "x"), ("aio_setxattr", "x", b"1"), ("aio_setxattr", "y", b""), ("get_xattr", "y"),
                 ("get_xattr", "z"), ("rm_xattr", "z"), ("aio_rmxattr", "z"), ("aio_rmxattr", "x"), ("aio_setxattr", "x", "text")):
        yield c.call(call[0], "o", *call[1:])


def versions(c: Client) -> Results:
    def version(call: Callable[..., Any], *args: Any) -> int:
        c.io.write_full("other", b"")
        call(*args)
        return int(c.io.get_last_version())

    c.write("o", *FILLED)
    now = version(c.io.append, "o", b"!")
    for name, *args in (("read",), ("stat",), ("get_xattr", "x"), ("get_xattrs",)):
        yield f"after {name}", show(version(getattr(c.io, name), "o", *args) == now)
    yield "after a read operation", show(version(c.read, "o", "get_omap_keys", "", 1) == now)
    for label, name, number in (("older", "o", now - 1), ("newer", "o", now + 1), ("zero", "o", 0), ("missing", "none", now), ("equal", "o", now)):
        yield f"remove if {label}", f"{outcome(c.write, name, ('assert_version', number), ('remove',))} -> {c.state(name)}"


def mtime(c: Client) -> Results:
    for i, calls in enumerate((FILLED, [MARK], [("set_omap", ("k",), (b"v",))], [("write_full", bytes(17 * MIB))], [MARK])):
        c.write("o", *calls, mtime=1_000_000_000 + i)
        yield f"{i}: {describe(calls)}", show(time.mktime(c.io.stat("o")[1]))
    with c.rados.WriteOpCtx() as op:
        op.write_full(b"")
        c.io.operate_aio_write_op(op, "o", mtime=86400).wait_for_complete()
    yield "asynchronous", show(time.mktime(c.io.stat("o")[1]))
    c.io.append("o", b"x")
    yield "a later write", show(c.io.stat("o")[1].tm_year > 2020)


def large_objects(c: Client) -> Results:
    data = random.Random(1).randbytes(17 * MIB)
    yield c.change("o", *FILLED)
    yield c.change("o", ("write_full", data), MARK, ("new", 1))
    yield c.change("o", ("omap_cmp", "a", "1"), ("write_full", data), ("append", b"end"), MARK, ("remove_omap_keys", ("b",)))
    yield c.change("o", ("write_full", b"x"), ("set_xattr", "a", b"1"))
    for calls in ([("cmpext", data[4 * MIB - 2:4 * MIB + 2], 4 * MIB - 2), ("write", b"new", 6 * MIB), ("zero", 2, 2), MARK],
                  [("remove",), ("append", b"again")], [("omap_cmp", "no", ""), ("remove",)]):
        c.io.write_full("o", data[:5 * MIB])
        yield c.change("o", *calls)


def random_operations(c: Client, seed: int = 1, count: int = 120) -> Results:
    """The offset and length of zero are equal, because Ceph's module swaps them."""
    r = random.Random(seed)
    choices: list[Callable[[], Call]] = [
        lambda: ("new", r.randrange(2)), lambda: ("remove",), lambda: ("append", b"ap"), lambda: ("write_full", b"full"[:r.randrange(5)]),
        lambda: ("write", b"wr", r.randrange(8)), lambda: ("zero", *[r.randrange(1, 4)] * 2), lambda: ("truncate", r.randrange(7)),
        lambda: ("writesame", b"s", r.randrange(3), r.randrange(4)), lambda: ("set_xattr", r.choice("xy"), b"v"),
        lambda: ("rm_xattr", r.choice("xy")), lambda: ("set_omap", tuple(r.sample("abcd", 2)), (b"1", b"2")),
        lambda: ("remove_omap_keys", (r.choice("abcd"),)), lambda: ("clear_omap",), lambda: ("remove_omap_range2", r.choice("ab"), r.choice("cd"))]
    for i in range(count):
        calls = r.choice([[], [], [("omap_cmp", r.choice("ab"), "1", r.choice((1, 3, 5)))], [("cmpext", r.choice((b"f", b"\0")))]])
        for _ in range(r.randrange(1, 5)):
            calls += [r.choice(choices)(), *[FAILOK] * (r.random() < 0.15)]
        text, result = c.change("o", *calls)
        yield f"{i} {text}", result


def concurrency(c: Client) -> Results:
    def count() -> None:
        for _ in range(5):
            while True:
                [(_, n)] = c.read("counter", "get_omap_vals_by_keys", ("n",))
                if outcome(c.write, "counter", ("omap_cmp", "n", n.decode()), ("set_omap", ("n",), (b"%d" % (int(n) + 1),))) == "None":
                    break

    c.write("counter", ("set_omap", ("n",), (b"0",)))
    threads = [threading.Thread(target=count) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    yield "four threads count with omap_cmp", c.state("counter")


def handles(c: Client) -> Results:
    rados, io, pool = c.rados, c.io, c.io.get_pool_id()
    io.write_full("o", b"")
    yield "stats", show({key: type(value).__name__ for key, value in io.get_stats().items()})
    yield "iterators", show((isinstance(io.list_objects(), rados.ObjectIterator), [o.key for o in rados.ObjectIterator(io)],
                             isinstance(io.get_xattrs("o"), rados.XattrIterator), list(io.list_snaps())))
    yield "defaults", show((io.alignment(), io.get_locator_key(), io.set_locator_key(""), io.set_read(rados.LIBRADOS_SNAP_HEAD)))
    with io.dup() as other:
        yield "dup", show((other.get_namespace() == io.get_namespace(), other.read("o")))
    yield "pools", show((c.cluster.get_pool_base_tier(pool) == pool, c.cluster.get_inconsistent_pgs(pool), c.cluster.get_instance_id() > 0))
    yield "no such pool", outcome(c.cluster.get_pool_base_tier, 9999)
    yield "helpers", show((rados.cstr("é", "n"), rados.cstr(None, "n", opt=True), rados.cstr_list(["a", b"b"], "n"), rados.decode_cstr(b"a"),
                           rados.flatten_dict({"k": "v"}, "n")))
    for conffile in (rados.Rados.NO_CONF_FILE, rados.Rados.DEFAULT_CONF_FILES):
        yield f"conffile {conffile}", outcome(lambda: rados.Rados(name="", rados_id="admin", conffile=conffile).conffile)


PROGRAMS = [omap_reads, omap_writes, many_keys, extents, attributes, versions, mtime, large_objects, random_operations, concurrency, handles]


def run(program: Callable[[Client], Results], rados: Any, cluster: Any) -> dict[str, str]:
    client = Client(rados, cluster, f"{program.__name__}.{time.time_ns()}")
    with client.io:
        return dict(program(client))


def public_names(rados: Any) -> dict[str, Any]:
    """Maps the module's own names and their members to a constant's value, a function's parameters, or a base class."""
    found: dict[str, Any] = {}

    def add(name: str, value: Any) -> None:
        if inspect.isclass(value):
            found[name] = "class " + value.__bases__[0].__name__ if issubclass(value, Exception) else "class"
            for member in vars(value):
                if member[0] != "_":
                    add(f"{name}.{member}", getattr(value, member))
        elif callable(value):
            parameters = inspect.signature(value).parameters
            found[name] = "function" if "args" in parameters else f"({', '.join(parameters)})"
        else:
            found[name] = f"= {value!r}" if isinstance(value, (int, str, list)) else "attribute"

    for name, value in vars(rados).items():
        if name[0] != "_" and not inspect.ismodule(value) and getattr(value, "__module__", "rados") == "rados":
            add(name, value)
    return dict(sorted(found.items()))


def record() -> None:
    import rados
    with rados.Rados(conffile="", conf={"rados_osd_op_timeout": "20"}) as cluster:
        results = {program.__name__: run(program, rados, cluster) for program in PROGRAMS}
    RECORDED.write_text(json.dumps({**results, "names": public_names(rados)}, indent=1) + "\n")


if __name__ == "__main__":
    record()
