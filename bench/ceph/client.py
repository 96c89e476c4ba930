"""The benchmark's client for the Python rows. Its argument is the module to measure: rados or zeph.rados.

Like the Go clients, it reads a job from its standard input and prints the result; see package workload.
"""
import importlib
import json
import math
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

WARM_UP = 200   # objects that are looked at before the measurement, so that all connections are open


def measure(ioctx: Any, job: dict[str, Any]) -> dict[str, float]:
    """Runs a closed loop in each of the job's threads."""
    names = [job["Objects"]["Prefix"] + str(i) for i in range(job["Objects"]["Count"])]
    size, data = job["Size"], os.urandom(job["Size"])

    def read(name: str) -> None:
        if (got := len(ioctx.read(name, size))) != size:
            sys.exit(f"read {name}: got {got} bytes, expected {size}")

    def work(_: int) -> list[float]:
        latencies = []
        while (began := time.monotonic()) < start + job["Seconds"]:
            operation(random.choice(names))
            latencies.append(1000 * (time.monotonic() - began))
        return latencies

    operation = {"read": read, "write": lambda name: ioctx.write_full(name, data)}[job["Op"]]
    for name in names[:WARM_UP]:
        ioctx.stat(name)
    start = time.monotonic()
    with ThreadPoolExecutor(job["InFlight"]) as threads:
        results = list(threads.map(work, range(job["InFlight"])))
    seconds, latencies = time.monotonic() - start, sorted(latency for result in results for latency in result)
    percentiles = {key: latencies[math.ceil(share * len(latencies)) - 1]
                   for key, share in {"P50": 0.5, "P99": 0.99, "P999": 0.999, "Max": 1}.items() if latencies}
    return {"Ops": len(latencies), "Seconds": seconds, **percentiles}


def main() -> None:
    job = json.load(sys.stdin)
    cluster = importlib.import_module(sys.argv[1]).Rados(conffile=job["Config"])
    cluster.connect()
    ioctx = cluster.open_ioctx(job["Pool"])
    print(json.dumps(measure(ioctx, job)), flush=True)
    os._exit(0)     # CPU time is counted back from the exit, so a shutdown would distort it


if __name__ == "__main__":
    main()
