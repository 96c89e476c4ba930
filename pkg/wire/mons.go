package wire

import "zeph/pkg/osdmap"

// Follow is the heartbeat that a monitor sends to the leader every second.
type Follow struct {
	Name  string           `cbor:"1,keyasint"`           // monitor name, such as "a"
	Epoch osdmap.Epoch     `cbor:"2,keyasint,omitzero"`  // epoch of its newest map
	Clock osdmap.UnixMilli `cbor:"3,keyasint"`           // wall clock of its machine, in milliseconds since 1970
	Term  uint64           `cbor:"4,keyasint,omitzero"`  // its current Raft term
	Hears []HeardMon       `cbor:"5,keyasint,omitempty"` // results of its pings to the other monitors

	Software string `cbor:"6,keyasint,omitempty"` // binary name and version
	PoolKeys bool   `cbor:"7,keyasint,omitzero"`  // the monitor supports pool keys

	OldClients []OldClient `cbor:"8,keyasint,omitempty"` // clients of older releases that it served in the last hour

	SlowCommit Millis `cbor:"9,keyasint,omitzero"` // how long its disk takes for a commit; 0 unless that is slow

	ElectionTimeout Millis `cbor:"10,keyasint,omitzero"` // its start-up option; 0 if it does not say
}

// HeardMon reports how another monitor is responding to the sender's pings.
type HeardMon struct {
	Name string `cbor:"1,keyasint"`          // monitor name, such as "a"
	RTT  uint32 `cbor:"2,keyasint,omitzero"` // round-trip time of the last ping, in microseconds
	Age  Millis `cbor:"3,keyasint"`          // time since the last reply, or since the first ping, in milliseconds
}

// Followed is the reply to a Follow.
type Followed struct {
	Term  uint64       `cbor:"1,keyasint,omitzero"` // the leader's term
	Epoch osdmap.Epoch `cbor:"2,keyasint,omitzero"` // epoch of the leader's map

	Outdated bool `cbor:"3,keyasint,omitzero"` // the monitors have lost epochs, so OSDs must not get their maps

	Date osdmap.UnixMilli `cbor:"8,keyasint,omitzero"` // median of the monitors' clocks
}
