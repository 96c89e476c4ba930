package status

import "zeph/pkg/osdmap"

// AuthEntity is an entity of the auth database: a client or daemon with its caps.
type AuthEntity struct {
	Entity   string            `json:"entity"`              // such as client.app
	Key      string            `json:"key,omitempty"`       // secret; only in answers to commands that request it
	Cluster  string            `json:"cluster,omitempty"`   // public key of the cluster; it comes with Key
	Caps     map[string]string `json:"caps"`                // by service: mon, osd
	HasKey   bool              `json:"has_key"`             // false: the entity can only be used by logins
	Trust    []AuthRule        `json:"trust,omitempty"`     // who may log in as this entity
	Changed  int64             `json:"changed,omitempty"`   // time of the last change, in milliseconds since 1970
	By       string            `json:"by,omitempty"`        // who made that change
	LastUsed int64             `json:"last_used,omitempty"` // in milliseconds since 1970, to the hour; 0: never
}

// AuthRule describes who may log in as an entity: a token must have all the claims.
type AuthRule struct {
	Claims map[string]string `json:"claims"`
	TTL    int64             `json:"ttl"` // longest time that a login lasts, in seconds
}

// AuthList is the answer to "auth ls".
type AuthList struct {
	Entities []AuthEntity `json:"entities"`
}

// Identity is the answer to "auth whoami": what the sender has proven.
type Identity struct {
	Entity string            `json:"entity"`
	Proof  string            `json:"proof"`           // key, login, cluster key, none
	Login  string            `json:"login,omitempty"` // person or role that logged in
	Caps   map[string]string `json:"caps"`            // by service; what the cluster permits an entity without a key, if Proof is none
	Until  int64             `json:"until,omitempty"` // when the login ends, in milliseconds since 1970; 0: it does not end
	Auth   string            `json:"auth"`            // keys that the cluster demands: none, daemons, all
}

// PoolKeys is the answer to "auth pool-keys": the keys with which a gateway encrypts the secrets that it stores in a
// pool.
type PoolKeys struct {
	Pool osdmap.PoolID `json:"pool"`
	Name string        `json:"name"` // of the pool
	Keys [][]byte      `json:"keys"` // secret, 32 bytes each; the first one is current, and the others only decrypt
}
