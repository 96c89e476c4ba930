package serve_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/internal/web/ui"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// composed is the web UI of a Compose cluster.
type composed struct {
	*site
	cluster *zephtest.Cluster
	faults  fault.Dir
}

func startComposed(t *testing.T, c *zephtest.Cluster) *composed {
	t.Helper()
	r := &composed{cluster: c, faults: fault.Dir(t.TempDir())}
	cfg := ownedConfig(c)
	cfg.Compose, cfg.FaultsDir = true, string(r.faults)
	r.site = start(t, cfg)
	var about ui.About
	_, text := r.asOwner("GET", "/about.json", "")
	if err := json.Unmarshal([]byte(text), &about); err != nil || !about.Compose || about.MaxUpload != 0 {
		t.Fatalf("about.json: %s: %v", text, err)
	}
	return r
}

// do takes a step, and checks the response.
func (r *composed) do(step string, code int, says string) {
	r.t.Helper()
	got, text := r.asOwner("POST", "/api/do?yes=true", step)
	if got != code || !strings.Contains(text, says) {
		r.t.Errorf("%s: got %d %s, want %d %s", step, got, text, code, says)
	}
}

// rejectsVisitors checks that no kind of step has any effect without the token.
func (r *composed) rejectsVisitors() {
	r.t.Helper()
	r.partition("osd.2")
	for _, step := range []string{
		`{"do":"out","on":"osd.1"}`, `{"do":"cut","on":"osd.1"}`, `{"do":"delay","on":"osd.1","by":1000000}`,
		`{"do":"heal"}`, `{"do":"load","to":"on"}`, `{"do":"scrub","on":"all pgs"}`,
	} {
		if code, text := r.send("POST", "/api/do?yes=true", step, "Origin", r.base); code != http.StatusForbidden {
			r.t.Errorf("%s: got %d %s", step, code, text)
		}
	}
	var s status.Status
	r.cluster.Command(&s, "status", nil)
	if left, _ := r.faults.List(); s.OSDs.In != s.OSDs.Total || len(left) != 1 {
		r.t.Errorf("%d of %d OSDs are in, and the faults are %v", s.OSDs.In, s.OSDs.Total, left)
	}
}

// partition writes a fault, which the daemons of this cluster do not read.
func (r *composed) partition(side ...string) {
	r.t.Helper()
	if err := r.faults.Start([]fault.Fault{{Verb: fault.Cut, Side: side}}, time.Hour); err != nil {
		r.t.Fatal(err)
	}
}

// The buttons depend on the owner's token, whether or not the cluster requires authentication.
func TestComposeActionsNeedTheToken(t *testing.T) {
	t.Parallel()
	for _, c := range []*zephtest.Cluster{zephtest.Start(t, 1, 3), zephtest.Start(t, 1, 3, zephtest.Auth())} {
		r := startComposed(t, c)
		const out = `{"do":"out","on":"osd.1"}`
		r.do(out, http.StatusOK, "ok")
		r.do(`{"do":"in","on":"osd.1"}`, http.StatusOK, "ok")
		r.do(`{"do":"kill","on":"osd.1"}`, http.StatusBadRequest, "expected one of")
		r.do(`{"do":"out","on":"osd.1","for":1000000000}`, http.StatusConflict, "only cut and delay take a duration")
		for name, headers := range map[string][]string{
			"another origin": {"Zeph-Token", ownerToken, "Origin", "http://other.example"},
			"another host":   {"Zeph-Token", ownerToken, "Origin", "http://other.example", "Host", "other.example"},
		} {
			if code, text := r.send("POST", "/api/do", out, headers...); code != http.StatusForbidden {
				t.Errorf("%s: %d %s", name, code, text)
			}
		}
		if code, text := r.asOwner("POST", "/api/objects/list?pool=a", ""); code != http.StatusForbidden {
			t.Errorf("objects: %d %s", code, text)
		}
		r.rejectsVisitors()
	}
}

func TestHealingNeedsNoQuorum(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 1)
	r := startComposed(t, c)
	r.partition("mon.a", "mon.b")
	c.Cut(zephtest.Silence, "mon.a", "mon.b", "mon.c")
	c.Cut(zephtest.Silence, "mon.b", "mon.c")
	defer c.Heal()
	r.do(`{"do":"heal"}`, http.StatusOK, "ok")
	if left, _ := r.faults.List(); len(left) > 0 {
		t.Errorf("the faults are %v", left)
	}
}

// exported returns the steps so far as a scenario.
func (r *composed) exported() *scenario.Scenario {
	r.t.Helper()
	var reply struct{ YAML string }
	code, text := r.asOwner("GET", "/api/done", "")
	if err := json.Unmarshal([]byte(text), &reply); err != nil || code != http.StatusOK {
		r.t.Fatalf("api/done: %d %s", code, text)
	}
	s, err := scenario.Parse("exported", []byte(reply.YAML))
	if err != nil {
		r.t.Fatalf("%v\n%s", err, reply.YAML)
	}
	return s
}

// The export names the daemons that were affected, and needs no quorum.
func TestExportNamesTheAffectedDaemons(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 4)
	c.Pool("p")
	r := startComposed(t, c)
	r.watch()("All is well")
	var want []string
	for _, on := range []string{"primary of pg 1.0", "replicas of pg 1.1", "any osd"} {
		r.do(`{"do":"out","on":"`+on+`"}`, http.StatusOK, "ok")
		var now status.Status
		c.Command(&now, "status", nil)
		m, err := c.Client().Map(t.Context(), client.MapOptions{AtLeast: now.Epoch})
		if err != nil {
			t.Fatal(err)
		}
		var out []string
		for id, osd := range m.OSDs() {
			if osd.Weight == 0 {
				out = append(out, id.String())
			}
		}
		want = append(want, strings.Join(out, " "), "all osds")
		r.do(`{"do":"in","on":"all osds"}`, http.StatusOK, "ok")
	}
	c.Cut(zephtest.Silence, "mon.a", "mon.b", "mon.c")
	c.Cut(zephtest.Silence, "mon.b", "mon.c")
	defer c.Heal()
	r.watchFrames()("no quorum", func(f view.Frame) bool { return f.Status == nil })
	var got []string
	for _, step := range r.exported().Steps {
		names := strings.Split(step.Selectors().String(), ", ")
		got = append(got, strings.Join(slices.Sorted(slices.Values(names)), " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the steps act on %q, want %q", got, want)
	}
}

// A partition shows as it does on a lab, but an OSD that is down for another reason is not presumed to be running.
func TestFramesShowTheGatesFaults(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 4)
	r := startComposed(t, c)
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
