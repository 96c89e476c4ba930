// Package osdmap defines the osdmap: the OSDs and pools of a cluster, their state, and the rules that distribute the
// data of pools over OSDs. Package placement computes the OSDs of each PG from it. Every process with the same map gets
// the same result, so locating data needs no lookup service.
//
//	epoch 0     New       empty
//	  │ Change            first CRUSH map, OSDs, pools
//	epoch 1     Map
//	  │ Change            osd.3 down
//	epoch 2     Map       shares everything except osd.3 with epoch 1
//	  │ Change            osd.3 out, pg_temp of 1.7f
//	epoch 3     Map
//
// A Map is immutable, so it is safe for concurrent use and may be retained indefinitely. The monitors agree on one
// Change for each epoch. All other processes apply the same Changes in the same order, so their maps are byte-for-byte
// identical.
//
// Apply rejects a Change that was made for another epoch or cluster, refers to something that does not exist, or would
// produce an invalid map. It reads no clock, because a Change carries its own timestamp. The epoch fields (up_from,
// down_at, lost_at, last_change) are set to the epoch of the resulting map.
//
// # What a map contains
//
//	OSD       up or down, in weight, primary affinity; uuid of its store; gid and addresses of its
//	          incarnation; up_from, up_thru, down_at, lost_at
//	Pool      type, size, min_size, pg_num, pgp_num, CRUSH rule, flags, quota
//	CRUSH     the hierarchy, its rules and weight sets: package crush
//	PG        per-PG overrides: pg_upmap, pg_upmap_items, pg_upmap_primaries (made by a balancer),
//	          pg_temp, primary_temp (while data moves)
//	cluster   fsid, flags (noout, pause, …), full ratios, required client features
//
// An OSD's up/down state is independent of its in/out state. CRUSH still chooses an OSD that is down, so marking an OSD
// down does not move its data. CRUSH does not choose an OSD that is out, so marking it out moves its data to other
// OSDs.
//
// A gid identifies an incarnation of an OSD (one run of the daemon), and a uuid identifies its store. Incarnations are
// distinguished by up_from, so a Change cannot mark an OSD both down and up. If an OSD boots while the map still shows
// it as up, one epoch marks the old incarnation down and the next marks the new one up. An OSD can come up with a
// different store only after it has been marked lost.
//
// # Units
//
// Weights and affinities are 16.16 fixed point (crush.Weight, crush.One is 1.0), ratios are parts per million (Ratio),
// and times are milliseconds since 1970 (UnixMilli). Only ParseDump uses floating point, because Ceph's JSON does.
//
// # Encoding
//
// Encode writes a four-byte magic string, a version and a CBOR body, whose fields are defined by mapWire and
// changeWire. Each value has exactly one valid encoding, and DecodeMap and DecodeChange reject any other. Both
// functions are safe to call on arbitrary input, and return a valid value, ErrMalformed or ErrVersion.
//
// Unlike in Ceph, an encoded Change never contains a whole map. There are no self-managed snapshots, cache tiers,
// blocklists, stretch mode or per-OSD flags.
//
// # Files
//
//	map.go, osd.go, pool.go        the map and its parts
//	id.go, uuid.go                 ids
//	flags.go, ratio.go             settings of the cluster and of pools
//	features.go                    features that older releases do not have
//	erasure.go, snap.go            a pool's erasure code and snapshots
//	minsize.go                     a pool's default min_size
//	split.go                       what happens when a pool's pg_num rises
//	pgtable.go                     the table type for upmaps and temporary mappings
//	change.go, apply*.go, diff.go  changes from one epoch to the next
//	validate.go, errors.go         limits, checks and errors
//	newcrush.go                    what a replacement CRUSH map must contain
//	words*.go                      human-readable differences between two maps
//	hypothetical.go                a map with another pg_num, for what-if questions only
//	encode*.go, digest*.go         the encoding, and its hash
//	dump_out*.go                   writes Ceph's JSON
//	dump*.go                       reads Ceph's JSON and the output of "zeph osd dump"
package osdmap
