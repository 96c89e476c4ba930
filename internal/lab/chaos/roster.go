package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// roster is what the lab, the container engine and the monitors know about the daemons. Any part may be missing,
// because faults can silence the monitors, and a container cannot see the others.
type roster struct {
	scenario.Layout
	m       *osdmap.Map
	members []string // the daemons that the monitors list
	running []string
	err     error // why the monitors' part is missing

	groups map[string][]string // what each word that is not a daemon's name has selected
}

// need is how much a roster depends on the monitors.
type need int

const (
	unneeded  need = iota // the lab or the container engine knows enough
	helpful               // without them, the locations that the OSDs were started with have to do
	essential             // only they know the leader, or the OSDs of a PG
)

// essentialTimeout is the default timeout of commands.
const essentialTimeout = 30 * time.Second

func needOf(words []string) (most need) {
	for _, word := range words {
		s, _ := scenario.ParseSelector(word)
		switch s.Kind {
		case scenario.Leader, scenario.Primary, scenario.Replicas, scenario.Members:
			most = essential
		case "", scenario.Host, scenario.Rack, scenario.Zone: // any other word may be a bucket
			most = max(most, helpful)
		}
	}
	return most
}

// readRoster does not ask monitors that are known to have no quorum.
func (u *UserCluster) readRoster(ctx context.Context, monitors need) (*roster, error) {
	daemons, errDaemons := u.Daemons(ctx)
	faults, errFaults := u.Faults(ctx)
	if err := cmp.Or(errDaemons, errFaults); err != nil {
		return nil, err
	}
	r := &roster{groups: map[string][]string{}}
	r.Rand = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	for _, d := range daemons {
		r.add(d.Name, d.Location)
		if d.State != deployment.Gone {
			r.running = append(r.running, d.Name)
		}
	}
	for _, name := range u.Mons {
		r.add(name, "")
	}
	switch {
	case monitors == unneeded && daemons != nil:
	case r.lacksQuorum(faults):
		r.err = errors.New("they have no quorum")
	case monitors == essential:
		r.err = r.askMonitors(ctx, u, cmp.Or(u.timeout, essentialTimeout))
	default:
		r.err = r.askMonitors(ctx, u, cmp.Or(u.timeout, targets.QueryTimeout))
	}
	return r, ctx.Err()
}

func (r *roster) add(name, location string) {
	switch {
	case slices.Contains(r.all(), name):
	case strings.HasPrefix(name, "mon."):
		r.Mons = append(r.Mons, name)
	default:
		r.OSDs = append(r.OSDs, scenario.OSD{Name: name, Location: location})
	}
}

// all returns the sorted names of the known daemons.
func (r *roster) all() []string {
	names := slices.Clone(r.Mons)
	for _, osd := range r.OSDs {
		names = append(names, osd.Name)
	}
	return fault.SortedSet(names)
}

// isComplete reports whether the OSDs are known, and not only the monitors of the cluster file.
func (r *roster) isComplete() bool { return len(r.OSDs) > 0 || r.m != nil }

func (r *roster) isRunning(name string) bool { return slices.Contains(r.running, name) }

// lacksQuorum reports whether it is clear that no majority of the monitors can reply, so that asking is a waste of time.
func (r *roster) lacksQuorum(faults []fault.Fault) bool {
	isCut := func(a, b string) bool {
		return slices.ContainsFunc(faults, func(f fault.Fault) bool {
			return f.IsPartition() && (f.Affects(a, b) || f.Affects(b, a))
		})
	}
	awake := slices.DeleteFunc(slices.Clone(r.Mons), func(name string) bool {
		isStopped := r.running != nil && !r.isRunning(name)
		return isStopped || slices.ContainsFunc(faults, func(f fault.Fault) bool {
			return (f.EndsProcess() || f.Verb == fault.Pause) && f.Side[0] == name
		})
	})
	couldReply := func(leader string) bool {
		voters := slices.DeleteFunc(slices.Clone(awake), func(name string) bool { return isCut(leader, name) })
		isReachable := slices.ContainsFunc(voters, func(name string) bool { return !isCut(name, fault.Clients) })
		return isReachable && 2*len(voters) > len(r.Mons)
	}
	return !slices.ContainsFunc(awake, couldReply)
}

