package targets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// labTarget is a Target backed by a lab: local processes, either on loopback or in separate network namespaces.
type labTarget struct {
	*deployment.Lab
	opts      Options
	netns     bool               // each daemon runs in a network namespace: see netns.go
	scenario  *scenario.Scenario // set by Up
	added     atomic.Int32       // number of OSDs added after startup
	gates     labGates
	repeaters sync.Map // maps a daemon's name to the *lab.Repeater that duplicates its messages
	purged    sync.Map // names of OSDs that were purged
}

func newLabTarget(o Options, netns bool) *labTarget {
	return &labTarget{Lab: &deployment.Lab{Dir: filepath.Join(o.Folder, "cluster")}, opts: o, netns: netns}
}

func openLab(o Options) (Target, error) { return newLabTarget(o, false), nil }

func (t *labTarget) open() (*lab.Lab, error) { return lab.Open(t.Dir) }

// Can says what this machine supports, because the lab does not exist yet.
func (t *labTarget) Can(verb string) error {
	if t.UsesGate(verb) {
		return nil
	}
	switch verb {
	case "cut", "refuse", "shrink", "block":
		return lab.CanCut("127.0.0.1")
	case "repeat":
		return lab.CanRepeat()
	case "delay", "drop", "choke":
		return lab.CanDelay()
	case "stick", "slow", "eio":
		return lab.CanHang()
	}
	return nil
}

func (t *labTarget) Up(ctx context.Context, s *scenario.Scenario) error {
	t.scenario = s
	o := lab.Options{
		Dir: t.Dir, Mons: s.Mons, OSDs: s.OSDs, Hosts: s.Hosts, Racks: max(1, s.Racks), NoPool: true,
		Location: func(id int) string { return LocationOf(s, id) },
		Netns:    t.netns, Cuts: !t.netns && lab.CanCut("127.0.0.1") == nil,
		Capacity: 4<<30 + t.opts.Stored, Timeout: 2 * time.Minute, ElectionTimeout: s.ElectionTimeout,
	}
	o.Open = isOpen(s)
	for _, c := range settingsOf(s) {
		o.Config = append(o.Config, lab.Setting{Who: c[0], Name: c[1], Value: c[2]})
	}
	if _, err := lab.Up(ctx, o); err != nil {
		return err
	}
	daemons, err := t.Daemons(ctx)
	if err != nil {
		return err
	}
	if t.CheckGates(deployment.NamesOf(daemons)) != nil {
		t.gates.ungated = errors.New("some daemons have no gate for partitions and delays: build zeph-mon and zeph-osd again")
	}
	c, err := t.Connect(ctx, ClientOptions{Name: "maker"})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := createPools(ctx, c, s); err != nil {
		return err
	}
	if err := awaitClean(ctx, c, s); err != nil {
		return err
	}
	return writeBallast(ctx, c, s)
}

// Inject adds the faults that reconfigure a daemon, which only a run's own lab allows.
func (t *labTarget) Inject(ctx context.Context, f fault.Fault) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	t.prepare(&f)
	if f.IsGated() {
		if t.gates.ungated != nil {
			return t.gates.ungated
		}
		return t.gates.lease.Add(t.List(), f)
	}
	switch f.Verb {
	case "eio":
		return l.FailCommit(ctx, f.Daemon())
	case "replace":
		return l.Replace(ctx, f.Daemon())
	case "twin":
		return l.Twin(ctx, f.Daemon())
	case "wall":
		return l.SetEnv(ctx, f.Daemon(), fmt.Sprint("ZEPH_WALL_SKEW=", f.Delay))
	case "point":
		return t.crashAt(ctx, l, f)
	case "leave":
		t.purged.Store(f.Daemon(), true)
		return nil
	case "repeat":
		r, err := l.Repeat(ctx, f.Daemon(), repeatsPerMillion)
		if err == nil {
			t.repeaters.Store(f.Daemon(), r)
		}
		return err
	case "fill":
		capacity, err := capacityFor(ctx, t, f)
		if err != nil {
			return err
		}
		return l.Resize(ctx, f.Daemon(), capacity)
	}
	return t.Lab.Inject(ctx, f)
}

// repeatsPerMillion is how many messages per million a "repeat" fault sends twice. The rate is low because each
// duplicate causes its session to be closed.
const repeatsPerMillion = 3000

// closeRepeater closes the proxy that repeats a daemon's messages, if there is one.
func (t *labTarget) closeRepeater(name string) error {
	r, ok := t.repeaters.LoadAndDelete(name)
	if !ok {
		return nil
	}
	return r.(*lab.Repeater).Close()
}

