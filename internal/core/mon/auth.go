package mon

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core/caps"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Auth holds a monitor's keys, which are the same on every monitor of a cluster.
type Auth struct {
	Cluster string                    // cluster public key, as written to client keyrings
	ID      []byte                    // first 8 bytes of the public key, compared between monitors
	Sign    func(*wire.Claims) []byte // issues a ticket; must be deterministic
	First   []AuthEntity              // initial entities for a new auth database

	// Derive returns a secret that is determined by the cluster key and the purpose string. It is used to derive pool
	// keys, which are unavailable if Derive is nil.
	Derive func(purpose string) []byte
}

// AuthEntity is an initial entity of a new auth database.
type AuthEntity struct {
	Name     string // such as client.admin
	Key      string // in keyring file format
	Mon, OSD string // caps
}

// authDB is the auth database, which holds each entity's credentials and caps. It is immutable: an edit produces a new
// copy.
type authDB struct {
	Time     uint32       `cbor:"1,keyasint"`           // current ticket time
	Version  uint64       `cbor:"2,keyasint"`           // state version of the last entity change; never 0
	Entities []authEntity `cbor:"3,keyasint,omitempty"` // sorted by name
	// Changed lists modified or removed entities whose earlier tickets may not have expired yet.
	Changed  []authChange `cbor:"4,keyasint,omitempty"`
	PoolKeys []poolKey    `cbor:"5,keyasint,omitempty"` // oldest first
}

// authEntity is an entity's record in the auth database.
type authEntity struct {
	Name string `cbor:"1,keyasint"`
	// Secret is the entity's full key in text form, or empty if the monitors do not store it.
	Secret string `cbor:"2,keyasint,omitempty"`
	// zero if the entity has no key and can be used only through a login
	Public  wire.PublicKey   `cbor:"3,keyasint,omitzero"`
	Mon     string           `cbor:"4,keyasint,omitempty"` // caps
	OSD     string           `cbor:"5,keyasint,omitempty"` // caps
	Trust   []authRule       `cbor:"6,keyasint,omitempty"`
	Version uint64           `cbor:"7,keyasint"` // state version of the last change
	Logins  uint64           `cbor:"8,keyasint"` // login tickets with a lower version are revoked
	Changed osdmap.UnixMilli `cbor:"9,keyasint"`
	By      string           `cbor:"10,keyasint,omitempty"` // who made the last change
	Used    osdmap.UnixMilli `cbor:"11,keyasint,omitempty"` // the state's time at a use in the last hour of use; or 0

	mon, osd *caps.Caps // parsed from Mon and OSD
}

// authRule is a login rule: anyone whose token contains all of the rule's claims may log in as the entity.
type authRule struct {
	Claims []wire.Setting `cbor:"1,keyasint"` // sorted by name
	TTL    uint32         `cbor:"2,keyasint"` // maximum duration of a login, in seconds
}

// authChange invalidates older tickets of an entity.
type authChange struct {
	Name    string `cbor:"1,keyasint"`
	Version uint64 `cbor:"2,keyasint"` // tickets with a lower version are invalid
	Time    uint32 `cbor:"3,keyasint"` // when the change was made, in ticket time (see ticketLife)
}

// authEdit is a change to the auth database. The first edit creates the database.
type authEdit struct {
	Time     uint32       `cbor:"1,keyasint,omitzero"` // new ticket time; 0 leaves it unchanged
	Entities []entityEdit `cbor:"2,keyasint,omitempty"`
	Used     []entityUse  `cbor:"3,keyasint,omitempty"`
	PoolKeys []poolKey    `cbor:"4,keyasint,omitempty"` // pool keys to record; set only if all monitors support them
}

// entityEdit replaces or removes the record of an entity.
type entityEdit struct {
	Entity    authEntity `cbor:"1,keyasint"` // Version, Logins, Changed and Used are ignored
	Remove    bool       `cbor:"2,keyasint,omitzero"`
	EndLogins bool       `cbor:"3,keyasint,omitzero"`
}

// entityUse records when an entity was used.
type entityUse struct {
	Name string           `cbor:"1,keyasint"`
	Time osdmap.UnixMilli `cbor:"2,keyasint"`
}

// ticketLife is the lifetime of a ticket, in ticket time. Ticket time is a logical clock that advances once every ten
// minutes, but only while the cluster has a leader.
const ticketLife = 72 // in ticket periods: 12 hours

func compareEntity(e authEntity, name string) int { return cmp.Compare(e.Name, name) }

// entity returns the named entity's record, or nil if there is none.
func (db *authDB) entity(name string) *authEntity {
	if db == nil {
		return nil
	}
	if i, ok := slices.BinarySearchFunc(db.Entities, name, compareEntity); ok {
		return &db.Entities[i]
	}
	return nil
}

