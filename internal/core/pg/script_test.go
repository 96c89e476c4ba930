package pg

import (
	"testing"

	"zeph/internal/test/script"
)

// TestScripts plays the scripts in testdata. Package script describes their notation.
//
// A script controls the replicas of one PG (1.0), one per OSD, with in-memory stores, a network and a monitor. After
// each command, all messages are delivered and all transactions become durable, except those that are held, partitioned
// or stopped, until the system is quiescent. Time only passes during "wait" and "until". The output consists of replies
// to clients, warnings, and the new state of each replica whose state has changed.
//
//	cluster N [size=3] [min=2] [raw=0,1,2] [log=1000] [lease=800ms] [batch=32] [push=BYTES] [scrub=24h] [deep=168h]
//	                     starts a new cluster: N OSDs, all up, with the PG on those of raw. log is the number of log
//	                     entries to keep. With k=K the pool is erasure-coded, and has K data shards;
//	                     gather=BYTES limits the memory for collecting them. With "bundles", recovery uses bundles.
//	                     maxlog=N limits the log, rows=N a transaction, and page=N a message; larger ones are printed.
//	                     degraded=N and maxdups=N, after log and dups, raise DegradedLog and MaxDups.
//	                     capacity=BYTES is the size of each store, by default 1,000,000. With "scheduled", recovery is
//	                     paced, and the store's queue is bounded, as in a daemon.
//
// The map (each line makes one epoch; a comma and a space separate several changes):
//
//	map down 0           marks osd.0 down; "map goodbye 0": also records a graceful shutdown
//	map up 0             marks osd.0 up with its current incarnation; starts it first if it is not running
//	map raw 1,2,3        sets the OSDs that CRUSH chooses; up has those of them that are up
//	map hosts 0,3 1 2    groups the OSDs into failure domains; "map drain 0" takes away osd.0's CRUSH weight
//	map temp 1,2         sets pg_temp; "map temp none" removes it
//	map upthru 0         sets up_thru of osd.0 to the newest epoch before this one
//	map lost 0           marks osd.0 lost (it must be down); "map purge 0" removes it
//	map size 3, min 2    changes the pool; "map lease 5s" changes its lease duration
//	map split            splits the PG; the script follows the half that keeps its id
//	map quota            marks the pool as having reached its quota
//	map remove           removes the pool
//	map snap             creates a snapshot, whose id is the new epoch; "map rmsnap s5" removes the one with id 5
//	map nothing          makes an epoch without changes; "map flag norecover" and "map unflag norecover" change flags
//	auto upthru off      the monitor does not record up_thru by itself; also "auto temp off", and "on" for both
//	maps hold 0          osd.0 gets no maps until "maps go 0"
//
// Machines and disks:
//
//	crash 0 [keep=N]     kills the process; of the transactions that are not durable, the first N are kept
//	stop 0               stops the process and closes the store cleanly
//	start 0              starts a new incarnation, which the map does not show as up yet
//	disk 0 hold          transactions do not become durable until "disk 0 go", or "disk 0 step [N]"
//	disk 0 mark          remembers what is durable; "disk 0 revert" loses everything since (the OSD must not be running)
//	disk 0 reject        the store rejects the next transaction
//	disk 0 empties       the store silently loses all objects
//	disk 0 wipe          replaces the store with an empty one with a new uuid (the OSD must not be running)
//	scrubs 0 hold|go     osd.0 grants no reservations for scrubs, or grants them again
//	preempt 0 [end]      a more urgent PG takes over osd.0's recovery reservation, or releases it again
//	disk 0 full|empty    osd.0 reports a full disk, or free space again
//	disk 0 tight         osd.0 reports a disk that is too full for recovery, but not for clients
//	disk 0 spare N       osd.0 reports N bytes of disk space for copying omaps; 0 means plenty
//	disk 0 lost OBJ E'S TEXT  restores an older version of an object, as if the disk had lost an acknowledged write
//	rot 0 NAME [N|row KEY|record]  corrupts a block of an object's data on osd.0 (the first, or number N), a key in its
//	                     omap, or its record
//	rot 0 NAME key       flips a bit in the key of the object's record, so that it seems to be another object's and
//	                     does not match its checksum
//	rot 0 pg             corrupts the PG's record, which the next incarnation finds
//	lie 0 NAME           changes a byte of an object on osd.0, but keeps its checksums valid
//	clock 0 +10000       makes osd.0's clock faster, by parts per million
//	wall 0 +1h           steps osd.0's wall clock
//	suspend 0 12s        stops its monotonic clock for a while, as in a paused virtual machine
//	pause 0              makes the OSD process no events; "resume 0" ends that
//	blind 0,1 on|off     makes the listings of these OSDs' stores empty
//	budget 0,1 BYTES     gives these OSDs a budget for their logs
//	stored07 0 [arm64]   makes the stopped osd.0's replica look as if release 0.7 had stored it
//	erase 0              makes osd.0 report no tombstones and no WholeAt, as after an upgrade from release 0.3
//
// The network (0>1 is one direction, 0-1 both; * is any OSD; a type selects messages: "hold 0>1 pg activated"):
//
//	hold 0>1 [TYPE]      holds messages back; "release 0>1 [TYPE]" delivers them, in order
//	drop 0>1 [TYPE]      drops messages; "heal" ends all drops and cuts, and their calls end with an error; after a release,
//	                     calls still wait
//	cut 0-1              drops all messages
//	refuse 0-1           drops all messages, and calls fail immediately
//	choke 0>1            the send queue is full, so new calls fail immediately, until "unchoke"
//	reset 0-1            resets the sessions: messages in flight are lost, and calls fail
//	send again           delivers every message again that was sent since "record" (pushes, leases and peering, but no
//	                     sub-writes, because these are calls)
//	verbose on|off       prints messages
//
// Clients (operations go to the primary, with the newest epoch, unless options say otherwise; c1.7 is request 7 of
// client c1):
//
//	write c1 OBJ TEXT [to=0] [epoch=E] [id=N] [resend] [timeout=T] [floor=E'S] [steps=…] [trace]
//	                     trace shows the latency breakdown on each OSD, from when the request arrived there
//	append, remove, create, cas c1 OBJ OLD NEW    (cas compares the xattr "v" and sets it, and writes NEW)
//	load c1 N            writes N new objects
//	fill c1 OBJ BYTES    writes an object of that size
//	discard c1 OBJ       removes an object if its record is corrupt; "recreate c1 OBJ TEXT" also writes it again
//	overwrite c1 OBJ TEXT  writes an object and clears its omap
//	probe c1 OBJ TEXT    writes an object and removes it, in one request; "probes c1 N" does so for N objects
//	tag c1 OBJ TEXT      sets only the xattr "v"
//	keys c1 OBJ N        sets N omap keys, from 00000 up; "unset c1 OBJ FROM TO" removes a range of keys
//	swap c1 OBJ KEY OLD NEW  sets an omap key if it has the value OLD
//	replace c1 OBJ OLD NEW   writes an object if its data starts with OLD
//	touch c1 OBJ MS      sets the modification time
//	rollback c1 OBJ ID   restores an object from a snapshot; "matches c1 OBJ ID" fails if that would change it
//	writeat c1 OBJ OFFSET TEXT …  writes at each offset, in one request; a TEXT of a*4K,b*10 is runs of bytes
//	truncate c1 OBJ SIZE; zero c1 OBJ OFFSET LENGTH; readat c1 OBJ OFFSET LENGTH
//	bigkeys c1 OBJ N     sets N omap entries of 64 KiB each
//	read c1 OBJ [to=0] [epoch=E]
//	                     with snap=ID, a read or a listing uses that snapshot
//	watch c1 OBJ [seen=E'S] [ack=GID.ID] [reply=TEXT]  starts a watch, or with seen renews it; gids count from 100
//	unwatch c1 OBJ; notify c1 OBJ TEXT; watchers c1 OBJ
//	list c1 [long] [max=N] [next] [namespace=NS] [prefix=P]  lists one page, which ends with "…" if more follow. long
//	                     shows the objects' details, and next continues after the client's last page
//	stat c1 OBJ; xattr c1 OBJ; omap c1 OBJ KEY VALUE; omapget c1 OBJ
//	get c1 OBJ KEY       reads an omap key
//
// Time, and checks:
//
//	wait 300ms           lets time pass in steps of 50ms, with a tick in each
//	until clean [10s]    waits until the PG is active+clean; also "until active", or any other state of the primary
//	compare              compares all acting replicas byte for byte, or checks the parity of their shards
//	shards               shows each OSD's shard number, objects and kept writes
//	show 0 log|length|info|missing|lacking|report|objects|temps|why|waits|leases|past|dups|reservations|priority|scrub|scrubs
//	show 0 fallbacks     shows what the primary has decided about its unfound objects
//	ask COMMAND          sends a command to the primary: "ask pg unfound revert [--force]". "ask pg why" shows only the
//	                     explanation from "pg query"
func TestScripts(t *testing.T) {
	script.Play(t, func(t *testing.T) script.Machine {
		t.Parallel()
		w := &world{t: t}
		return func(command string) script.Result { return script.Lines(w.do(command)) }
	})
}
