"""Tries everything that a policy can do, and crashes unless the cluster responds as the reference says."""

from __future__ import annotations

from typing import Callable

import zeph_policy


def code_of(call: Callable[[], object]) -> str:
    try:
        call()
    except zeph_policy.Error as error:
        return error.code
    return "ok"


def requests(cluster: zeph_policy.Cluster) -> None:
    def code(op: str, pool: str = "sim", **fields: object) -> str:
        return code_of(lambda: cluster.request(op, pool, "lock", **fields))

    assert [code("read"), code("stat"), code("remove"), code("write", data="", if_version="1'1")] == 4 * ["not_found"]
    assert code("read", "missing") == "not_found"
    for pool, cause in ("sim", "the object does not exist"), ("missing", "the pool does not exist"):
        try:
            cluster.request("stat", pool, "lock")
        except zeph_policy.Error as error:
            assert error.text == f"stat lock in pool {pool}: {cause}", error.text
    first = cluster.request("write", "sim", "lock", data="longer", if_absent=True)["version"]
    assert code("write", data="b", if_absent=True) == "exists"
    cluster.request("write", "sim", "lock", data="é", if_version=first)
    assert [code("append", data="c", if_version=first), code("remove", if_version=first)] == 2 * ["mismatch"]
    last = cluster.request("append", "sim", "lock", data="!")["version"]
    assert cluster.request("read", "sim", "lock") == {"version": last, "size": 3, "data": "é!"}
    cluster.request("write", "sim", "lock", data="")
    assert cluster.request("read", "sim", "lock")["data"] == ""
    last = cluster.request("write", "sim", "lock", size=4 << 20)["version"]
    assert cluster.request("read", "sim", "lock") == {"version": last, "size": 4 << 20}
    assert [code("remove", if_version=last), code("stat"), code("append", data="left")] == ["ok", "not_found", "ok"]


def commands(cluster: zeph_policy.Cluster) -> None:
    assert code_of(lambda: cluster.command("pool set", name="sim", size=1, yes=True)) == "rejected"
    assert code_of(lambda: cluster.command("osd out", ids=[0, 1, 2], yes=True)) == "rejected"
    assert code_of(lambda: cluster.command("pool rm", name="sim")) == "rejected"
    assert code_of(lambda: cluster.command("osd reweight", id=0, wieght=1)) == "rejected"
    cluster.command("osd out", id=0, dry_run=True)
    cluster.command("osd primary-affinity", id=0, weight=0.5)
    assert cluster.command("pg query", pg="1.0")["pg"] == "1.0"
    cluster.command("flag set", flag="norecover")
    assert "OSDMAP_FLAGS" in cluster.health()
    cluster.command("flag unset", flag="norecover")
    assert cluster.osds()[0]["primary_affinity"] == 0.5


def policy(cluster: zeph_policy.Cluster, answer: int) -> None:
    requests(cluster)
    commands(cluster)
    while not any(osd["ops_per_second"] and osd["latency_us"] and osd["commit_us"] for osd in cluster.osds()):
        cluster.sleep(0.2)
    cluster.measure("answer", answer)
    cluster.command("osd out", id=3)  # the scenario waits for this


zeph_policy.run(policy)
