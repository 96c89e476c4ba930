package deployment

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
)

// Lab is the Deployment of a lab. Package lab itself makes sure that it signals only the process that owns a data
// directory. The journal of a chaos run stores the exported fields.
type Lab struct {
	Dir string `json:"dir"`
	// Stores maps daemons to the ids of their stores. Unless it is nil, every other daemon counts as removed, because
	// the user may have replaced a disk or the whole lab.
	Stores map[string]string `json:"stores"`

	queues queues
}

// OfLab returns the Deployment of a lab.
func OfLab(l *lab.Lab) *Lab { return &Lab{Dir: l.Dir()} }

func (l *Lab) String() string { return "the lab in " + l.Dir }

// Daemons implements Deployment.
func (l *Lab) Daemons(context.Context) (all []Daemon, _ error) {
	opened, err := lab.Open(l.Dir)
	if err != nil {
		return nil, err
	}
	list, err := opened.List()
	for i := range list {
		d := &list[i]
		if l.Stores != nil {
			id, err := IdentityInLab(d)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			if id != (Identity{d.Name, l.Stores[d.Name]}) {
				continue
			}
		}
		all = append(all, daemonOfLab(d))
	}
	return all, err
}

func daemonOfLab(d *lab.Daemon) Daemon {
	one := Daemon{Name: d.Name, State: Running, Location: d.Location, Log: d.Log(), Incarnation: strconv.Itoa(d.Pid)}
	switch d.State {
	case lab.Running:
	case lab.Paused:
		one.State = Paused
	default:
		pid, _ := os.ReadFile(filepath.Join(d.Folder, "pid")) // without the file, the incarnation is unknown
		one.State, one.Incarnation = Gone, strings.TrimSpace(string(pid))
	}
	return one
}

// Inspect implements Deployment.
func (l *Lab) Inspect(ctx context.Context, daemon string) (Daemon, error) {
	all, err := l.Daemons(ctx)
	if err != nil && !errors.Is(err, lab.ErrNoLab) {
		return Daemon{}, err
	}
	if i := slices.Index(NamesOf(all), daemon); i >= 0 {
		return all[i], nil
	}
	return Daemon{}, ErrRemoved
}

// maxLog is how many bytes from the end of a daemon's log Log returns.
const maxLog = 4 << 20

// Log implements Deployment.
func (l *Lab) Log(ctx context.Context, daemon string, _ time.Time) ([]byte, error) {
	d, err := l.Inspect(ctx, daemon)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(d.Log)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-maxLog), maxLog))
}

// ClusterFile implements Deployment.
func (l *Lab) ClusterFile(context.Context) (*realtime.Cluster, error) {
	return realtime.ReadCluster(runninglab.ClusterFile(l.Dir))
}

// IsRemoved implements Deployment.
func (l *Lab) IsRemoved(ctx context.Context) bool {
	all, err := l.Daemons(ctx)
	if err != nil {
		return errors.Is(err, lab.ErrNoLab)
	}
	return !slices.ContainsFunc(all, func(d Daemon) bool { return !d.IsOSD() })
}

// List implements Deployment.
func (l *Lab) List() List { return lab.FaultListIn(l.Dir) }

// Faults implements Deployment.
func (l *Lab) Faults(ctx context.Context) ([]fault.Fault, error) {
	opened, err := lab.Open(l.Dir)
	if err == nil {
		err = opened.SettleFaults(ctx)
	}
	if err != nil {
		return nil, err
	}
	return opened.Faults()
}

// Can implements Deployment.
func (l *Lab) Can(verb string) error {
	switch f := (fault.Fault{Verb: verb}); {
	case verb == fault.Slow || verb == fault.Stick:
		return lab.CanHang()
	case !f.IsFiltered():
		return nil
	}
	opened, err := lab.Open(l.Dir)
	if err != nil {
		return err
	}
	return opened.CanCut()
}

// CheckGates implements Deployment.
func (l *Lab) CheckGates(daemons []string) error {
	return checkGates(l.List(), daemons, "to restart the lab with this release: zeph lab down, and then zeph lab up")
}

// Inject implements Deployment.
func (l *Lab) Inject(ctx context.Context, f fault.Fault) error {
	opened, err := lab.Open(l.Dir)
	switch {
	case err != nil:
		return err
	case f.Verb == "rot":
		return rot(f, filepath.Join(l.Dir, f.Daemon()))
	case f.IsNetwork():
		namespace, err := opened.FilterNamespace()
		if err != nil {
			return err
		}
		return l.queues.add(f, namespace, func(f fault.Fault) error { return opened.Inject(ctx, f) })
	case f.Power:
		if err := opened.Inject(ctx, f.PowerCut()); err != nil {
			return err
		}
	}
	return opened.Inject(ctx, f)
}

// Undo implements Deployment.
func (l *Lab) Undo(ctx context.Context, f fault.Fault) error {
	opened, err := lab.Open(l.Dir)
	switch {
	case err != nil:
		return err
	case f.IsNetwork():
		return l.queues.remove(f, func() error { return opened.Undo(ctx, f) })
	case f.Power:
		if err := opened.Undo(ctx, f.PowerCut()); err != nil {
			return err
		}
	}
	return opened.Undo(ctx, f)
}

// Release implements Deployment.
func (l *Lab) Release(ctx context.Context) error {
	opened, err := lab.Open(l.Dir)
	if err != nil {
		return err
	}
	return errors.Join(opened.Mend(ctx), l.queues.close())
}

// Close implements Deployment.
func (l *Lab) Close() { _ = l.queues.close() } // the kernel discards a queue that cannot be closed when the process exits
