package mondaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/net/hostaddr"
	"zeph/internal/run/consensus"
	"zeph/internal/run/daemon"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// publicAddr holds the options that set a monitor's address when the cluster file has no correct address for it.
type publicAddr struct {
	addr, network string

	// overrides is true if addr takes precedence over the cluster file. It is false if addr came from the environment,
	// because that value may be intended for the OSDs on the same host.
	overrides bool
}

func (p *publicAddr) flags(f *pflag.FlagSet) {
	f.StringVar(&p.addr, "public-addr", "", "`HOST[:PORT]` of a monitor that joins a running cluster; it uses three ports, starting at PORT (default 7100)")
	f.StringVar(&p.network, "public-network", "", "use this machine's address in the `network`, such as 10.0.0.0/24, if the cluster file has no address for the monitor on this machine")
}

// complete validates --public-addr and records whether it overrides the cluster file, which depends on where it was
// set.
func (p *publicAddr) complete(f *pflag.FlagSet) error {
	p.overrides = slices.ContainsFunc(daemon.Settings(f), func(s daemon.Setting) bool {
		return s.Name == "public-addr" && s.From != "environment"
	})
	if _, err := moncache.At("", p.addr); err != nil && p.overrides {
		return daemon.Usage(fmt.Errorf("--public-addr %q: %w", p.addr, err))
	}
	return nil
}

// apply returns m with its address replaced by --public-addr, if that setting overrides the cluster file. If the
// setting has no port and m is already on that host, m keeps its ports.
func (p *publicAddr) apply(m realtime.ClusterMon) realtime.ClusterMon {
	if !p.overrides || hostOf(m) == p.addr {
		return m
	}
	at, _ := moncache.At(m.Name, p.addr) // already validated by complete
	at.Store = m.Store
	if at.Control == m.Control {
		return m
	}
	return at
}

// hostOf returns the host of a monitor's control address, or "" if it does not use TCP.
func hostOf(m realtime.ClusterMon) string {
	if at, ok := strings.CutPrefix(m.Control, "tcp://"); ok {
		host, _, _ := net.SplitHostPort(at)
		return host
	}
	return ""
}

// create creates the data directory for "run --mkfs". If the cluster file describes this monitor correctly, the monitor
// may become a founding member of a new cluster, which is decided at startup. Otherwise it can only join an existing
// cluster.
func (s *settings) create(ctx context.Context, log *slog.Logger) error {
	if err := s.checkNotOSD(); err != nil {
		return err
	}
	file, err := s.ReadCluster()
	if err != nil {
		return err
	}
	me, why, err := s.joinsAs(file)
	if err != nil {
		return err
	}
	if err := s.checkReachable(ctx, &me, file); err != nil {
		return err
	}
	if why != "" {
		log.Info("joining a running cluster", "why", why, "control", me.Control)
		return s.join(ctx, file, me, log)
	}
	if err := s.TryListen(s.Endpoints(listenerNames, func(string) string { return "" })); err != nil {
		return err
	}
	_, err = s.mkfs(false, consensus.MakeUnverified)
	return err
}

// joinsAs returns the addresses that a new monitor will use, and the reason why it cannot be a founding member of a new
// cluster. The reason is empty if the monitor may be a founding member.
func (s *settings) joinsAs(file *realtime.Cluster) (me realtime.ClusterMon, why string, err error) {
	listed, ok := file.Mon(s.name)
	hasAddr := s.public.addr != "" || s.public.network != ""
	switch {
	case !ok && !hasAddr:
		return me, "", daemon.Usage(fmt.Errorf("cluster file %s: mon.%s is missing: to add it to the cluster, give its address with --public-addr or --public-network (ZEPH_PUBLIC_NETWORK)", s.Cluster, s.name))
	case !ok:
		why = "the cluster file does not list this monitor"
	case s.public.apply(*listed) != *listed,
		hasAddr && !s.public.overrides && len(s.Listen) == 0 && len(moncache.Seeds(file)) > 1 && hostaddr.IsMissing(hostOf(*listed)):
		why = "the cluster file lists this monitor at " + listed.Control
	case len(moncache.Seeds(file)) > len(file.Mons):
		// Without this check, the monitors in an outdated file could create a second cluster with the same fsid.
		return *listed, "the cluster has had other monitors according to " + moncache.Path(file) + "; to create a new cluster, remove that file", nil
	default:
		return *listed, "", nil
	}
	addr := s.public.addr
	if addr == "" {
		if addr, err = daemon.AddrIn(s.public.network); err != nil {
			return me, "", fmt.Errorf("--public-network: %w", err)
		}
	}
	if me, err = moncache.At(s.name, addr); err != nil {
		return me, "", daemon.Usage(fmt.Errorf("--public-addr %q: %w", addr, err))
	}
	if ip := net.ParseIP(hostOf(me)); ip != nil && ip.IsUnspecified() {
		return me, "", daemon.Usage(fmt.Errorf("--public-addr %q: expected the address at which others reach this monitor", addr))
	}
	return me, why, nil
}

