// Package query answers the commands that ask about the cluster and change nothing. Each answer is a function from a soft.View, or
// from a map alone, to a value of package status. Package mon parses the arguments, checks that the sender may ask, and proves that
// it still leads.
//
//	cluster.go  status, df, flag ls, heartbeat matrix, mon ls
//	osd.go      osd ls, osd tree, osd df
//	pg.go       pg ls, pg map
//	map.go      osd dump, pool ls, crush rule ls
//	stop.go     osd ok-to-stop, osd safe-to-destroy, mon ok-to-stop
//
// Commands that only list a part of the agreed state, such as settings, keys or the cluster log, are answered in package mon.
package query
