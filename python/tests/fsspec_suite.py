"""fsspec's abstract tests, pandas and pyarrow on the cluster in $ZEPH_CLUSTER. test_fsspec.py runs this with pytest."""
import contextlib
import errno
import gc
import gzip
import os
import pickle
import posixpath
import random
import shutil
import subprocess
import sys
import tracemalloc
import zipfile
from concurrent.futures import ThreadPoolExecutor

import fsspec
import numpy
import pandas
import pyarrow.csv
import pyarrow.dataset
import pyarrow.fs
import pyarrow.parquet
import pytest
from fsspec.tests import abstract

import zeph
from tests import lab
from zeph import _finalizers, _localfile
from zeph._connection import Connection
from zeph._fsbatch import SMALL
from zeph._network import Network
from zeph._record import PIECE

FRAME = pandas.DataFrame({"year": [2025, 2025, 2026], "city": ["Köln", "Oslo", "Lima"]})


@pytest.fixture(scope="module")
def pool():
    with zeph.connect() as cluster:
        yield cluster.create_pool("fs", size=1, pg_num=1)   # a listing takes a request for each PG
        cluster.command("pool rm", name="fs", name2="fs", yes=True)


@pytest.fixture
def fs(pool):
    fs = fsspec.filesystem("zeph")
    yield fs
    for name in list(pool):
        pool.remove(name)


class TestAbstract(abstract.AbstractCopyTests, abstract.AbstractGetTests, abstract.AbstractPutTests, abstract.AbstractOpenTests,
                   abstract.AbstractPipeTests, abstract.AbstractFixtures):
    @pytest.fixture
    def fs(self, fs):
        return fs

    @pytest.fixture
    def fs_path(self):
        return "fs"

    @pytest.fixture
    def fs_join(self):
        return posixpath.join

    @pytest.fixture
    def supports_empty_directories(self):
        return False


@pytest.mark.parametrize("name", ["a.csv", "dir/a.csv.gz", "a.csv.zip"])
def test_pandas_csv(fs, name):
    FRAME.to_csv(f"zeph://fs/{name}", index=False)
    assert pandas.read_csv(f"zeph://fs/{name}").equals(FRAME)


def test_storage_options(fs, pool):
    pool.in_namespace("anna").put("a.csv", b"n\n1\n")
    assert list(pandas.read_csv("zeph://fs/a.csv", storage_options={"namespace": "anna"}).n) == [1]
    with pytest.raises(FileNotFoundError, match="fs/a.csv"):
        pandas.read_csv("zeph://fs/a.csv")
    with pytest.raises(TypeError, match="namspace"):
        pandas.read_csv("zeph://fs/a.csv", storage_options={"namspace": "anna"})
    with pytest.raises(zeph.NoPool, match="zeph pool create typo"):
        FRAME.to_csv("zeph://typo/a.csv")


def test_parquet(fs):
    FRAME.to_parquet("zeph://fs/a.parquet")
    assert pandas.read_parquet("zeph://fs/a.parquet").equals(FRAME)
    table = pyarrow.parquet.read_table("fs/a.parquet", filesystem=fs)
    pyarrow.dataset.write_dataset(table, "fs/years", filesystem=fs, format="parquet", partitioning=["year"], partitioning_flavor="hive")
    assert fs.ls("fs/years", detail=False) == ["fs/years/year=2025", "fs/years/year=2026"]
    assert list(pandas.read_parquet("zeph://fs/years", filters=[("year", "=", 2026)]).city) == ["Lima"]


@pytest.mark.parametrize("compression", [None, "gzip"])
@pytest.mark.parametrize("mode, data", [("w", "new"), ("wb", b"new")])
def test_close_and_collection_commit(fs, mode, data, compression):
    with pytest.raises(KeyError), fs.open("fs/a", mode, compression=compression) as file:
        file.write(data)
        raise KeyError
    assert not fs.exists("fs/a")
    with fs.open("fs/a", mode, compression=compression) as file:
        file.write(data)
    fs.open("fs/b", mode, compression=compression).write(data)
    cycle = [fs.open("fs/c", mode, compression=compression)]
    cycle[0].write(data)
    cycle.append(cycle)
    del cycle
    gc.collect()
    for name in "abc":
        assert (gzip.decompress if compression else bytes)(fs.cat(f"fs/{name}")) == b"new", name


def test_a_failed_open_stores_nothing(fs):
    pytest.raises(LookupError, fs.open, "fs/a", "w", encoding="none")
    gc.collect()
    assert not fs.exists("fs/a")


@pytest.mark.parametrize("write", [
    lambda url: pandas.DataFrame({"a": [{}]}).to_parquet(url),
    lambda url: pyarrow.parquet.write_table(pyarrow.table(FRAME), "fs/a", filesystem=fsspec.filesystem("zeph"), compression="unknown"),
    lambda url: FRAME.to_csv(url, compression={"method": "gzip", "compresslevel": 99}),
    lambda url: fsspec.open(url, "w", encoding="none").open(),
])
def test_a_library_that_fails_before_it_writes_keeps_the_object(fs, write):
    fs.pipe("fs/a", b"old")
    pytest.raises((LookupError, ValueError, pyarrow.ArrowException), write, "zeph://fs/a")
    gc.collect()
    assert fs.cat("fs/a") == b"old"


def test_a_file_that_pandas_leaves_unclosed_is_discarded(fs):
    """ExcelWriter does that if it fails while it saves the workbook."""
    fs.pipe("fs/a", b"old")
    pandas.io.common.get_handle("zeph://fs/a", "wb", is_text=False).handle.write(b"half")
    gc.collect()
    assert fs.cat("fs/a") == b"old"


@pytest.mark.parametrize("mode, data", [("w", ""), ("wb", b"")])
def test_an_unclosed_file_can_be_empty(fs, mode, data):
    fs.pipe("fs/a", b"old")
    fs.open("fs/a", mode).write(data)
    assert fs.cat("fs/a") == b""


