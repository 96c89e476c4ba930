package mondaemon

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"zeph/pkg/daemon"
	"zeph/pkg/mon"
	"zeph/pkg/wire"
	"zeph/pkg/world"
)

// listenerNames are the names of a monitor's listeners.
var listenerNames = []string{"control", "bulk", "hints"}

// settings holds a monitor's startup configuration.
type settings struct {
	daemon.Common
	name string
}

func (s *settings) flags(f *pflag.FlagSet) {
	s.Common.Flags(f)
	f.StringVar(&s.name, "name", "", "`name` of the monitor, such as a")
}

// validate returns an error that lists every problem with the settings.
func (s *settings) validate() error {
	errs := []error{s.Common.Complete(listenerNames)}
	if err := checkName(s.name); err != nil {
		errs = append(errs, fmt.Errorf("--name: %w", err))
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

// mine returns this monitor's entry in the cluster file, and the whole file.
func (s *settings) mine() (*world.ClusterMon, *world.Cluster, error) {
	cluster, err := s.ReadCluster()
	if err != nil {
		return nil, nil, err
	}
	m, ok := cluster.Mon(s.name)
	if !ok {
		return nil, nil, fmt.Errorf("cluster file %s: mon.%s is missing", s.Cluster, s.name)
	}
	return m, cluster, nil
}

// mons converts the cluster file's monitors to the core's representation.
func mons(c *world.Cluster) []mon.Mon {
	var all []mon.Mon
	for _, m := range c.Mons {
		all = append(all, mon.Mon{Name: m.Name, Store: m.Store, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints})
	}
	return all
}
