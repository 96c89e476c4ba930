package pgview

import "zeph/pkg/wire"

// purpose says what a kind of message is for.
type purpose struct {
	label, rule, text string
}

// requests has the purposes of requests and one-way messages.
var requests = map[wire.Type]purpose{
	wire.TypeWrite: {"write", "13.1", "The client sends its write to the primary, which it has computed from its map."},
	wire.TypeRead:  {"read", "8.1", "The client reads from the primary, which replies only while it holds the lease."},
	wire.TypeSubWrite: {"sub-write", "7.2",
		"The primary has given the write a version, and asks another member to store it with a log entry."},
	wire.TypeSubRead: {"sub-read", "23.13", "The primary fetches a shard of one version of the object."},

	wire.TypePing:   {"ping", "15.1", "An OSD checks that its peer is alive, and reports it if it stays silent."},
	wire.TypeBeacon: {"beacon", "15.4", "An OSD tells the monitors every second that it is alive."},
	wire.TypeFailure: {"failure report", "15.3",
		"An OSD tells the monitors that it cannot reach a peer, which is marked down once enough OSDs agree."},
	wire.TypeCutOff:  {"unreachable", "15.11", "A client tells the monitors that it cannot reach an OSD that is up."},
	wire.TypeForward: {"forward", "14.7", "Only the leader changes the map, so this monitor passes the request on."},
	wire.TypeBoot:    {"boot", "1.3", "An OSD that has started, or was marked down, asks to be marked up."},
	wire.TypeGoodbye: {"shutdown", "6.5", "An OSD has stopped serving, so no primary has to wait for its leases."},
	wire.TypeUpThru: {"up_thru", "4.3",
		"Before it serves, a new primary has the map record that it was alive, so that later primaries know to ask it."},
	wire.TypePGTemp: {"pg_temp", "10.6", "The primary asks for a temporary acting set of OSDs that have the data."},

	wire.TypeMapHint: {"map hint", "19.5", "A monitor announces the newest epoch, so that others come and fetch it."},
	wire.TypeGetMaps: {"get map", "3.3", "The sender asks for the changes that have been made since its own map."},
	wire.TypeMaps:    {"new map", "3.3", "The sender has noticed that its peer's map is older, and sends the changes."},

	wire.TypePGQuery:  {"query", "5.3", "Peering: the primary asks an OSD what it has, to find the log that wins."},
	wire.TypePGNotify: {"info", "5.5", "Peering: an OSD tells the primary where its log ends, and when it last served."},
	wire.TypePGLog:    {"log", "5.5", "Peering: an OSD sends the log entries that the primary has asked for."},
	wire.TypePGActivate: {"activate", "5.6",
		"The primary sends the log that has won, and the member adds what it is missing and drops what diverges."},
	wire.TypePGActivated: {"activated", "5.4",
		"The member has stored the log that has won, and lists the objects that it is missing."},
	wire.TypePGLeases: {"lease", "6.1",
		"The primary may serve reads only for a short time after all members have granted it a lease."},
	wire.TypePGHistory: {"history", "5.4",
		"The primary tells a member how far the PG has come, so that later peerings need not look further back."},
	wire.TypePGHistoryAck: {"history ack", "11.2", "The member has stored the PG's history."},
	wire.TypePGRemove:     {"remove", "11.3", "The PG is clean without this OSD, which may delete what it stores of the PG."},

	wire.TypePGReserve: {"reserve", "10.3", "OSDs limit how many PGs they recover or scrub at once, so a PG reserves a turn."},
	wire.TypePGPull:    {"pull", "10.1", "Recovery: the primary is missing an object, and asks an OSD that has it."},
	wire.TypePGPush:    {"push", "10.1", "Recovery: an object is copied to an OSD that is missing its newest version."},
	wire.TypePGPushed:  {"pushed", "10.1", "Recovery: the OSD has stored what was pushed to it."},
	wire.TypePGBundle:  {"bundle", "10.8", "Recovery: many small objects are requested, copied or confirmed at once."},
	wire.TypePGScan:    {"scan", "10.2", "Backfill: logs cannot tell what this OSD is missing, so it is asked for a listing."},
	wire.TypePGScanned: {"listing", "10.2", "Backfill: the OSD lists its objects in one range."},
	wire.TypePGCursor:  {"cursor", "10.2", "Backfill: the primary tells the OSD up to where it is complete."},

	wire.TypePGDescribe:  {"describe", "8.9", "A listing must show objects that the primary is missing, so it asks for their sizes."},
	wire.TypePGDescribed: {"described", "8.9", "The member sends the versions, sizes and times of those objects."},

	wire.TypePGCursorAck: {"cursor ack", "10.2", "Backfill: the OSD has stored how far it is complete."},
	wire.TypePGScrub:     {"scrub", "12.1", "The primary asks for the checksums of some objects, to find corruption."},
	wire.TypePGScrubbed:  {"checksums", "12.1", "A member sends the checksums of its objects."},
	wire.TypePGRepair:    {"repair", "12.2", "The primary tells a member that what it stores of an object is corrupt."},
	wire.TypePGRepaired:  {"repair ack", "12.2", "The member now counts the object as missing, so recovery replaces it."},

	wire.TypeWatch:    {"watch", "24.1", "A client registers or renews its watch on an object."},
	wire.TypeNotify:   {"notify", "24.4", "A client sends a message to all watchers of an object."},
	wire.TypeWatchers: {"watchers", "24.2", "A client asks who watches an object."},
}

// replies has the purposes of the replies that say more than "done".
var replies = map[wire.Type]purpose{
	wire.TypeWrite: {"ack", "7.5", "The primary acknowledges the write, now that it is durable on every acting member."},
	wire.TypeRead:  {"value", "8.1", "The primary holds the lease, so no other OSD can have accepted a newer write."},

	wire.TypeSubWrite: {"stored", "7.5", "The member confirms that the write and its log entry are durable."},
	wire.TypeSubRead:  {"shard", "23.13", "The OSD returns its shard, if it has exactly that version."},
	wire.TypePing:     {"pong", "15.1", "The OSD is alive, and says whether its event loop and disk make progress."},
	wire.TypeGetMaps:  {"new map", "3.1", "These are the map's changes, which the receiver applies one epoch at a time."},
	wire.TypeForward:  {"done", "14.7", "The leader replies to the request that this monitor has passed on."},
}

// The purposes that depend on a message's content.
var (
	resentWrite = purpose{"resend", "13.2",
		"The client has no reply, so it sends the write again with the same request id, which is never applied twice."}
	failedWrite = purpose{"not written", "8.2", "A step or a condition of the write has failed, so nothing has changed."}
	shardWrite  = purpose{"sub-write", "23.4",
		"The primary sends a member its shard of the write, which the member stores so that it can still be undone."}
	unappliedSubWrite = purpose{"not stored", "7.3", "The member has not applied the write, and says where its log ends."}
	shardInfo         = purpose{"info", "23.8",
		"Peering: an OSD says where its log ends; a write that has reached too few shards is undone."}
	leaseGrant = purpose{"grant", "6.1", "The member promises to tell any new primary to wait until this lease has expired."}
	withdrawal = purpose{"withdrawal", "15.2", "The peer responds again, so the OSD withdraws its failure report."}
	rejection  = purpose{"error", "13.2", "The request has failed; the error tells its sender whether to try again."}
)