def test_an_error_that_is_passed_to_fsspec_s_exit_keeps_the_object(fs):
    class Output:
        def __enter__(self):
            self.file = fsspec.open("zeph://fs/a", "w")
            return self.file.__enter__()

        def __exit__(self, *ending):
            return self.file.__exit__(*ending)

    with Output() as file:
        file.write("old")
    with pytest.raises(KeyError), Output() as file:
        file.write("half")
        raise KeyError
    assert fs.cat("fs/a") == b"old"


ZIP = 'archive = fsspec.filesystem("zip", fo="zeph://fs/a", mode="w"); archive.pipe_file("member", b"new"); '
TEXT = 'file = fsspec.open("zeph://fs/a", "w").open(); file.write("new"); '


@pytest.mark.parametrize("program, stored", [
    (ZIP + "archive.close()", b"PK"),
    (ZIP + "archive.cycle = archive; del archive", b"PK"),
    (ZIP + "archive.close(); raise KeyboardInterrupt", None),
    (TEXT, None),
    (TEXT + 'file.flush(); file.write("er")', b"newer"),
    ("atexit.register(lambda: file.close()); " + TEXT, b"new"),
    # The child leaves the file alone, whether it drops it or exits.
    (TEXT + "file.flush()\nfor drops in 0, 1:\n  if not os.fork(): file = None if drops else file; sys.exit()\n  os.wait()\n"
     "assert not file.buffer.fs.exists('fs/a')", b"new"),
], ids=["zip", "zip in a cycle", "interrupted", "unflushed", "flushed", "closed by atexit", "fork"])
def test_a_file_that_is_open_at_the_exit(fs, program, stored):
    done = subprocess.run([sys.executable, "-Wignore", "-c", "import atexit, os, sys, fsspec; " + program], capture_output=True, text=True,
                          timeout=300, check=False)
    if stored:
        assert (done.returncode, done.stderr) == (0, "")
        assert fs.cat("fs/a").startswith(stored)
        assert stored != b"PK" or zipfile.ZipFile(fs.open("fs/a")).read("member") == b"new"
    else:
        assert done.stderr.count("'a' was not stored") == 1 and "Exception ignored" not in done.stderr
        assert not fs.exists("fs/a")


def test_a_close_during_the_interpreter_s_shutdown_is_reported(fs):
    fs.pipe("fs/a", b"old")
    program = "import fsspec\nclass Owner:\n  def __del__(self): self.file.close()\n" + TEXT + "owner = Owner(); owner.file = file"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=300, check=False)
    assert done.stderr.count("'a' was not stored") == 1 and "__del__ runs too late" in done.stderr
    assert fs.cat("fs/a") == b"old"


CHILDREN = """
import multiprocessing, sys, threading, fsspec

def write(name):
    global file
    file = fsspec.open(f"zeph://fs/{name}", "wb").open()
    file.write(b"new")
    if name != "unflushed":
        file.flush()
    if name == "thread":
        threading.Thread(target=lambda: (threading.main_thread().join(), file.write(b"er"), file.flush())).start()
    if name == "failed":
        raise KeyError
    if name == "exited":
        sys.exit(0)

if __name__ == "__main__":
    for name in "flushed", "unflushed", "thread", "failed", "exited":
        child = multiprocessing.get_context(sys.argv[1]).Process(target=write, args=[name])
        child.start()
        child.join()
"""


@pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])
def test_a_file_that_is_open_when_a_child_process_ends(fs, tmp_path, method):
    (tmp_path / "children.py").write_text(CHILDREN)
    done = subprocess.run([sys.executable, tmp_path / "children.py", method], capture_output=True, text=True, timeout=300, check=True)
    assert {path: fs.cat(path) for path in fs.ls("fs", detail=False)} == {"fs/flushed": b"new", "fs/thread": b"newer", "fs/exited": b"new"}
    assert [line.split("'")[1] for line in done.stderr.splitlines() if "was not stored" in line] == ["unflushed", "failed"]


def test_each_method_as_the_first_call(fs, tmp_path):
    """A new connection has no sessions, so the tasks of its first call finish in other threads."""
    both, local = ["fs/d/a", "fs/d/b"], [str(tmp_path / "a"), str(tmp_path / "b")]
    calls = [(method, "fs/d/a") for method in ("cat", "cat_file", "checksum", "exists", "head", "info", "isfile", "modified", "open",
                                               "read_text", "rm", "rm_file", "size", "tail", "touch", "ukey")]
    calls += [(method, "fs/d") for method in ("du", "find", "isdir", "ls", "mkdir", "walk")]
    calls += [(method, both) for method in ("cat", "expand_path", "rm", "sizes")]
    calls += [(method, *pair) for method in ("copy", "mv") for pair in ((both, "fs/e/"), ("fs/d/a", "fs/c"), ("fs/d", "fs/e", True))]
    calls += [("cp_file", "fs/d/a", "fs/c"), ("cat_ranges", both, 0, 1, None, "raise"), ("glob", "fs/d/*"), ("rm", "fs/d", True),
              ("get", both, local), ("get", "fs/d", str(tmp_path), True), ("get_file", "fs/d/a", local[0]), ("put", local, both),
              ("put_file", local[0], "fs/c"), ("pipe", dict.fromkeys(both, b"")), ("pipe_file", "fs/c", b""), ("makedirs", "fs/new"),
              ("rmdir", "fs/new")]

    def call(target, method, *args):
        result = getattr(target, method)(*args)
        return list(result) if method in ("walk", "open") else result

    for method, *args in calls:
        fs.pipe(dict.fromkeys(both, b"data"))
        fresh = fsspec.filesystem("zeph", skip_instance_cache=True)
        with ThreadPoolExecutor(1) as thread:
            got = thread.submit(call, fresh, method, *args).result()
        fresh._cluster().close()
        if method in ("copy", "cp_file", "mv"):
            copies = sorted(set(fs.find("fs")) - set(both))
            assert [fs.cat(path) for path in copies] == [b"data"] * (1 if args[1] == "fs/c" else 2), (method, args)
            fs.rm(copies)
        elif got is not None:
            assert got == call(fs, method, *args), (method, args)


