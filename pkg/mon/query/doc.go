// Package query implements the monitors' read-only commands. Each is a function from a soft.View, or just a map, to a
// type in package status. Package mon parses the arguments, authorizes the sender and confirms that the monitor is
// still the leader.
//
//	cluster.go  status, df, flag ls, heartbeat matrix, mon ls
//	osd.go      osd ls, osd tree, osd df
//	pg.go       pg ls, pg map
//	map.go      osd dump, pool ls, crush rule ls
//	stop.go     osd ok-to-stop, osd safe-to-destroy, mon ok-to-stop
//
// Commands that merely list part of the replicated state, such as settings, keys or the cluster log, are implemented in
// package mon.
package query
