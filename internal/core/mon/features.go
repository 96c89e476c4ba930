package mon

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Before a command stores something that older releases would drop or misread, it calls view.require (protocol 20).
// Client features are recorded in the map. Daemon features are recorded as settings for the pseudo-daemon
// featureTarget; because OSDs store a copy of all settings, the record survives a monitor rebuild from the OSDs.

const featureTarget = "features"

var featureCommands = map[string]command{
	"features":        {query: listFeatures, isPolled: true},
	"features enable": {args: "name yes", change: enableFeature},
}

// Requires returns the client and daemon features that the cluster uses.
func (s *State) Requires() osdmap.Features { return required(s.m, s.config) }

// requires is like State.Requires, including the draft's changes.
func (d *draft) requires() osdmap.Features { return d.st.Requires() | required(d.m, d.config) }

func required(m *osdmap.Map, config []configEdit) osdmap.Features {
	var all osdmap.Features
	if m != nil {
		all = m.Requires()
	}
	for _, e := range config {
		if e.Who == featureTarget {
			// decode the feature's bit rather than its name, which this release may not know
			bit, _ := strconv.ParseUint(e.Value, 16, 64)
			all |= osdmap.Features(bit)
		}
	}
	return all
}

// require enables a feature for the cluster, unless it is already in use. It fails if a daemon does not support the
// feature. It also fails if enabling the feature would lock out a recently seen client, unless the command was
// confirmed with the "yes" argument. It returns a notice for the command's reply if it excludes such a client, or in a
// dry run of a client feature, and "" otherwise.
func (v *view) require(d *draft, f osdmap.Features, a args) (string, error) {
	if d.requires()&f != 0 {
		return "", nil
	}
	if err := checkDaemons(v.Daemons(d.m), f); err != nil {
		return "", err
	}
	if f.Client() == 0 {
		value := strconv.FormatUint(uint64(f), 16)
		d.config = append(slices.Clip(d.config), configEdit{Who: featureTarget, Name: f.String(), Value: value})
		return "", nil
	}
	var excluded []string
	for _, c := range v.oldClients() {
		if c.Features&f == 0 {
			ago := "last seen " + units.SecondsText(int64(c.Age/time.Second)) + " ago"
			excluded = append(excluded, describePeer(c, ago))
		}
	}
	var notice string
	switch {
	case a.isTrue(dryRun):
		notice = fmt.Sprintf("the cluster would require the feature %v", f)
	case len(excluded) == 0:
	case a.isTrue("yes"):
		notice = nowRequires(f)
	default:
		return "", &wire.Error{Code: wire.Denied, Confirm: true, Text: fmt.Sprintf(
			"this needs the feature %v, which would permanently exclude older clients, including %s; "+
				"upgrade them first, or confirm with --yes", f, listPeers(excluded))}
	}
	if len(excluded) > 0 {
		notice += ", which excludes " + listPeers(excluded)
	}
	return notice, d.edit(func(c *osdmap.Change) { c.Require |= f })
}

func nowRequires(f osdmap.Features) string {
	return fmt.Sprintf("the cluster requires the feature %v from now on", f)
}

func (v *view) oldClients() []softstate.Peer {
	return v.OldClients(v.served.Report(v.Now.Mono), compat.Memory)
}

// checkDaemons returns an error unless all daemons are known to support a feature. If some daemons have simply not had
// time to report yet, the error is Busy so that the client retries.
func checkDaemons(daemons []softstate.Peer, f osdmap.Features) error {
	var old, unknown []string
	overdue := false
	for _, p := range daemons {
		switch {
		case !p.Known:
			unknown, overdue = append(unknown, p.Name), overdue || p.Age > softstate.ContactLifetime
		case p.Features&f == 0:
			old = append(old, describePeer(p))
		}
	}
	needs := fmt.Sprintf("this needs the feature %v in all monitors and all OSDs that are up", f)
	switch {
	case len(unknown) > 0 && !overdue:
		return wire.Busy.Errorf("%s; waiting for a report from %s", needs, listPeers(unknown))
	case len(old) > 0 && len(unknown) > 0:
		return fmt.Errorf("%s; upgrade %s, and start %s", needs, listPeers(old), listPeers(unknown))
	case len(old) > 0:
		return fmt.Errorf("%s; upgrade %s first", needs, listPeers(old))
	case len(unknown) > 0:
		return fmt.Errorf("%s; there is no report from %s: start or remove what is down", needs, listPeers(unknown))
	}
	return nil
}

// describePeer returns a peer's name, followed by its software and other notes in parentheses.
func describePeer(p softstate.Peer, notes ...string) string {
	// drop the machine description that follows the comma
	if software, _, _ := strings.Cut(p.Software, ","); software != "" {
		notes = append([]string{software}, notes...)
	}
	if len(notes) == 0 {
		return p.Name
	}
	return p.Name + " (" + strings.Join(notes, ", ") + ")"
}

// listPeers joins names for a message, and shortens a long list.
func listPeers(names []string) string {
	const most = 20
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more (see zeph features)", strings.Join(names[:most], ", "), len(names)-most)
}

func listFeatures(v *view, _ args) (any, error) {
	return query.Features(v.st.Requires(), v.Daemons(v.Map), v.oldClients()), nil
}

func enableFeature(v *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	f, err := osdmap.ParseFeature(name)
	if err != nil {
		return outcome{}, err
	}
	if d.requires()&f != 0 {
		return outcome{text: fmt.Sprintf("the cluster already requires the feature %v", f), unchanged: true}, nil
	}
	notice, err := v.require(d, f, a)
	return outcome{text: cmp.Or(notice, nowRequires(f))}, err
}

// rejectOld rejects a request whose sender is missing a feature that the cluster requires, and reports whether it did.
// No barrier is needed: required features are never removed, so even a stale state cannot cause a wrong rejection.
// Requests for maps and tickets are allowed, because older releases would silently retry them instead of showing the
// error; see getMaps.
func (c *Core) rejectOld(a asker, body any) bool {
	switch body.(type) {
	case *wire.GetMaps, *wire.TicketAsk:
		return false
	}
	if a.lacks == 0 {
		return false
	}
	err := compat.Check(a.entity, a.lacks, c.st.Requires())
	if err != nil {
		c.fail(a, err)
	}
	return err != nil
}

// noteOldClient records the sender if it is a client that does not support all features, and so could be locked out
// when one is enabled. A newly seen client is reported to the leader immediately, in case an operator is about to
// enable a feature.
func (c *Core) noteOldClient(a asker, m *core.Received) {
	if m.Lacks != 0 && c.st.admit(&a, m.Type, m.Body) == nil && c.served.Note(m, c.now.Mono) {
		c.reportToLeader()
	}
}

// checkFeatures stops this monitor if its state requires a feature that only a later release supports.
func (c *Core) checkFeatures() {
	if unknown := c.st.Requires() &^ osdmap.SupportedFeatures(); unknown != 0 && !c.stopping {
		c.stopping = true
		c.emit(core.Exit{Err: compat.Check(c.entity, unknown, unknown)})
	}
}
