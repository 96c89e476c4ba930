// Package relay is a SOCKS5 server that lets clients use a cluster to whose network they have no route.
//
//	client ──▶ relay ─┬─▶ monitors   those in the relay's cluster file, and those in the monmap
//	                  └─▶ OSDs       the public addresses of those that are up in the osdmap
//
// The relay copies bytes without interpreting them, so clients and daemons still authenticate each other end to end.
// It uses its own key only to read the maps.
//
// A target must be written as in the maps: the relay never resolves a name that a client has chosen. Before it denies
// a target, it asks a monitor for the newest maps, because the client may have heard of a new OSD first. While no
// monitor responds, the last known maps apply.
//
// The relay also tells its clients which faults have been injected, since they cannot read the volume with the list.
//
// Each connection has its own goroutines and buffers, so a daemon or client that hangs delays no other. Connections
// beyond Config.MaxConnections are closed at once.
package relay
