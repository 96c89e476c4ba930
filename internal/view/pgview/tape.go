package pgview

// Tape is what has happened to a PG since the previous tape.
type Tape struct {
	PG       string     `json:"pg"`
	Pool     string     `json:"pool"`
	K        int        `json:"k,omitempty"` // number of data shards; 0 in a replicated pool
	MinSize  int        `json:"min_size"`    // how many OSDs the PG needs to serve clients
	Object   string     `json:"object"`      // an object of the PG that the user can write and read
	GraceUS  int64      `json:"grace_us"`    // the scenario's osd_heartbeat_grace
	NowUS    int64      `json:"now_us"`
	Instants []Instant  `json:"instants,omitempty"`
	Messages []Envelope `json:"messages,omitempty"` // a message is listed again once it has arrived or is lost
}

// Instant is a time at which something has happened, and the daemons have had their turn to react.
type Instant struct {
	US      int64     `json:"us"`
	Quiet   bool      `json:"quiet,omitempty"`   // only heartbeats and lease renewals have happened
	Routine bool      `json:"routine,omitempty"` // apart from those, there was only routine traffic
	State   *Snapshot `json:"state,omitempty"`   // nil if it is unchanged
}

// Snapshot is the state of everyone who takes part in a PG.
type Snapshot struct {
	Epoch      uint64        `json:"epoch"` // of the newest committed map
	Mons       []Participant `json:"mons"`
	OSDs       []Participant `json:"osds"` // an OSD keeps its position, even after it has left the PG
	Blocked    []BlockedLink `json:"blocked,omitempty"`
	Operations []Operation   `json:"operations,omitempty"` // the latest put and get steps, oldest first

	// Up lists the OSDs that the newest map chooses for each PG, primary first. It is set only if all PGs are followed.
	Up map[string][]string `json:"up,omitempty"`
}

// Participant is a monitor or an OSD.
type Participant struct {
	Name    string `json:"name"`
	Process string `json:"process"`         // runs, dead, paused or hung
	Role    string `json:"role,omitempty"`  // in its own opinion: leader, primary, replica or stray
	Epoch   uint64 `json:"epoch,omitempty"` // of its own map; 0 while it is dead

	Down  bool   `json:"down,omitempty"`  // the newest map shows the OSD as down
	State string `json:"state,omitempty"` // the PG's state, on a primary
	Phase string `json:"phase,omitempty"` // how far peering is, on a primary that is not active yet
	Shard int    `json:"shard,omitempty"`

	LeaseUS       int64 `json:"lease_us,omitempty"`        // when the primary's lease expires
	OlderLeaseUS  int64 `json:"older_lease_us,omitempty"`  // until when it waits for the lease of an earlier primary
	LeaseLengthUS int64 `json:"lease_length_us,omitempty"` // the duration of a new lease

	Activated uint64  `json:"activated,omitempty"` // the epoch of the log's last activation (info.les, protocol 5.4)
	Log       []Entry `json:"log,omitempty"`       // the newest entries, oldest first

	// If all PGs are followed, an OSD has these fields instead of a role, an epoch, a lease and a log.
	Host     string    `json:"host,omitempty"`
	Rack     string    `json:"rack,omitempty"`
	Out      bool      `json:"out,omitempty"`
	Replicas []Replica `json:"replicas,omitempty"`
}

// Replica is what an OSD has of one PG on its disk.
type Replica struct {
	PG      string `json:"pg"`
	Objects uint64 `json:"objects"`
	Request string `json:"request,omitempty"` // of the newest entry in its log
}

// Entry is an entry of one replica's log.
type Entry struct {
	Epoch   uint64 `json:"epoch"`
	Seq     uint64 `json:"seq"`
	Object  string `json:"object"`
	Request string `json:"request"` // identifies the client's write, as in Envelope
	State   string `json:"state"`
}

// The values of Entry.State.
const (
	Durable   = "durable"
	Pending   = "pending"   // submitted to the disk, but not yet durable
	Missing   = "missing"   // the replica has the entry, but not the object's data
	Divergent = "divergent" // a later peering has chosen a log without this entry
)

// BlockedLink is one direction of a link over which no message gets through.
type BlockedLink struct {
	From string `json:"from"`
	To   string `json:"to"`
	Held bool   `json:"held,omitempty"` // by a hold step, as opposed to a partition

	// The keys `on` and `from` of the release step that unblocks the link. They are empty if a random fault blocks it.
	ReleaseOn   string `json:"release_on,omitempty"`
	ReleaseFrom string `json:"release_from,omitempty"`
}

// Operation is a put or get step, as its client sees it.
type Operation struct {
	Number int    `json:"number"` // counts the run's operations
	Client string `json:"client"`
	PG     string `json:"pg"`
	Verb   string `json:"verb"` // write or read
	Object string `json:"object"`
	Value  string `json:"value,omitempty"` // what is written, or what has been read
	Done   bool   `json:"done,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Envelope is a message that a core has sent.
type Envelope struct {
	ID        int    `json:"id"`
	From      string `json:"from"`
	To        string `json:"to"`
	Type      string `json:"type"`         // as in the trace
	PG        string `json:"pg,omitempty"` // of a request, if all PGs are followed
	Reply     bool   `json:"reply,omitempty"`
	Heartbeat bool   `json:"heartbeat,omitempty"` // it is sent periodically, and is hidden by default

	// Routine is the line that stands for this message and others like it, such as "the new map spreads", until the
	// user asks for them. It is empty for a message that is always shown.
	Routine string `json:"routine,omitempty"`

	SentUS int64 `json:"sent_us"`
	DueUS  int64 `json:"due_us"`           // when it arrives, unless the link is blocked or the receiver is paused
	EndUS  int64 `json:"end_us,omitempty"` // when it arrived or was lost; 0 while it is in flight
	Lost   bool  `json:"lost,omitempty"`

	Request string `json:"request,omitempty"` // in a client's write: its gid and request id
	Value   string `json:"value,omitempty"`   // in a client's write: its payload, if that is a short text

	Encoding *Encoding `json:"encoding,omitempty"` // of a client's write, if it is small

	Label   string  `json:"label"`   // one or two words
	Purpose string  `json:"purpose"` // one sentence
	Rule    string  `json:"rule"`    // its number in docs/internals/protocol.md
	Fields  []Field `json:"fields,omitempty"`
}

// Field is one of a message's main fields.
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}
