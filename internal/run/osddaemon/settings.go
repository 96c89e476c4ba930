package osddaemon

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"zeph/internal/core/osd"
	"zeph/internal/run/daemon"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

// listenerNames are the names of an OSD's listeners. Clients and monitors connect to the public
// ones, and other OSDs to the cluster ones.
var listenerNames = []string{"public.control", "public.data", "cluster.control", "cluster.data", "cluster.bulk", "cluster.heartbeat"}

const defaultAddr = "127.0.0.1"

// crushName matches the names of classes, types and buckets in a CRUSH map.
var crushName = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)

const crushNameText = "letters, digits, '-', '_' and '.'"

// settings holds an OSD's configuration.
type settings struct {
	daemon.Common
	id, minID               int32
	make, adopts            bool
	publicAddr, clusterAddr string
	publicNet, clusterNet   string
	allowsLoopback          bool
	location                string
	weight, capacity, class string

	store      osdmap.UUID        // UUID of the store for which the OSD id was reserved; zero if --id was given
	siblings   *os.File           // see lockSiblings; nil unless the lock is held
	overridden []string           // warnings about settings that have no effect
	started    []osd.ShownSetting // all settings and their origins, for operators
}

func (s *settings) flags(f *pflag.FlagSet) {
	s.Common.Flags(f)
	f.Int32Var(&s.id, "id", -1, "the OSD's `id`; default: the id in the existing store, or a new one from the monitors")
	f.Lookup("id").DefValue = "0" // otherwise pflag would add "(default -1)" to the help text
	f.StringVar(&s.publicAddr, "public-addr", defaultAddr, "`host` at which clients and monitors reach the OSD")
	f.StringVar(&s.clusterAddr, "cluster-addr", "", "`host` at which other OSDs reach it; default: --public-addr")
	f.StringVar(&s.publicNet, "public-network", "", "set --public-addr to this machine's address in the `network`, such as 10.0.0.0/24")
	f.StringVar(&s.clusterNet, "cluster-network", "", "set --cluster-addr to this machine's address in the `network`")
	f.BoolVar(&s.allowsLoopback, "allow-loopback", false, "use a loopback address although the monitors do not, because all OSDs and clients run on this machine")
	f.StringVar(&s.location, "crush-location", "", "`position` of a new OSD in the hierarchy, such as \"host=h1 rack=r1\"; default: host=(name of this machine)")
	f.Lookup("crush-location").Annotations = map[string][]string{daemon.Words: {}}
	f.StringVar(&s.weight, "weight", "", "CRUSH `weight` of a new OSD; default: 1 per TiB of capacity")
	f.StringVar(&s.capacity, "capacity", "", "`bytes` that the store may use, such as 100G; default: the free space in the directory's file system")
	f.StringVar(&s.class, "class", "", "device `class` of a new OSD, such as ssd")
}

// complete resolves --public-network and --cluster-network to addresses. It returns an error that lists every problem
// with the settings.
func (s *settings) complete() error {
	errs := []error{s.Common.Complete(listenerNames)}
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if s.id < -1 || s.id >= osdmap.MaxOSDs {
		wrong("--id: expected a number from 0 to %d", osdmap.MaxOSDs-1)
	}
	if size, err := s.size(); err != nil {
		wrong("--capacity %w", err)
	} else if size > 0 && size < disk.MinSize {
		wrong("--capacity %q: expected at least %s", s.capacity, units.SizeText(disk.MinSize))
	}
	if _, err := crush.ParseWeight(s.weight); s.weight != "" && err != nil {
		wrong("--weight: %w", err)
	}
	if s.class != "" && !crushName.MatchString(s.class) {
		wrong("--class %q: expected %s, such as ssd", s.class, crushNameText)
	}
	kinds := make(map[string]bool)
	for _, l := range strings.Fields(s.location) {
		kind, name, _ := strings.Cut(l, "=")
		if !crushName.MatchString(kind) || !crushName.MatchString(name) {
			wrong("--crush-location %q: expected type=name, made of %s", l, crushNameText)
		} else if kinds[kind] {
			wrong("--crush-location %q: the type %s is repeated", l, kind)
		}
		kinds[kind] = true
	}
	return errors.Join(daemon.Usage(errors.Join(errs...)), s.findAddrs())
}

// findAddrs resolves --public-network and --cluster-network to this machine's current addresses.
func (s *settings) findAddrs() error {
	var errs []error
	for _, n := range []struct {
		flag, network string
		addr          *string
	}{{"--public-network", s.publicNet, &s.publicAddr}, {"--cluster-network", s.clusterNet, &s.clusterAddr}} {
		if n.network == "" {
			continue
		}
		addr, err := daemon.AddrIn(n.network)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w%s", n.flag, err, networkAdvice()))
		}
		if *n.addr != addr && *n.addr != "" && *n.addr != defaultAddr {
			s.overridden = append(s.overridden, fmt.Sprintf("%s %s overrides the address %s", n.flag, n.network, *n.addr))
		}
		*n.addr = addr
	}
	return errors.Join(errs...)
}

// size returns how many bytes the store may use, or 0 if the settings impose no limit.
func (s *settings) size() (uint64, error) {
	if s.capacity == "" {
		return 0, nil
	}
	return units.ParseSize(s.capacity)
}

// crushWeight returns the weight of a new OSD, which defaults to 1 per TiB.
func (s *settings) crushWeight(size uint64) uint32 {
	if s.weight != "" {
		w, _ := crush.ParseWeight(s.weight) // already validated by complete
		// Return at least 1, because a monitor that does not support ZeroWeight treats a weight of 0 as unset.
		return uint32(max(w, 1))
	}
	const unit = 1 << 40 / uint64(crush.One)
	return uint32(min(max(size/unit, 1), 1<<32-1))
}

// hasZeroWeight reports whether a CRUSH weight of 0 was requested, so that a new OSD receives no data yet.
func (s *settings) hasZeroWeight() bool {
	w, err := crush.ParseWeight(s.weight)
	return err == nil && w == 0
}

// crushLocation returns a new OSD's position in the hierarchy, which defaults to its host's bucket.
func (s *settings) crushLocation() []string {
	if s.location != "" {
		return strings.Fields(s.location)
	}
	if host := hostname(); host != "" {
		return []string{"host=" + host}
	}
	return nil
}

func hostname() string {
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	return host
}

// endpoint returns a listener's default endpoint: any free port on the OSD's public or cluster address.
func (s *settings) endpoint(name string) string {
	host := s.publicAddr
	if strings.HasPrefix(name, "cluster.") {
		host = s.clusterHost()
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return "tcp://" + host + ":0"
}

// clusterHost returns the host that other OSDs use to reach this one.
func (s *settings) clusterHost() string {
	return cmp.Or(s.clusterAddr, s.publicAddr)
}

// networkAdvice names a likely reason why a container has no address in a network. With older Docker engines, Compose
// connects the second network only after it has created the container, and never makes up for an interruption.
func networkAdvice() string {
	if _, err := os.Stat("/.dockerenv"); err != nil {
		return ""
	}
	return "; an interrupted docker compose up can leave a container without its second network; " +
		"to recreate it with its data: docker compose up -d --no-deps --force-recreate SERVICE"
}