func (r *roster) askMonitors(ctx context.Context, u *UserCluster, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := u.Connect(ctx, timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if r.m, err = c.Map(ctx, client.MapOptions{}); err != nil {
		return err
	}
	for id := range r.m.OSDs() {
		r.add(id.String(), "")
	}
	known, err := targets.AskMonitors(ctx, c)
	for _, name := range known.Members {
		r.add(name, "")
	}
	if r.running == nil {
		r.running = known.Running
	}
	r.members, r.Leader = known.Members, known.Leader
	return err
}

// spell returns the same text for all spellings of a word.
func spell(word string) string {
	if s, err := scenario.ParseSelector(word); err == nil {
		return s.String()
	}
	return word
}

// selectorsIn returns the selectors in a command's arguments, which commas may separate, as in a scenario.
func selectorsIn(args []string) (words []string) {
	var parts []string
	for _, arg := range args {
		list := strings.FieldsFunc(arg, func(r rune) bool { return r == ',' })
		if len(list) == 0 {
			list = []string{arg} // it must be rejected, because heal takes no selectors to mean all faults
		}
		for _, part := range list {
			parts = append(parts, strings.TrimSpace(part))
		}
	}
	return joinPhrases(parts)
}

// joinPhrases joins the arguments that form one selector, such as "the" and "leader", so that they need no quotes.
func joinPhrases(args []string) (words []string) {
	const longest = 5 // "the primary of pg 1.0"
	for len(args) > 0 {
		n := min(longest, len(args))
		for ; n > 1; n-- {
			// Any text after "mon." would pass for the name of a monitor.
			if s, err := scenario.ParseSelector(strings.Join(args[:n], " ")); err == nil && s.Kind != scenario.OneMon {
				break
			}
		}
		words, args = append(words, strings.Join(args[:n], " ")), args[n:]
	}
	return words
}

// selectOtherSide replaces the words in f.From with names.
func (r *roster) selectOtherSide(f *fault.Fault) error {
	if len(f.From) == 0 {
		return nil
	}
	names, err := r.selectAll(f.From, f.Side)
	if err == nil && f.SetFrom(names) != nil {
		return selectionError(fault.ErrNoOtherSide.Error())
	}
	return err
}

// selectAll returns the sorted names that words select. side is nil, or the first side if the words are the other one.
func (r *roster) selectAll(words, side []string) (all []string, err error) {
	for _, word := range words {
		names, err := r.selectOne(word, side)
		if err != nil {
			return nil, err
		}
		if name := spell(word); side == nil && !slices.Equal(names, []string{name}) {
			r.groups[name] = names
		}
		all = append(all, names...)
	}
	return fault.SortedSet(all), nil
}

func (r *roster) selectOne(word string, side []string) ([]string, error) {
	s, errSyntax := scenario.ParseSelector(word)
	isComplete := r.isComplete()
	var names []string
	switch {
	case errSyntax != nil, s.Kind == scenario.Host, s.Kind == scenario.Rack, s.Kind == scenario.Zone:
		names = r.osdsIn(word)
	case s.Kind == scenario.Clients && side == nil:
		return nil, selectionError("clients can only be on the other side: name the daemons, and add --from clients")
	case s.Kind == scenario.Clients:
		return []string{fault.Clients}, nil
	case s.Kind == scenario.OneOSD && !isComplete:
		return []string{s.String()}, nil
	case s.Kind == scenario.OneOSD, s.Kind == scenario.OneMon:
		if slices.Contains(r.all(), s.String()) {
			return []string{s.String()}, nil
		}
	case s.Kind == scenario.Others && side != nil:
		return []string{fault.Others}, nil
	default:
		r.Acting = r.acting
		names = r.Select(s)
	}
	switch {
	case len(names) > 0:
		return names, nil
	case r.err != nil && (!isComplete || needOf([]string{word}) != unneeded):
		return nil, fmt.Errorf("the monitors cannot say what %q is, so name the daemons, or end all faults with %s: %w",
			word, fault.HealCommand, r.err)
	}
	return nil, selectionError(fmt.Sprintf("%q is neither a daemon nor a host, rack or PG with OSDs; the cluster has %s, "+
		"and zeph osd tree shows the hosts and racks", word, strings.Join(r.all(), ", ")))
}

// osdsIn returns the OSDs in a bucket, such as h1, host=h1 or "host h1". Without a map, it uses the locations that the
// OSDs were started with.
func (r *roster) osdsIn(bucket string) (names []string) {
	if strings.Contains(bucket, " ") {
		bucket = strings.Join(strings.Fields(spell(bucket)), "=")
	}
	if r.m == nil {
		for _, osd := range r.OSDs {
			isIt := func(at string) bool { return at == bucket || strings.HasSuffix(at, "="+bucket) }
			if slices.ContainsFunc(strings.Fields(osd.Location), isIt) {
				names = append(names, osd.Name)
			}
		}
		return names
	}
	devices, _ := r.m.Crush().SelectDevices(bucket) // the caller's error also covers monitors
	for _, id := range devices {
		if r.m.Exists(osdmap.OSDID(id)) {
			names = append(names, osdmap.OSDID(id).String())
		}
	}
	return names
}

func (r *roster) acting(pg string) (names []string) {
	if id, err := osdmap.ParsePGID(pg); err == nil && r.m != nil && r.m.HasPG(id) {
		for _, osd := range targets.Acting(r.m, id) {
			names = append(names, osd.String())
		}
	}
	return names
}
