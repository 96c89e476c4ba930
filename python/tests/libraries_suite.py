"""Runs the same programs on zeph:// and on a local directory. test_fsspec.py runs this with pytest.

Each program writes below a root, and returns what it reads back. If fails is set, it raises an error while it writes.
"""
from __future__ import annotations

import gc
import io
import tarfile
from pathlib import Path
from typing import Any, Callable, Iterator

import dask.dataframe
import duckdb
import fsspec
import numpy
import pandas
import polars
import pyarrow.dataset
import pyarrow.parquet
import pytest
import xarray
import zarr

import zeph

ROWS = 2000
FRAME = pandas.DataFrame({"n": numpy.arange(ROWS), "group": numpy.arange(ROWS) % 4, "text": [f"row {i}" for i in range(ROWS)]})
GRID = numpy.arange(64.0 * 64).reshape(64, 64)


class Broken(Exception):
    """The error of a failing program."""


class Unwritable:
    def __str__(self) -> str:
        raise Broken


def check(fails: bool) -> None:
    if fails:
        raise Broken


def with_pandas(root: str, fails: bool) -> Any:
    (FRAME.assign(text=[*FRAME.text[1:], Unwritable()]) if fails else FRAME).to_csv(f"{root}/a.csv.gz", chunksize=100)
    FRAME.to_parquet(f"{root}/a.parquet")
    FRAME.to_json(f"{root}/a.json")
    frames = pandas.read_csv(f"{root}/a.csv.gz"), pandas.read_parquet(f"{root}/a.parquet"), pandas.read_json(f"{root}/a.json")
    return [frame.to_dict("list") for frame in frames]


def with_pyarrow(root: str, fails: bool) -> Any:
    (fs, path), table = fsspec.url_to_fs(root), pyarrow.table(FRAME)
    with pyarrow.parquet.ParquetWriter(f"{path}/a.parquet", table.schema, filesystem=fs) as writer:
        writer.write(table)
        check(fails)
        writer.write(table)
    pyarrow.dataset.write_dataset(table, f"{path}/set", filesystem=fs, format="parquet", partitioning=["group"],
                                  partitioning_flavor="hive", existing_data_behavior="delete_matching")
    tables = (pyarrow.parquet.read_table(f"{path}/{name}", filesystem=fs) for name in ("a.parquet", "set"))
    return [one.sort_by("n").to_pydict() for one in tables]


def with_dask(root: str, fails: bool) -> Any:
    def part(i: int) -> pandas.DataFrame:
        check(fails and i == 2)
        return FRAME[FRAME.group == i]

    with dask.config.set(scheduler="synchronous" if fails else "threads"):  # threads would go on writing after an error
        table = dask.dataframe.from_map(part, range(4), meta=FRAME[:0])
        table.to_parquet(f"{root}/table", overwrite=True)
        table.to_csv(f"{root}/csv/*.csv", index=False)
    table = dask.dataframe.read_parquet(f"{root}/table")
    return len(table), table.n.sum().compute(), dask.dataframe.read_csv(f"{root}/csv/*.csv").compute().to_dict("list")


def with_zarr(root: str, fails: bool) -> Any:
    group = zarr.open_group(f"{root}/a.zarr", mode="w")
    plain = group.create_array("plain", shape=GRID.shape, chunks=(8, 8), dtype="f8")
    plain[:32] = GRID[:32]
    check(fails)
    plain[16:48] = 0    # removes chunks, half of which do not exist
    group.create_array("sharded", shape=GRID.shape, chunks=(8, 8), shards=(32, 32), dtype="f8")[:] = GRID
    group = zarr.open_group(f"{root}/a.zarr", mode="r")
    return sorted(group), group["plain"][:].tolist(), group["sharded"][5:20, 30:40].tolist()


def with_xarray(root: str, fails: bool) -> Any:
    def block(data: numpy.ndarray) -> numpy.ndarray:
        check(fails)
        return data

    data = xarray.Dataset({"heat": (("x", "y"), GRID)}, coords={"x": numpy.arange(64)}).chunk(16)
    with dask.config.set(scheduler="synchronous" if fails else "threads"):
        lazy = data.copy(data={"heat": data.heat.data.map_blocks(block, meta=GRID[:0, :0])})
        lazy.to_zarr(f"{root}/a.zarr", mode="w", consolidated=False)
    data.to_zarr(f"{root}/a.zarr", append_dim="x", consolidated=False)
    return xarray.open_zarr(f"{root}/a.zarr", consolidated=False).load().to_dict()


