package serve_test

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/cutgate"
	"zeph/pkg/client"
	"zeph/pkg/page"
	"zeph/pkg/serve"
	"zeph/pkg/status"
	"zeph/pkg/world"
	"zeph/zephtest"
)

// relayed is a web UI that acts through a relay. The cluster is in this process, so the relay is only an open port.
type relayed struct {
	*site
	cluster *zephtest.Cluster
	relay   net.Listener
	faults  cutgate.Dir
	token   string
	hasKey  atomic.Bool // makes the connections that should have no key use the administrator's
}

func startRelayed(t *testing.T, c *zephtest.Cluster) *relayed {
	t.Helper()
	r := &relayed{cluster: c, faults: cutgate.Dir(t.TempDir())}
	var err error
	if r.relay, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.relay.Close() })
	connect := func(ctx context.Context, file *world.Cluster) (*client.Client, error) {
		return client.Connect(ctx, client.Config{Cluster: file, Transport: c.Transport()})
	}
	r.site = start(t, serve.Config{
		Act: serve.None, FaultsDir: string(r.faults),
		Connect: func(ctx context.Context) (*client.Client, error) { return connect(ctx, c.File()) },
		Relay: &serve.Relay{Addr: r.relay.Addr().String(), Connect: func(ctx context.Context, _ string) (*client.Client, error) {
			if r.hasKey.Load() {
				return connect(ctx, c.File())
			}
			return connect(ctx, &world.Cluster{FSID: c.File().FSID, Mons: c.File().Mons})
		}},
	})
	var about page.About
	_, text := r.send("GET", "/about.json", "")
	if err := json.Unmarshal([]byte(text), &about); err != nil || !about.Compose || about.MaxUpload != 0 {
		t.Fatalf("about.json: %s: %v", text, err)
	}
	r.token = about.Token
	return r
}

// do takes a step, and checks the response.
func (r *relayed) do(step string, code int, says string) {
	r.t.Helper()
	got, text := r.send("POST", "/api/do?yes=true", step, "Zeph-Token", r.token, "Origin", r.base)
	if got != code || !strings.Contains(text, says) {
		r.t.Errorf("%s: got %d %s, want %d %s", step, got, text, code, says)
	}
}

// rejectsAll checks that no kind of step has any effect.
func (r *relayed) rejectsAll(says string) {
	r.t.Helper()
	r.partition("osd.2")
	for _, step := range []string{
		`{"do":"out","on":"osd.1"}`, `{"do":"cut","on":"osd.1"}`, `{"do":"delay","on":"osd.1","by":1000000}`,
		`{"do":"heal"}`, `{"do":"load","to":"on"}`, `{"do":"scrub","on":"all pgs"}`,
	} {
		r.do(step, http.StatusForbidden, says)
	}
	var s status.Status
	r.cluster.Command(&s, "status", nil)
	if left, _ := r.faults.List(); s.OSDs.In != s.OSDs.Total || len(left) != 1 {
		r.t.Errorf("%d of %d OSDs are in, and the faults are %v", s.OSDs.In, s.OSDs.Total, left)
	}
}

// partition writes a fault, which the daemons of this cluster do not read.
func (r *relayed) partition(side ...string) {
	r.t.Helper()
	if err := r.faults.Start([]cutgate.Fault{{Side: side}}, time.Hour); err != nil {
		r.t.Fatal(err)
	}
}

func TestActionsNeedTheRelay(t *testing.T) {
	t.Parallel()
	r := startRelayed(t, zephtest.Start(t, 1, 3))
	const out = `{"do":"out","on":"osd.1"}`
	r.do(out, http.StatusOK, "ok")
	r.do(`{"do":"in","on":"osd.1"}`, http.StatusOK, "ok")
	r.do(`{"do":"kill","on":"osd.1"}`, http.StatusBadRequest, "expected one of")
	r.do(`{"do":"out","on":"osd.1","for":1000000000}`, http.StatusConflict, "only cut and delay take a duration")
	for name, headers := range map[string][]string{
		"no token":       {"Origin", r.base},
		"another origin": {"Zeph-Token", r.token, "Origin", "http://other.example"},
		"another host":   {"Zeph-Token", r.token, "Origin", "http://other.example", "Host", "other.example"},
	} {
		if code, text := r.send("POST", "/api/do", out, headers...); code != http.StatusForbidden {
			t.Errorf("%s: %d %s", name, code, text)
		}
	}
	if code, text := r.send("POST", "/api/objects/list?pool=a", "", "Zeph-Token", r.token, "Origin", r.base); code != http.StatusForbidden {
		t.Errorf("objects: %d %s", code, text)
	}
	r.relay.Close()
	r.rejectsAll("the relay is not running")
}

func TestActionsNeedAnOpenCluster(t *testing.T) {
	t.Parallel()
	r := startRelayed(t, zephtest.Start(t, 1, 3, zephtest.Auth()))
	r.rejectsAll("requires authentication")
	r.hasKey.Store(true)
	r.rejectsAll("has a key")
}

func TestHealingNeedsNoQuorum(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 1)
	r := startRelayed(t, c)
	r.partition("mon.a", "mon.b")
	c.Cut(zephtest.Silence, "mon.a", "mon.b", "mon.c")
	c.Cut(zephtest.Silence, "mon.b", "mon.c")
	defer c.Heal()
	r.do(`{"do":"heal"}`, http.StatusOK, "ok")
	if left, _ := r.faults.List(); len(left) > 0 {
		t.Errorf("the faults are %v", left)
	}
}

// A partition shows as it does on a lab, but an OSD that is down for another reason is not presumed to be running.
func TestFramesShowTheGatesFaults(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 4)
	r := startRelayed(t, c)
	await := r.watch()
	r.partition("osd.1")
	f := await("osd.1 is cut off")
	if len(f.Faults) != 1 || len(f.Partitions) != 1 || !slices.Equal(f.Partitions[0], []string{"osd.1"}) {
		t.Errorf("faults %v, partitions %v", f.Faults, f.Partitions)
	}
	c.Stop("osd.3")
	for _, d := range await("osd.1 is cut off, osd.3 is down").Daemons {
		if d.Name == "osd.3" || !d.Presumed {
			t.Errorf("the frame has %+v", d)
		}
	}
}
