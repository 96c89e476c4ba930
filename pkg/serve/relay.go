package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/hostaddr"
	"zeph/internal/raftrecord"
	"zeph/internal/socks"
	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/status"
)

// Relay describes the relay of a Compose cluster, which lets the web UI act although it does not listen on loopback.
//
// Whoever can reach the web UI can also reach the relay. So the web UI grants no new rights if it acts only while a
// client without a key can administer the cluster through that relay, and sends its commands as that client.
type Relay struct {
	Addr string // HOST:PORT, in one of this machine's networks
	// Connect connects to the cluster without a key, through a proxy such as socks5://10.77.1.9:7180.
	Connect func(ctx context.Context, proxy string) (*client.Client, error)
}

const (
	relayTimeout  = 5 * time.Second  // for finding the relay and connecting to it
	admitTimeout  = 15 * time.Second // for the whole check, which may have to outlast an election
	leaderTimeout = 2 * time.Second  // for the leader's reply, if the other monitors can vouch instead
	recheckPause  = 2 * time.Second  // interval between looks for the relay, while a browser is open
)

// readOnlyError is a finding that the web UI must not act. Any other error of a check leaves that open.
type readOnlyError struct{ why string }

func (e *readOnlyError) Error() string { return "the web UI is read-only, because " + e.why }

var (
	errNoRelay  = &readOnlyError{"the relay is not running; to start it: docker compose --profile demo up -d"}
	errNeedsKey = &readOnlyError{"the cluster requires authentication, and the web UI has no login"}
)

func isReadOnly(err error) bool { return errors.As(err, new(*readOnlyError)) }

// guest checks what a client without a key may do through the relay.
type guest struct {
	Relay
	isLocal bool // the web UI listens only on loopback

	wake     chan struct{} // asks run to look for the relay
	hasRelay atomic.Bool   // whether the relay was running at the last look
}

func newGuest(r Relay) *guest { return &guest{Relay: r, wake: make(chan struct{}, 1)} }

// admit returns a new connection without a key, if the monitors grant it an administrator's caps. Only their leader can
// confirm that. But a fault may have cost them the quorum, so for a step that only ends something, isUndo accepts the
// word of a majority of the monitors instead.
func (g *guest) admit(ctx context.Context, isUndo bool) (*client.Client, error) {
	c, err := g.connect(ctx, isUndo)
	switch {
	case err == nil, isReadOnly(err):
		return c, err
	case client.WantsKey(err):
		return nil, errNeedsKey
	}
	return nil, fmt.Errorf("the monitors have not confirmed that clients need no key: %w; "+
		"if they are partitioned: docker compose exec client zeph chaos heal", err)
}

func (g *guest) connect(ctx context.Context, isUndo bool) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, admitTimeout)
	defer cancel()
	addr, err := g.findRelay(ctx)
	if err != nil {
		return nil, err
	}
	c, err := g.Connect(ctx, socks.Scheme+addr)
	if err != nil {
		return nil, err
	}
	patience := admitTimeout
	if isUndo {
		patience = leaderTimeout
	}
	err = leaderAdmits(ctx, c, patience)
	if err != nil && isUndo && !isReadOnly(err) {
		err = majorityAdmits(ctx, c)
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// findRelay returns the address at which the relay accepts connections.
func (g *guest) findRelay(ctx context.Context) (string, error) {
	finding, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	host, port, _ := net.SplitHostPort(g.Addr) // New has checked it
	own, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	ips, _ := hostaddr.LookUp(finding, host) // a container has a name only while it runs
	for _, ip := range ips {
		if !isNeighbor(ip, own, g.isLocal) {
			continue
		}
		addr := net.JoinHostPort(ip.String(), port)
		if conn, err := new(net.Dialer).DialContext(finding, "tcp", addr); err == nil {
			g.hasRelay.Store(true)
			return addr, conn.Close()
		}
	}
	if err := ctx.Err(); err != nil {
		return "", err
	}
	g.hasRelay.Store(false)
	return "", errNoRelay
}

// isNeighbor reports whether a relay at ip is as reachable as the web UI. A relay on loopback is closed to the other
// machines that may reach the web UI. One outside our networks is a namesake, which DNS has found while ours is down.
func isNeighbor(ip netip.Addr, own []net.Addr, isLocal bool) bool {
	if ip.IsLoopback() {
		return isLocal
	}
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && network.Contains(ip.AsSlice()) {
			return true
		}
	}
	return false
}

// leaderAdmits returns an error unless the leader says that the client has no key, and needs none.
func leaderAdmits(ctx context.Context, c *client.Client, patience time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var self *status.Identity
	switch err := query(ctx, c, "auth whoami", nil, &self); {
	case err != nil && ctx.Err() != nil:
		return errors.New("no leader replies")
	case err != nil:
		return err
	case self.Proof != "none":
		return &readOnlyError{"its connection through the relay has a key, so it cannot tell what others may do"}
	case self.Caps["mon"] == "":
		return errNeedsKey
	}
	return nil
}

// majorityAdmits returns an error unless most monitors serve the client, and none asks it for a key. It sends the only
// command for which a monitor checks the caps by itself.
func majorityAdmits(ctx context.Context, c *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, monTimeout)
	defer cancel()
	mons := c.Cluster().Mons
	errs := make([]error, len(mons))
	var asking sync.WaitGroup
	for i, m := range mons {
		asking.Go(func() { _, errs[i] = c.QueryMon(ctx, m.Name, raftrecord.Command, nil) })
	}
	asking.Wait()
	served := 0
	for _, err := range errs {
		if client.WantsKey(err) {
			return errNeedsKey
		}
		if err == nil {
			served++
		}
	}
	if 2*served <= len(mons) {
		return fmt.Errorf("only %d of %d reply", served, len(mons))
	}
	return nil
}

// check is admit for a caller that needs no connection.
func (g *guest) check(ctx context.Context) error {
	c, err := g.admit(ctx, true)
	if err != nil {
		return err
	}
	return c.Close()
}

// readOnly returns why the web UI shows no buttons, or "" if it does. auth is who must authenticate, as in the monitors'
// last status. The result is only a hint, because each action has a check of its own. That check is not used here,
// because a recent client without a key keeps an operator from requiring authentication.
func (g *guest) readOnly(auth string) string {
	switch {
	case auth == "all":
		return errNeedsKey.Error()
	case !g.hasRelay.Load():
		return errNoRelay.Error()
	}
	return ""
}

// look asks run to look for the relay again.
func (g *guest) look() {
	select {
	case g.wake <- struct{}{}:
	default: // a look is already pending
	}
}

// run looks for the relay at the start and whenever it is asked to, until ctx is done.
func (g *guest) run(ctx context.Context) {
	for {
		_, _ = g.findRelay(ctx) // it records the result
		if lab.Sleep(ctx, recheckPause) != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-g.wake:
		}
	}
}