def with_duckdb(root: str, fails: bool) -> Any:
    """DuckDB never closes its compressed files, nor those of an export."""
    def connect() -> Any:
        db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
        if "://" in root:
            db.register_filesystem(fsspec.url_to_fs(root)[0])
        return db

    names = "a.csv.gz", "a.csv", "a.parquet"
    with connect() as db, connect() as other:
        db.execute(f"create table marks as select range as n from range({5 * ROWS})")
        column = "if(n < 9000, n, error('broken')) as n" if fails else "n"
        for name in names:
            db.execute(f"copy (select {column} from marks) to '{root}/{name}'")
        db.execute(f"export database '{root}/backup'")
        other.execute(f"import database '{root}/backup'")
        return [other.sql(f"select count(*), sum(n) from {source}").fetchall() for source in ["marks", *(f"'{root}/{name}'" for name in names)]]


def with_polars(root: str, fails: bool) -> Any:
    frame = polars.DataFrame(FRAME.to_dict("list"))
    with fsspec.open(f"{root}/a.csv", "wb") as file:
        frame.write_csv(file)
        check(fails)
        frame.write_csv(file, include_header=False)
    with fsspec.open(f"{root}/a.parquet", "wb") as file:
        frame.write_parquet(file)
    with fsspec.open(f"{root}/a.parquet") as file:
        return polars.read_csv(f"{root}/a.csv").rows(), polars.read_parquet(file).rows()


def with_zip(root: str, fails: bool) -> Any:
    with fsspec.open(f"zip://a.txt::{root}/url.zip", "w", zip={"mode": "w"}) as file:
        file.write("first")
        check(fails)
        file.write(" and second")
    archive = fsspec.filesystem("zip", fo=f"{root}/closed.zip", mode="w")
    archive.pipe({"a.txt": b"a", "dir/b.txt": b"b"})
    archive.close()
    del archive
    return [fsspec.filesystem("zip", fo=f"{root}/{name}").cat(["a.txt"]) for name in ("url.zip", "closed.zip")]


def with_tar(root: str, fails: bool) -> Any:
    with fsspec.open(f"{root}/a.tar.gz", "wb") as file, tarfile.open(fileobj=file, mode="w|gz") as archive:
        for name in "a", "dir/b":
            member = tarfile.TarInfo(name)
            member.size = len(name)
            archive.addfile(member, io.BytesIO(name.encode()))
            check(fails)
    return fsspec.filesystem("tar", fo=f"{root}/a.tar.gz").cat(["a", "dir/b"])


def with_caches(root: str, fails: bool) -> Any:
    results, url = [], root if "://" in root else f"file://{root}"
    for cache in "simplecache", "filecache":
        with fsspec.open(f"{cache}::{url}/{cache}", "w") as file:
            file.write("first")
            check(fails)
            file.write(" and second")
        with fsspec.open(f"{cache}::{url}/{cache}") as file:
            results += [file.read(), fsspec.get_mapper(f"{cache}::{url}").get("missing")]
    return results


# Each program, and whether its failure keeps the old files. Otherwise it leaves what it would on a disk.
PROGRAMS = {with_pandas: True, with_pyarrow: True, with_dask: False, with_zarr: False, with_xarray: False, with_duckdb: True,
            with_polars: True, with_zip: False, with_tar: True, with_caches: True}


@pytest.fixture(scope="module")
def pool() -> Iterator[str]:
    with zeph.connect() as cluster:
        yield cluster.create_pool("libraries", size=1, pg_num=1).name
        cluster.command("pool rm", name="libraries", name2="libraries", yes=True)


def files(root: str) -> dict[str, bytes]:
    fs, path = fsspec.url_to_fs(root)
    return {name[len(path):]: fs.cat_file(name) for name in fs.find(path)}


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.__name__)
def test_like_a_local_directory(program: Callable[[str, bool], Any], pool: str, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    local, remote = str(tmp_path), f"zeph://{pool}/{program.__name__}"
    expected, names = program(local, False), files(local).keys()
    assert program(remote, False) == expected
    stored = files(remote)
    assert stored.keys() == names
    assert [record for record in caplog.records if record.name == "zeph"] == []

    # The errors stay alive, and with them any file that the failed attempts have left open.
    errors = [pytest.raises((Broken, duckdb.InvalidInputException), program, root, True) for root in (local, remote)]
    assert errors[0].type is errors[1].type
    if PROGRAMS[program]:
        # DuckDB writes to a temporary name, and cannot remove a file there that is stored only when it is collected.
        assert {name: data for name, data in files(remote).items() if name != "/tmp_a.csv.gz"} == stored
    else:
        assert files(remote).keys() == files(local).keys()

    assert program(remote, False) == expected
    stored = files(remote)
    del errors
    gc.collect()
    assert files(remote) == stored


def test_an_array_in_a_renamed_pool_does_not_read_as_zeros() -> None:
    with zeph.connect() as cluster:
        cluster.create_pool("arrays", size=1, pg_num=1)
        array = zarr.open_array("zeph://arrays/a", mode="w", shape=(4,), chunks=(2,), dtype="i4")
        array[:] = 7
        cluster.command("pool rename", name="arrays", to="moved")
        try:
            with pytest.raises(zeph.Failed, match="renamed"):
                array[:]
        finally:
            cluster.command("pool rm", name="moved", name2="moved", yes=True)