def test_collection_on_the_network_s_thread(fs, monkeypatch):
    garbage, serve = [fs.open("fs/a", "wb")], Network._serve_link
    garbage[0].write(b"new")
    monkeypatch.setattr(Network, "_serve_link", lambda *args: (garbage.clear(), serve(*args))[1])
    fs.pipe("fs/other", b"")
    assert not garbage and all(job.done.wait(60) for job in list(_finalizers._unfinished))
    assert fs.cat("fs/a") == b"new"


@pytest.mark.parametrize("compression", [None, "gzip", "bz2", "xz", "zip"])
@pytest.mark.parametrize("mode, data", [("w", "new"), ("wb", b"new")])
def test_a_failed_block_keeps_the_object(fs, mode, data, compression):
    fs.pipe("fs/a", b"old")
    for opener in (lambda: fsspec.open("zeph://fs/a", mode, compression=compression),
                   lambda: contextlib.closing(fs.open("fs/a", mode, compression=compression))):
        with pytest.raises(KeyboardInterrupt), opener() as file:
            file.write(data)
            raise KeyboardInterrupt
        assert fs.cat("fs/a") == b"old"
    try:
        raise KeyError
    except KeyError:
        with fsspec.open("zeph://fs/a", mode, compression=compression) as file:
            file.write(data)
    with fsspec.open("zeph://fs/a", compression=compression) as file:
        assert file.read() == b"new"


@pytest.mark.parametrize("cache", ["simplecache", "filecache"])
def test_a_failed_block_behind_a_cache_keeps_the_object(fs, cache):
    def write(text):
        with fsspec.open(f"{cache}::zeph://fs/a", "w") as file:
            file.write(text)
            if text == "half":
                raise KeyError

    write("old")
    pytest.raises(KeyError, write, "half")
    assert fs.cat("fs/a") == b"old"
    with pytest.raises(KeyError), contextlib.ExitStack() as stack:
        stack.callback(write, "report")
        raise KeyError
    assert fs.cat("fs/a") == b"report"
    with pytest.raises(KeyError), contextlib.ExitStack() as stack:
        file = fsspec.open(f"{cache}::zeph://fs/a", "wb").open()
        stack.callback(file.close)
        file.write(b"half")
        raise KeyError
    assert fs.cat("fs/a") == b"report"
    with pytest.raises(KeyError), contextlib.ExitStack() as stack:
        stack.callback(FRAME.to_csv, f"{cache}::zeph://fs/a")
        raise KeyError
    assert fs.cat("fs/a") == FRAME.to_csv().encode()


class Unwritable:
    def __reduce__(self):
        raise KeyboardInterrupt

    __str__ = __reduce__


def test_a_failure_in_pandas_keeps_the_object(fs, monkeypatch):
    frame = pandas.DataFrame({"a": [1, Unwritable()]})
    monkeypatch.setattr("pandas.io.stata.StataWriter._write_data", lambda *_: str(Unwritable()))
    for name, write in (("a.csv", frame.to_csv), ("a.csv.gz", frame.to_csv), ("a.csv.zip", frame.to_csv),
                        ("a.pickle", frame.to_pickle), ("a.dta", FRAME.to_stata)):
        fs.pipe(f"fs/{name}", b"old")
        pytest.raises(KeyboardInterrupt, write, f"zeph://fs/{name}")
        assert fs.cat(f"fs/{name}") == b"old", name


def test_a_handler_of_pandas_keeps_the_object(fs, monkeypatch):
    """to_stata closes its file in an except clause, which a KeyboardInterrupt does not reach."""
    monkeypatch.setattr("pandas.io.stata.StataWriter._write_data", lambda *_: 1 / 0)
    fs.pipe("fs/a", b"old")
    pytest.raises(ZeroDivisionError, FRAME.to_stata, "zeph://fs/a")
    assert fs.cat("fs/a") == b"old"


def test_a_failure_in_pyarrow_keeps_the_object(fs):
    table, arrow = pyarrow.table({"n": [1]}), pyarrow.fs.PyFileSystem(pyarrow.fs.FSSpecHandler(fs))
    fs.pipe("fs/a", b"old")
    with pytest.raises(KeyError), pyarrow.parquet.ParquetWriter("fs/a", table.schema, filesystem=fs) as writer:
        writer.write(table)
        raise KeyError
    for compression in None, "gzip":
        with pytest.raises(KeyError), arrow.open_output_stream("fs/a", compression=compression) as stream:
            pyarrow.csv.write_csv(table, stream)
            raise KeyError
    with pytest.raises(OSError, match="BYTE_STREAM_SPLIT"):
        FRAME.to_parquet("zeph://fs/a", use_dictionary=False, column_encoding="BYTE_STREAM_SPLIT")
    gc.collect()
    assert fs.cat("fs/a") == b"old"
    pyarrow.parquet.ParquetWriter("fs/a", table.schema, filesystem=fs).write(table)     # never closed
    assert pyarrow.parquet.read_table("fs/a", filesystem=fs) == table


def test_transaction(fs):
    with pytest.raises(KeyError), fs.transaction, fsspec.open("zeph://fs/a", "w") as file:
        file.write("incomplete")
        raise KeyError
    with fs.transaction:
        fs.pipe("fs/b", b"b")
        gc.collect()
        assert fs.find("fs") == []
    assert fs.cat("fs/*") == {"fs/b": b"b"}


def test_ranges(fs):
    fs.pipe("fs/a", b"0123456789")
    for start in None, 0, 3, -3, 20, -20:
        for end in None, 0, 5, -1, 20:
            assert pickle.loads(pickle.dumps(fs)).cat_file("fs/a", start, end) == b"0123456789"[start:end]


