package targets

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/deployment"
	"zeph/internal/net/clienttransport"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// Target is a deployment that a run creates, uses and removes: a lab, containers, or processes in network namespaces.
// Unlike a plain deployment, it also injects the faults of the gates, and marks each fault as the run's. An error of
// type Notice from Inject means that the injection has succeeded.
//
// A target is tied to a directory, where it stores what it needs to find its processes again. After a crash, another
// process can open a target for the same directory and undo everything.
type Target interface {
	deployment.Deployment

	// Up creates the cluster that a scenario asks for, with all its daemons, settings and pools, and waits until it is
	// healthy. OSD n is on host n modulo Hosts, and host h is in rack h modulo Racks.
	Up(ctx context.Context, s *scenario.Scenario) error

	// Add adds an OSD and returns its name. host is a name such as "h3"; if it is empty, the OSD gets a host of its
	// own.
	Add(ctx context.Context, host string) (string, error)

	// Mend undoes all faults, including those injected by another process. Afterwards, all daemons are running, are
	// connected, and have working disks.
	Mend(ctx context.Context) error

	// Down undoes all faults and removes the cluster. It works after a crash, too, and does nothing if there is no
	// cluster.
	Down(ctx context.Context) error

	// Connect connects a client. Implementations look up the monitors' addresses and call dial.
	Connect(ctx context.Context, options ClientOptions) (*client.Client, error)

	// Logs copies each daemon's log into a directory, as NAME.log.
	Logs(ctx context.Context, directory string) error
}

// Containers is a target whose daemons run in containers.
type Containers interface {
	// Image returns the image that the containers run.
	Image(ctx context.Context) (*Image, error)
}

// Image is the container image that the daemons run. It is built separately from this binary, so it may come from a
// different source revision.
type Image struct {
	Name string `json:"name"`
	ID   string `json:"id"`
	// Revision is the source revision from the image's label. It is empty or "unknown" if the build did not set it.
	Revision string `json:"revision"`
}

// Meter is a target that can measure the memory of its daemons.
type Meter interface {
	// Memory returns the running daemon whose peak memory use is highest, and that peak in bytes.
	Memory() (name string, most uint64)
}

// ClientOptions configures a client created by Target.Connect.
type ClientOptions struct {
	Name string // the client's name, such as w0
	// Beside names a daemon whose network namespace the client shares, so that partitioning the daemon also partitions
	// the client. Targets without network namespaces ignore it.
	Beside string
	// KeepOldMap makes the client get new osdmaps only from OSDs, so that it uses a stale map for as long as possible.
	KeepOldMap bool
}

// OpTimeout is how long a client keeps retrying an operation. An operation that times out has an unknown outcome.
const OpTimeout = 10 * time.Second

// dial connects a client to the monitors that a cluster file names.
func dial(ctx context.Context, clusterFile string, settings zmq.Settings, options ClientOptions) (*client.Client, error) {
	cluster, err := realtime.ReadCluster(clusterFile)
	if err != nil {
		return nil, err
	}
	cluster.Keys.Path = "" // a keyring that the environment selects belongs to another cluster
	transport, err := clienttransport.New("", settings)
	if err != nil {
		return nil, err
	}
	return client.Connect(ctx, client.Config{Cluster: cluster, Transport: transport, Name: cluster.Keys.NameOr("chaos-" + options.Name), Timeout: OpTimeout, Deaf: options.KeepOldMap})
}

// Options configures a target.
type Options struct {
	Folder   string               // the run's directory; the target stores its files in Folder/cluster
	Progress func(string, ...any) // prints progress messages; may be nil
	Stored   uint64               // bytes that the run will store on all OSDs together, if that may be gigabytes
}

// openers maps each target type to its constructor.
var openers = map[string]func(Options) (Target, error){
	scenario.Lab:     openLab,
	scenario.Netns:   openNetns,
	scenario.Compose: openCompose,
}

// Names returns the sorted names of all target types.
func Names() []string { return slices.Sorted(maps.Keys(openers)) }

// Open opens a target in the run's directory, which may be new or left over from an earlier run.
func Open(name string, o Options) (Target, error) {
	open, ok := openers[name]
	if !ok {
		return nil, fmt.Errorf("target %q: expected one of: %s", name, strings.Join(Names(), ", "))
	}
	return open(o)
}
