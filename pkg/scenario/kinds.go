package scenario

import (
	"cmp"
	"slices"
)

// Kind describes a kind of random fault.
type Kind struct {
	// Name is the kind's permanent short name. Random generators are derived from it, so it must never change.
	Name string
	// Label is a descriptive name for a kind whose Name is opaque, and empty for the others. It is shown to users in
	// place of Name, and both are accepted wherever a kind is expected.
	Label string
	Doc   string
	Where []string // targets that can inject it
	// OnlyOnRequest kinds are never chosen by a seed. They either violate an assumption that the cluster relies on, in
	// order to test that the checkers notice, or are newer than the recorded seeds, whose runs must not change.
	OnlyOnRequest bool

	// Deprecated: use OnlyOnRequest.
	Asked bool `json:"-"`
}

// Kinds lists all kinds of random faults. The simulator picks from this list, so its order determines what a seed does.
var Kinds = []Kind{
	{Name: "acklag", Label: "delay-lease-acks", Where: onlySim, Doc: "acknowledgements of a primary's leases are delayed; then the primary is cut off and marked down"},
	{Name: "all", Where: everywhere, Doc: "all OSDs crash at once, as in a power failure"},
	{Name: "ask", Label: "status-queries", Where: onlySim, Doc: "operators and clients look at the state of the cluster again and again"},
	{Name: "atlas", Label: "corrupt-each-replica", Where: onlySim, Doc: "every copy of a placement group is damaged, each in another object"},
	{Name: "away", Label: "long-outage", Where: onlySim, Doc: "an OSD is down while the map goes through many epochs"},
	{Name: "bereave", Label: "wipe-last-replica", Where: onlySim, Doc: "an OSD gets an empty disk while all others with a copy are down"},
	{Name: "blackout", Where: onlySim, Doc: "all OSDs crash at once, one disk loses its newest durable transactions, and they restart one by one"},
	{Name: "block", Where: notInContainers, Doc: "a firewall blocks one port of an OSD: it gets no data from other OSDs, or from clients, but answers pings"},
	{Name: "choke", Label: "full-queues", Where: notInContainers, Doc: "the send queues of an OSD are full for a while"},
	{Name: "churn", Where: everywhere, Doc: "operators move OSDs between hosts and change their CRUSH weights"},
	{Name: "client", Where: everywhere, Doc: "a client crashes with open operations, and a new one takes its place"},
	{Name: "crash", Where: everywhere, Doc: "an OSD crashes, and restarts sooner or later"},
	{Name: "cut", Where: everywhere, Doc: "an OSD is cut off from others without notice, in one direction or both"},
	{Name: "decay", Label: "corrupt-pg-metadata", Where: onlySim, Doc: "a record of a placement group is damaged in one store, and the OSD finds that at its next start"},
	{Name: "deceive", Label: "rollback-all-disks", Where: onlySim, OnlyOnRequest: true, Doc: "the power fails, and all disks have lost writes that they had reported as durable: data is lost, but none may be invented"},
	{Name: "delay", Where: everywhere, Doc: "messages from one OSD to another take longer"},
	{Name: "disk", Where: everywhere, Doc: "the disk of an OSD hangs, or is slow"},
	{Name: "double", Where: everywhere, Doc: "two OSDs crash, one shortly after the other"},
	{Name: "eio", Where: notInContainers, Doc: "a disk reports a write error, and the OSD exits"},
	{Name: "flap", Where: everywhere, Doc: "an OSD restarts twice within a moment"},
	{Name: "full", Where: onlySim, Doc: "the disk of an OSD is nearly full, or full, for a while"},
	{Name: "garble", Where: onlySim, Doc: "messages of an OSD arrive truncated, and the receivers end the connections"},
	{Name: "gone", Where: onlySim, Doc: "an OSD crashes and never comes back; operators mark it out"},
	{Name: "grow", Where: onlySim, Doc: "an empty OSD joins"},
	{Name: "hang", Where: onlySim, Doc: "the event loop of an OSD stands still, but pings are answered"},
	{Name: "hles", Label: "crash-after-activation", Where: onlySim, Doc: "a primary activates, the next members learn of that, and then it is down for a long time"},
	{Name: "isolate", Where: everywhere, Doc: "a primary is cut off from all except clients, and marked down; others restart while its lease runs"},
	{Name: "late", Label: "late-timers", Where: onlySim, Doc: "timers of an OSD or monitor are late"},
	{Name: "lie", Label: "rollback-disk", Where: onlySim, Doc: "a disk has lost writes that it had reported as durable, and returns to an older state after a crash"},
	{Name: "link", Where: onlySim, Doc: "the link between two OSDs, or all links of one OSD, break and recover again and again"},
	{Name: "load", Where: everywhere, Doc: "clients run more operations at a time"},
	{Name: "moment", Label: "crash-on-message", Where: onlySim, Doc: "an OSD crashes while it peers, activates, recovers, is filled, or writes"},
	{Name: "mon", Where: everywhere, Doc: "a monitor crashes, is paused or cut off, or its disk hangs"},
	{Name: "mute", Label: "heartbeats-only", Where: onlySim, Doc: "only heartbeats get from a primary to another member"},
	{Name: "omap", Label: "corrupt-omap", Where: onlySim, Doc: "a row in the omap of one copy of an object is damaged"},
	{Name: "out", Where: everywhere, Doc: "operators mark OSDs out and in, and change their weights"},
	{Name: "pair", Label: "isolate-pair", Where: onlySim, Doc: "a primary and one replica are cut off from the others, and marked down"},
	{Name: "pause", Where: everywhere, Doc: "the process of an OSD is paused (SIGSTOP)"},
	{Name: "pool", Where: everywhere, Doc: "operators change size, min_size and read_lease_interval of the pool"},
	{Name: "purge", Where: everywhere, Doc: "operators try to destroy an OSD that may be needed"},
	{Name: "rate", Label: "clock-drift", Where: onlySim, OnlyOnRequest: true, Doc: "the clock of an OSD runs up to a tenth faster or slower, which is more than the protocol allows for"},
	{Name: "recreate", Where: everywhere, Doc: "a pool is removed, and another one with the same name is created"},
	{Name: "refuse", Where: everywhere, Doc: "a firewall refuses connections between OSDs"},
	{Name: "relay", Label: "replace-acting-set", Where: onlySim, Doc: "a primary is cut off and marked out; once newcomers are active, the old members crash and are marked out, too"},
	{Name: "replace", Where: notInContainers, Doc: "an OSD loses its disk, and comes back with an empty one"},
	{Name: "replay", Where: []string{Sim, Lab}, Doc: "messages of a daemon or client arrive a second time, soon or late"},
	{Name: "reset", Where: everywhere, Doc: "connections end"},
	{Name: "resize", Where: onlySim, OnlyOnRequest: true, Doc: "operators raise the pg_num of a pool, so its PGs split; an OSD may crash during the split; never picked by a seed"},
	{Name: "rot", Where: onlySim, Doc: "a block of one copy of an object is damaged"},
	{Name: "rotate", Label: "crash-successors", Where: onlySim, Doc: "a primary is cut off; the next members activate and then crash, so that a newcomer leads"},
	{Name: "scrub", Where: everywhere, Doc: "operators scrub and repair placement groups"},
	{Name: "shrink", Label: "mtu-mismatch", Where: notInContainers, Doc: "the links of an OSD or monitor lose large packets, but pass small ones"},
	{Name: "stop", Where: everywhere, Doc: "an OSD is asked to exit (SIGTERM), says goodbye, and restarts"},
	{Name: "straggle", Label: "delay-primary", Where: onlySim, Doc: "messages from a primary to its peers are delayed, and it is marked down meanwhile"},
	{Name: "swizzle", Label: "rolling-partition", Where: onlySim, Doc: "several OSDs are cut off one after the other, and connected again in another order"},
	{Name: "transfer", Where: onlySim, Doc: "an operator hands the leadership of the monitors over"},
	{Name: "turn", Label: "alternate-primaries", Where: onlySim, Doc: "a primary is cut off and the next one leads; then that one is cut off, and the first comes back"},
	{Name: "twin", Where: notInContainers, Doc: "a second daemon runs from a copy of an OSD's folder, and must wait while the first one is up"},
	{Name: "wall", Label: "clock-jump", Where: notInContainers, Doc: "the wall clock of a node is changed"},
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

// KindName returns the Name of a kind, given either of its names. It returns an unknown name unchanged.
func KindName(name string) string {
	if k := KindNamed(name); k != nil {
		return k.Name
	}
	return name
}

// KindLabel returns the name to show for a kind, given either of its names. It returns an unknown name unchanged.
func KindLabel(name string) string {
	if k := KindNamed(name); k != nil {
		return cmp.Or(k.Label, k.Name)
	}
	return name
}

// KindNamed returns the kind with the given Name or Label, or nil.
func KindNamed(name string) *Kind {
	for i := range Kinds {
		if k := &Kinds[i]; k.Name == name || k.Label == name && name != "" {
			return k
		}
	}
	return nil
}