def test_directories(fs, pool):
    for name in "d/a", "d/e/b", "d/../hidden", "/hidden", "d//hidden", "hidden/":
        pool.put(name, b"x")
    assert "fs" in fs.ls("zeph://", detail=False)
    assert fs.find("fs", withdirs=True) == ["fs", "fs/d", "fs/d/a", "fs/d/e", "fs/d/e/b"]
    assert fs.ls("fs/d/a") == [fs.info("/fs/d/a")]
    with pytest.raises(FileNotFoundError, match="recursive=True"):
        fs.rm("fs/d")
    pytest.raises(FileNotFoundError, fs.rm, "fs/none")
    pytest.raises(OSError, fs.rmdir, "fs/d")


def test_a_move_loses_nothing(fs):
    fs.pipe({"fs/d/a": b"a", "fs/d/c": b"c", "fs/d/e/b": b"b"})
    fs.mv("zeph://fs/d/a", "fs/d/a")
    pytest.raises(shutil.SameFileError, fs.mv, "fs/d/a", "fs/d/")
    pytest.raises(OSError, fs.mv, "fs/d", "fs/d/e", recursive=True)
    fs.mv("fs/d", "fs/new", recursive=True, maxdepth=1)
    assert fs.find("fs") == ["fs/d/e/b", "fs/new/a", "fs/new/c"]


def test_an_error_is_not_absence():
    fs = fsspec.filesystem("zeph", cluster="missing.yaml")
    for ask in fs.exists, fs.isfile, fs.isdir, fs.find:
        pytest.raises(zeph.Failed, ask, "fs/a")


def test_a_name_is_not_a_pattern(fs):
    table = pyarrow.table({"n": [1]})
    for name in "trial1", "trial[1]", "trial[1]":
        pyarrow.dataset.write_dataset(table, f"fs/{name}", filesystem=fs, format="parquet", existing_data_behavior="delete_matching")
    assert fs.find("fs") == ["fs/trial1/part-0.parquet", "fs/trial[1]/part-0.parquet"]
    assert list(fs.cat("fs/trial[1]/*")) == ["fs/trial[1]/part-0.parquet"]
    fs.rm("fs/trial[1]/*")
    pytest.raises(FileNotFoundError, fs.rm, "fs/trial[1]/*")
    pytest.raises(FileNotFoundError, fs.rm, "fs/trial[1]", recursive=True)
    assert list(fs.cat("fs/trial[1]/part-?.parquet")) == ["fs/trial1/part-0.parquet"]


def test_put_and_get_take_names_literally(fs, tmp_path):
    for name in "a1", "a[1]":
        (tmp_path / name).write_text(name)
    fs.put(str(tmp_path / "a[1]"), "fs/b[1]")
    fs.pipe("fs/b1", b"other")
    fs.get("fs/b[1]", tmp_path / "back")
    assert (tmp_path / "back").read_text() == "a[1]"


def test_no_write_is_hidden(fs, pool):
    FRAME.to_parquet("zeph://fs/table")
    pytest.raises(OSError, FRAME.to_parquet, "zeph://fs/table", partition_cols=["year"])
    fs.pipe({"fs/out//part-1": b"1", "fs/other/part-1": b"2"})
    pytest.raises(FileExistsError, fs.mv, ["fs/out/part-1", "fs/other/part-1"], "fs/both/")
    pytest.raises(FileExistsError, fs.copy, ["fs/out/part-1", "fs/other/part-1"], ["fs/x", "fs//x"])
    assert fs.find("fs") == ["fs/other/part-1", "fs/out/part-1", "fs/table"]

    pool.put("old//name", b"old")
    pytest.raises(OSError, fs.pipe, "fs/old//name", b"new")
    fs.mv("fs/old//name", "fs/old/name")
    assert fs.cat("fs/old//name") == b"old" and "old//name" not in pool


def test_rm_of_a_file_that_hides_a_directory(fs, pool):
    for name in "a", "a/b", "a/b/c", "ab":
        pool.put(name, b"1")
    fs.rm("fs/a", recursive=True)
    assert fs.find("fs") == ["fs/ab"]


def test_mkdir_exist_ok(fs):
    fs.pipe("fs/dir/a", b"1")
    fs.mkdir("fs/dir", exist_ok=True)
    pytest.raises(FileExistsError, fs.mkdir, "fs/dir", exist_ok=False)


def test_mv_removes_only_what_it_has_copied(fs):
    fs.pipe({"fs/file": b"1", "fs/dir/a": b"2"})
    pytest.raises(IsADirectoryError, fs.mv, ["fs/file", "fs/dir"], ["fs/x", "fs/y"], recursive=True)
    assert fs.find("fs") == ["fs/dir/a", "fs/file"]


def test_caps_for_a_prefix(tmp_path):
    """A client may write its own files, although it may neither list the pool nor look at their parents."""
    cluster = lab.Lab(lab.program(), "--auth", "cephx", "--osds", "2")
    ring = tmp_path / "keyring"
    ring.write_bytes(cluster.zeph("auth", "get-or-create", "client.app", "mon", "allow r",
                                  "osd", "allow rw pool=demo object_prefix=teams/app/"))
    fs = fsspec.filesystem("zeph", cluster=cluster.file, name="client.app", keyring=str(ring))
    fs.pipe("demo/teams/app/a", b"1")
    fs.put_file(ring, "demo/teams/app/b")
    fs.cp_file("demo/teams/app/a", "demo/teams/app/b")
    assert fs.cat_file("demo/teams/app/b") == b"1"
    pytest.raises(NotADirectoryError, fs.pipe, "demo/teams/app/a/below", b"")
    pytest.raises(zeph.NoAccess, fs.pipe, "demo/teams/other", b"")


def test_pickle_open_file(fs):
    fs.pipe("fs/a", b"0123456789")
    with fs.open("fs/a") as file:
        file.seek(4)
        pickled = pickle.dumps(file)
    with fsspec.open("zeph://fs/a", "rt") as text:
        assert pickle.loads(pickle.dumps(text)).read() == "0123456789"
    assert pickle.loads(pickled).read() == b"456789"
    fs.pipe("fs/a", b"changed")
    pytest.raises(zeph.Changed, pickle.loads, pickled)


