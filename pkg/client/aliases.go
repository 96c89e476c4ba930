package client

import (
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/run/realtime"
)

// The library shares these types with the daemons. The aliases let programs outside this module name them.
type (
	// Cluster is the content of a cluster file: the cluster's FSID, the monitors (Mons), the proxy if there is one, and
	// where to find keys (Keys).
	Cluster = realtime.Cluster
	// ClusterMon is one monitor in a cluster file: its Name, and the endpoints Control, Bulk and Hints.
	ClusterMon = realtime.ClusterMon
	// Transport carries a client's connections. The default is ZeroMQ, and package zephtest has one in memory.
	Transport = messenger.Transport
	// Limits holds the timeouts and queue sizes of connections. Zero values select the defaults.
	Limits = messenger.Limits
	// Key is a client's secret key.
	Key = auth.Key
	// KeyringEntry is a client's Name with its Key, and the public keys of its cluster.
	KeyringEntry = auth.Entry
)

// ReadCluster reads a cluster file. The client's key then comes from $ZEPH_KEYRING or the keyrings next to that file.
func ReadCluster(path string) (*Cluster, error) { return realtime.ReadCluster(path) }
