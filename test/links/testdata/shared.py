"""The clients of shared_test.go: shared.py put|get POOL/OBJECT FILE, probe, or two-pools [URL CURL...]."""
from __future__ import annotations

import functools
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait

import zeph


def timed(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def summary(times: list[float]) -> str:
    return f"median {1000 * statistics.median(times):.0f} ms, worst {1000 * max(times):.0f} ms"


def probe(pool: zeph.Pool) -> None:
    """Prints how long small and large requests take."""
    puts = [timed(functools.partial(pool.put, f"small{n}", bytes(64 << 10))) for n in range(30)]
    gets = [timed(functools.partial(pool.get, f"small{n}")) for n in range(30)]
    put, get = timed(lambda: pool.put("large", bytes(16 << 20))), timed(lambda: pool.get("large"))
    print(f"64 KiB: put {summary(puts)}, get {summary(gets)}; 16 MiB: put {put:.1f} s, get {get:.1f} s", end="")


def two_pools(put: Callable[[str, str, bytes], object], read_near: Callable[[], object]) -> None:
    """Reads beside an upload. A read that waited its turn would see several of the upload's writes finish."""
    put("near", "photo", bytes(500_000))
    alone, beside, overtaken = [timed(read_near) for _ in range(20)], [], 0
    with ThreadPoolExecutor(12) as executor:
        writes = [executor.submit(put, "far", str(n), bytes(4 << 20)) for n in range(32)]
        while pending := wait(writes, timeout=0.5).not_done:
            beside.append(timed(read_near))
            overtaken = max(overtaken, sum(write.done() for write in pending))
        for write in writes:
            write.result()
    print(f"a listing and a read: alone {summary(alone)}; beside the upload {summary(beside)}")
    assert overtaken < 5, f"{overtaken} writes crossed the slow link during one read"


def two_buckets(url: str, *curl: str) -> None:
    def request(*args: str, data: bytes = b"") -> None:
        subprocess.run([*curl, *args], input=data, check=True, stdout=subprocess.DEVNULL)

    two_pools(lambda bucket, key, data: request("-XPUT", "--data-binary", "@-", f"{url}/{bucket}/{key}", data=data),
              lambda: request(f"{url}/near", f"{url}/near/photo"))


def main(verb: str, *args: str) -> None:
    with zeph.connect() as cluster:
        pool = cluster.pool("data")
        if verb == "put":
            pool.put(args[0].removeprefix("data/"), pathlib.Path(args[1]).read_bytes())
        elif verb == "get":
            pathlib.Path(args[1]).write_bytes(pool.get(args[0].removeprefix("data/")))
        elif verb == "probe":
            probe(pool)
        elif args:
            two_buckets(*args)
        else:
            pools = {"near": pool, "far": cluster.pool("offsite")}
            two_pools(lambda where, name, data: pools[where].put(name, data), lambda: (list(pool.list()), pool.get("photo")))


main(*sys.argv[1:])
