package messenger_test

import (
	"context"
	"errors"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A cluster and its copy have the same FSID. Their daemons reject each other, and a client stays with the cluster that
// it reached first.
func TestCopiedCluster(t *testing.T) {
	network := inproc.New()
	fsid, copied := osdmap.UUID{1}, osdmap.UUID{2}
	gid := wire.GID(0)
	start := func(name string, id osdmap.UUID) (*messenger.Messenger, messenger.Peer) {
		t.Helper()
		e, err := wire.ParseEntity(name)
		if err != nil {
			t.Fatal(err)
		}
		gid++
		cfg := messenger.Config{Entity: e, GID: gid, FSID: fsid, Copy: id, Transport: network}
		if e.Kind() != wire.Client {
			cfg.Listen = map[string]string{"control": "inproc://*"}
			cfg.Handler = func(m *messenger.Message) {
				m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.Echo{Text: name})})
				m.Release()
			}
		}
		m, err := messenger.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { m.Close(context.Background()) })
		return m, messenger.Peer{Entity: e, GID: gid, Addrs: m.Addrs()}
	}
	_, first := start("osd.1", osdmap.UUID{})
	_, second := start("osd.1", copied)
	for _, tt := range []struct {
		name string
		copy osdmap.UUID
		to   []messenger.Peer
		want []bool
	}{
		{"osd.2", osdmap.UUID{}, []messenger.Peer{first, second}, []bool{true, false}},
		{"osd.2", copied, []messenger.Peer{first, second}, []bool{false, true}},
		{"osd.2", osdmap.UUID{3}, []messenger.Peer{first, second}, []bool{false, false}},
		{"client.a", osdmap.UUID{}, []messenger.Peer{first, second, first}, []bool{true, false, true}},
		{"client.b", osdmap.UUID{}, []messenger.Peer{second, first, second}, []bool{true, false, true}},
	} {
		m, _ := start(tt.name, tt.copy)
		for i, to := range tt.to {
			answer, err := m.Link(to, wire.Control).Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{})})
			if err == nil {
				answer.Release()
			}
			if (err == nil) != tt.want[i] || err != nil && !errors.Is(err, wire.WrongCluster) {
				t.Errorf("%s of copy %v to %v: %v, want %v", tt.name, tt.copy, to, err, tt.want[i])
			}
		}
	}
}
