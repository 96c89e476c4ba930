package objecter

import (
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Errors that an operation can fail with. It can also fail with a *wire.Error from an OSD or monitor.
var (
	ErrUnknown  = errors.New("outcome unknown: it may have happened, or may still happen")
	ErrTimeout  = errors.New("timed out") // the operation had no effect
	ErrCanceled = errors.New("canceled")  // the operation had no effect
)

// Pool identifies a pool by id, or by name if the id is 0. A name is resolved only once, so an operation never ends up
// in a different pool that later reuses the name.
type Pool struct {
	ID   osdmap.PoolID
	Name string
}

// Object names an object.
type Object struct {
	Pool      Pool
	Namespace string
	Name      string
	Key       string // locator key; if set, it is hashed instead of the name

	Snap osdmap.Epoch // id of the snapshot to read from; 0 for the current object. Only Read accepts a snapshot.
}

// Write modifies one object atomically: either all of its steps succeed or none does.
type Write struct {
	Token   core.Token // unique token chosen by the caller; echoed in Done
	Object  Object
	Steps   []wire.Step
	Bulk    []byte        // the steps' payloads, concatenated in order; the caller must not modify it afterwards
	Timeout time.Duration // 0 selects Config.Timeout
}

// Read reads from one object.
type Read struct {
	Token   core.Token
	Object  Object
	Steps   []wire.Step
	Bulk    []byte // operands of comparison steps
	Expect  int    // maximum bytes of data in the reply; if 0, derived from the steps
	Timeout time.Duration

	Verifies bool // see wire.Read
	Direct   bool // see wire.Read
	// PreferShards is like Direct, except for a while after one of the ShardReads has failed.
	PreferShards bool

	// If Shard is not 0, the read goes to Holder instead of the primary, and fails rather than being retried.
	Shard  uint8
	Holder osdmap.OSDID

	isReferred bool // it is one of the ShardReads
}

// List lists objects of one PG, in the store's order, one page at a time. If the PG splits during the listing, later
// pages omit the objects that moved to its children, so use ListPool to list a whole pool.
type List struct {
	Token     core.Token
	PG        osdmap.PGID
	Namespace string
	All       bool        // list objects of all namespaces
	From      wire.Cursor // where the page starts
	Max       uint32      // maximum number of objects in the page; if 0, as many as fit
	Timeout   time.Duration
}

// ListPool lists one page of a pool's objects, starting at a cursor, regardless of which PG contains that position. The
// Body of Done is a *wire.ListReply whose Next and More fields refer to the whole pool, so a listing that follows them
// returns each object once, even if PGs split in the meantime. A page may be empty even though more objects follow.
type ListPool struct {
	Token     core.Token
	Pool      Pool
	Namespace string
	All       bool        // list objects of all namespaces
	From      wire.Cursor // where the page starts; zero means the start of the pool
	Max       uint32      // maximum number of objects in the page; 0: as many as fit
	Timeout   time.Duration

	Omap bool         // also return the size of each object's omap
	Snap osdmap.Epoch // id of the snapshot to list; 0 for the current objects

	Prefix string // the OSD may leave out the names that do not start with it
}

// MonCommand sends a command to the monitors.
type MonCommand struct {
	Token   core.Token
	Name    string
	Args    []wire.Setting
	Timeout time.Duration
}

// QueryMon sends a read-only command to one monitor. It is sent once, and fails if that monitor cannot be reached.
type QueryMon struct {
	Token   core.Token
	Mon     string // the monitor's name, such as "a"
	Name    string
	Args    []wire.Setting
	Timeout time.Duration
}

// OSDCommand sends a command to a PG's primary or, if the PG field is zero, to the OSD given by the OSD field.
type OSDCommand struct {
	Token   core.Token
	PG      osdmap.PGID
	OSD     osdmap.OSDID
	Name    string
	Args    []wire.Setting
	Timeout time.Duration
}

// LookUp looks up a pool. The Body of Done is an *osdmap.Pool.
type LookUp struct {
	Token   core.Token
	Pool    Pool
	Timeout time.Duration
}

// GetMap requests the osdmap. The Body of Done is an *osdmap.Map.
type GetMap struct {
	Token   core.Token
	AtLeast osdmap.Epoch
	Fresh   bool // require a map no older than a monitor's map at the time the operation started
	Timeout time.Duration
}

// GetOldMaps requests past osdmaps from the monitors, either as incremental updates or as one part of a full map. The
// Body of Done is a *wire.GetMapsReply. The client's current map is not changed.
type GetOldMaps struct {
	Token   core.Token
	Ask     wire.GetMaps
	Timeout time.Duration
}

// Traced starts a Write or Read and asks the OSDs for a latency breakdown. The reply body then includes a wire.Times.
type Traced struct {
	Op core.Event
	ID uint32 // nonzero trace id, carried by every message that the operation causes
}

// Cancel abandons a pending operation, which then fails with ErrUnknown or ErrCanceled.
type Cancel struct {
	Token core.Token
}

// Done reports the result of an operation. It is emitted exactly once per operation.
type Done struct {
	Token core.Token
	Body  any    // reply body, such as *wire.WriteReply or *wire.ReadReply; may be set along with Err
	Bulk  []byte // bulk data of the reply
	Err   error
	PG    osdmap.PGID  // PG of the object, if it was determined
	Epoch osdmap.Epoch // epoch of the client's map
	Took  wire.Micros  // for a traced operation, the time from its last attempt to the reply
	Sends int          // number of attempts; the caller may reuse Write.Bulk only if there was exactly one
}

// Waiting reports that an operation is blocked and cannot be sent yet. An empty Why means that the operation is no
// longer blocked.
type Waiting struct {
	Token core.Token
	Why   string // such as "the cluster is paused"
}

// NewMap reports a new osdmap.
type NewMap struct {
	Map *osdmap.Map
}