AWKWARD = ["a", "a1", "a[1]", "a?", "[", "a b", "ä%20#", "a.", "!a"]


def prune(root):
    """Removes empty directories, which Zeph does not have."""
    for directory, _, _ in os.walk(root, topdown=False):
        if directory != root and not os.listdir(directory):
            os.rmdir(directory)


@pytest.mark.parametrize("seed", range(4))
def test_against_local_files(fs, tmp_path, seed):
    """Random calls must succeed or fail as they do on a local directory, and leave the same files."""
    rng, local, root = random.Random(seed), fsspec.filesystem("file", auto_mkdir=True), str(tmp_path)
    names = rng.sample(AWKWARD, 2) + ["a1", "a[1]"]

    def pick():
        return rng.choice(["/", "/", "/", "//", "/./"]).join(rng.choices(names, k=rng.choice([1, 2, 2, 3])))

    def outcome(system, top, call):
        try:
            result = call(system, top)
        except (OSError, ValueError):
            result = "rejected"
        prune(root)
        return result, {path[len(top):]: system.cat_file(path) for path in system.find(top)}

    for step in range(100):
        a, b, data = pick(), pick(), b"%d" % step
        calls = {
            "pipe": lambda system, top: system.pipe(f"{top}/{a}", data),
            "rm": lambda system, top: system.rm(f"{top}/{a}"),
            "rm -r": lambda system, top: system.rm(f"{top}/{a}", recursive=True),
            "mv": lambda system, top: system.mv(f"{top}/{a}", f"{top}/{b}", recursive=True),
            "cp_file": lambda system, top: system.cp_file(f"{top}/{a}", f"{top}/{b}"),
            "cat_file": lambda system, top: system.cat_file(f"{top}/{a}"),
            "kind": lambda system, top: (system.isfile(f"{top}/{a}"), system.isdir(f"{top}/{a}")),
        }
        name = rng.choice([*calls, "pipe", "pipe", "mv"])
        source, target = (os.path.normpath(f"{root}/{path}") for path in (a, b))
        # A local directory cannot be merged into another, or copied as an empty one; and a move onto itself may fail.
        inside = os.path.join(target, os.path.basename(source)) if os.path.isdir(target) else None
        if name in ("mv", "cp_file") and (source == target or inside and os.path.exists(inside)):
            continue
        if name == "cp_file" and (os.path.isdir(source) or target.startswith(source + "/")):
            continue
        assert outcome(fs, "fs", calls[name]) == outcome(local, root, calls[name]), f"step {step}: {name} {a} {b}"


def test_mv_and_rm_keep_what_was_written_meanwhile(fs, pool, monkeypatch):
    remove = zeph.Pool._remove_task

    def write_and_remove(self, name, version):
        pool.put(name, b"new")
        return remove(self, name, version)

    for call in (lambda: fs.mv("fs/d/a", "fs/b"), lambda: fs.rm("fs/d", recursive=True)):
        pool.put("d/a", b"old")
        with monkeypatch.context() as patch, pytest.raises(zeph.Mismatch):
            patch.setattr(zeph.Pool, "_remove_task", write_and_remove)
            call()
        assert pool.get("d/a") == b"new"


def test_transfers_keep_the_old_content(fs, pool, tmp_path):
    class Meanwhile(fsspec.Callback):
        def relative_update(self, inc=1):
            if local.stat().st_size == 5:
                local.write_bytes(b"longer")

    class Failing(fsspec.Callback):
        def relative_update(self, inc=1):
            raise TimeoutError

    local = tmp_path / "a"
    pool.put("a", b"stored")
    local.write_bytes(b"local")
    with pytest.raises(zeph.Changed):
        fs.put_file(str(local), "fs/a", callback=Meanwhile())
    with pytest.raises(TimeoutError):
        fs.get_file("fs/a", str(local), callback=Failing())
    assert (pool.get("a"), local.read_bytes(), os.listdir(tmp_path)) == (b"stored", b"longer", ["a"])


def test_get_into_an_open_file(fs, pool, tmp_path):
    pool.put("a", b"stored")
    with open(tmp_path / "a", "w+b", buffering=0) as file:
        file.write(b"a longer old content")
        fs.get("fs/a", file.name)
        file.seek(0)
        assert file.read() == b"stored"


def test_get_replaces_a_closed_file_atomically(fs, pool, tmp_path):
    pool.put("a", b"stored")
    local = tmp_path / "a"
    local.write_bytes(b"old")
    local.chmod(0o750)
    before = local.stat()
    fs.get("fs/a", str(local))
    assert not os.path.samestat(before, local.stat())
    assert (local.read_bytes(), local.stat().st_mode, os.listdir(tmp_path)) == (b"stored", before.st_mode, ["a"])


@pytest.mark.parametrize("old", [b"", b"old", b"a longer old content"])
def test_get_keeps_hard_links(fs, pool, tmp_path, old):
    pool.put("a", b"stored")
    (tmp_path / "a").write_bytes(old)
    os.link(tmp_path / "a", tmp_path / "b")
    fs.get("fs/a", str(tmp_path / "a"))
    assert ((tmp_path / "b").read_bytes(), sorted(os.listdir(tmp_path))) == (b"stored", ["a", "b"])


def test_full_disk_leaves_an_open_file_intact(fs, pool, tmp_path, monkeypatch):
    def fill_up(source, target) -> None:
        target.write(source.read(2))
        raise OSError(errno.ENOSPC, "the disk is full")

    pool.put("a", b"the stored content")
    (tmp_path / "a").write_bytes(b"old")
    monkeypatch.setattr(shutil, "copyfileobj", fill_up)
    with open(tmp_path / "a", "rb") as file:
        with pytest.raises(OSError, match="full"):
            fs.get("fs/a", file.name)
        assert file.read() == b"old"


