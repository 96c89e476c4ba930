package realtime

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Config describes how a world's core identifies itself to its peers, and holds the resources that the core uses.
// Numeric fields left at zero take their defaults.
type Config struct {
	Entity wire.Entity
	// GID is the global id of the core's first incarnation. If it is 0, New generates one. For a client with a key, the
	// id is derived from the key.
	GID       wire.GID
	Auth      *Auth       // the core's keys; if nil, the core neither authenticates itself nor verifies its peers
	FSID      osdmap.UUID // the cluster's id; zero if unknown
	Copy      osdmap.UUID // distinguishes a copy of a cluster from the original: see messenger.Config
	Transport messenger.Transport

	// Listen holds the endpoints to listen on, by name. A monitor's endpoints are named control, bulk, hints and
	// reports. An OSD has one endpoint per class and network, such as public.control and cluster.control. A client has
	// none.
	Listen map[string]string

	// PublicHost and ClusterHost replace the host in announced endpoints that listen on all
	// interfaces, such as tcp://0.0.0.0:7000.
	PublicHost, ClusterHost string

	Monitors []core.Dest        // the monitors to subscribe to, until the core learns a newer monmap
	Hear     []wire.Type        // the types of hints (messages that monitors broadcast) to subscribe to
	Monmap   func(*wire.Monmap) // optional; called on the loop goroutine whenever the core learns a newer monmap

	// MoreMonitors, if set, returns the monitors to try while none of the known ones serves. It is called outside the
	// loop, so it may read files. Only a monitor of the cluster that Map belongs to is used.
	MoreMonitors func() []ClusterMon
	Map          func() *osdmap.Map // returns the core's map, or nil; called on the loop; required with MoreMonitors

	Store   store.Store   // nil if the core does not use a store
	Readers int           // number of concurrent reads of the store; default 4
	Goodbye time.Duration // how long the core may take to stop once Run's context is done; default 5 s

	// Log is called by New to open this monitor's Raft node, which maintains the replicated log; it is nil if there is
	// no log. LogDests extracts the monitors' endpoints from the replicated state. LogDests is needed because the
	// Monitors field comes from the cluster file, which may be out of date.
	Log      func(LogEnv) (LogMember, error)
	LogDests func(core.State) []core.Dest

	Backlogs bool // the core handles core.Backlog events

	Ready func() // optional; called once, on the loop, when the core is ready
	// Other is called on the loop, in order, for each effect that package core does not define. It must not block.
	Other func(core.Effect)

	// Memory limits the bytes that an OSD holds for received messages and for data in flight to its peers. The default
	// is 128 MiB. At the limit, flow control stops peers from sending more, and the OSD delays reading more data from
	// the store. Any daemon may hold half as much in replies to clients; for a monitor, that is at most an eighth of the
	// Go runtime's memory limit. Otherwise, monitors and clients are bounded only by Limits.
	Memory int64

	Limits   messenger.Limits
	Software string               // name and version, as announced to peers
	Logger   *slog.Logger         // nil disables logging
	Clock    func() time.Duration // monotonic clock; default: the time since boot, including suspend, or synctest's clock
	WallSkew time.Duration        // added to the wall clock, for tests
	Poison   bool                 // overwrite released buffers, for tests; see messenger.Config
}

// Validate returns an error listing every problem with the Config.
func (c *Config) Validate() error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if c.Entity.Kind() == 0 {
		wrong("entity %q: expected TYPE.ID, such as osd.3", c.Entity)
	}
	if c.Transport == nil {
		wrong("the transport is missing")
	}
	for _, name := range slices.Sorted(maps.Keys(c.Listen)) {
		if net, _ := split(name); (net != "") != (c.Entity.Kind() == wire.OSD) || (net != "" && !isNetwork(net)) {
			wrong("cannot listen for %q: an OSD listens for %s and %s, others for control, bulk, hints", name, "public.CLASS", "cluster.CLASS")
		}
	}
	if c.Readers < 0 || c.Goodbye < 0 {
		wrong("Readers %d, Goodbye %v: must not be negative", c.Readers, c.Goodbye)
	}
	if c.Memory < 0 {
		wrong("Memory %d: must not be negative", c.Memory)
	}
	if c.MoreMonitors != nil && c.Map == nil {
		wrong("MoreMonitors requires Map")
	}
	if len(c.Hear) > 0 && len(c.Monitors) == 0 {
		wrong("there are hints to subscribe to, but no monitors")
	}
	return errors.Join(errs...)
}

// setDefaults replaces each unset field with its default.
func (c *Config) setDefaults() {
	c.Readers = cmp.Or(c.Readers, 4)
	c.Memory = cmp.Or(c.Memory, 128<<20)
	c.Goodbye = cmp.Or(c.Goodbye, 5*time.Second)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.GID = cmp.Or(c.GID, NewGID())
	if c.Clock == nil {
		c.Clock = sinceBoot
	}
	if c.Ready == nil {
		c.Ready = func() {}
	}
}

// split splits an endpoint name, such as public.control, into a network name and the messenger's name for the endpoint.
// The network is empty if the daemon has only one.
func split(name string) (network, inner string) {
	if network, inner, ok := strings.Cut(name, "."); ok {
		return network, inner
	}
	return "", name
}

const (
	public  = "public"
	cluster = "cluster"
)

func isNetwork(name string) bool { return name == public || name == cluster }
