package wire

import "zeph/pkg/osdmap"

// Follow is a monitor's report to the leader that it is well, sent each second.
type Follow struct {
	Name  string           `cbor:"1,keyasint"`           // name of the monitor, such as a
	Epoch osdmap.Epoch     `cbor:"2,keyasint,omitzero"`  // of its newest map
	Clock osdmap.UnixMilli `cbor:"3,keyasint"`           // wall clock of its machine, in milliseconds since 1970
	Term  uint64           `cbor:"4,keyasint,omitzero"`  // Raft term in which it follows
	Hears []HeardMon       `cbor:"5,keyasint,omitempty"` // the other monitors

	Software string `cbor:"6,keyasint,omitempty"` // name and version of its program
	PoolKeys bool   `cbor:"7,keyasint,omitzero"`  // it can store and hand out the keys of pools

	OldClients []OldClient `cbor:"8,keyasint,omitempty"` // clients of older releases that it served in the last hour
}

// HeardMon is the state of the pings to another monitor.
type HeardMon struct {
	Name string `cbor:"1,keyasint"`          // such as a
	RTT  uint32 `cbor:"2,keyasint,omitzero"` // round trip of its last answer, in microseconds
	Age  Millis `cbor:"3,keyasint"`          // since that answer, or since the first ping, in milliseconds
}

// Followed is the answer to a Follow.
type Followed struct {
	Term  uint64       `cbor:"1,keyasint,omitzero"` // of the leader
	Epoch osdmap.Epoch `cbor:"2,keyasint,omitzero"` // of the leader's map
}
