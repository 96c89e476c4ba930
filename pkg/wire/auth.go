package wire

import (
	"encoding/base64"

	"zeph/pkg/osdmap"
)

// PublicKey is the public half of an entity's key.
type PublicKey [32]byte

// IsZero reports whether the key is unset.
func (k PublicKey) IsZero() bool { return k == PublicKey{} }

// String returns the key in base64.
func (k PublicKey) String() string { return base64.StdEncoding.EncodeToString(k[:]) }

// TicketLife is the maximum lifetime of a ticket, in units of ticket time. Ticket time is a counter in the monitors'
// state that advances every ten minutes. It is used instead of wall clocks, which may be wrong.
const TicketLife = 72

// Claims is the content of a ticket: which entity owns a key, and what it may do on OSDs.
type Claims struct {
	Entity string    `cbor:"1,keyasint"`           // such as client.app
	Key    PublicKey `cbor:"2,keyasint"`           // the entity's public key, or the key used for a login
	OSD    string    `cbor:"3,keyasint,omitempty"` // OSD caps
	// Auth database version when the ticket was signed; 0: self-signed with the cluster key.
	Version uint64 `cbor:"4,keyasint,omitzero"`
	Until   uint32 `cbor:"5,keyasint,omitzero"`  // ticket time at which it expires; 0: never
	Login   string `cbor:"6,keyasint,omitempty"` // the person or role that logged in; empty: the entity's own key
}

// Who is the authenticated identity of a request's sender.
type Who struct {
	Key    PublicKey `cbor:"1,keyasint"`          // public key of its session
	Claims Claims    `cbor:"2,keyasint,omitzero"` // claims of the ticket that it presented; zero: none
}

// HelloProof is the payload of the first Noise handshake message, which is sent as the bulk data of a Hello.
type HelloProof struct {
	Salt   []byte `cbor:"1,keyasint,omitempty"` // combined with the sender's key to derive its gid
	Ticket []byte `cbor:"2,keyasint,omitempty"` // empty: the sender proves only that it holds its key
}

// WelcomeProof is the payload of the second Noise handshake message, which is sent as the bulk data of a Welcome.
type WelcomeProof struct {
	Ticket []byte   `cbor:"1,keyasint,omitempty"`
	Digest [32]byte `cbor:"2,keyasint"` // SHA-256 of the welcome's header and body
}

// TicketAsk requests a ticket for the entity and key that the session has authenticated.
type TicketAsk struct {
	Token  string `cbor:"1,keyasint,omitempty"` // OIDC token of a login
	Begin  bool   `cbor:"2,keyasint,omitzero"`  // start an OAuth device-code login
	Device string `cbor:"3,keyasint,omitempty"` // device code of a login in progress
}

// TicketReply is the reply to a TicketAsk. It is empty if the cluster has no auth database.
type TicketReply struct {
	Ticket  []byte `cbor:"1,keyasint,omitempty"` // empty: the user must first confirm the login in a browser
	Time    uint32 `cbor:"2,keyasint,omitzero"`  // current ticket time
	Daemons bool   `cbor:"3,keyasint,omitzero"`  // daemons must authenticate
	URL     string `cbor:"4,keyasint,omitempty"` // where the user confirms the login
	Code    string `cbor:"5,keyasint,omitempty"` // code that the user enters at URL
	Device  string `cbor:"6,keyasint,omitempty"` // device code to send in the next TicketAsk
	Every   Millis `cbor:"7,keyasint,omitzero"`  // polling interval, in milliseconds
}

// AuthNews tells an OSD about changes to keys and tickets.
type AuthNews struct {
	Time    uint32        `cbor:"1,keyasint"`          // current ticket time
	Version uint64        `cbor:"2,keyasint,omitzero"` // auth database version; 0: there is no database
	Daemons bool          `cbor:"3,keyasint,omitzero"` // daemons must authenticate
	Clients bool          `cbor:"4,keyasint,omitzero"` // clients must authenticate
	Changed []AuthChanged `cbor:"5,keyasint,omitempty"`
}

// AuthChanged identifies an entity that was removed, or whose key or caps changed, since the auth database version that
// the OSD last reported.
type AuthChanged struct {
	Entity  string `cbor:"1,keyasint"`
	Version uint64 `cbor:"2,keyasint"` // the entity's tickets with a lower version are revoked
}

// Use counts a client's operations in a pool since the last beacon that the monitors accepted from the OSD.
type Use struct {
	Entity string        `cbor:"1,keyasint"`
	Login  string        `cbor:"2,keyasint,omitempty"`
	Pool   osdmap.PoolID `cbor:"3,keyasint"`
	Reads  uint64        `cbor:"4,keyasint,omitzero"`
	Writes uint64        `cbor:"5,keyasint,omitzero"`
}

// Refusal counts one client's requests that an OSD rejected for a missing key or insufficient caps, since the last
// beacon that the monitors accepted from the OSD.
type Refusal struct {
	Entity string `cbor:"1,keyasint"`           // empty: unauthenticated senders, whose names cannot be trusted
	Login  string `cbor:"2,keyasint,omitempty"` // the person or role that logged in, if any
	Reason string `cbor:"3,keyasint"`
	Count  uint64 `cbor:"4,keyasint"`
}
