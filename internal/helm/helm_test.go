package helm

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

func init() { retryPause = 20 * time.Millisecond }

// fakeAPI is an API server with the objects of the release "zeph". test/k8s uses a real one.
type fakeAPI struct {
	secrets map[string]secret
	claims  map[string]metadata
	unbound string    // the claim that has no volume
	osds    int       // replicas of the StatefulSets; 0 if they do not exist
	down    string    // the pod that is not ready
	scaled  chan bool // signals that the osds field has changed
}

func (f *fakeAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, in, out := path.Base(r.URL.Path), json.NewDecoder(r.Body), json.NewEncoder(w)
	_, isSecret := f.secrets[name]
	claim, isClaim := f.claims[name]
	var err error
	switch {
	case name == "secrets":
		var s secret
		err = in.Decode(&s)
		f.secrets[s.Metadata.Name] = s
	case isSecret && r.Method == http.MethodPatch:
		s := secret{Metadata: f.secrets[name].Metadata, Data: maps.Clone(f.secrets[name].Data)}
		err = in.Decode(&s)
		f.secrets[name] = s
	case isSecret && strings.Contains(r.URL.Path, "/secrets/"):
		err = out.Encode(f.secrets[name])
	case name == "persistentvolumeclaims":
		var items []any
		for _, c := range f.claims {
			phase := "Bound"
			if c.Name == f.unbound {
				phase = "Pending"
			}
			items = append(items, map[string]any{"metadata": c, "status": map[string]string{"phase": phase}})
		}
		err = out.Encode(map[string]any{"items": items})
	case name == "pods":
		var items []string
		for n := range f.osds {
			for _, pod := range []string{fmt.Sprint("zeph-mon-", n), fmt.Sprint("zeph-osd-", n)} {
				items = append(items, fmt.Sprintf(`{"metadata": {"name": %q}, "status": {"conditions": [{"type": "Ready", "status": %q}]}}`,
					pod, map[bool]string{true: "False", false: "True"}[pod == f.down]))
			}
		}
		_, err = fmt.Fprintf(w, `{"items": [%s]}`, strings.Join(items, ","))
	case isClaim && r.Method == http.MethodDelete:
		var options struct{ Preconditions struct{ UID string } }
		if err = in.Decode(&options); options.Preconditions.UID != claim.UID {
			w.WriteHeader(http.StatusConflict)
			return
		}
		delete(f.claims, name)
	case isClaim:
		err = in.Decode(&struct{ Metadata *metadata }{&claim})
		f.claims[name] = claim
	case name == "scale":
		var set statefulSet
		err = in.Decode(&set)
		f.osds = set.Spec.Replicas
		f.scaled <- true
	case f.osds > 0 && strings.Contains(r.URL.Path, "/statefulsets/"):
		_, err = fmt.Fprintf(w, `{"metadata": {"name": %q}, "spec": {"replicas": %d}, "status": {"readyReplicas": 1}}`,
			name, f.osds)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}

func (f *fakeAPI) addClaims(osds int) {
	for n := range osds {
		name := fmt.Sprint("data-zeph-osd-", n)
		f.claims[name] = metadata{Name: name, UID: fmt.Sprint("uid-", n)}
	}
}

func newRelease(t *testing.T) (*release, *fakeAPI) {
	f := &fakeAPI{secrets: map[string]secret{}, claims: map[string]metadata{}, scaled: make(chan bool, 1)}
	server := httptest.NewServer(f)
	t.Cleanup(server.Close)
	a := &api{http: server.Client(), server: server.URL, namespace: "store", tokenFile: os.DevNull}
	return &release{name: "zeph", mons: 3, osds: 3, api: a, log: testLog(t)}, f
}

func testLog(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

// wantError checks that err contains want, or is nil if want is empty.
func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Fatalf("got the error %v, want %q", err, want)
	}
}

func currentMap(t *testing.T, c *zephtest.Cluster) *osdmap.Map {
	t.Helper()
	m, err := c.Client().Map(t.Context(), client.MapOptions{Fresh: true})
	wantError(t, err, "")
	return m
}

