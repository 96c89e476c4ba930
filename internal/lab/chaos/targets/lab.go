package targets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/lab"
	"zeph/internal/net/cutgate"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// labTarget is a Target backed by a lab: local processes, either on loopback or in separate network namespaces.
type labTarget struct {
	opts      Options
	directory string             // the lab's directory; if empty, it is inside opts.Folder
	netns     bool               // each daemon runs in a network namespace: see netns.go
	scenario  *scenario.Scenario // set by Up
	added     atomic.Int32       // number of OSDs added after startup
	delays    delayQueues
	gates     labGates
	repeaters sync.Map // maps a daemon's name to the *lab.Repeater that duplicates its messages
	purged    sync.Map // names of OSDs that were purged
}

func openLab(o Options) (Target, error) { return &labTarget{opts: o}, nil }

func (t *labTarget) dir() string { return cmp.Or(t.directory, filepath.Join(t.opts.Folder, "cluster")) }

func (t *labTarget) open() (*lab.Lab, error) {
	l, err := lab.Open(t.dir())
	if err != nil {
		return nil, err
	}
	return l.ForRun(), nil
}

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
		Dir: t.dir(), Mons: s.Mons, OSDs: s.OSDs, Hosts: s.Hosts, Racks: max(1, s.Racks), NoPool: true,
		Location: func(id int) string { return LocationOf(s, id) },
		Netns:    t.netns, Cuts: !t.netns && lab.CanCut("127.0.0.1") == nil,
		Capacity: 4<<30 + t.opts.Stored, Timeout: 2 * time.Minute, ElectionTimeout: s.ElectionTimeout,
	}
	o.Open = isOpen(s)
	for _, c := range settingsOf(s) {
		o.Config = append(o.Config, lab.Setting{Who: c[0], Name: c[1], Value: c[2]})
	}
	l, err := lab.Up(ctx, o)
	if err != nil {
		return err
	}
	if err := t.gates.check(l); err != nil {
		return err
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

func (t *labTarget) Do(ctx context.Context, f Fault) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	if t.UsesGate(f.Verb) {
		return t.gates.do(l, f)
	}
	switch f.Verb {
	case "kill":
		if f.Power {
			if err := l.Cut(ctx, f.labCut()); err != nil {
				return err
			}
		}
		fallthrough
	case "stop", "pause", "stick", "slow":
		return l.Inject(ctx, cutgate.Fault{Verb: f.Verb, Side: []string{f.Daemon}, Delay: f.By})
	case "cut", "refuse", "drop", "shrink", "block":
		return l.Cut(ctx, f.labCut())
	case "delay":
		q, err := l.Delay(ctx, f.labCut(), f.By)
		if err == nil {
			t.delays.add(f, q)
		}
		return err
	case "choke":
		q, err := l.Throttle(ctx, f.labCut(), f.Rate)
		if err == nil {
			t.delays.add(f, q)
		}
		return err
	case "eio":
		return l.FailCommit(ctx, f.Daemon)
	case "replace":
		return l.Replace(ctx, f.Daemon)
	case "twin":
		return l.Twin(ctx, f.Daemon)
	case "wall":
		return l.SetEnv(ctx, f.Daemon, fmt.Sprint("ZEPH_WALL_SKEW=", f.By))
	case "point":
		return t.crashAt(ctx, l, f)
	case "leave":
		t.purged.Store(f.Daemon, true)
		return nil
	case "repeat":
		r, err := l.Repeat(ctx, f.Daemon, repeatsPerMillion)
		if err == nil {
			t.repeaters.Store(f.Daemon, r)
		}
		return err
	case "fill":
		capacity, err := capacityFor(ctx, t, f)
		if err != nil {
			return err
		}
		return l.Resize(ctx, f.Daemon, capacity)
	case "rot":
		return f.rot(filepath.Join(t.dir(), f.Daemon))
	}
	return fmt.Errorf("%v: %w", f, ErrCannot)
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
func (t *labTarget) crashAt(ctx context.Context, l *lab.Lab, f Fault) error {
	crashed := Notice(fmt.Sprintf("%s crashed when one of its PGs was %s", f.Daemon, f.Text))
	err := l.SetEnv(ctx, f.Daemon, "ZEPH_FAIL="+f.Text)
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		d, failure := t.daemon(f.Daemon)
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
	killErr := l.Kill(ctx, f.Daemon)
	if killErr != nil { // the OSD may have reached the failpoint since the last poll
		if d, failure := t.daemon(f.Daemon); failure == nil && d.State == lab.Dead {
			return crashed
		}
	}
	if err := errors.Join(err, killErr); err != nil {
		return err
	}
	return Notice(fmt.Sprintf("%s was killed: none of its PGs was %s within a second", f.Daemon, f.Text))
}

func (t *labTarget) Undo(ctx context.Context, f Fault) error {
	if t.UsesGate(f.Verb) {
		return t.gates.lease.Remove(f.String())
	}
	l, err := t.open()
	if err != nil {
		return err
	}
	if f.Power {
		if err := l.Heal(ctx, f.labCut()); err != nil {
			return err
		}
	}
	d, err := t.daemon(f.Daemon)
	if err != nil {
		return err
	}
	under := func(what string) bool {
		for _, u := range d.Faults {
			if strings.HasPrefix(u, what) {
				return true
			}
		}
		return false
	}
	switch {
	case f.Verb == "fill" && d.Capacity > 0:
		return l.Resize(ctx, f.Daemon, 0)
	case (f.Verb == "kill" || f.Verb == "stop" || f.Verb == "eio") && d.State != lab.Running && d.State != lab.Paused:
		return l.Start(ctx, f.Daemon)
	case (f.Verb == "wall" || f.Verb == "point") && len(d.Env) > 0:
		return l.SetEnv(ctx, f.Daemon)
	case f.Verb == "twin":
		return l.EndTwin(ctx, f.Daemon)
	case f.Verb == "repeat":
		return errors.Join(l.RemoveProxy(ctx, f.Daemon), t.closeRepeater(f.Daemon))
	case f.Verb == "pause" && d.State == lab.Paused:
		return l.Resume(ctx, f.Daemon)
	case f.Verb == "cut" || f.Verb == "refuse" || f.Verb == "drop" || f.Verb == "shrink" || f.Verb == "block":
		return l.Heal(ctx, f.labCut())
	case f.Verb == "delay" || f.Verb == "choke":
		return t.delays.undo(f, func(c lab.Cut) error { return l.Heal(ctx, c) })
	case (f.Verb == "stick" || f.Verb == "slow") && under("disk"):
		return l.Unhang(ctx, f.Daemon)
	}
	return nil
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
	err = errors.Join(t.gates.lease.Clear(), l.Mend(ctx), t.delays.close())
	t.repeaters.Range(func(name, _ any) bool { err = errors.Join(err, t.closeRepeater(name.(string))); return true })
	if err != nil {
		return err
	}
	daemons, err := t.Daemons(ctx)
	if err != nil {
		return err
	}
	return InParallel(daemons, func(d Daemon) error {
		now, err := t.daemon(d.Name)
		switch {
		case err != nil:
			return err
		case now.Capacity > 0:
			return l.Resize(ctx, d.Name, 0)
		case len(now.Env) > 0:
			return l.SetEnv(ctx, d.Name)
		}
		if d.State != Gone {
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
	return errors.Join(l.Down(ctx), t.delays.close())
}

func (t *labTarget) Daemons(context.Context) ([]Daemon, error) {
	l, err := t.open()
	if err != nil {
		return nil, err
	}
	list, err := l.List()
	if err != nil {
		return nil, err
	}
	var all []Daemon
	for i := range list {
		d := &list[i]
		if _, left := t.purged.Load(d.Name); left {
			continue
		}
		state := Gone
		switch d.State {
		case lab.Running:
			state = Running
		case lab.Paused:
			state = Paused
		}
		all = append(all, Daemon{Name: d.Name, State: state, Location: d.Location, Log: d.Log()})
	}
	return all, nil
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

func (t *labTarget) Logs(_ context.Context, directory string) error {
	l, err := t.open()
	if err != nil {
		return err
	}
	daemons, err := l.List() // includes OSDs that were purged
	if err != nil {
		return err
	}
	for i := range daemons {
		text, err := os.ReadFile(daemons[i].Log())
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
