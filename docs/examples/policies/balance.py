"""Even out the OSDs' data with upmaps, one greedy round at a time, or let the built-in balancer do it.

Each round moves PGs from the fullest OSD to the emptiest one on a host that the PG does not use yet. Unlike the
built-in balancer, it assumes equal weights, one device class and a rule that separates hosts, and it never moves
a PG twice.
"""

from __future__ import annotations

import zeph_policy


def plan(pgs: list[zeph_policy.Json], hosts: dict[int, str], held: dict[int, int], moves: int) -> list[str]:
    """Return upmap items, such as "1.a 3 5" to move PG 1.a from osd.3 to osd.5."""
    items: list[str] = []
    movable = [pg for pg in pgs if not pg.get("upmapped")]
    while len(items) < moves:
        source = max(held, key=lambda osd: held[osd])
        choices = [(max(held[source] - pg["bytes"], held[to] + pg["bytes"]), i, to)
                   for i, pg in enumerate(movable) if source in pg["up"]
                   for to in held if hosts[to] not in [hosts.get(osd) for osd in pg["up"]]]
        if not choices or min(choices)[0] >= held[source]:
            break
        _, i, to = min(choices)  # leaves the fuller of the two OSDs as empty as possible
        pg = movable.pop(i)
        held[source] -= pg["bytes"]
        held[to] += pg["bytes"]
        items.append(f"{pg['pg']} {source} {to}")
    return items


def policy(cluster: zeph_policy.Cluster, balancer: str = "greedy", moves: int = 4) -> None:
    """balancer is greedy, builtin or off. The last two only measure, so that all three have the same columns."""
    if balancer not in ("greedy", "builtin", "off"):
        raise ValueError(f"balancer {balancer}: expected greedy, builtin or off")
    if balancer == "builtin":
        cluster.command("balancer on")
    for _ in cluster.every(2):
        hosts = {osd["id"]: osd["host"] for osd in cluster.osds() if osd["up"] and osd["in"]}
        pgs = cluster.pgs()
        held = {osd: sum(pg["bytes"] for pg in pgs if osd in pg["up"]) for osd in hosts}
        if not any(held.values()):
            continue
        cluster.measure("excess_percent", 100 * max(held.values()) * len(held) / sum(held.values()) - 100)
        if balancer == "greedy" and all(pg["state"] == "active+clean" for pg in pgs):
            if items := plan(pgs, hosts, held, moves):
                cluster.command("osd upmap", items=";".join(items))


zeph_policy.run(policy)
