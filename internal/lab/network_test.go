package lab

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/test/testenv"
)

func TestRouterRules(t *testing.T) {
	s := &state{Netns: true}
	for _, name := range []string{"mon.a", "mon.b", "osd.0", "osd.300"} {
		kind, _, _ := strings.Cut(name, ".")
		s.add(&Daemon{Name: name, Kind: Kind(kind)})
	}
	for _, tt := range []struct {
		cut  fault.Fault
		want []string
	}{
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, InFilter: true}, []string{"-p tcp -s 10.77.2.0 -d 0.0.0.0/0 -j DROP", "-p tcp -s 0.0.0.0/0 -d 10.77.2.0 -j DROP"}},
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"osd.300"}, Way: fault.Out, InFilter: true}, []string{"-p tcp -s 10.77.2.0 -d 10.77.3.44 -j DROP"}},
		{fault.Fault{Verb: fault.Refuse, Side: []string{"mon.b"}, From: []string{fault.Clients, "client.7"}, Way: fault.In}, []string{
			"-p tcp -s 10.77.1.0/24 -d 10.77.0.1 -j REJECT --reject-with tcp-reset",
			"-p tcp -s 10.77.1.7 -d 10.77.0.1 -j REJECT --reject-with tcp-reset",
		}},
	} {
		if got, err := s.routerRules([]fault.Fault{tt.cut}); err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%v: %v\n%s\nwant\n%s", tt.cut, err, strings.Join(got, "\n"), strings.Join(tt.want, "\n"))
		}
	}
	for _, name := range []string{"mon.x", "osd.51200", "client.256", "client.", "host.1"} {
		if _, err := s.address(name); err == nil {
			t.Errorf("%s has an address", name)
		}
	}
}

// With network namespaces, each daemon is a separate network node that can be partitioned individually. Taking the lab
// down removes the whole network.
func TestNetns(t *testing.T) {
	testenv.Needs(t, CanNetns())
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs, opts.Netns = 1, 2, true
	l := up(t, f, opts)
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	seen := func(from, want string) {
		t.Helper()
		if got := dialAs(l, from, find(t, l, "osd.0"), want); got != want {
			t.Errorf("from %s: %s, want %s", from, got, want)
		}
	}
	seen("client.0", "open")
	seen("osd.1", "open")
	must(l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"osd.1", "mon.a"}, InFilter: true}))
	seen("client.0", "open")
	seen("osd.1", "silence")
	seen("mon.a", "silence")
	seen("osd.0", "open")
	must(l.Kill(ctx, "osd.0"))
	must(l.Start(ctx, "osd.0")) // gets new ports
	seen("osd.1", "silence")
	must(l.Mend(ctx))
	seen("osd.1", "open")
	must(l.Inject(ctx, fault.Fault{Verb: fault.Refuse, Side: []string{"osd.0"}, From: []string{fault.Clients}}))
	seen("client.0", "refused")
	seen("osd.1", "open")
	must(l.Mend(ctx))
	seen("client.0", "open")
	for want, err := range map[string]error{
		"osd.7: no such daemon in this lab":    l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.7"}, InFilter: true}),
		"osd.0: cannot be cut off from itself": l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"osd.0"}, InFilter: true}),
	} {
		if err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	must(l.Down(ctx))
	if left, _ := filepath.Glob(filepath.Join(namespaces, l.namespace("*"))); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// A new lab removes the network of a lab whose daemons exited without Down.
func TestStaleNetwork(t *testing.T) {
	testenv.Needs(t, CanNetns())
	gone := &Lab{dir: t.TempDir() + "/a folder"}
	if err := os.Mkdir(gone.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	// Hold this lab's lock, because other labs would otherwise immediately remove its network as stale.
	unlock, err := gone.lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := gone.createNetwork(&state{Netns: true}); err != nil {
		t.Fatal(err)
	}
	r := filepath.Join(namespaces, gone.namespace(router))
	if _, err := os.Stat(r); err != nil {
		t.Fatal(err)
	}
	unlock()
	if err := removeStaleNetworks(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(r); err == nil {
		t.Errorf("%s still exists", r)
	}
}

// dialAs connects from a node to a daemon and returns the outcome as one word.
func dialAs(l *Lab, from string, d Daemon, want string) string {
	ctx, cancel := context.WithTimeout(context.Background(), patience(want))
	defer cancel()
	return outcome(DialFrom(l.namespace(from))(ctx, "tcp4", strings.TrimPrefix(d.Addresses[0].Addr, "tcp://")))
}
