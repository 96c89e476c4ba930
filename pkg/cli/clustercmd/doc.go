// Package clustercmd implements the commands that inspect and administer a running cluster.
//
// Most of the commands send a single request to the monitors. A query (app.RunQuery) returns a value from package
// status, which is passed through unchanged as JSON or formatted as text. A change that can move data goes through
// whatif.RunChange.
//
//	commands.go                               the list of commands
//	status.go, health.go, df.go, versions.go  the cluster as a whole
//	osd.go, osd_*.go, heartbeat.go            OSDs
//	pool.go, pg.go, pg_text.go                pools and their PGs
//	scrub.go                                  scrubbing all PGs of an OSD or a pool
//	mon.go, mon_file.go, mon_backup.go        monitors
//	flag.go, config.go                        cluster flags and settings
//	log.go, map.go, map_*.go                  history: the cluster log and earlier osdmaps
//	tap.go                                    a live view of a daemon's messages
package clustercmd
