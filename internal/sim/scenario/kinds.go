package scenario

import (
	"cmp"
	"slices"
)

// Kind describes a kind of random fault.
type Kind struct {
	// Name is the kind's permanent short name. Random number generators are seeded from it, so it must never change.
	Name string
	// Label is a descriptive alias for a fault kind whose Name is cryptic, and is empty otherwise. Users see it in
	// place of Name, and either one is accepted as input.
	Label string
	Doc   string
	Where []string // targets that can inject it
	// OnlyOnRequest marks fault kinds that are injected only when explicitly requested, and never chosen at random from
	// a seed. Some of them deliberately violate an assumption that the cluster relies on, to test that the checkers
	// detect the resulting failure. Others were added after regression seeds had been recorded, and including them in
	// the random choice would change the runs that those seeds produce.
	OnlyOnRequest bool
	NeedsZones    bool // the kind acts on a whole zone, so the scenario must have zones
}

// Kinds lists all kinds of random faults. The simulator picks from this list by index, so reordering it changes the run
// that each seed produces.
var Kinds = []Kind{
	{Name: "acklag", Label: "delay-lease-acks", Where: onlySim, Doc: "a primary's lease acknowledgements are delayed; then it is partitioned and marked down"},
	{Name: "all", Where: everywhere, Doc: "all OSDs crash at once, as in a power failure"},
	{Name: "ask", Label: "status-queries", Where: onlySim, Doc: "operators and clients repeatedly query the cluster's state"},
	{Name: "atlas", Label: "corrupt-each-replica", Where: onlySim, Doc: "a different object is corrupted in each replica of a PG"},
	{Name: "away", Label: "long-outage", Where: onlySim, Doc: "an OSD stays down while the map advances by many epochs"},
	{Name: "backlog", Where: onlySim, OnlyOnRequest: true, Doc: "an OSD misses writes while recovery is paused, and the limits of logs, transactions and messages are scaled down; picked by every fifth seed"},
	{Name: "balance", Where: onlySim, OnlyOnRequest: true, Doc: "the balancer is on, while operators set upmaps, drain OSDs and change a rule; never picked by a seed"},
	{Name: "bereave", Label: "wipe-last-replica", Where: onlySim, Doc: "an OSD gets an empty disk while the PG's other replicas are down"},
	{Name: "blackout", Where: onlySim, Doc: "all OSDs crash, one disk loses its latest durable writes, and they restart one by one"},
	{Name: "block", Where: notInContainers, Doc: "a firewall blocks one port of an OSD, so that the OSD receives no data but still responds to pings"},
	{Name: "choke", Label: "full-queues", Where: notInContainers, Doc: "an OSD's send queues are full for a while"},
	{Name: "churn", Where: everywhere, Doc: "operators move OSDs between hosts and change their CRUSH weights"},
	{Name: "client", Where: everywhere, Doc: "a client crashes with operations in flight, and a new one takes its place"},
	{Name: "contend", Where: everywhere, OnlyOnRequest: true, Doc: "clients race to create, compare and remove the same object; picked by a seed only in mixed runs"},
	{Name: "crash", Where: everywhere, Doc: "an OSD crashes and restarts after a random delay"},
	{Name: "cut", Where: everywhere, Doc: "an OSD is silently partitioned, in one direction or both"},
	{Name: "decay", Label: "corrupt-pg-metadata", Where: onlySim, Doc: "a PG's metadata is corrupted on one OSD, which detects it at its next start"},
	{Name: "deceive", Label: "rollback-all-disks", Where: onlySim, OnlyOnRequest: true, Doc: "every disk loses durable writes in a power failure; data is lost, but reads must never return data that was not written"},
	{Name: "delay", Where: everywhere, Doc: "messages from one OSD to another are delayed"},
	{Name: "disk", Where: everywhere, Doc: "an OSD's disk hangs or becomes slow"},
	{Name: "double", Where: everywhere, Doc: "two OSDs crash in quick succession"},
	{Name: "eio", Where: notInContainers, Doc: "a disk reports a write error and the OSD exits"},
	{Name: "flap", Where: everywhere, Doc: "an OSD restarts twice in quick succession"},
	{Name: "full", Where: onlySim, Doc: "an OSD's disk is full or nearly full for a while"},
	{Name: "garble", Where: onlySim, Doc: "an OSD's messages arrive truncated, and the receivers close the connections"},
	{Name: "gone", Where: onlySim, Doc: "an OSD crashes and never comes back; operators mark it out"},
	{Name: "grow", Where: onlySim, Doc: "an empty OSD joins"},
	{Name: "hang", Where: onlySim, Doc: "an OSD's event loop stalls, but it still responds to pings"},
	{Name: "hles", Label: "crash-after-activation", Where: onlySim, Doc: "a primary activates, the next interval's members learn of the activation, and the primary then stays down for a long time"},
	{Name: "isolate", Where: everywhere, Doc: "a primary is partitioned from everything except clients; its replicas restart during its lease"},
	{Name: "lag", Where: everywhere, OnlyOnRequest: true, Doc: "messages between any nodes, including clients and monitors, are delayed in one direction or both, often beyond the sender's timeout; picked by a seed only in mixed runs"},
	{Name: "late", Label: "late-timers", Where: onlySim, Doc: "timers on an OSD or monitor fire late"},
	{Name: "leap", Label: "clock-leap", Where: onlySim, OnlyOnRequest: true, Doc: "the wall clocks of one or many nodes are wrong by years, and then right again; picked by a seed only in mixed runs"},
	{Name: "lie", Label: "rollback-disk", Where: onlySim, Doc: "a disk loses writes that it reported as durable, reverting to an older state after a crash"},
	{Name: "link", Where: onlySim, Doc: "the link between two OSDs, or every link of one OSD, flaps"},
	{Name: "load", Where: everywhere, Doc: "clients issue a burst of concurrent operations"},
	{Name: "maim", Label: "partial-write-bad-disk", Where: onlySim, OnlyOnRequest: true, Doc: "a crash interrupts a write to a large object, and one member's disk is corrupted or dies; picked by a seed only in mixed runs"},
	{Name: "moment", Label: "crash-on-message", Where: onlySim, Doc: "an OSD crashes in the middle of peering, activation, recovery, backfill or a write"},
	{Name: "mon", Where: everywhere, Doc: "a monitor crashes, is paused or partitioned, or its disk hangs"},
	{Name: "mute", Label: "heartbeats-only", Where: onlySim, Doc: "only heartbeats get through from a primary to one of its replicas"},
	{Name: "omap", Label: "corrupt-omap", Where: onlySim, Doc: "an omap entry is corrupted in one replica of an object"},
	{Name: "out", Where: everywhere, Doc: "operators mark OSDs out and in, and reweight them"},
	{Name: "pair", Label: "isolate-pair", Where: onlySim, Doc: "a primary and one replica are partitioned from the rest and marked down"},
	{Name: "pause", Where: everywhere, Doc: "an OSD's process is paused (SIGSTOP)"},
	{Name: "pool", Where: everywhere, Doc: "operators change the pool's size, min_size and read_lease_interval"},
	{Name: "purge", Where: everywhere, Doc: "operators try to destroy an OSD that may still be needed"},
	{Name: "rate", Label: "clock-drift", Where: onlySim, OnlyOnRequest: true, Doc: "an OSD's clock drifts by up to 10 %, more than the protocol allows"},
	{Name: "rebuild", Label: "recover-from-osds", Where: onlySim, OnlyOnRequest: true, Doc: "all monitors are lost, and one is recovered from the OSDs; picked by a seed only in mixed runs"},
	{Name: "recreate", Where: everywhere, Doc: "a pool is removed and recreated with the same name"},
	{Name: "refuse", Where: everywhere, Doc: "a firewall refuses connections between OSDs"},
	{Name: "reject", Label: "reject-transaction", Where: onlySim, OnlyOnRequest: true, Doc: "a store rejects a transaction, so that one replica fails until its OSD is restarted; picked only along with backlog"},
	{Name: "relay", Label: "replace-acting-set", Where: onlySim, Doc: "a primary is partitioned and marked out; once new members are active, the old ones crash"},
	{Name: "relic", Label: "old-osd-copy", Where: onlySim, OnlyOnRequest: true, Doc: "an OSD starts from a copy of its directory that was made while it was stopped; picked by a seed only in mixed runs"},
	{Name: "replace", Where: notInContainers, Doc: "an OSD loses its disk and comes back with an empty one"},
	{Name: "replay", Where: []string{Sim, Lab}, Doc: "messages from a daemon or client are delivered twice, sometimes much later"},
	{Name: "reset", Where: everywhere, Doc: "connections are reset"},
	{Name: "resize", Where: onlySim, OnlyOnRequest: true, Doc: "operators raise the pg_num of a pool, so its PGs split; an OSD may crash during the split; never picked by a seed"},
	{Name: "restore", Label: "restore-monitors", Where: onlySim, OnlyOnRequest: true, Doc: "all monitors are lost, and are restored from an old backup or from old copies of their directories; picked by a seed only in mixed runs"},
	{Name: "retire", Label: "remove-while-away", Where: onlySim, OnlyOnRequest: true, Doc: "a pool and a snapshot are removed and recreated while OSDs are down for longer than the monitors keep maps; picked by a seed only in mixed runs"},
	{Name: "rot", Where: onlySim, Doc: "a block is corrupted in one replica of an object"},
	{Name: "rotate", Label: "crash-successors", Where: onlySim, Doc: "a primary is partitioned; its successors activate and crash, leaving a new OSD as primary"},
	{Name: "scrub", Where: everywhere, Doc: "operators scrub and repair placement groups"},
	{Name: "shrink", Label: "mtu-mismatch", Where: notInContainers, Doc: "the links of an OSD or monitor drop large packets but pass small ones"},
	{Name: "snap", Where: onlySim, OnlyOnRequest: true, Doc: "snapshots of the first pool are created, read, listed and removed; never picked by a seed"},
	{Name: "stop", Where: everywhere, Doc: "an OSD shuts down gracefully (SIGTERM) and restarts"},
	{Name: "straggle", Label: "delay-primary", Where: onlySim, Doc: "a primary's messages to its peers are delayed while it is marked down"},
	{Name: "survivor", Label: "recover-stale-monitor", Where: onlySim, OnlyOnRequest: true, Doc: "all monitors but one are lost, and that one is recovered although it has missed epochs; picked by a seed only in mixed runs"},
	{Name: "swizzle", Label: "rolling-partition", Where: onlySim, Doc: "several OSDs are partitioned one by one and reconnected in a different order"},
	{Name: "throttle", Label: "slow-link", Where: onlySim, OnlyOnRequest: true, Doc: "payloads queue for a slow link in front of an OSD or a client; picked by a seed only in mixed runs"},
	{Name: "torn", Label: "partial-write", Where: onlySim, OnlyOnRequest: true, Doc: "a write reaches only some members of a PG, and then the interval ends; picked by a seed only for erasure pools"},
	{Name: "transfer", Where: onlySim, Doc: "an operator transfers monitor leadership"},
	{Name: "turn", Label: "alternate-primaries", Where: onlySim, Doc: "a primary is partitioned; then its successor is partitioned instead, and the first returns"},
	{Name: "twin", Where: notInContainers, Doc: "a second daemon starts from a copy of an OSD's directory and must wait for the first"},
	{Name: "wall", Label: "clock-jump", Where: notInContainers, Doc: "a node's wall clock jumps"},
	{Name: "zone-outage", Where: onlySim, OnlyOnRequest: true, NeedsZones: true, Doc: "all daemons in a zone lose power; picked by a seed only if there are zones"},
	{Name: "zone-partition", Where: onlySim, OnlyOnRequest: true, NeedsZones: true, Doc: "a zone is partitioned from one or all other zones; picked by a seed only if there are zones"},
}

// KindNames returns the Name of every kind.
func KindNames() []string {
	var names []string
	for _, k := range Kinds {
		names = append(names, k.Name)
	}
	return names
}

// KindLabels returns the names of all kinds as they are shown to users, sorted.
func KindLabels() []string {
	var labels []string
	for _, k := range Kinds {
		labels = append(labels, cmp.Or(k.Label, k.Name))
	}
	slices.Sort(labels)
	return labels
}

// KindName returns the Name of a kind, given its Name or its Label. An unknown name is returned unchanged.
func KindName(name string) string {
	if k := KindNamed(name); k != nil {
		return k.Name
	}
	return name
}

// KindLabel returns a kind's display name, given its Name or its Label. An unknown name is returned unchanged.
func KindLabel(name string) string {
	if k := KindNamed(name); k != nil {
		return cmp.Or(k.Label, k.Name)
	}
	return name
}

// KindNamed returns the kind with the given Name or Label, or nil.
func KindNamed(name string) *Kind {
	for i := range Kinds {
		if k := &Kinds[i]; k.Name == name || (k.Label == name && name != "") {
			return k
		}
	}
	return nil
}
