package sim

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/wire"
)

// tenant is a client with restricted caps, so some of its operations are denied. The simulated operator repeatedly
// changes the caps of some tenants.
type tenant struct {
	*client
	grants []grantedCaps // in the order granted; the last entry is in force, or soon will be
	rand   *core.Rand

	forgotten []history.Operation // writes of the final check that have to be repeated
}

// grantedCaps is one grant of caps to a tenant. The fields begin and ended bound the period during which the grant may
// have been in effect on the monitors.
type grantedCaps struct {
	*caps.Caps
	begin, ended time.Duration // ended is 0 for the latest grant
}

// secretOf returns an entity's secret key as text, and its public key, which is the second half of the secret key's
// bytes.
func (s *settings) secretOf(entity string) (text string, public wire.PublicKey) {
	r := core.RandFor(s.Seed, "key/"+entity)
	var b [64]byte
	for i := range b {
		b[i] = byte(r.Uint64())
	}
	return base64.StdEncoding.EncodeToString(b[:]), wire.PublicKey(b[32:])
}

// identityOf returns the identity of a node that holds the cluster key, or nil if authentication is off.
func (s *settings) identityOf(entity string) *Identity {
	if !s.UsesKeys() {
		return nil
	}
	_, public := s.secretOf(entity)
	return &Identity{Key: public}
}

// monAuth returns the monitors' keys, or nil if authentication is off.
func (c *Cluster) monAuth() *mon.Auth {
	if !c.cfg.UsesKeys() {
		return nil
	}
	return &mon.Auth{Cluster: "sim", ID: []byte("sim"), Sign: signTicket, First: slices.Clone(c.users)}
}

// addTenants adds the tenants of the workload.
func (cs *clientSet) addTenants() {
	for i := range cs.c.cfg.Workload.Tenants {
		cl := cs.add(fmt.Sprint("t", i), i%2 == 0)
		secret, public := cs.c.cfg.secretOf(cl.n.name)
		cl.n.spec.Identity = &Identity{Key: public, Mons: cs.c.dests}
		cl.readsPerMillion, cl.lanes, cl.longestPause = 500_000, cs.c.cfg.Workload.Lanes, cs.c.cfg.Workload.Think
		t := &tenant{client: cl, rand: core.RandFor(cs.c.cfg.Seed, cl.n.name+"/caps")}
		t.grants = []grantedCaps{{Caps: t.pickCaps()}}
		cl.tenant = t
		cs.c.users = append(cs.c.users, mon.AuthEntity{Name: cl.n.name, Key: secret, Mon: "allow r", OSD: t.grants[0].String()})
		cs.tenants = append(cs.tenants, t)
	}
}

// pickCaps picks random caps that allow only part of the workload.
func (t *tenant) pickCaps() *caps.Caps {
	c, r := t.c, t.rand
	pool := " pool=" + c.pools[r.IntN(len(c.pools))].Name
	text := pick(r,
		"allow rw"+pool,
		"allow r"+pool,
		"allow w"+pool,
		"allow r"+pool+", allow w"+pool,
		"allow rw"+pool+" object_prefix=log.",
		"allow rw"+pool+" object_prefix=reg.1",
		"allow r, allow rw"+pool+" object_prefix=reg.",
		"allow rw"+pool+` namespace=""`,
		"allow rw"+pool+" namespace=other",
		"allow rw pool=other",
		"",
	)
	parsed, err := caps.Parse(caps.OSD, text)
	if err != nil {
		panic("sim: " + err.Error())
	}
	return parsed
}

// changeCaps gives the tenant new caps, and calls the function then once the monitors have accepted them.
func (t *tenant) changeCaps(then func()) {
	next := t.pickCaps()
	t.grants = append(t.grants, grantedCaps{Caps: next, begin: t.c.w.now})
	t.sendCaps(next, then)
}

func (t *tenant) sendCaps(next *caps.Caps, then func()) {
	recoveries := t.c.recoveries
	t.set.admin.command(func(d objecter.Done) {
		// OSDs do not learn the change from monitors that are stale, or have been lost since.
		mayBeLost := t.c.followed != nil || t.c.recoveries != recoveries
		if d.Err != nil || mayBeLost {
			t.c.w.After(time.Second, func() { t.sendCaps(next, then) })
			return
		}
		for i := range len(t.grants) - 1 {
			t.grants[i].ended = cmp.Or(t.grants[i].ended, t.c.w.now)
		}
		then()
	}, "auth caps", "name", t.n.name, "mon", "allow r", "osd", next.String())
}

// startTenants starts the tenants' operations and the changes to their caps. Half of the tenants keep their initial
// caps, so that the checkers know exactly which caps apply to them.
func (cs *clientSet) startTenants() {
	for i, t := range cs.tenants {
		t.start()
		if i%2 == 1 {
			cs.c.w.After(randomDuration(t.rand, 0, 5*time.Second), t.keepChanging)
		}
	}
}

func (t *tenant) keepChanging() {
	if !t.stopped {
		t.changeCaps(func() { t.c.w.After(randomDuration(t.rand, 0, 10*time.Second), t.keepChanging) })
	}
}
