package wire

import "zeph/pkg/osdmap"

// Command is a command of an operator: to a monitor, such as "osd out", or to an OSD, such as "pg query".
type Command struct {
	Name string    `cbor:"1,keyasint"`
	Args []Setting `cbor:"2,keyasint,omitempty"` // each name at most once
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

// CommandReply is the answer to a Command. Its bulk is the result as JSON, if there is one.
type CommandReply struct {
	Text  string       `cbor:"1,keyasint,omitempty"` // result for people
	Epoch osdmap.Epoch `cbor:"2,keyasint,omitzero"`  // epoch of the first osdmap with the change
	Size  uint64       `cbor:"3,keyasint,omitzero"`  // length of the whole JSON if it does not fit into one answer: repeat the command with the argument "offset"
}

// Forward passes a request on to the leading monitor, with its bulk.
type Forward struct {
	Type   Type   `cbor:"1,keyasint"`
	Body   []byte `cbor:"2,keyasint"`
	Entity string `cbor:"3,keyasint"` // of the original sender
	GID    GID    `cbor:"4,keyasint"`
	ID     uint64 `cbor:"5,keyasint"`           // id of the request
	Origin string `cbor:"6,keyasint,omitempty"` // address of the original sender, for the cluster log
	Who    Who    `cbor:"7,keyasint,omitzero"`  // what the original sender has proven; zero: nothing
	Login  Login  `cbor:"8,keyasint,omitzero"`  // not sent: the leader checks tokens itself

	Features osdmap.Features `cbor:"9,keyasint,omitzero"` // features that the original sender supports
}

// Login has the claims of an OIDC token that a monitor has checked.
type Login struct {
	Claims []Claim `cbor:"1,keyasint"`
	Until  uint64  `cbor:"2,keyasint"` // end of the token, in seconds since 1970
}

// Claim is a claim of a token, with its values. Most claims have one.
type Claim struct {
	Name   string   `cbor:"1,keyasint"`
	Values []string `cbor:"2,keyasint"`
}

// Forwarded is the leader's answer, with its bulk, for the original sender.
type Forwarded struct {
	Body []byte `cbor:"1,keyasint"`
}

// LogCall is a request of the replicated log, between monitors. Its bulk is the request.
type LogCall struct {
	Kind uint8  `cbor:"1,keyasint"`           // kind of the request, as package consensus numbers them
	Part uint64 `cbor:"2,keyasint,omitzero"`  // of a snapshot: offset of the bulk
	ID   uint64 `cbor:"3,keyasint,omitzero"`  // of a snapshot: identifies it
	Last bool   `cbor:"4,keyasint,omitzero"`  // of a snapshot: this is the last part
	Body []byte `cbor:"5,keyasint,omitempty"` // fields of the request; larger data are in the bulk
	Pad  []byte `cbor:"6,keyasint,omitempty"` // zeros that pad a heartbeat to a full packet

	Requires osdmap.Features `cbor:"7,keyasint,omitzero"` // features that the cluster uses; if any, the call has the flag MustUnderstand
}

// MaxLogAnswer is the largest bulk of a LogReply in bytes.
const MaxLogAnswer = 2 << 10

// LogReply is the answer to a LogCall. Its bulk has the result.
type LogReply struct {
	Text string `cbor:"1,keyasint,omitempty"` // reason of a failure; empty: the request succeeded
	Pad  []byte `cbor:"2,keyasint,omitempty"` // zeros that pad the answer to a full packet
}

// LogLines are new lines of the cluster log.
type LogLines struct {
	Lines []LogLine `cbor:"1,keyasint"`
}

// LogLine is a line of the cluster log.
type LogLine struct {
	Seq     uint64           `cbor:"1,keyasint"` // number of the line
	Time    osdmap.UnixMilli `cbor:"2,keyasint"` // in milliseconds since 1970
	Level   string           `cbor:"3,keyasint"` // info, warn, error
	Who     string           `cbor:"4,keyasint"` // entity that caused it, or the monitor that decided it
	Text    string           `cbor:"5,keyasint"`
	Epoch   osdmap.Epoch     `cbor:"6,keyasint,omitzero"`   // of the resulting osdmap
	Channel string           `cbor:"7,keyasint,omitempty"`  // cluster, audit
	Login   string           `cbor:"8,keyasint,omitempty"`  // the person or role that was logged in as Who
	Proof   string           `cbor:"9,keyasint,omitempty"`  // how Who was proven: key, login, cluster key, none; empty: the line was not caused by a request
	Head    []byte           `cbor:"10,keyasint,omitempty"` // SHA-256 of the line before's Head and of this line as JSON
}

// List requests a list of objects of a PG, in the store's order.
type List struct {
	PG        PG     `cbor:"1,keyasint"`
	Namespace string `cbor:"2,keyasint,omitempty"` // of the objects; empty: the default namespace
	All       bool   `cbor:"3,keyasint,omitzero"`  // list all namespaces
	From      Cursor `cbor:"4,keyasint,omitzero"`  // where to begin
	Max       uint32 `cbor:"5,keyasint,omitzero"`  // 0: as many as fit
	Timeout   Millis `cbor:"6,keyasint,omitzero"`  // how long the client still waits, in milliseconds; 0: the daemon decides
	Corrupt   bool   `cbor:"7,keyasint,omitzero"`  // the client understands that field of the listed objects
}

// Cursor is a position in the order of a PG's objects.
type Cursor struct {
	Hash      uint32 `cbor:"1,keyasint,omitzero"`
	Namespace string `cbor:"2,keyasint,omitempty"`
	Name      string `cbor:"3,keyasint,omitempty"` // empty: before all objects with this hash
}

// ListReply is the answer to a List.
type ListReply struct {
	Objects []Listed `cbor:"1,keyasint,omitempty"`
	Next    Cursor   `cbor:"2,keyasint,omitzero"` // where to continue
	More    bool     `cbor:"3,keyasint,omitzero"` // there are more
}

// Listed is an object in a listing.
type Listed struct {
	Namespace string           `cbor:"1,keyasint,omitempty"`
	Name      string           `cbor:"2,keyasint"`
	Size      uint64           `cbor:"3,keyasint,omitzero"`
	Version   PGVersion        `cbor:"4,keyasint,omitzero"`
	Modified  osdmap.UnixMilli `cbor:"5,keyasint,omitzero"`
	Corrupt   bool             `cbor:"6,keyasint,omitzero"` // its record is corrupt, so only its name is known
}
