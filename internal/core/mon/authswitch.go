package mon

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// beginAuth is an intent (a queued state change) that adds an auth database to a cluster created without one. It waits
// until every monitor has reported that it holds the cluster key.
type beginAuth struct{}

func (*beginAuth) absorb(_ *leader, other intent) bool { _, same := other.(*beginAuth); return same }
func (*beginAuth) cancel(*leader, *wire.Error)         {}

func (*beginAuth) plan(l *leader, d *draft) verdict {
	if d.st.auth != nil || d.auth != nil {
		return done
	}
	d.auth = l.c.cfg.Auth.firstEdit(l.c.entity.String())
	d.note("info", l.c.entity.String(), "all monitors have the cluster key, so entities can now have keys and caps")
	return planned
}

// beginAuthWhenReady creates the auth database once every monitor has reported that it has the cluster key.
func (l *leader) beginAuthWhenReady() {
	if l.c.cfg.Auth != nil && l.c.st.auth == nil && len(l.c.monsWithoutKey()) == 0 {
		l.enqueue(&beginAuth{}, urgent)
	}
}

// monsWithoutKey returns the other monitors that have not recently reported having the cluster key.
func (c *Core) monsWithoutKey() []string {
	var names []string
	for _, m := range c.mons() {
		i := slices.IndexFunc(c.pinged, func(p *pingedMon) bool { return p.name == m.Name })
		if m.Name != c.cfg.Name && (i < 0 || !bytes.Equal(c.pinged[i].key, c.cfg.Auth.ID) || c.now.After(c.pinged[i].answeredAt+3*time.Second)) {
			names = append(names, "mon."+m.Name)
		}
	}
	return names
}

// checkKeyring stops this monitor if the cluster has an auth database but the monitor has no keys, because it could
// neither authenticate nor sign tickets.
func (c *Core) checkKeyring() {
	if c.st.auth != nil && c.cfg.Auth == nil && !c.stopping {
		c.stopping = true
		c.emit(core.Exit{Err: fmt.Errorf("%v has no cluster key, but monitors of this cluster must authenticate: copy another monitor's DATA/keyring into its data directory", c.entity)})
	}
}

// checkAuthSetting validates a change to auth_cluster_required or auth_service_required. Unless force is set, it
// rejects a change that would lock out active daemons or clients.
func (d *draft) checkAuthSetting(v *softstate.View, edit configEdit, force bool) error {
	if edit.Name != authCluster && edit.Name != authService {
		return nil
	}
	if edit.Who != global {
		return fmt.Errorf("setting %s applies to the whole cluster: set it for global", edit.Name)
	}
	if d.st.auth == nil {
		if edit.Value == cephx {
			return errNoAuth
		}
		return nil
	}
	value := map[string]string{authCluster: d.st.word(authCluster), authService: d.st.word(authService)}
	for _, e := range append(slices.Clone(d.config), edit) {
		if e.Who == global {
			value[e.Name] = e.Value // empty for a removal, which restores the default of none
		}
	}
	switch {
	case value[authService] == cephx && value[authCluster] != cephx:
		return fmt.Errorf("%s requires %s: otherwise a client without a key could claim to be an OSD", authService, authCluster)
	case edit.Value != cephx || force:
		return nil
	case edit.Name == authCluster:
		return lockedOut("daemons that are running without a key", unprovenOSDs(v), v.Unreported())
	}
	return lockedOut("clients that were served without a key within the last hour", unprovenClients(v), v.Unreported())
}

// lockedOut returns an error if enabling authentication would lock out the named peers, or if the effect is unknown
// because some OSDs have not reported their peers yet.
func lockedOut(who string, names []string, unknown []osdmap.OSDID) error {
	switch {
	case len(names) > 0:
		return fmt.Errorf("this would lock out %s: %s; give them keys first, or add --force", who, strings.Join(names, ", "))
	case len(unknown) > 0:
		return errors.New("cannot tell yet who would be locked out, because some OSDs have not reported; retry in a few seconds, or add --force")
	}
	return nil
}

// unprovenOSDs returns the OSDs that are up but have not authenticated.
func unprovenOSDs(v *softstate.View) []string {
	var names []string
	for _, id := range v.SortedOSDs() {
		if s := v.OSDs[id]; s.Up && s.Complete && !s.Proven {
			names = append(names, id.String())
		}
	}
	return names
}

// unprovenClients returns the unauthenticated clients that OSDs have served within the last hour.
func unprovenClients(v *softstate.View) []string {
	var names []string
	for _, s := range v.OSDs {
		if s.Up {
			names = append(names, s.Beacon.Unproven...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
