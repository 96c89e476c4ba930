package targets

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"zeph/internal/disk/durable"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// Connect creates an in-process client that dials from inside a container's network namespace: either the client
// container's or, if options.Beside is set, that daemon's. Partitions therefore affect it like any other client, and
// its traffic stays within the project's networks.
func (t *composeTarget) Connect(ctx context.Context, options ClientOptions) (*client.Client, error) {
	dialler := func(ctx context.Context, network, addr string) (net.Conn, error) {
		return t.dialFrom(ctx, options.Beside, network, addr)
	}
	return dial(ctx, t.path("zeph.yaml"), zmq.Settings{Dial: dialler}, options)
}

func (t *composeTarget) dialFrom(ctx context.Context, beside, network, addr string) (net.Conn, error) {
	from, addr, err := t.route(beside, addr)
	if err != nil {
		return nil, err
	}
	return lab.DialFrom(from)(ctx, network, addr)
}

// route returns the network namespace to dial from, and the address to dial. The cluster file lists monitors by Compose
// service name, so route resolves such a name to the container's address.
func (t *composeTarget) route(beside, addr string) (from, to string, err error) {
	var c deployment.Container
	if beside == "" {
		c, err = t.serviceContainer("client")
	} else {
		c, err = t.containerOf(beside)
	}
	if err != nil {
		return "", "", err
	}
	if c.State.Pid == 0 {
		return "", "", fmt.Errorf("%s: no network to dial from: the container is not running", c.Name)
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return "", "", err
	}
	if _, err := netip.ParseAddr(host); err != nil {
		peer, err := t.serviceContainer(host)
		if err != nil {
			return "", "", err
		}
		if host = peer.Address("public"); host == "" {
			return "", "", fmt.Errorf("%s: the container is not running", peer.Name)
		}
	}
	return fmt.Sprintf("/proc/%d/ns/net", c.State.Pid), net.JoinHostPort(host, port), nil
}

// fetchCluster copies the cluster file out of its volume.
func (t *composeTarget) fetchCluster(ctx context.Context) error {
	c, err := t.serviceContainer("client")
	if err != nil {
		return err
	}
	text, err := engine.ReadFile(ctx, c.ID, "/cluster/zeph.yaml")
	if err != nil {
		return err
	}
	key, err := engine.ReadFile(ctx, c.ID, realtime.KeyringOf("/keys/zeph.yaml", auth.AdminName))
	if err != nil {
		return err
	}
	if err := durable.WriteFile(realtime.KeyringOf(t.path("zeph.yaml"), auth.AdminName), key, 0o600); err != nil {
		return err
	}
	return durable.WriteFile(t.path("zeph.yaml"), text, 0o644)
}
