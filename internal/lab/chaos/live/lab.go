package live

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
)

// labDeployment is a lab. Package lab itself makes sure that it signals only the process that owns a data directory.
type labDeployment struct {
	Dir    string            `json:"dir"`
	Stores map[string]string `json:"stores"` // by daemon name
}

// findLab returns the lab that runs the cluster's OSDs, or nil. An error means that the lab is not fit for a run.
func findLab(ms members, clusterFile string) (*labDeployment, error) {
	labs, _ := lab.RunningLabs() // a lab that is missing from the list cannot be chosen, which is safe
	if l, err := lab.Open(filepath.Dir(clusterFile)); err == nil && clusterFile != "" {
		labs = append(labs, l)
	}
	for _, l := range labs {
		daemons, err := l.List()
		if err != nil {
			continue
		}
		found := &labDeployment{Dir: l.Dir(), Stores: map[string]string{}}
		hasOSD := false
		for i := range daemons {
			d := &daemons[i]
			id, _ := readLabIdentity(d)
			listensOn := func(endpoint string) bool {
				return slices.ContainsFunc(d.Addresses, func(a lab.Address) bool { return a.Addr == endpoint })
			}
			if d.State == lab.Running && id.name == d.Name && ms.include(id, listensOn) {
				found.Stores[d.Name] = id.store
				hasOSD = hasOSD || isOSD(d.Name)
			}
		}
		if hasOSD {
			return found, errors.Join(checkAllFound(ms, found.Stores, found), checkNoFaults(daemons))
		}
	}
	return nil, nil
}

// checkNoFaults rejects a lab in which the user has injected faults, which a run could not tell from its own.
func checkNoFaults(daemons []lab.Daemon) error {
	for i := range daemons {
		d := &daemons[i]
		faults := slices.DeleteFunc(slices.Clone(d.Faults), func(f string) bool { return slices.Contains(d.Env, f) })
		if d.State == lab.Running && len(faults) > 0 {
			return fmt.Errorf("%s already has a fault (%s): end it first with zeph chaos heal", d.Name, faults[0])
		}
	}
	return nil
}

func readLabIdentity(d *lab.Daemon) (identity, error) {
	text, err := os.ReadFile(filepath.Join(d.Folder, identityFile(isOSD(d.Name))))
	return parseIdentity(text), err
}

func (l *labDeployment) String() string { return "the lab in " + l.Dir }

func (l *labDeployment) daemons() []string { return slices.Collect(maps.Keys(l.Stores)) }

func (l *labDeployment) can(verb string) error {
	opened, err := lab.Open(l.Dir)
	if err != nil {
		return err
	}
	if err := targets.Attach(opened).Can(verb); err != nil {
		return cannot("%v", err)
	}
	return nil
}

// daemon looks up a daemon and checks its store again, because the user may have replaced the disk or the whole lab.
func (l *labDeployment) daemon(name string) (*lab.Lab, *lab.Daemon, error) {
	opened, err := lab.Open(l.Dir)
	if errors.Is(err, lab.ErrNoLab) {
		return nil, nil, errDaemonRemoved
	}
	if err != nil {
		return nil, nil, err
	}
	daemons, err := opened.List()
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(daemons, func(d lab.Daemon) bool { return d.Name == name })
	if i < 0 {
		return nil, nil, errDaemonRemoved
	}
	id, err := readLabIdentity(&daemons[i])
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	if id != (identity{name, l.Stores[name]}) {
		return nil, nil, errDaemonRemoved
	}
	return opened, &daemons[i], nil
}

func (l *labDeployment) inspect(_ context.Context, daemon string) (process, error) {
	_, d, err := l.daemon(daemon)
	if err != nil {
		return process{}, err
	}
	switch d.State {
	case lab.Running:
		return process{targets.Running, strconv.Itoa(d.Pid)}, nil
	case lab.Paused:
		return process{targets.Paused, strconv.Itoa(d.Pid)}, nil
	}
	pid, _ := os.ReadFile(filepath.Join(d.Folder, "pid")) // without the file, the incarnation is unknown
	return process{targets.Gone, strings.TrimSpace(string(pid))}, nil
}

func (l *labDeployment) do(ctx context.Context, f targets.Fault) error {
	opened, _, err := l.daemon(f.Daemon)
	if err != nil {
		return err
	}
	return targets.Attach(opened).Do(ctx, f)
}

func (l *labDeployment) undo(ctx context.Context, f targets.Fault) error {
	opened, _, err := l.daemon(f.Daemon)
	if err != nil {
		return err
	}
	return targets.Attach(opened).Undo(ctx, f)
}

// maxLog is how many bytes from the end of a daemon's log are kept with a run's records.
const maxLog = 4 << 20

func (l *labDeployment) log(_ context.Context, daemon string, _ time.Time) ([]byte, error) {
	_, d, err := l.daemon(daemon)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(d.Log())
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

func (l *labDeployment) clusterFile(context.Context) (*realtime.Cluster, error) {
	return realtime.ReadCluster(runninglab.ClusterFile(l.Dir))
}

func (l *labDeployment) isRemoved(context.Context) bool {
	for name := range l.Stores {
		if _, _, err := l.daemon(name); !isOSD(name) && !errors.Is(err, errDaemonRemoved) {
			return false
		}
	}
	return true
}
