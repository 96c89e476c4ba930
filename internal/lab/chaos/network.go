package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/lab/chaos/live"
	"zeph/internal/net/cutgate"
	"zeph/pkg/client"
)

// Network starts and heals partitions and delays in the user's lab or Compose project, without a workload or root.
//
// Its methods select daemons with words: an OSD such as osd.3 or 3, a monitor such as mon.a, a CRUSH bucket such as h1,
// or one of "leader", "osds" and "mons". The other side may also have "clients", and "others" for all other daemons.
type Network struct{ live *live.Network }

// NetworkFault is a partition or a delay.
type NetworkFault struct {
	Side  []string      `json:"side"`
	From  []string      `json:"from,omitempty"`     // the other side; if empty, all other daemons and all clients
	Way   string        `json:"way,omitempty"`      // "out" or "in", as seen from Side; empty for both directions
	Delay time.Duration `json:"delay_ns,omitempty"` // added to each message; 0 for a partition
	Until time.Time     `json:"until"`              // when the fault ends by itself
	OfRun bool          `json:"of_run,omitempty"`   // a chaos run keeps extending the fault, and heals it
}

// String describes the fault, such as "osd.0, osd.1 partitioned from mon.a".
func (f NetworkFault) String() string { return cutgate.Fault(f).String() }

// OpenNetwork finds the cluster that any other command would use. The caller must call Close.
func OpenNetwork(ctx context.Context, o client.OpenOptions) (*Network, error) {
	n, err := live.OpenNetwork(ctx, o)
	if err != nil {
		return nil, err
	}
	return &Network{n}, nil
}

// Close releases the Network's resources. Faults stay until they expire.
func (n *Network) Close() { n.live.Close() }

// Faults returns the active faults. It needs no monitor.
func (n *Network) Faults() ([]NetworkFault, error) { return networkFaults(n.live.List()) }

// Start starts a fault whose Side and From are words, and returns it with the daemons' names and its expiry.
func (n *Network) Start(ctx context.Context, f NetworkFault, duration time.Duration) (NetworkFault, error) {
	r := readRoster(ctx, n.live)
	var err error
	if f.Side, err = r.selectAll(f.Side, nil); err != nil {
		return f, err
	}
	hasPeers := len(f.From) > 0
	if f.From, err = r.selectAll(f.From, f.Side); err != nil {
		return f, err
	}
	if len(f.Side) == 1 { // as in "leader --from mons"
		f.From = slices.DeleteFunc(f.From, func(name string) bool { return name == f.Side[0] })
	}
	if hasPeers && len(f.From) == 0 {
		return f, selectionError("no daemon is on the other side")
	}
	mustObey := r.running
	if mustObey == nil { // without a quorum, it is unknown which daemons are running
		mustObey = f.Side
	}
	if err := cmp.Or(gate.CheckObeyed(n.live, mustObey, n.live.Advice), ctx.Err()); err != nil {
		return f, err
	}
	f.Until, f.OfRun = time.Now().Add(duration), false
	if err := n.live.Start([]cutgate.Fault{cutgate.Fault(f)}, duration); err != nil {
		return f, err
	}
	_ = lab.Sleep(ctx, cutgate.MaxAge) // until all daemons have seen it
	return f, nil
}

// Heal takes the selected daemons, or all if there are no words, out of the side of every fault that is not a run's.
// It returns what it has healed. It needs a monitor only for words other than the names of daemons.
func (n *Network) Heal(ctx context.Context, words ...string) ([]NetworkFault, error) {
	active, _ := n.live.List() // Heal reports any error
	hasNoFault := func(word string) bool {
		return !slices.ContainsFunc(active, func(f cutgate.Fault) bool { return slices.Contains(f.Side, word) })
	}
	daemons := words
	if slices.ContainsFunc(words, hasNoFault) {
		var err error
		if daemons, err = readRoster(ctx, n.live).selectAll(words, nil); err != nil {
			return nil, err
		}
	}
	healed, err := networkFaults(n.live.Heal(daemons...))
	_ = lab.Sleep(ctx, cutgate.MaxAge)
	return healed, err
}

func networkFaults(all []cutgate.Fault, err error) ([]NetworkFault, error) {
	faults := []NetworkFault{}
	for _, f := range all {
		faults = append(faults, NetworkFault(f))
	}
	return faults, err
}

// ErrSelection is matched by the error for words that do not select daemons of the cluster.
var ErrSelection = errors.New("invalid selection of daemons")

type selectionError string

func (e selectionError) Error() string      { return string(e) }
func (selectionError) Is(target error) bool { return target == ErrSelection }

// ServeGate is the part of a Network or a run that executes in a container of a Compose project, where it can reach the
// volume with the faults. It serves requests until in ends.
func ServeGate(in io.Reader, out io.Writer) error {
	dir := os.Getenv(cutgate.DirEnv)
	if dir == "" {
		return fmt.Errorf("%s is not set: this command is for the containers of a Compose project", cutgate.DirEnv)
	}
	return gate.Serve(cutgate.Dir(dir), in, out)
}
