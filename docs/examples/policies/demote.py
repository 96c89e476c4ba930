"""Move the primaries away from an OSD whose disk is much slower than the others.

Only a primary serves reads, so this takes the slow disk out of the read path without moving any data. Writes still
wait for every replica. The policy never demotes more than a third of the OSDs, because someone has to serve the reads.
"""

from __future__ import annotations

import zeph_policy


def policy(cluster: zeph_policy.Cluster, factor: float = 5, patience: int = 2) -> None:
    """Demote an OSD once its commits have taken factor times the median for patience seconds."""
    slow_for: dict[int, int] = {}  # seconds, by OSD
    for _ in cluster.every(1):
        try:
            osds = [osd for osd in cluster.osds() if osd["up"] and osd["commit_us"] > 0]
            if osds:
                adjust(cluster, osds, slow_for, factor, patience)
        except zeph_policy.Error as error:
            if error.code == "rejected":
                raise
            print(error)  # the monitors may have no quorum, so try again in a second


def adjust(cluster: zeph_policy.Cluster, osds: list[zeph_policy.Json], slow_for: dict[int, int],
           factor: float, patience: int) -> None:
    osds.sort(key=lambda osd: int(osd["commit_us"]), reverse=True)
    median = osds[len(osds) // 2]["commit_us"]
    demoted = sum(osd["primary_affinity"] == 0 for osd in osds)
    for osd in osds:
        ratio = osd["commit_us"] / median
        slow_for[osd["id"]] = slow_for.get(osd["id"], 0) + 1 if ratio > factor else 0
        if osd["primary_affinity"] > 0 and slow_for[osd["id"]] >= patience and demoted < len(osds) // 3:
            print(f"osd.{osd['id']} commits {ratio:.0f} times slower than the median")
            cluster.command("osd primary-affinity", id=osd["id"], weight=0)
            demoted += 1
        elif osd["primary_affinity"] == 0 and ratio < (1 + factor) / 2:  # a lower threshold avoids flapping
            cluster.command("osd primary-affinity", id=osd["id"], weight=1)
            demoted -= 1
    cluster.measure("demoted", demoted)


zeph_policy.run(policy)