@pytest.mark.parametrize("size", [1, SMALL + 1])
def test_get_respects_stored_modes(fs, pool, tmp_path, size):
    for name in "new", "old", "open":
        pool.put(f"d/{name}", bytes(size), xattrs={"file.stat": b"0600 1.000000000 0000000000000000"})
    pool.put("d/usual", bytes(size))
    for name in "old", "open", "usual":
        (tmp_path / name).write_bytes(b"old")
        (tmp_path / name).chmod(0o644)
    with open(tmp_path / "open", "rb"):
        fs.get("fs/d/", str(tmp_path), recursive=True)
    modes = {file.name: file.stat().st_mode & 0o777 for file in tmp_path.iterdir()}
    assert modes == {"new": 0o600, "old": 0o600, "open": 0o600, "usual": 0o644}


@pytest.mark.parametrize("size", [1, PIECE + 1])
def test_put_stores_modes_as_the_command_does(fs, pool, tmp_path, size):
    tree = tmp_path / "tree"
    for name in "usual", "private", "own/a", "own/open/a", "group/a":
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_bytes(bytes(size if name in ("private", "group/a") else 1))
        (tree / name).chmod(0o600 if name == "private" else 0o644)
    for name, mode in ("", 0o755), ("own", 0o700), ("own/open", 0o755), ("group", 0o750):
        (tree / name).chmod(mode)
    fs.put(str(tree), "fs/python", recursive=True)
    fs.put(str(tree / "private"), "fs/python/alone")
    fs.put(str(tree / "own/a"), "fs/python/own alone")
    for target, source in ("", ""), ("/alone", "private"), ("/own alone", "own/a"):
        subprocess.run([lab.program(), "put", "fs/go" + target, tree / source], check=True, capture_output=True, timeout=300)
    ours, theirs = ({info.name[len(top):]: pool.xattrs(info.name) for info in pool.list(top)} for top in ("python/", "go/"))
    assert ours == theirs
    assert (ours["usual"], ours["private"]["file.stat"][:4], ours["group/a"]["file.stat"][:4]) == ({}, b"0600", b"0640")


def test_get_of_a_list_holds_one_batch(fs, pool, tmp_path):
    paths = [f"fs/d/{i}" for i in range(80)]
    fs.pipe(dict.fromkeys(paths, bytes(SMALL)))
    tracemalloc.start()
    try:
        fs.get(paths, str(tmp_path) + "/")
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert [file.stat().st_size for file in tmp_path.iterdir()] == [SMALL] * 80
    assert peak < 32 * SMALL    # a batch of 16, and the buffers that it arrives in


def test_options_of_the_base_class(fs, tmp_path):
    fs.pipe({"fs/d/a1": b"0123", "fs/d/e/z": gzip.compress(b"zipped")})
    assert not fsspec.filesystem("zeph", asynchronous=True).async_impl
    fs.open("fs/d/a1", default_cache="none").close()
    assert fs.expand_path("fs/d/a[1]") == ["fs/d/a1"]
    assert fs.expand_path("fs/d/a[1]", assume_literal=True) == ["fs/d/a[1]"]
    pytest.raises(FileNotFoundError, fs.copy, "fs/d/a[1]", "fs/b", assume_literal=True)
    assert fs.cat_file("fs/d/e/z", 1, compression="gzip") == b"ipped"
    assert list(fs.cat("fs/d", recursive=True, maxdepth=1, on_error="omit")) == ["fs/d/a1"]
    errors = []
    assert fs.find("fs/none", on_error=errors.append) == fs.find("fs/none", on_error="omit") == [] and len(errors) == 1
    for call, source, target in (fs.copy, ["fs/d/a1", "fs/d/e/z"], "fs/c/"), (fs.mv, ["fs/c/a1", "fs/c/z"], "fs/m/"):
        progress = fsspec.Callback()
        call(source, target, callback=progress)
        assert (progress.size, progress.value) == (2, 2)
        pytest.raises(TypeError, call, source, target, calback=progress)
    fs.get(["fs/d/a1", "fs/d/e"], str(tmp_path) + "/")
    assert (tmp_path / "e").is_dir()


@pytest.mark.parametrize("integer", [numpy.int64, numpy.uint8])
def test_numpy_offsets(fs, pool, integer):
    one, three = integer(1), integer(3)
    pool.write("a", b"123", one)
    assert fs.cat_file("fs/a", one, three) == fs.read_block("fs/a", one, integer(2)) == pool.read("a", one, integer(2)) == b"12"
    assert fs.cat_ranges(["fs/a"] * 2, [one, three], [three, one]) == [b"12", b""]
    assert fs.cat(["fs/a"], start=one, end=three) == {"fs/a": b"12"}


def test_a_missing_pool_is_not_a_missing_file(tmp_path):
    fs, out = fsspec.filesystem("zeph"), str(tmp_path) + "/"
    cached = fsspec.filesystem("filecache", fs=fs)
    with zeph.connect() as cluster:
        cluster.create_pool("brief", size=1, pg_num=1).put("a", bytes(PIECE + 1))
        opened = fs.open("brief/a")
        cluster.command("pool rename", name="brief", to="renamed")
        try:
            results = fs.cat_ranges(["brief/a", "typo/a"], 0, 1) + list(fs.cat(["brief/a", "typo/a"], on_error="return").values())
            for call in (fs.cat, fs.cat_file, fs.open, fs.rm, fs.rm_file, lambda path: fs.get(path, out), lambda path: fs.cat(path + "*"),
                         lambda path: fs.get([path, path + "b"], out), lambda path: fs.get_file(path, out + "a"),
                         lambda path: fs.rm(path, recursive=True), lambda path: fs.get_mapper(path[:-2])["a"],
                         lambda path: fsspec.get_mapper("simplecache::zeph://" + path[:-2])["a"],
                         lambda path: fsspec.get_mapper("filecache::zeph://" + path[:-2])["a"]):
                results += [pytest.raises(zeph.Failed, call, path).value for path in ("brief/a", "typo/a")]
            results.append(pytest.raises(zeph.Failed, cached.open, "brief/a").value)
        finally:
            cluster.command("pool rm", name="renamed", name2="renamed", yes=True)
        results.append(pytest.raises(zeph.Failed, lambda: [opened.seek(at % 2 * PIECE) + len(opened.read(1)) for at in range(10_000)]).value)
    assert [error for error in results if isinstance(error, OSError) or "pool" not in str(error)] == []
    assert not (fs.exists("brief") or fs.exists("typo/a") or fs.isfile("typo/a"))