func TestKeys(t *testing.T) {
	t.Parallel()
	r, f := newRelease(t)
	wantError(t, r.prepare(t.Context()), "")
	first := maps.Clone(f.secrets)
	if file := string(first["zeph-web"].Data[clusterFile]); !strings.Contains(file, "tcp://zeph-mon-2.store.svc:7100") {
		t.Errorf("the cluster file is\n%s", file)
	}

	// A later run restores a derived Secret, and changes nothing else.
	f.addClaims(3)
	delete(f.secrets, "zeph-admin")
	wantError(t, r.prepare(t.Context()), "")
	if !reflect.DeepEqual(first, f.secrets) {
		t.Error("the second run changed the Secrets")
	}

	f.addClaims(4)
	wantError(t, r.prepare(t.Context()), "install with osd.replicas=4")
	r.mons = 5
	wantError(t, r.prepare(t.Context()), "set mon.replicas=3")
	delete(f.secrets, "zeph-mon")
	for _, f.osds = range []int{0, 4} {
		wantError(t, r.prepare(t.Context()), "restore the Secret")
	}
}

func TestS3RootReturnsWithTheMonitorsSecret(t *testing.T) {
	t.Parallel()
	r, f := newRelease(t)
	restore := func() {
		t.Helper()
		wantError(t, r.prepare(t.Context()), "")
		before := f.secrets
		f.secrets = map[string]secret{"zeph-mon": before["zeph-mon"]}
		wantError(t, r.prepare(t.Context()), "")
		if !reflect.DeepEqual(before, f.secrets) {
			t.Errorf("the Secrets differ; the root credentials are %q", f.secrets["zeph-s3-root"].Data)
		}
	}
	restore()

	f.secrets["zeph-s3-root"].Data[secretKey] = []byte("rotated")
	restore()

	delete(f.secrets["zeph-mon"].Data, accessKey) // as in release 0.5
	delete(f.secrets["zeph-mon"].Data, secretKey)
	restore()
}

func TestUninstallAdvice(t *testing.T) {
	t.Parallel()
	r, f := newRelease(t)
	r.helmName = "mine"
	f.addClaims(1)
	wantError(t, r.withUninstallAdvice(t.Context(), r.prepare(t.Context())), "helm uninstall mine -n store")
	f.osds = 3
	err := r.withUninstallAdvice(t.Context(), r.prepare(t.Context()))
	if err == nil || strings.Contains(err.Error(), "uninstall") {
		t.Errorf("an upgrade is rejected with %v", err)
	}

	// A claim without a volume has no data that would need the old keys.
	f.osds, f.unbound = 0, "data-zeph-osd-0"
	wantError(t, r.withUninstallAdvice(t.Context(), r.prepare(t.Context())), "")
}

func TestScaleDown(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 4)
	_, err := c.Pool("demo").Put(t.Context(), "a", strings.NewReader("data"), client.PutOptions{})
	wantError(t, err, "")
	r, f := newRelease(t)
	r.open, f.osds = client.Open, 4
	f.addClaims(4)
	admin := client.OpenOptions{Config: client.Config{Cluster: c.File(), Transport: c.Transport()}}

	r.osds = 2
	wantError(t, r.resize(t.Context(), admin), "finds only 2 of the 3 OSDs that pool demo needs")
	if f.osds != 4 || weightOf(currentMap(t, c), 3) != crush.One {
		t.Fatal("the rejected scale-down had an effect")
	}

	// A drain that was interrupted can be canceled.
	s := shrink{release: r, c: app.ClusterConnection{Client: c.Client()}, surplus: []osdmap.OSDID{3}}
	if err := s.drain(t.Context()); weightOf(currentMap(t, c), 3) != 0 {
		t.Fatalf("the drain has not started: %v", err)
	}
	r.osds = 4
	wantError(t, r.resize(t.Context(), admin), "")
	w := weightOf(currentMap(t, c), 3)
	if w != crush.One || f.claims["data-zeph-osd-3"].Annotations[weightAnnotation] != "" {
		t.Fatalf("osd.3 has the weight %v, and the claims are %v", w, f.claims)
	}

	r.osds = 3
	done := make(chan error, 1)
	go func() { done <- r.resize(t.Context(), admin) }()
	select {
	case <-f.scaled:
	case err := <-done:
		t.Fatalf("the StatefulSet was not scaled: %v", err)
	}
	var pgs struct{ PGs []struct{ Acting []int } }
	c.Command(&pgs, "pg ls", client.Args{"osd": "3"})
	if len(pgs.PGs) > 0 {
		t.Errorf("osd.3 is stopped while it serves %v", pgs)
	}
	c.Stop("osd.3")
	wantError(t, <-done, "")
	m := currentMap(t, c)
	if _, hasHost := m.Crush().ItemNamed("h3"); hasHost || m.Exists(3) || len(f.claims) != 3 {
		t.Errorf("osd.3 is not gone: the claims are %v, and the map is\n%s", f.claims, m.Crush().Text())
	}
}

