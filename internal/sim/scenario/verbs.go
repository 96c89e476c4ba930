package scenario

import "slices"

// Verb is an action that a step can take.
type Verb struct {
	Name string
	Doc  string
	Undo string // describes what happens when `for` or `until` undoes the step; empty if it cannot be undone

	Needs []string       // required keys
	Takes []string       // optional keys
	On    []SelectorKind // what it can act on; nil if it has no `on` key

	Where []string // targets that support it
	// ByHand is true if the verb can be applied interactively to a running cluster. Labs also allow a few verbs that do
	// not have this flag.
	ByHand    bool
	ByCommand bool // the verb is an operator command, so it needs no access to processes, disks or links
	Guarded   bool // the monitors may reject the step, as they may any fault that is ByCommand
	// After lists the verbs whose faults this one ends. If it is not nil, the verb has no effect without one of them.
	After []string
	// NoFault is true if a step with this verb is not counted as a fault. For a `strike` step, only the random fault
	// that it injects is counted.
	NoFault bool
}

var (
	onOSDs      = []SelectorKind{OneOSD, Host, Rack, Zone, AllOSDs, AnyOSD, Primary, Replicas, Members}
	onDaemons   = []SelectorKind{OneOSD, OneMon, Host, Rack, Zone, AllOSDs, AllMons, Leader, AnyOSD, Primary, Replicas, Members}
	onProcesses = append(slices.Clone(onDaemons), Clients)
	onPGs       = []SelectorKind{PG, AllPGs}

	linkVerbs = []string{"cut", "delay", "drop", "hold", "refuse"}
)

