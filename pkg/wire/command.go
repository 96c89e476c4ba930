package wire

import "zeph/pkg/osdmap"

// Command is an operator command for a monitor, such as "osd out", or for an OSD, such as "pg query".
type Command struct {
	Name string    `cbor:"1,keyasint"`
	Args []Setting `cbor:"2,keyasint,omitempty"` // each name at most once

	// Creation time of the cluster that the command is for, as recorded in its osdmap; 0: any cluster. The monitors of a
	// cluster that was created at another time reply "wrong cluster".
	Created osdmap.UnixMilli `cbor:"3,keyasint,omitzero"`
	// Asks a monitor for its cluster's creation time, which a client without the osdmap cannot know.
	Identify bool `cbor:"4,keyasint,omitzero"`
}

// Arg returns the value of an argument, and whether it was given.
func (c *Command) Arg(name string) (string, bool) {
	for _, a := range c.Args {
		if a.Name == name {
			return a.Value, true
		}
	}
	return "", false
}

// CommandReply is the reply to a Command. Its bulk data holds the result, if any, as JSON.
type CommandReply struct {
	Text  string       `cbor:"1,keyasint,omitempty"` // human-readable result
	Epoch osdmap.Epoch `cbor:"2,keyasint,omitzero"`  // first osdmap epoch that includes the change
	// Total length of the JSON result. If the bulk data is shorter, fetch the rest by repeating the command with the
	// number of bytes received as its "offset" argument. If that fails as "overtaken" or "expired", start again.
	Size uint64 `cbor:"3,keyasint,omitzero"`
	// Creation time of the monitor's cluster, if the command asked for it.
	Created osdmap.UnixMilli `cbor:"4,keyasint,omitzero"`
	// If the result has several pages, the first 8 bytes of its SHA-256, big-endian and with the lowest bit set.
	Checksum uint64 `cbor:"5,keyasint,omitzero"`
}

// Forward wraps a request that a monitor relays to the leader. The request's bulk data is forwarded with it.
type Forward struct {
	Type   Type   `cbor:"1,keyasint"`
	Body   []byte `cbor:"2,keyasint"`
	Entity string `cbor:"3,keyasint"` // the original sender
	GID    GID    `cbor:"4,keyasint"`
	ID     uint64 `cbor:"5,keyasint"`           // the original request id
	Origin string `cbor:"6,keyasint,omitempty"` // address of the original sender, for the cluster log
	Who    Who    `cbor:"7,keyasint,omitzero"`  // the original sender's credentials; zero: none
	Login  Login  `cbor:"8,keyasint,omitzero"`  // not sent: the leader checks tokens itself

	Features osdmap.Features `cbor:"9,keyasint,omitzero"` // features that the original sender supports
}

// Login holds the claims of a verified OIDC token.
type Login struct {
	Claims []Claim `cbor:"1,keyasint"`
	Until  uint64  `cbor:"2,keyasint"` // token expiry, in seconds since 1970
}

// Claim is one claim of an OIDC token. Most claims have a single value.
type Claim struct {
	Name   string   `cbor:"1,keyasint"`
	Values []string `cbor:"2,keyasint"`
}

// Forwarded carries the leader's reply, including its bulk data, back to the original sender.
type Forwarded struct {
	Body []byte `cbor:"1,keyasint"`
}

// LogCall is a Raft request between monitors. Its bulk data holds the request's payload.
type LogCall struct {
	Kind uint8  `cbor:"1,keyasint"`           // request kind, as numbered by package consensus
	Part uint64 `cbor:"2,keyasint,omitzero"`  // snapshots only: offset of this part in the snapshot
	ID   uint64 `cbor:"3,keyasint,omitzero"`  // snapshots only: snapshot id
	Last bool   `cbor:"4,keyasint,omitzero"`  // snapshots only: this is the last part
	Body []byte `cbor:"5,keyasint,omitempty"` // request fields; large payloads go in the bulk data
	Pad  []byte `cbor:"6,keyasint,omitempty"` // the log's id (u64; 0 if unknown), then zeros up to a full packet

	Requires osdmap.Features `cbor:"7,keyasint,omitzero"` // required features; if nonzero, MustUnderstand is set
}

// MaxLogAnswer is the maximum size of a LogReply's bulk data, in bytes.
const MaxLogAnswer = 2 << 10

