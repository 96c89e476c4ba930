"""Throttle recovery so that the clients' mean latency stays near a target.

The controller is TCP's: it halves each OSD's recovery rate while clients are too slow, and otherwise raises it in steps.
It sees the latency about a second late, and the OSDs learn the new rate with their next beacon, so it cannot prevent
the first spike. It only trades recovery time for latency, and PGs stay degraded for longer.
"""

from __future__ import annotations

import zeph_policy

MIB = 1 << 20


def is_recovering(cluster: zeph_policy.Cluster) -> bool:
    states = cluster.command("status")["pgs"]["by_state"]
    return any("recover" in s["state"] or "backfill" in s["state"] for s in states)


def policy(cluster: zeph_policy.Cluster, target_ms: float = 20, least: int = 4, most: int = 128, step: int = 4) -> None:
    """Keep the rate between least and most MiB/s. With both the same, this is a fixed limit."""
    rate = min(most, 4 * least)
    applied = None
    for _ in cluster.every(1):
        try:
            if is_recovering(cluster):
                latency_ms = cluster.clients()["latency_us"] / 1000
                if latency_ms > target_ms:
                    rate = max(least, rate // 2)
                else:
                    rate = min(most, rate + step)
                cluster.measure("limit_mib", rate, "mean")
            if rate != applied:
                cluster.command("config set", who="osd", name="osd_recovery_max_bytes", value=rate * MIB)
                applied = rate
        except zeph_policy.Error as error:
            if error.code == "rejected":
                raise
            print(error)  # the monitors may have no quorum, so try again in a second


zeph_policy.run(policy)