// Verbs lists all verbs, sorted by name.
var Verbs = []Verb{
	{Name: "add", Doc: "empty OSDs join, on new hosts or on the given one",
		Needs: []string{"count"}, On: []SelectorKind{Host}, Where: everywhere},
	{Name: "balancer", Doc: "the balancer is turned `to` on or off", Undo: "turn it back",
		Needs: []string{"to"}, Where: everywhere, ByCommand: true},
	{Name: "change", Doc: "the scenario's map gets the edits in `to`, which are written as for the command whatif",
		Needs: []string{"to"}, Where: onlySim},
	{Name: "check", Doc: "a condition must hold now, or the run fails",
		Needs: []string{"that"}, Where: everywhere, NoFault: true},
	{Name: "command", Doc: "the monitors get the command `to`, such as crush move, with the arguments in `args`",
		Needs: []string{"to"}, Takes: []string{"args"}, Where: onlySim, Guarded: true},
	{Name: "create", Doc: "an empty pool is created, which the workload does not use; it needs `size` or `k`",
		Needs: []string{"pool", "pg_num"}, Takes: []string{"size", "min_size", "k", "failure_domain"},
		Where: everywhere, ByCommand: true},
	{Name: "cut", Doc: "messages between two sides are silently dropped", Undo: "heal",
		Needs: []string{"on"}, Takes: []string{"from", "way"}, On: onProcesses, Where: everywhere, ByHand: true},
	{Name: "delay", Doc: "messages between two sides are delayed", Undo: "heal",
		Needs: []string{"on", "by"}, Takes: []string{"from", "way"}, On: onProcesses, Where: everywhere},
	{Name: "down", Doc: "OSDs are marked down; those that are still running rejoin automatically",
		Needs: []string{"on"}, On: onOSDs, Where: everywhere, ByCommand: true},
	{Name: "drain", Doc: "the CRUSH weight of OSDs is set to 0; they keep serving until their data has moved",
		Needs: []string{"on"}, On: onOSDs, Where: everywhere, ByCommand: true},
	{Name: "drop", Doc: "packets between two sides are lost at random, and TCP retransmits them", Undo: "heal",
		Needs: []string{"on", "loss"}, Takes: []string{"from", "way"}, On: onProcesses, Where: everywhere},
	{Name: "fill", Doc: "OSD disks are filled to the percentage in `to`", Undo: "make space again",
		Needs: []string{"on", "to"}, On: onOSDs, Where: everywhere},
	{Name: "flag", Doc: "a cluster flag is set", Undo: "unset it",
		Needs: []string{"flag"}, Where: everywhere, ByCommand: true},
	{Name: "get", Doc: "an object is read once, outside the workload; with `on: clients`, by the workload's " +
		"first client, which a partition can separate from the client of put",
		Needs: []string{"object"}, Takes: []string{"pool"}, On: []SelectorKind{Clients}, Where: onlySim, NoFault: true},
	{Name: "hang", Doc: "OSD event loops stall, but the OSDs still respond to pings", Undo: "resume",
		Needs: []string{"on"}, On: onOSDs, Where: onlySim},
	{Name: "heal", Doc: "all links work again; with `on`, these daemons leave the side of each link fault, and a fault ends if they include its whole `from`",
		On: onProcesses, Where: everywhere, ByHand: true, NoFault: true, After: linkVerbs},
	{Name: "hold", Doc: "messages that `on` sends to `from` wait in order, until their connection is reset after 5 s; " +
		"`clients` includes the client of put and get", Undo: "release",
		Needs: []string{"on", "from"}, On: onProcesses, Where: onlySim},
	{Name: "in", Doc: "OSDs are marked in", Undo: "out",
		Needs: []string{"on"}, On: onOSDs, Where: everywhere, ByHand: true, ByCommand: true},
	{Name: "kill", Doc: "processes are killed (SIGKILL) and lose whatever was not durable", Undo: "start",
		Needs: []string{"on"}, Takes: []string{"power"}, On: onProcesses, Where: everywhere, ByHand: true},
	{Name: "load", Doc: "the workload is turned `to` on or off", Undo: "turn it back",
		Needs: []string{"to"}, Where: onlySim, NoFault: true},
	{Name: "lose", Doc: "OSD disks are destroyed; operators declare them lost, and the OSDs come back with empty ones",
		Needs: []string{"on"}, On: onOSDs, Where: onlySim},
	{Name: "out", Doc: "OSDs are marked out, so that their data moves elsewhere", Undo: "in",
		Needs: []string{"on"}, On: onOSDs, Where: everywhere, ByHand: true, ByCommand: true},
	{Name: "pause", Doc: "processes are paused (SIGSTOP)", Undo: "resume",
		Needs: []string{"on"}, On: onDaemons, Where: everywhere, ByHand: true},
	{Name: "pool", Doc: "a pool's size, min_size, pg_num or read_lease_interval is changed",
		Takes: []string{"pool", "size", "min_size", "pg_num", "read_lease_interval"}, Where: everywhere, ByCommand: true},
	{Name: "purge", Doc: "as soon as safe-to-destroy agrees, OSDs are stopped and purged, and their ids join again with empty disks",
		Needs: []string{"on"}, On: onOSDs, Where: onlySim, Guarded: true},
	{Name: "put", Doc: "an object is written once, outside the workload",
		Needs: []string{"object"}, Takes: []string{"pool", "bytes", "value"}, Where: onlySim, NoFault: true},
	{Name: "refuse", Doc: "connections between two sides are reset and new ones are refused, as by a rejecting firewall", Undo: "heal",
		Needs: []string{"on"}, Takes: []string{"from"}, On: onDaemons, Where: everywhere, ByHand: true},
	{Name: "release", Doc: "the links work again that earlier steps with exactly these two sides have held or broken",
		Needs: []string{"on", "from"}, On: onProcesses, Where: onlySim, NoFault: true, After: linkVerbs},
	{Name: "repair", Doc: "corrupt objects in placement groups are repaired",
		Needs: []string{"on"}, On: onPGs, Where: everywhere, ByHand: true, ByCommand: true, NoFault: true},
	{Name: "resume", Doc: "paused processes continue",
		Needs: []string{"on"}, On: onDaemons, Where: everywhere, ByHand: true, NoFault: true,
		After: []string{"pause", "hang"}},
	{Name: "reweight", Doc: "OSDs are reweighted to `to`, from 0 to 1; at 0.5 they keep half of their data", Undo: "weight 1",
		Needs: []string{"on", "to"}, On: onOSDs, Where: everywhere, ByHand: true, ByCommand: true},
	{Name: "rot", Doc: "one block of one object is corrupted on each OSD",
		Needs: []string{"on"}, On: onOSDs, Where: everywhere},
	{Name: "safe-stop", Doc: "OSDs shut down if ok-to-stop agrees, and the run fails unless their PGs keep serving", Undo: "start",
		Needs: []string{"on"}, On: onOSDs, Where: onlySim, Guarded: true},
	{Name: "scrub", Doc: "the replicas of placement groups are compared",
		Needs: []string{"on"}, Takes: []string{"deep"}, On: onPGs, Where: everywhere, ByHand: true, ByCommand: true, NoFault: true},
	{Name: "slow", Doc: "latency is added to each commit on OSD disks", Undo: "normal speed",
		Needs: []string{"on", "by"}, On: onOSDs, Where: everywhere, ByHand: true},
	{Name: "start", Doc: "processes restart with their existing disks",
		Needs: []string{"on"}, On: onProcesses, Where: everywhere, ByHand: true, NoFault: true,
		After: []string{"kill", "stop", "safe-stop"}},
	{Name: "stick", Doc: "disks hang: they commit nothing and report no error", Undo: "works again",
		Needs: []string{"on"}, On: onDaemons, Where: everywhere, ByHand: true},
	{Name: "stop", Doc: "processes shut down gracefully (SIGTERM)", Undo: "start",
		Needs: []string{"on"}, On: onDaemons, Where: everywhere, ByHand: true},
	{Name: "strike", Doc: "one random fault of the given kind is injected",
		Needs: []string{"random"}, Where: onlySim, NoFault: true},
	{Name: "wait", Doc: "nothing happens until the step's time or condition",
		Where: everywhere, NoFault: true},
	{Name: "weight", Doc: "the CRUSH weight of OSDs is set `to` a number; they start with 1",
		Needs: []string{"on", "to"}, On: onOSDs, Where: everywhere, ByCommand: true},
}

// VerbNames returns the names of all verbs.
func VerbNames() []string {
	var names []string
	for i := range Verbs {
		names = append(names, Verbs[i].Name)
	}
	return names
}

// VerbNamed returns a verb, or nil if there is none with that name.
func VerbNamed(name string) *Verb {
	for i := range Verbs {
		if Verbs[i].Name == name {
			return &Verbs[i]
		}
	}
	return nil
}