def test_get_two_names_of_one_file(fs, pool, tmp_path):
    fs.pipe({"fs/d/a": b"first", "fs/d/b": b"second"})
    (tmp_path / "b").symlink_to("a")
    with pytest.raises(FileExistsError):
        fs.get("fs/d/", str(tmp_path), recursive=True)
    assert (tmp_path / "a").read_bytes() == b"first"


def test_reads_of_small_files_overlap(fs, pool, tmp_path, monkeypatch):
    files = {f"fs/{i // 100}/{i:03}": b"%d" % i for i in range(1000)}
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(pool.put, (path[3:] for path in files), files.values()))
    fs.cat("fs/[01]/*")     # opens the sessions
    send_ahead, call = Network.send_ahead, Network.call

    def overlapping(read):
        """Checks that at least 16 requests are sent before the reply to any of them is used."""
        events = []
        with monkeypatch.context() as patch:
            patch.setattr(Network, "send_ahead", lambda *args: (events.append("s"), send_ahead(*args))[1])
            patch.setattr(Network, "call", lambda *args: (events.append("w"), call(*args))[1])
            result = read()
        assert 16 * "s" in "".join(events)
        return result

    assert overlapping(lambda: fs.cat("fs/*/*")) == files
    some = list(files)[:100]
    assert overlapping(lambda: fs.cat_ranges(some, 1, 2)) == [files[path][1:2] for path in some]
    overlapping(lambda: fs.get("fs/0/0[012]*", str(tmp_path) + "/"))
    downloaded = {f"fs/0/{path.name}": path.read_bytes() for path in tmp_path.iterdir()}
    assert downloaded == {path: files[path] for path in some[:30]}


def test_several_files_of_any_size_or_none(fs, tmp_path):
    files = {"fs/d/a": b"", "fs/d/b": bytes(SMALL + 1), "fs/d/c": bytes(SMALL), "fs/d/e/f": b"0123"}
    fs.pipe(files)
    paths = [*files, "fs/d/bad", "fs/d/e"]
    assert fs.cat(paths, on_error="omit") == files
    assert isinstance(fs.cat(paths, on_error="return")["fs/d/bad"], FileNotFoundError)
    with pytest.raises(FileNotFoundError, match="d/bad"):
        fs.cat(paths)
    assert fs.cat(["fs/d/a", "fs/d/e/f"], start=-3, end=3) == {"fs/d/a": b"", "fs/d/e/f": b"12"}
    assert fs.cat_ranges(["fs/d/e/f"] * 4, [1, None, 2, 3], [3, 1, None, 3]) == [b"12", b"0", b"23", b""]
    assert isinstance(fs.cat_ranges(paths, 0, 1)[-1], FileNotFoundError)
    pytest.raises(FileNotFoundError, fs.cat_ranges, paths, 0, 1, on_error="raise")
    pytest.raises(ValueError, fs.cat_ranges, paths, [0], [1])
    fs.get("fs/d", str(tmp_path), recursive=True)
    assert {path: (tmp_path / path[3:]).read_bytes() for path in files} == files
    pytest.raises(FileNotFoundError, fs.get, ["fs/d/a", "fs/d/bad"], str(tmp_path) + "/")


def test_unreadable_directory_is_not_taken_for_empty(fs, tmp_path, monkeypatch):
    (tmp_path / "locked").mkdir()
    (tmp_path / "locked" / "a").write_bytes(b"a")
    scandir = os.scandir

    def deny(path):     # modes do not apply to root
        if path.endswith("locked"):
            raise PermissionError(path)
        return scandir(path)

    with monkeypatch.context() as patch, pytest.raises(PermissionError, match="locked"):
        patch.setattr(os, "scandir", deny)
        fs.put(str(tmp_path), "fs/d", recursive=True)


def test_removed_pool_hides_no_other(fs, monkeypatch):
    fs.pipe("fs/a", b"a")
    monkeypatch.setattr(zeph.Cluster, "pools", lambda _: ["fs", "just-removed"])
    assert fs.find("") == ["fs/a"]


@pytest.fixture
def requests(monkeypatch):
    """Counts the scans of a pool, and the other requests to OSDs."""
    counts = []

    def count(owner, method):
        original = getattr(owner, method)
        monkeypatch.setattr(owner, method, lambda *args, **options: (counts.append(method), original(*args, **options))[1])

    count(zeph.Pool, "list")
    count(Connection, "read_task")
    count(Connection, "write_task")
    return counts


@pytest.mark.parametrize("source", ["fs/t", "fs/t/*", "fs/t/d*/e", [f"fs/t/d{i}/e/f" for i in range(40)]], ids=str)
def test_a_recursive_call_lists_once(fs, tmp_path, requests, source):
    fs.pipe({f"fs/t/d{i}/e/f": b"%d" % i for i in range(40)})
    targets = [f"fs/c/{i}" for i in range(40)] if isinstance(source, list) else "fs/c/"
    for call in (lambda: fs.copy(source, targets, recursive=True), lambda: fs.expand_path(source, recursive=True),
                 lambda: fs.rm(source, recursive=True)):
        requests.clear()
        call()
        assert requests.count("list") <= 1 + (isinstance(source, list) or "*" in source)    # rm looks for hidden directories
    assert sorted(fs.cat("fs/c", recursive=True, on_error="omit").values()) == sorted(b"%d" % i for i in range(40))
    assert not fs.exists("fs/t")