// TestUnknownOSDKeepsItsClaim scales down a release whose monitors do not know the last OSD.
func TestUnknownOSDKeepsItsClaim(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	r, f := newRelease(t)
	r.open, f.osds = client.Open, 4
	f.addClaims(4)
	admin := client.OpenOptions{Config: client.Config{Cluster: c.File(), Transport: c.Transport()}}
	wantError(t, r.resize(t.Context(), admin), "")
	if f.osds != 3 || len(f.claims) != 4 {
		t.Errorf("%d pods, and the claims are %v", f.osds, f.claims)
	}

	// The claim does not block a reinstall, until an OSD uses it again.
	f.osds = 0
	wantError(t, r.resize(t.Context(), admin), "")
	r.osds = 4
	wantError(t, r.resize(t.Context(), admin), "")
	r.osds = 3
	wantError(t, r.resize(t.Context(), admin), "install with osd.replicas=4")
}

// TestPodThatNeverRan goes back after a scale-up whose pod found no node.
func TestPodThatNeverRan(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	conn := app.ClusterConnection{Client: c.Client()}
	wantError(t, (&goal{osds: 3}).checkJoined(t.Context(), conn), "")
	wantError(t, (&goal{osds: 4}).checkJoined(t.Context(), conn), "osd.3 has not joined")

	r, f := newRelease(t)
	r.open, f.unbound = client.Open, "data-zeph-osd-3"
	f.addClaims(4)
	admin := client.OpenOptions{Config: client.Config{Cluster: c.File(), Transport: c.Transport()}}
	wantError(t, r.resize(t.Context(), admin), "") // an install
	f.osds = 4
	wantError(t, r.resize(t.Context(), admin), "")
	if _, left := f.claims[f.unbound]; left || f.osds != 3 || len(f.claims) != 3 {
		t.Errorf("%d pods, and the claims are %v", f.osds, f.claims)
	}
}

func TestInit(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	_, err := c.Pool("demo").Put(t.Context(), "a", strings.NewReader("data"), client.PutOptions{})
	wantError(t, err, "")
	conn, dir := app.ClusterConnection{Client: c.Client()}, t.TempDir()
	wantError(t, os.WriteFile(filepath.Join(dir, "super"), nil, 0o600), "")
	out := filepath.Join(dir, "options")

	for _, step := range []struct {
		pod     osdPod
		want    string // the hosts and zones of the three OSDs afterwards
		buckets int
		moves   bool // the OSD is in another host bucket afterwards
	}{
		{osdPod{id: 0, host: "h0"}, "h0/ h1/ h2/", 4, false},
		{osdPod{id: 0, host: "h0", zone: "east"}, "h0/east h1/ h2/", 5, false},
		{osdPod{id: 0, host: "new", zone: "east"}, "new/east h1/ h2/", 5, false},
		{osdPod{id: 0, host: "new", zone: "default"}, "new/zone_default h1/ h2/", 5, false},
		{osdPod{id: 0, host: "h1", alone: true}, "h1/ new/ h2/", 4, false},
		{osdPod{id: 1, host: "h2", zone: "h2"}, "h1/ h2/zone_h2 h2/zone_h2", 4, true},
		{osdPod{id: 1, host: "7", zone: "1"}, "h1/ host_7/zone_1 h2/zone_h2", 6, true},
	} {
		p, before := step.pod, currentMap(t, c).Crush()
		p.data, p.out = dir, out
		wantError(t, p.init(t.Context(), conn, testLog(t)), "")
		m := currentMap(t, c).Crush()
		var got []string
		for id := range crush.ItemID(3) {
			got = append(got, above(m, id, "host")+"/"+above(m, id, "zone"))
		}
		moved := !slices.Equal(before.Parents()[crush.ItemID(p.id)], m.Parents()[crush.ItemID(p.id)])
		if strings.Join(got, " ") != step.want || len(m.Buckets) != step.buckets || moved != step.moves {
			t.Fatalf("%+v: got %v with %d buckets, moved %v", step, got, len(m.Buckets), moved)
		}
	}
	if text, _ := os.ReadFile(out); string(text) != "crush-location: \"host=host_7 zone=zone_1 root=default\"\n" {
		t.Errorf("the options are %q", text)
	}

	zones := goal{osds: 3, zones: true}
	wantError(t, zones.setFailureDomain(t.Context(), conn, testLog(t)), "osd.0 has not started on a node with the label")
	c.Command(nil, "crush move", client.Args{"name": "h1", "location": "zone=zone_1"})
	wantError(t, zones.setFailureDomain(t.Context(), conn, testLog(t)), "needs OSDs in 3 zones, but they are in 2")
	c.Command(nil, "crush move", client.Args{"name": "h1", "location": "zone=east root=default"})
	wantError(t, zones.setFailureDomain(t.Context(), conn, testLog(t)), "")
	if text := string(currentMap(t, c).Crush().Text()); !strings.Contains(text, "chooseleaf firstn 0 type zone") {
		t.Errorf("the map is\n%s", text)
	}
}