// crashAt restarts an OSD with a failpoint that crashes it when one of its PGs enters the state named by the fault. If
// no PG enters that state within a second, crashAt kills the OSD. The returned Notice reports whether the OSD crashed
// or was killed.
func (t *labTarget) crashAt(ctx context.Context, l *lab.Lab, f fault.Fault) error {
	crashed := Notice(fmt.Sprintf("%s crashed when one of its PGs was %s", f.Daemon(), f.Text))
	err := l.SetEnv(ctx, f.Daemon(), "ZEPH_FAIL="+f.Text)
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		d, failure := t.daemon(f.Daemon())
		if failure != nil {
			return failure
		}
		// the OSD has crashed as intended, so ignore any error saying that it never became ready
		if d.State == lab.Dead {
			return crashed
		}
		if err := lab.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	killErr := l.Kill(ctx, f.Daemon())
	if killErr != nil { // the OSD may have reached the failpoint since the last poll
		if d, failure := t.daemon(f.Daemon()); failure == nil && d.State == lab.Dead {
			return crashed
		}
	}
	if err := errors.Join(err, killErr); err != nil {
		return err
	}
	return Notice(fmt.Sprintf("%s was killed: none of its PGs was %s within a second", f.Daemon(), f.Text))
}

func (t *labTarget) Undo(ctx context.Context, f fault.Fault) error {
	t.prepare(&f)
	if f.IsGated() {
		return t.gates.lease.Remove(f)
	}
	l, errOpen := t.open()
	d, err := t.daemon(f.Daemon())
	if err := cmp.Or(errOpen, err); err != nil {
		return err
	}
	switch {
	case f.Verb == "fill" && d.Capacity > 0:
		return l.Resize(ctx, f.Daemon(), 0)
	case (f.Verb == "wall" || f.Verb == "point") && len(d.Env) > 0:
		return l.SetEnv(ctx, f.Daemon())
	case f.Verb == "twin":
		return l.EndTwin(ctx, f.Daemon())
	case f.Verb == "repeat":
		return errors.Join(l.RemoveProxy(ctx, f.Daemon()), t.closeRepeater(f.Daemon()))
	case f.Verb == "eio": // the daemon has exited
		f.Verb = fault.Kill
	}
	return t.Lab.Undo(ctx, f)
}

func (t *labTarget) daemon(name string) (*lab.Daemon, error) {
	l, err := t.open()
	if err != nil {
		return nil, err
	}
	list, err := l.List()
	if err != nil {
		return nil, err
	}
	for i := range list {
		if list[i].Name == name {
			return &list[i], nil
		}
	}
	return nil, fmt.Errorf("%s: no such daemon", name)
}

func (t *labTarget) Add(ctx context.Context, host string) (string, error) {
	l, err := t.open()
	if err != nil {
		return "", err
	}
	id := t.scenario.OSDs + int(t.added.Add(1)) - 1
	if host == "" {
		host = fmt.Sprint("h", id)
	}
	return l.AddOSD(ctx, id, locationOn(host, t.scenario))
}

func (t *labTarget) Mend(ctx context.Context) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	err = errors.Join(t.gates.lease.Clear(), t.Release(ctx))
	t.repeaters.Range(func(name, _ any) bool { err = errors.Join(err, t.closeRepeater(name.(string))); return true })
	if err != nil {
		return err
	}
	daemons, err := t.Daemons(ctx)
	if err != nil {
		return err
	}
	return InParallel(daemons, func(d deployment.Daemon) error {
		now, err := t.daemon(d.Name)
		switch {
		case err != nil:
			return err
		case now.Capacity > 0:
			return l.Resize(ctx, d.Name, 0)
		case len(now.Env) > 0:
			return l.SetEnv(ctx, d.Name)
		}
		if d.State != deployment.Gone {
			return nil
		}
		err = l.Start(ctx, d.Name)
		if errors.As(err, new(*lab.NotMemberError)) {
			return nil
		}
		return err
	})
}

func (t *labTarget) Down(ctx context.Context) error {
	_ = t.gates.lease.Clear() // stops the renewals; the lab removes the faults in any case
	l, err := t.open()
	if errors.Is(err, lab.ErrNoLab) {
		return nil
	}
	if err != nil {
		return err
	}
	defer t.Close()
	return l.Down(ctx)
}

func (t *labTarget) Daemons(ctx context.Context) ([]deployment.Daemon, error) {
	all, err := t.Lab.Daemons(ctx)
	return slices.DeleteFunc(all, func(d deployment.Daemon) bool {
		_, isPurged := t.purged.Load(d.Name)
		return isPurged
	}), err
}

func (t *labTarget) Connect(ctx context.Context, options ClientOptions) (*client.Client, error) {
	l, err := t.open()
	if err != nil {
		return nil, err
	}
	settings, err := l.ClientSettings(ctx, cmp.Or(options.Beside, lab.FirstClient))
	if err != nil {
		return nil, err
	}
	return dial(ctx, l.ClusterFile(), settings, options)
}

func (t *labTarget) Logs(ctx context.Context, directory string) error {
	daemons, err := t.Lab.Daemons(ctx) // includes OSDs that were purged
	if err != nil {
		return err
	}
	for i := range daemons {
		text, err := os.ReadFile(daemons[i].Log)
		if err == nil {
			err = os.WriteFile(filepath.Join(directory, daemons[i].Name+".log"), text, 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Memory returns the running daemon whose peak memory use is highest, and that peak in bytes.
func (t *labTarget) Memory() (name string, most uint64) {
	l, err := t.open()
	if err != nil {
		return "", 0
	}
	list, _ := l.List()
	for i := range list {
		if m := list[i].Memory(); m > most {
			name, most = list[i].Name, m
		}
	}
	return name, most
}