@pytest.mark.parametrize("cache", ["simplecache", "filecache"])
def test_a_recursive_get_through_a_cache(fs, tmp_path, cache):
    fs.pipe({"fs/d/a": b"a", "fs/d/e/b": b"b"})
    cached = fsspec.filesystem(cache, fs=fs, cache_storage=str(tmp_path / "cache"))
    cached.get("fs/d", str(tmp_path / "d"), recursive=True)
    assert [(tmp_path / "d" / name).read_bytes() for name in ("a", "e/b")] == [b"a", b"b"]


def test_a_missing_file_costs_no_scan(fs, tmp_path, requests):
    fs.pipe("fs/d/a", b"a")
    requests.clear()
    for call in fs.cat, fs.cat_file, fs.open, fs.ukey, fs.rm, fs.rm_file, lambda path: fs.get_file(path, str(tmp_path / "a")):
        pytest.raises(FileNotFoundError, call, "fs/d/none")
    pytest.raises(FileNotFoundError, fs.rm, ["fs/d/none", "fs/d/other"])
    assert "list" not in requests
    assert fs.exists("fs/d") and fs.isdir("fs/d") and fs.info("fs/d")["type"] == "directory"


def test_requests_for_each_file(fs, tmp_path, requests):
    for i in range(100):
        (tmp_path / f"up/{i % 10}/deep").mkdir(parents=True, exist_ok=True)
        (tmp_path / f"up/{i % 10}/deep/{i}").write_bytes(b"%d" % i)
    calls = {"put": lambda: fs.put(str(tmp_path / "up"), "fs/t", recursive=True),
             "get": lambda: fs.get("fs/t", str(tmp_path / "down"), recursive=True),
             "walk": lambda: list(fs.walk("fs/t")), "du": lambda: fs.du("fs/t", withdirs=True),
             "rm": lambda: fs.rm("fs/t", recursive=True)}
    for name, call in calls.items():
        requests.clear()
        call()
        assert requests.count("list") <= 2, name    # a put also surveys the pool, and looks at its destination
        assert len(requests) <= {"put": 100 + 30, "get": 105, "rm": 105}.get(name, 5), name
    assert (tmp_path / "down/7/deep/37").read_bytes() == b"37"


@pytest.mark.parametrize("options", [{}, {"maxdepth": 2}, {"topdown": False}])
def test_walk_matches_local_files(fs, tmp_path, options):
    for name in "a", "b/c", "b/d/e", "b/d/f/g", "b.x/h", "b0":
        fs.pipe_file(f"fs/t/{name}", b"x")
    fs.get("fs/t", str(tmp_path), recursive=True)

    def walk(system, root):
        return {path[len(root):]: (sorted(dirs), sorted(files)) for path, dirs, files in system.walk(root, **options)}

    assert walk(fs, "fs/t") == walk(fsspec.filesystem("file"), str(tmp_path / "t"))
    assert list(fs.walk("fs/none")) == []
    fs.rm("fs/t/b/c")
    assert walk(fs, "fs/t")["/b"][1] == []


def test_files_of_one_call_do_not_conflict(fs, tmp_path):
    (tmp_path / "x").write_bytes(b"x")
    (tmp_path / "y").write_bytes(b"y")
    (tmp_path / "z").write_bytes(b"z")
    sources = [str(tmp_path / name) for name in "xyz"]
    pytest.raises(NotADirectoryError, fs.put, sources, ["fs/first", "fs/a", "fs/a/b"])
    pytest.raises(IsADirectoryError, fs.put, sources, ["fs/first", "fs/c/d", "fs/c"])
    assert not fs.exists("fs/a/b") and not fs.isfile("fs/c")
    fs.put(sources, ["fs/0", "fs/1", "fs/2"], mode="create")
    pytest.raises(FileExistsError, fs.put, sources[::-1], ["fs/new", "fs/newer", "fs/2"], mode="create")
    fs.copy(["fs/0", "fs/1", "fs/2"], ["fs/1", "fs/2", "fs/3"])     # in order, because each copy reads the previous one
    assert fs.cat("fs/3") == b"x"
    with fs.transaction:
        fs.put(sources, ["fs/t/x", "fs/t/y", "fs/t/z"])
        assert not fs.exists("fs/t")
    assert fs.cat("fs/t/z") == b"z"


def test_get_with_room_for_one_temporary_file(fs, tmp_path, monkeypatch):
    fs.pipe({f"fs/d/{i}": b"%d" % i for i in range(10)})
    temporary = _localfile._temporary

    def scarce(directory, mode):
        if list(tmp_path.glob(".zeph-*")):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return temporary(directory, mode)

    monkeypatch.setattr(_localfile, "_temporary", scarce)
    fs.get("fs/d/", str(tmp_path), recursive=True)
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {str(i): b"%d" % i for i in range(10)}


def test_files_before_a_rejected_one_are_stored(fs, tmp_path):
    fs.pipe("fs/file", b"")
    sources = [str(tmp_path / str(i)) for i in range(10)]
    for i in range(10):
        (tmp_path / str(i)).write_bytes(b"%d" % i)
    pytest.raises(NotADirectoryError, fs.put, sources, [*(f"fs/d/{i}" for i in range(9)), "fs/file/9"])
    assert fs.cat("fs/d/*") == {f"fs/d/{i}": b"%d" % i for i in range(9)}


def test_copy_of_files_that_need_several_requests(fs, pool, monkeypatch):
    fs.pipe({f"fs/d/{name}": b"old" for name in ("a", "grown", "omap", "z")})
    pool.set_omap("d/omap", {"key": b"value"})
    copy = zeph.Pool._copy_task

    def grow_and_copy(self, name, *args):
        if name == "d/grown":
            pool.put(name, b"longer than listed")
        return copy(self, name, *args)

    monkeypatch.setattr(zeph.Pool, "_copy_task", grow_and_copy)
    fs.copy("fs/d", "fs/e", recursive=True)
    assert fs.cat("fs/e/*") == {"fs/e/a": b"old", "fs/e/grown": b"longer than listed", "fs/e/omap": b"old", "fs/e/z": b"old"}
    assert dict(pool.omap("e/omap")) == {"key": b"value"}