// join creates the data directory of a monitor that will add itself to an existing cluster. Nothing is created until
// the cluster has responded and the preliminary checks on the new monitor have passed.
func (s *settings) join(ctx context.Context, file *realtime.Cluster, me realtime.ClusterMon, log *slog.Logger) error {
	if err := s.TryListen(s.Endpoints(listenerNames, func(name string) string { return endpointsOf(&me)[name] })); err != nil {
		return err
	}
	current, err := s.awaitMonitors(ctx, file, log)
	if err != nil {
		return err
	}
	current.Mons = slices.DeleteFunc(current.Mons, func(m realtime.ClusterMon) bool { return m.Name == s.name })
	if len(current.Mons) == 0 {
		return fmt.Errorf("mon.%s is the only monitor, so it cannot be replaced under the same name: add a monitor with another name first", s.name)
	}
	for _, m := range current.Mons {
		if m.Control == me.Control {
			return fmt.Errorf("%s is the address of mon.%s: to replace that monitor, use --name %s, or remove it first: zeph mon rm %[3]s --yes",
				me.Control, m.Name, shell.Quote(m.Name))
		}
	}

	// Generate a store id, but reuse the previous one if an interrupted attempt has already created the log.
	me.Store = realtime.NewUUID()
	_, err = os.Stat(filepath.Join(s.Data, "log.db"))
	earlier, _ := s.joined()
	resumes := err == nil && earlier != nil
	if resumes {
		me.Store = earlier.Store
	}
	current.Mons = append(current.Mons, me)
	if err := durable.MkdirPrivate(s.Data); err != nil {
		return err
	}
	text := append([]byte("# The monitors when this monitor joined.\n"), current.Encode()...)
	if err := durable.WriteFile(filepath.Join(s.Data, daemon.MonmapName), text, 0o640); err != nil {
		return err
	}
	if err := consensus.Make(s.Data, s.name, me.Store.String(), nil); err != nil && !(resumes && errors.Is(err, fs.ErrExist)) {
		return err
	}
	return identity{fsid: file.FSID, name: s.name, store: me.Store, joins: true}.write(s.Data)
}

// joined reads the monitor list that join saved in the data directory, and returns this monitor's entry and the whole
// list. Both are nil if the directory was not created by join.
func (s *settings) joined() (*realtime.ClusterMon, *realtime.Cluster) {
	saved, err := realtime.ReadCluster(filepath.Join(s.Data, daemon.MonmapName))
	if err != nil {
		return nil, nil
	}
	if me, ok := saved.Mon(s.name); ok {
		return me, saved
	}
	return nil, nil
}

// Timeouts for fetching the monitor list. A joining monitor logs a warning after each failed attempt. The first timeout
// is short so that a rejected handshake, which the client reports only on timeout, is logged promptly.
const (
	firstAskTimeout = 3 * time.Second
	askTimeout      = 20 * time.Second
)

// awaitMonitors returns the cluster's current monitors. It blocks until they have a quorum.
func (s *settings) awaitMonitors(ctx context.Context, file *realtime.Cluster, log *slog.Logger) (*realtime.Cluster, error) {
	keyring, _, err := s.findKeyring()
	if err != nil {
		return nil, err
	}
	cluster := *file
	cluster.Keys = realtime.Keyrings{Path: keyring}
	for timeout := firstAskTimeout; ; timeout = askTimeout {
		current, err := s.askMonitors(ctx, &cluster, timeout)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case keyring == "" && (client.WantsKey(err) || errors.Is(err, wire.NoAccess)):
			return nil, fmt.Errorf("the cluster has keys, so mon.%s needs the monitors' keyring: copy %s from another monitor's host", s.name, realtime.KeyringOf(s.Cluster, auth.MonName))
		case errors.Is(err, wire.NoAccess):
			return nil, fmt.Errorf("the cluster rejected the key in %s: %w", keyring, err)
		case err != nil && strings.Contains(err.Error(), auth.ErrTicket.Error()): // the peer's reason arrives as text
			return nil, fmt.Errorf("the keyring %s belongs to another cluster: replace it with the keyring from a current monitor's host", keyring)
		case !errors.Is(err, client.ErrTimeout) && !errors.Is(err, wire.NoQuorum) && !errors.Is(err, client.ErrUnknown):
			return current, err
		}
		log.Warn("waiting to join: check that the monitors have a quorum, and that the cluster file is current (zeph mon refresh)",
			"cluster", s.Cluster, "keyring", keyring, "err", err)
	}
}

func (s *settings) askMonitors(ctx context.Context, cluster *realtime.Cluster, timeout time.Duration) (*realtime.Cluster, error) {
	transport, err := s.Transport()
	if err != nil {
		return nil, err
	}
	c, err := client.Connect(ctx, client.Config{Cluster: cluster, Transport: transport, Name: "mon-new", Timeout: timeout})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if cluster.Keys.Path == "" {
		// If client authentication is optional, a cluster with keys serves this keyless client but would still reject a
		// keyless monitor. Probe with "auth ls": it succeeds or returns NoAccess if the cluster has keys, and fails
		// with a different error if it has none.
		if _, err := c.MonCommand(ctx, "auth ls", nil); err == nil || errors.Is(err, wire.NoAccess) {
			return nil, wire.NoAccess.Errorf("the cluster has keys")
		}
	}
	answer, err := c.MonCommand(ctx, "mon dump", nil)
	if err != nil {
		return nil, err
	}
	var list status.MonList
	if err := json.Unmarshal(answer.JSON, &list); err != nil {
		return nil, fmt.Errorf("mon dump: unexpected reply %.60q", answer.JSON)
	}
	return moncache.ClusterOf(&list)
}