// LogReply is the reply to a LogCall. Its bulk data holds the result.
type LogReply struct {
	Text string `cbor:"1,keyasint,omitempty"` // error message; empty: the request succeeded
	Pad  []byte `cbor:"2,keyasint,omitempty"` // zeros that pad the reply to a full packet
}

// LogLines carries new lines of the cluster log.
type LogLines struct {
	Lines []LogLine `cbor:"1,keyasint"`
}

// LogLine is a line of the cluster log.
type LogLine struct {
	Seq     uint64           `cbor:"1,keyasint"` // sequence number
	Time    osdmap.UnixMilli `cbor:"2,keyasint"` // in milliseconds since 1970
	Level   string           `cbor:"3,keyasint"` // info, warn, error
	Who     string           `cbor:"4,keyasint"` // entity that caused the event, or the monitor that made the decision
	Text    string           `cbor:"5,keyasint"`
	Epoch   osdmap.Epoch     `cbor:"6,keyasint,omitzero"`  // epoch of the resulting osdmap
	Channel string           `cbor:"7,keyasint,omitempty"` // cluster, audit
	Login   string           `cbor:"8,keyasint,omitempty"` // the person or role that was logged in as Who
	// Authentication method: key, login, cluster key or none; empty if no request caused the line.
	Proof string `cbor:"9,keyasint,omitempty"`
	Head  []byte `cbor:"10,keyasint,omitempty"` // SHA-256 of the previous line's Head and this line's JSON
}

// List requests a listing of a PG's objects, in store order.
type List struct {
	PG        PG     `cbor:"1,keyasint"`
	Namespace string `cbor:"2,keyasint,omitempty"` // namespace to list; empty: the default namespace
	All       bool   `cbor:"3,keyasint,omitzero"`  // list all namespaces
	From      Cursor `cbor:"4,keyasint,omitzero"`  // where to start
	Max       uint32 `cbor:"5,keyasint,omitzero"`  // 0: as many as fit
	// Client's remaining timeout, in milliseconds; 0: the daemon's default.
	Timeout Millis       `cbor:"6,keyasint,omitzero"`
	Corrupt bool         `cbor:"7,keyasint,omitzero"` // the client understands the Corrupt field of listed objects
	Omap    bool         `cbor:"8,keyasint,omitzero"` // report the size of each omap
	Snap    osdmap.Epoch `cbor:"9,keyasint,omitzero"` // id of the snapshot to list; 0: the current objects
	// If set, the reply may leave out the names that do not start with it, so a page may be empty although more follow.
	// They still count toward Max.
	Prefix string `cbor:"10,keyasint,omitempty"`
}

// Cursor is a position in the order of a PG's objects.
type Cursor struct {
	Hash      uint32    `cbor:"1,keyasint,omitzero"`
	Namespace string    `cbor:"2,keyasint,omitempty"`
	Name      string    `cbor:"3,keyasint,omitempty"` // empty: before all objects with this hash
	Clone     PGVersion `cbor:"4,keyasint,omitzero"`  // position among the clones of the object; zero: the object itself
}

// ListReply is the reply to a List. On a PG's last page, More is false and Next is the start of the next PG in hash
// order, or zero if there is none.
type ListReply struct {
	Objects []Listed `cbor:"1,keyasint,omitempty"`
	Next    Cursor   `cbor:"2,keyasint,omitzero"` // where to continue; if More is false, the start of the next PG
	More    bool     `cbor:"3,keyasint,omitzero"` // more objects of this PG follow
	// Id of the cluster's newest snapshot; 0: none. The client's later writes must carry at least this epoch.
	Snap osdmap.Epoch `cbor:"4,keyasint,omitzero"`
}

// Listed is an object in a listing.
type Listed struct {
	Namespace string           `cbor:"1,keyasint,omitempty"`
	Name      string           `cbor:"2,keyasint"`
	Size      uint64           `cbor:"3,keyasint,omitzero"`
	Version   PGVersion        `cbor:"4,keyasint,omitzero"`
	Modified  osdmap.UnixMilli `cbor:"5,keyasint,omitzero"`
	Corrupt   bool             `cbor:"6,keyasint,omitzero"` // its record is corrupt, so only its name is known
	OmapBytes uint64           `cbor:"7,keyasint,omitzero"` // length of its omap keys and values, if requested
	Lost      bool             `cbor:"8,keyasint,omitzero"` // the snapshot contained the object, but has lost its content
}
