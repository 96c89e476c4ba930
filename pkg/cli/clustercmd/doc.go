// Package clustercmd has the commands that show and change a running cluster.
//
// Most of them send one command to the monitors. A question (app.RunQuery) gets a value of package status, which programs
// receive unchanged, and which a function prints for people. A change that can move data goes through whatif.RunChange.
//
//	commands.go                               the list of commands
//	status.go, health.go, df.go, versions.go  the cluster as a whole
//	osd.go, osd_*.go, heartbeat.go            OSDs
//	pool.go, pg.go, pg_text.go                pools and their PGs
//	mon.go, mon_backup.go                     monitors
//	flag.go, config.go                        flags and settings of the cluster
//	log.go, map.go, map_*.go                  what has happened: the cluster log, earlier osdmaps
//	tap.go                                    the messages of a daemon, as they pass
package clustercmd
