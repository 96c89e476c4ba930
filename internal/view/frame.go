package view

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Frame is a snapshot of everything that the web UI shows at one point in time. Running clusters, the simulator and
// recordings all produce frames.
type Frame struct {
	TimeMS  int64   `json:"time_ms"` // wall clock; in the simulator, time since the clients started
	Verdict Verdict `json:"verdict"`
	// Unnoticed lists the PGs that a fault blocks, although their state does not show it yet.
	Unnoticed []string `json:"unnoticed,omitempty"`
	// Gap is set if the cluster was not polled since the previous frame, so nothing is known about that period.
	Gap bool `json:"gap,omitempty"`

	// Status, Tree and PGs are replies from the monitor leader; they are nil while there is no leader.
	Status *status.Status  `json:"status,omitempty"`
	Tree   *status.OSDTree `json:"tree,omitempty"`
	PGs    *status.PGList  `json:"pgs,omitempty"`
	Use    *status.OSDDF   `json:"use,omitempty"`

	// Hot lists the PGs with an unusually high load, hottest first. It is set only for running clusters.
	Hot []HotPG `json:"hot,omitempty"`

	// Partial is set if the PGs field holds only the PGs that changed since the previous frame.
	Partial bool `json:"partial,omitempty"`
	// Home maps each PG to the OSDs that it would have if all OSDs that are marked in were also up. Nil means unchanged
	// since the previous frame.
	Home map[string][]osdmap.OSDID `json:"home,omitempty"`

	// Log holds the cluster log lines added since the previous frame. Lines in the "step" channel record actions that
	// were taken on the cluster.
	Log  []status.LogLine `json:"log,omitempty"`
	Mons []string         `json:"mons,omitempty"` // names of the monitors that vote, such as "a"
	// Daemons is the actual state of the daemons, regardless of what the monitors know. It is set in labs and the
	// simulator, and under Compose while there are Faults.
	Daemons []Daemon `json:"daemons,omitempty"`
	// Partitions lists the network partitions that can be healed separately. Each is given as the sorted names of the
	// daemons on one side. It is set where Daemons is, and Balancer only in labs and the simulator.
	Partitions [][]string       `json:"partitions,omitempty"`
	Load       bool             `json:"load,omitempty"` // whether the web UI's load generator is running
	Balancer   *status.Balancer `json:"balancer,omitempty"`
	// Faults lists the injected faults of a running cluster. The partitions among them are in Partitions too.
	Faults []Fault `json:"faults,omitempty"`

	// Services maps each daemon that has a Compose service to itself to that service, quoted for a shell. It is set
	// only under Compose.
	Services map[string]string `json:"services,omitempty"`

	Clients []Client `json:"clients,omitempty"` // only in the simulator
	// ClientOps is the number of operations per second that the clients complete. It is set only in the simulator, which
	// counts at the clients, and so knows it even without a monitor quorum.
	ClientOps *uint64 `json:"client_ops_per_second,omitempty"`
	// PGStates maps each PG to its state at its primary. It is set only in the simulator, while there is no leader.
	PGStates map[string]string `json:"pg_states,omitempty"`
	// Messages holds the selected PG's most recent messages, oldest first. It is set only in the simulator.
	Messages []Message `json:"messages,omitempty"`
	// DegradedRead is the selected PG's latest read that had to be decoded. It is set only in the simulator.
	DegradedRead *DegradedRead `json:"degraded_read,omitempty"`
}

// DegradedRead is a read in an erasure pool for which the primary had to reconstruct data shards from other shards.
type DegradedRead struct {
	Decoded []int `json:"decoded"` // the data shards that the primary computed
	// Sources lists the shards that the primary read. There are fewer than k if the other shards have no data in that
	// range.
	Sources  []int     `json:"sources"`
	Messages []Message `json:"messages"` // from the client's request to the reply
}

// Daemon is the state of a process.
type Daemon struct {
	Name    string   `json:"name"`
	State   State    `json:"state"`
	Disk    string   `json:"disk,omitempty"`     // slow or stuck; empty if it works
	CutFrom []string `json:"cut_from,omitempty"` // daemons that it cannot reach, or that cannot reach it
	Cut     Cut      `json:"cut,omitempty"`      // what that means for it; set by MarkSides
	Delayed bool     `json:"delayed,omitempty"`  // a fault delays its messages
	// Corrupted is set if a fault has ever corrupted data on its disk.
	Corrupted bool `json:"corrupted,omitempty"`
	// CutFromClients is set if a partition separates it from all clients. The simulator observes its clients instead.
	CutFromClients bool `json:"cut_from_clients,omitempty"`
	// Presumed is set outside labs and the simulator, where State is only inferred from the injected faults.
	Presumed bool `json:"presumed,omitempty"`
}

// State is the state of a process.
type State string

// The states of processes.
const (
	Runs   State = "runs"
	Dead   State = "dead"
	Paused State = "paused"
	Hung   State = "hung" // the event loop is stalled, but the process still replies to pings

	Starting State = "starting" // a new OSD whose store is being created, so it has no process yet
)

// Client describes a client and its oldest in-flight operation.
type Client struct {
	Name    string `json:"name"`
	Op      string `json:"op,omitempty"` // such as write reg.4; empty if the client is idle
	PG      string `json:"pg,omitempty"`
	WaitsMS int64  `json:"waits_ms,omitempty"`
}

// Message is a message between two daemons, or a client and a daemon.
type Message struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Type    string `json:"type"` // such as write or sub-write
	Reply   bool   `json:"reply,omitempty"`
	Object  string `json:"object,omitempty"`
	Request uint64 `json:"request,omitempty"` // request number, shared by a request and its reply
	SentUS  int64  `json:"sent_us"`           // same clock as TimeMS, but in microseconds
	AtUS    int64  `json:"at_us"`             // when it arrived
	Shard   int    `json:"shard,omitempty"`   // in the reply to a sub-read: the shard that it carries
}
