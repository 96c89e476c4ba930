package mondaemon

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"zeph/internal/core/mon"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/internal/text/units"
	"zeph/pkg/wire"
)

// listenerNames are the names of a monitor's listeners. Their addresses are in the cluster file, except for the address
// of "reports", which OSDs learn from the leader.
var listenerNames = []string{"control", "bulk", "hints", "reports"}

// settings holds a monitor's startup configuration.
type settings struct {
	daemon.Common
	name   string
	public publicAddr
	isNew  bool // this process created the data directory

	deployment string
	plainCrush bool

	electionTimeout time.Duration
}

func (s *settings) flags(f *pflag.FlagSet) {
	s.Common.Flags(f)
	f.StringVar(&s.name, "name", "", "`name` of the monitor, such as a")
	f.DurationVar(&s.electionTimeout, "election-timeout", mon.DefaultElectionTimeout,
		"`time` without a leader after which an election may start, from 100ms to 5s; give all monitors the same")
	flag := f.Lookup("election-timeout")
	flag.Value = units.DurationFlag{Flag: flag.Value}
}

// validate returns an error that lists every problem with the settings.
func (s *settings) validate() error {
	errs := []error{s.Common.Complete(listenerNames), mon.CheckElectionTimeout(s.electionTimeout)}
	if err := checkName(s.name); err != nil {
		errs = append(errs, fmt.Errorf("--name: %w", err))
	}
	if d := s.deployment; d != "" && d != softstate.Compose && d != softstate.Kubernetes {
		errs = append(errs, fmt.Errorf("--deployment %q: expected %s or %s", d, softstate.Compose, softstate.Kubernetes))
	}
	return daemon.Usage(errors.Join(errs...))
}

// checkName returns an error if name is not a valid monitor name. Names are strings, so 01 and 1 are different
// monitors.
func checkName(name string) error {
	if _, err := wire.ParseEntity("mon." + name); err != nil || strings.ContainsAny(name, "/\n") {
		return fmt.Errorf("%q: expected a short name without spaces or slashes, such as a", name)
	}
	return nil
}

// mine returns this monitor's entry in the cluster file, and the whole file. A monitor that joined a running cluster
// may be missing from the file, or be listed with an old store id. In that case, the entry saved in its data directory
// is used instead.
func (s *settings) mine() (*realtime.ClusterMon, *realtime.Cluster, error) {
	cluster, err := s.ReadCluster()
	if err != nil {
		return nil, nil, err
	}
	me, saved := s.joined()
	if id, err := readIdentity(s.Data); me != nil && err == nil && id.store == me.Store {
		// While the monitor is still joining, use the monitor list saved in its data directory, because the Raft log
		// has no list yet and the cluster file may be outdated.
		if id.joins {
			cluster.Mons = saved.Mons
		} else if listed, ok := cluster.Mon(s.name); !ok {
			cluster.Mons = append(cluster.Mons, *me)
		} else if listed.Store != me.Store {
			*listed = *me
		}
	}
	m, ok := cluster.Mon(s.name)
	if !ok {
		return nil, nil, fmt.Errorf("cluster file %s: mon.%s is missing", s.Cluster, s.name)
	}
	*m = s.public.apply(*m)
	return m, cluster, nil
}

// endpointsOf returns a monitor's endpoints, by listener name.
func endpointsOf(m *realtime.ClusterMon) map[string]string {
	return map[string]string{"control": m.Control, "bulk": m.Bulk, "hints": m.Hints}
}

// mons converts the cluster file's monitors to the core's representation.
func mons(c *realtime.Cluster) []mon.Mon {
	var all []mon.Mon
	for _, m := range c.Mons {
		all = append(all, mon.Mon{Name: m.Name, Store: m.Store, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints})
	}
	return all
}