// edited returns a copy of the database with e applied. The version and now arguments are the state's version and
// timestamp after the log entry containing e has been applied.
func (db *authDB) edited(e *authEdit, version uint64, now osdmap.UnixMilli) *authDB {
	next := &authDB{Version: version}
	if db != nil {
		*next = *db
	}
	next.Time = max(next.Time, e.Time, 1)
	if len(e.Entities) > 0 {
		next.Version = version
	}
	next.Entities, next.Changed = slices.Clone(next.Entities), slices.Clone(next.Changed)
	for _, edit := range e.Entities {
		next.edit(&edit, now)
	}
	for _, k := range e.PoolKeys {
		next.PoolKeys = withPoolKey(next.PoolKeys, k)
	}
	for _, u := range e.Used {
		if one := next.entity(u.Name); one != nil {
			one.Used = max(one.Used, u.Time)
		}
	}
	next.Changed = slices.DeleteFunc(next.Changed, func(c authChange) bool { return next.Time > c.Time+ticketLife+1 })
	return next
}

func (db *authDB) edit(edit *entityEdit, now osdmap.UnixMilli) {
	one := edit.Entity
	one.Version, one.Logins, one.Changed, one.Used = db.Version, db.Version, now, 0
	one.parse()
	i, found := slices.BinarySearchFunc(db.Entities, one.Name, compareEntity)
	if found {
		db.Changed = slices.DeleteFunc(db.Changed, func(c authChange) bool { return c.Name == one.Name })
		db.Changed = append(db.Changed, authChange{one.Name, db.Version, db.Time})
		one.Used = db.Entities[i].Used
		if !edit.EndLogins {
			one.Logins = db.Entities[i].Logins
		}
	}
	switch {
	case edit.Remove && found:
		db.Entities = slices.Delete(db.Entities, i, i+1)
	case edit.Remove:
	case found:
		db.Entities[i] = one
	default:
		db.Entities = slices.Insert(db.Entities, i, one)
	}
}

// parse parses the caps. Caps that this release cannot parse grant nothing.
func (e *authEntity) parse() {
	e.mon, e.osd = new(caps.Caps), new(caps.Caps)
	if c, err := caps.Parse(caps.Mon, e.Mon); err == nil {
		e.mon = c
	}
	if c, err := caps.Parse(caps.OSD, e.OSD); err == nil {
		e.osd = c
	}
}

// parse parses the caps of all entities of a decoded database.
func (db *authDB) parse() *authDB {
	if db != nil {
		for i := range db.Entities {
			db.Entities[i].parse()
		}
	}
	return db
}

// changedSince returns the entities that changed after the given version. Tickets issued to them before the change may
// be invalid.
func (db *authDB) changedSince(version uint64) []wire.AuthChanged {
	var list []wire.AuthChanged
	for _, c := range db.Changed {
		if c.Version > version {
			list = append(list, wire.AuthChanged{Entity: c.Name, Version: c.Version})
		}
	}
	return list
}

// publicOf extracts the public key from a base64-encoded key pair. The public key is the second half of the decoded
// bytes.
func publicOf(key string) (wire.PublicKey, error) {
	b, err := base64.StdEncoding.Strict().DecodeString(key)
	if err != nil || len(b) != 64 || bytes.Equal(b[32:], make([]byte, 32)) {
		return wire.PublicKey{}, errors.New("the key is invalid: expected 88 characters of base64")
	}
	return wire.PublicKey(b[32:]), nil
}

// parsePublic parses a public key.
func parsePublic(text string) (wire.PublicKey, error) {
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || len(b) != 32 || bytes.Equal(b, make([]byte, 32)) {
		return wire.PublicKey{}, errors.New("the public key is invalid: expected 44 characters of base64")
	}
	return wire.PublicKey(b), nil
}

// newEntity validates the name, key and caps and returns a new entity record. The key may be empty.
func newEntity(name, key, mon, osd string) (authEntity, error) {
	e := authEntity{Name: name, Secret: key, Mon: mon, OSD: osd}
	entity, err := wire.ParseEntity(name)
	if err != nil {
		return e, err
	}
	id, _ := osdNamed(name)
	misspelledOSD := entity.Kind() == wire.OSD && id.String() != name
	if entity.Kind() == wire.Mon || misspelledOSD {
		return e, fmt.Errorf("entity %q: expected a client such as client.app, or an OSD such as osd.3; monitors use the cluster key", name)
	}
	if key != "" {
		if e.Public, err = publicOf(key); err != nil {
			return e, fmt.Errorf("%s: %w", name, err)
		}
	}
	return e, e.checkCaps()
}

func (e *authEntity) checkCaps() error {
	_, mon := caps.Parse(caps.Mon, e.Mon)
	_, osd := caps.Parse(caps.OSD, e.OSD)
	return errors.Join(mon, osd)
}

// Validate checks the keys and returns all errors found.
func (a *Auth) Validate() error {
	var errs []error
	if a.Cluster == "" || len(a.ID) == 0 || a.Sign == nil {
		errs = append(errs, errors.New("the cluster key is missing"))
	}
	for _, e := range a.First {
		_, err := newEntity(e.Name, e.Key, e.Mon, e.OSD)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// firstEdit returns the edit that creates the auth database.
func (a *Auth) firstEdit(by string) *authEdit {
	edit := &authEdit{Time: 1}
	for _, f := range a.First {
		e, err := newEntity(f.Name, f.Key, f.Mon, f.OSD)
		if err != nil {
			continue // already reported by Validate
		}
		e.By = by
		edit.Entities = append(edit.Entities, entityEdit{Entity: e})
	}
	return edit
}