// stopAt is a log handler that cancels a context when await logs a reason with the given text.
type stopAt struct {
	slog.Handler
	text   string
	cancel context.CancelFunc
}

func (s stopAt) Handle(ctx context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if strings.Contains(a.Value.String(), s.text) {
			s.cancel()
		}
	}
	return s.Handler.Handle(ctx, r)
}

func TestLostVolume(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Command(nil, "pool create", client.Args{"name": "single", "size": "1", "pg_num": "16"})
	conn, dir := app.ClusterConnection{Client: c.Client()}, t.TempDir()
	responds, isGone := func(string) error { return nil }, func(string) error { return os.ErrDeadlineExceeded }
	wantError(t, await(t.Context(), testLog(t), func() error { return caughtUp(t.Context(), conn, 2, responds) }), "")
	wantError(t, caughtUp(t.Context(), conn, 2, isGone), "previous incarnation")
	c.Stop("osd.2")
	p := osdPod{id: 2, host: "h2", data: dir, out: filepath.Join(dir, "options")}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wantError(t, p.init(ctx, conn, slog.New(stopAt{testLog(t).Handler(), "could lose data", cancel})), "could lose data")
	wantError(t, caughtUp(t.Context(), conn, 2, responds), "osd.2 is not up")

	c.Command(nil, "pool rm", client.Args{"name": "single", "name2": "single", "yes": "true"})
	wantError(t, p.init(t.Context(), conn, testLog(t)), "")
	if o, _ := currentMap(t, c).OSD(2); !o.Destroyed {
		t.Error("osd.2 cannot take a new store")
	}
}

func TestIsCatchingUp(t *testing.T) {
	for state, want := range map[string]bool{
		"active+clean": false, "active+undersized+degraded": false, "active+remapped+backfilling": false,
		"peering": true, "active+recovery_wait+degraded": true, "active+undersized+degraded+remapped+backfill_wait": true,
		"active+recovery_toofull+degraded": true, "active+undersized+degraded+remapped+backfill_toofull": true, "stale+active+clean": true,
	} {
		if got := isCatchingUp(state); got != want {
			t.Errorf("%s: got %v", state, got)
		}
	}
}

func TestCheckReady(t *testing.T) {
	t.Parallel()
	r, f := newRelease(t)
	wantError(t, r.checkReady(t.Context()), "") // the install failed before it created any pods
	f.osds = 4
	for down, want := range map[string]string{
		"":           "",
		"zeph-mon-0": "not ready: zeph-mon-0;",
		"zeph-osd-2": "not ready: zeph-osd-2;",
		"zeph-osd-3": "", // the upgrade removes it
	} {
		f.down = down
		wantError(t, r.checkReady(t.Context()), want)
	}
}

func TestInQuorum(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 3)
	check := func(name string) error {
		return inQuorum(t.Context(), app.ClusterConnection{Client: c.Client()}, name, func(string) error { return nil })
	}
	wantError(t, await(t.Context(), testLog(t), func() error { return check("c") }), "")
	wantError(t, check("z"), "not a member")
	c.Stop("mon.c")
	wantError(t, await(t.Context(), testLog(t), func() error {
		if err := check("c"); err == nil || !strings.Contains(err.Error(), "not in the quorum") {
			return fmt.Errorf("the probe returns %v", err)
		}
		return nil
	}), "")
}
