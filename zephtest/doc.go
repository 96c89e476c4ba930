// Package zephtest runs a whole Zeph cluster inside a Go test. The monitors and OSDs run the production code, inside
// the test's process, with in-memory connections and stores.
//
//	func TestMine(t *testing.T) {
//		c := zephtest.Start(t, 1, 3)
//		pool := c.Pool("demo")
//		pool.Put(t.Context(), "cat.jpg", file, client.PutOptions{})
//		c.Kill("osd.1")
//	}
//
// Start returns once the cluster is healthy. The cluster and all its goroutines stop when the test ends. A daemon that
// exits on its own fails the test. The output of a failing test includes the daemons' logs.
//
// The Cluster methods fail the test on error, so call them only from the test's own goroutine.
//
// # Configuration
//
// The daemons start from the same configuration as zeph-mon and zeph-osd, [mon.ShippedConfig] and [osd.ShippedConfig],
// and the clients come from package client. There are three exceptions. As in a lab, placement is plain CRUSH, and
// the balancer is off until a test turns it on. The monitors write no audit files, and they reject logins through an
// identity provider.
//
// # Virtual time
//
// A cluster that is started inside [testing/synctest.Test] runs on that test's fake clock, so timeouts take no real
// time, and a slow machine cannot make them expire. The clock advances only while every goroutine is blocked. A
// goroutine that keeps the cluster busy must therefore sleep between its operations, and none may wait on a socket.
//
// # Files
//
//	cluster.go    Start, clients, pools, commands, waiting, and stopping and restarting daemons
//	daemon.go     how monitors and OSDs are created and run
//	network.go    the network between the daemons, and its faults
//	corrupt.go    corruption of objects
//	keys.go       authentication
//	store.go      an in-memory store that is safe for concurrent use
package zephtest
