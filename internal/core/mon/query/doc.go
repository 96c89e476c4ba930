// Package query implements the monitors' read-only commands. Each is a function from a softstate.View, or just a map,
// to a type in package status. Package mon parses the arguments, authorizes the sender and confirms that the monitor is
// still the leader.
//
// Commands that merely list part of the replicated state, such as settings, keys or the cluster log, are implemented in
// package mon.
package query
