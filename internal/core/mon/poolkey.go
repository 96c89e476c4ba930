package mon

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/caps"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// A pool key encrypts the secrets that a gateway stores in a pool, so that clients with read-only caps cannot use those
// secrets. The key is derived from the cluster key and also recorded in the auth database, so it can be recovered from
// either a monitor's keyring or a backup. See docs/design/s3.md for the design.

// poolKeysCommand is the command that returns the keys of a pool.
const poolKeysCommand = "auth pool-keys"

// poolKey is a pool key that has been issued to a client.
type poolKey struct {
	Pool osdmap.PoolID `cbor:"1,keyasint"`
	Name string        `cbor:"2,keyasint"` // pool name when the key was last issued
	Key  []byte        `cbor:"3,keyasint"`
}

// followWait is how long a new leader waits for the first message from each monitor before it reports one as missing.
const followWait = 3 * time.Second

// poolKeys returns the keys of a pool to a client with gateway caps (see isGateway). A pool's first key is withheld
// until every monitor is able to serve it. A client that needs the key to decrypt existing secrets can set force to
// skip this check.
func poolKeys(v *view, a args) (any, error) {
	st := v.st
	if st.auth == nil || v.auth == nil || v.auth.Derive == nil {
		return nil, errNoAuth
	}
	name, err := a.required("pool")
	if err != nil {
		return nil, err
	}
	if id := st.identify(a.from.entity, a.from.who); !id.isProven() || !isGateway(id.osd, name) {
		return nil, wire.NoAccess.Errorf("%v needs a key and the osd caps %q; it has %q",
			a.from.entity, "allow rw pool="+name, id.osd.String())
	}
	pool, ok := st.m.PoolNamed(name)
	if !ok {
		return nil, notFound("pool %s does not exist", name)
	}
	current := v.auth.Derive(fmt.Sprintf("pool %v %d", st.m.FSID(), pool.ID))
	r := &status.PoolKeys{Pool: pool.ID, Name: name, Keys: [][]byte{current}}
	recorded := false
	for _, k := range st.auth.PoolKeys {
		// Also return the keys of any deleted pool with the same name, because this pool may have been restored from a
		// copy of the deleted one.
		if _, exists := st.m.Pool(k.Pool); k.Pool != pool.ID && (exists || k.Name != name) {
			continue
		}
		recorded = true
		if !bytes.Equal(k.Key, current) {
			r.Keys = append(r.Keys, k.Key)
		}
	}
	if recorded || a.isTrue("force") {
		return r, nil
	}
	return r, v.checkPoolKeyMons()
}

// isGateway reports whether caps permit reading and writing the default namespace of a pool, where a gateway stores its
// secrets. Anyone who can write to that namespace can already create access keys.
func isGateway(c *caps.Caps, pool string) bool {
	all := &caps.Scope{Pool: pool, Everything: true}
	return c.AllowsOSD(caps.Read, all) && c.AllowsOSD(caps.Write, all)
}

// checkPoolKeyMons returns an error unless every monitor is known to be able to derive pool keys.
func (v *view) checkPoolKeyMons() error {
	var missing []string
	for _, m := range v.Monmap {
		if m.Name != v.Self.Name && !v.poolKeyMons[m.Name] {
			missing = append(missing, "mon."+m.Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	text := "these monitors are down, or do not have the cluster key: " + strings.Join(missing, ", ")
	if !v.Now.After(v.Since + followWait) {
		return wire.Busy.Errorf("%s", text)
	}
	return errors.New(text + "; start them with zeph.mon.keyring")
}

// notePoolKeys logs that a pool's keys were read, and records the current key in the auth database.
func notePoolKeys(l *leader, a args, answer any) {
	r := answer.(*status.PoolKeys)
	l.audit.note(l.c.st.auditLine(a.from, poolKeysCommand+": the keys of pool "+r.Name+" were read"))
	if l.viewFor(nil, nil).checkPoolKeyMons() == nil {
		l.enqueue(&recordPoolKey{poolKey{r.Pool, r.Name, r.Keys[0]}}, urgent)
	}
}

// recordPoolKey is an intent (a queued state change) that adds a pool key to the auth database.
type recordPoolKey struct{ key poolKey }

func (*recordPoolKey) absorb(*leader, intent) bool { return false }
func (*recordPoolKey) cancel(*leader, *wire.Error) {} // a no-op: the next request for the key records it again

func (r *recordPoolKey) plan(_ *leader, d *draft) verdict {
	known := func(k poolKey) bool { return k.Name == r.key.Name && bytes.Equal(k.Key, r.key.Key) }
	if slices.ContainsFunc(d.st.auth.PoolKeys, known) {
		return done
	}
	edit := d.authEdit()
	edit.PoolKeys = append(slices.Clip(edit.PoolKeys), r.key)
	return planned
}

// withPoolKey returns a copy of keys with k added. All keys of k's pool are updated to the pool's current name.
func withPoolKey(keys []poolKey, k poolKey) []poolKey {
	keys = slices.DeleteFunc(slices.Clone(keys), func(old poolKey) bool { return bytes.Equal(old.Key, k.Key) })
	for i := range keys {
		if keys[i].Pool == k.Pool {
			keys[i].Name = k.Name
		}
	}
	return append(keys, k)
}
