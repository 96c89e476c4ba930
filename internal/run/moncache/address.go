package moncache

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"zeph/internal/net/messenger"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// defaultPort is a monitor's control port, unless its address names another one.
const defaultPort = 7100

// At returns a monitor entry for addr, which is HOST or HOST:PORT. The monitor listens on three consecutive ports,
// starting at PORT.
func At(name, addr string) (realtime.ClusterMon, error) {
	host, port := addr, defaultPort
	if h, p, err := net.SplitHostPort(addr); err == nil {
		if port, err = strconv.Atoi(p); err != nil || port < 1 || port > 65533 {
			return realtime.ClusterMon{}, errors.New("expected HOST or HOST:PORT, with a port from 1 to 65533")
		}
		host = h
	}
	strayColon := host == addr && strings.Contains(host, ":") && net.ParseIP(host) == nil
	if host == "" || strings.ContainsAny(host, "/\"' \t\n") || strayColon {
		return realtime.ClusterMon{}, errors.New("expected HOST or HOST:PORT, such as 10.0.0.1")
	}
	endpoint := func(port int) string { return "tcp://" + net.JoinHostPort(host, strconv.Itoa(port)) }
	return realtime.ClusterMon{Name: name, Control: endpoint(port), Bulk: endpoint(port + 1), Hints: endpoint(port + 2)}, nil
}

// Identify asks the monitor at a control address for its name. The reply is not authenticated, so the name must be used
// only to open a session.
func Identify(ctx context.Context, transport messenger.Transport, fsid osdmap.UUID, control string) (string, error) {
	self, err := wire.ParseEntity("client.probe")
	if err != nil {
		return "", err
	}
	m, err := messenger.New(messenger.Config{Entity: self, GID: wire.GID(realtime.NewSeed()), FSID: fsid, Transport: transport})
	if err != nil {
		return "", err
	}
	defer m.Close(ctx)
	link := m.Link(messenger.Peer{Addrs: map[string]string{wire.Control.String(): control}}, wire.Control)
	ping := &messenger.Message{Header: wire.Header{Type: wire.TypePing}, Body: wire.AppendBody(nil, &wire.Ping{})}
	reply, err := link.Call(ctx, ping)
	if err != nil {
		return "", err
	}
	defer reply.Release()
	name, ok := strings.CutPrefix(reply.Entity.String(), "mon.")
	if !ok {
		return "", fmt.Errorf("%v is not a monitor", reply.Entity)
	}
	return name, nil
}

// ClusterOf builds a cluster file from the reply to "mon dump".
func ClusterOf(l *status.MonList) (*realtime.Cluster, error) {
	fsid, err := osdmap.ParseUUID(l.FSID)
	if err != nil {
		return nil, fmt.Errorf("the list of monitors: %w", err)
	}
	c := &realtime.Cluster{FSID: fsid, Version: l.Version}
	for _, m := range l.Mons {
		if m.Addrs["control"] == "" {
			continue // the monitor is being added or removed
		}
		store, err := osdmap.ParseUUID(m.Store)
		if err != nil {
			return nil, fmt.Errorf("the list of monitors: mon.%s: %w", m.Name, err)
		}
		c.Mons = append(c.Mons, realtime.ClusterMon{
			Name: m.Name, Control: m.Addrs["control"], Bulk: m.Addrs["bulk"], Hints: m.Addrs["hints"], Store: store,
		})
	}
	return realtime.ParseCluster(c.Encode()) // round-trip through the parser to validate the monitor names
}
