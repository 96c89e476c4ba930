package status

import "zeph/pkg/osdmap"

// AuthEntity is an entry in the auth database: a client or daemon and its caps.
type AuthEntity struct {
	Entity  string            `json:"entity"`            // such as client.app
	Key     string            `json:"key,omitempty"`     // secret key; only set if the command asks for it
	Cluster string            `json:"cluster,omitempty"` // the cluster's public key; sent along with Key
	Caps    map[string]string `json:"caps"`              // by service: mon, osd
	// false if the entity has no secret key, so that clients can only authenticate as it by logging in with a token
	HasKey  bool       `json:"has_key"`
	Trust   []AuthRule `json:"trust,omitempty"`   // rules for logging in as this entity
	Changed int64      `json:"changed,omitempty"` // time of the last change, in milliseconds since 1970
	By      string     `json:"by,omitempty"`      // who made that change
	// time of last use, in ms since 1970, accurate to the hour; 0 if never used
	LastUsed int64 `json:"last_used,omitempty"`
}

// AuthRule is a login rule: anyone whose token contains all of the rule's claims may log in as the entity that the rule
// belongs to.
type AuthRule struct {
	Claims map[string]string `json:"claims"`
	TTL    int64             `json:"ttl"` // maximum lifetime of a login, in seconds
}

// AuthList is the reply to "auth ls".
type AuthList struct {
	Entities []AuthEntity `json:"entities"`
}

// Identity is the reply to "auth whoami". It describes the sender's authenticated identity.
type Identity struct {
	Entity string `json:"entity"`
	Proof  string `json:"proof"`           // authentication method: key, login, cluster key or none
	Login  string `json:"login,omitempty"` // person or role that logged in
	// The sender's caps, keyed by service. If Proof is "none", these are the caps granted to anonymous clients.
	Caps  map[string]string `json:"caps"`
	Until int64             `json:"until,omitempty"` // login expiry, in milliseconds since 1970; 0 if none
	Auth  string            `json:"auth"`            // who must authenticate: none, daemons or all
}

// PoolKeys is the reply to "auth pool-keys": the keys with which a gateway encrypts the secrets that it stores in a
// pool.
type PoolKeys struct {
	Pool osdmap.PoolID `json:"pool"`
	Name string        `json:"name"` // pool name
	Keys [][]byte      `json:"keys"` // secret 32-byte keys; the first is current, and the rest are only for decryption
}
