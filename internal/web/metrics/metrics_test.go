package metrics

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// scrape returns the lines that the metrics handler serves for s, without comment lines.
func scrape(t testing.TB, s State) []string {
	t.Helper()
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	Prepare(r, func(context.Context) State { return s }).ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	return slices.DeleteFunc(strings.Split(strings.TrimSpace(w.Body.String()), "\n"), func(l string) bool { return l[0] == '#' })
}

// TestHandler checks the metrics of a cluster that has lost an OSD.
func TestHandler(t *testing.T) {
	lines := scrape(t, State{
		Took: 62 * time.Millisecond, Version: "v1",
		Status: &status.Status{
			Epoch: 15, Flags: []string{"noout"}, Mons: status.Mons{Term: 2}, BackupAge: new(int64(90)),
			Health: status.Health{Status: status.Warn, Checks: []status.Check{{Code: "OSD_DOWN", Severity: status.Warn}}},
			PGs:    status.PGCounts{Degraded: 240, Misplaced: 3, Unfound: 2, Damaged: 1},
			Moving: []status.Moving{{LeftBytes: 70}, {LeftBytes: 7}},
		},
		Mons:  &status.MonList{Mons: []status.Mon{{Name: "a", Heard: true, Addrs: map[string]string{"control": "tcp://127.0.0.1:1"}}, {Name: "b"}}},
		PGs:   &status.PGList{PGs: []status.PG{{Pool: "demo", State: "active+clean"}, {Pool: "demo", State: "active+clean"}, {Pool: "demo", State: "strange+active"}, {Pool: "\xff", State: "stale+unknown"}}},
		Space: &status.DF{SizeBytes: 100, UsedBytes: 10, Pools: []status.PoolUse{{Name: "demo", Objects: 9, StoredBytes: 3, MaxAvail: 30}}},
		Use: &status.OSDDF{OSDs: []status.OSDUse{
			{ID: 0, Host: "h1", Class: "ssd", Up: true, Known: true, SizeBytes: 50, UsedBytes: 10, PGs: 19, Reweight: status.Unit / 2},
			{ID: 3, Host: "h2"},
		}},
		OSDs: map[osdmap.OSDID]json.RawMessage{
			0: json.RawMessage(`{"ops":2,"ops_done":123,"ops_refused":4,"slow_ops":1,"txns":9,"damaged_reads":5,` +
				`"served":{"read_bytes":0,"written_bytes":7,"up_to_us":[100,2000000],"ops":[3,2,1],"ops_sum_us":9500000}}`),
			1: json.RawMessage(`{"ops":0,"ops_done":8}`), // without the optional fields
		},
	})
	for _, want := range []string{
		`zeph_up 1`, `zeph_build_info{version="v1"} 1`, `zeph_scrape_duration_seconds 0.062`,
		`zeph_health_status 1`, `zeph_health_detail{name="OSD_DOWN",severity="HEALTH_WARN"} 1`, `zeph_osdmap_epoch 15`, `zeph_mon_term 2`,
		`zeph_flag{name="noout"} 1`, `zeph_flag{name="pauserd"} 0`,
		`zeph_mon_quorum_status{zeph_daemon="mon.a"} 1`, `zeph_mon_quorum_status{zeph_daemon="mon.b"} 0`,
		`zeph_mon_metadata{public_addr="tcp://127.0.0.1:1",zeph_daemon="mon.a"} 1`,
		`zeph_osd_up{zeph_daemon="osd.0"} 1`, `zeph_osd_up{zeph_daemon="osd.3"} 0`, `zeph_osd_in{zeph_daemon="osd.0"} 1`, `zeph_osd_in{zeph_daemon="osd.3"} 0`,
		`zeph_osd_weight{zeph_daemon="osd.0"} 0.5`, `zeph_osd_metadata{device_class="ssd",hostname="h1",zeph_daemon="osd.0"} 1`,
		`zeph_osd_stat_bytes{zeph_daemon="osd.0"} 50`, `zeph_osd_stat_bytes_used{zeph_daemon="osd.0"} 10`, `zeph_osd_numpg{zeph_daemon="osd.0"} 19`,
		`zeph_osd_ops_total{zeph_daemon="osd.0"} 123`, `zeph_osd_ops_total{zeph_daemon="osd.1"} 8`, `zeph_osd_ops_refused_total{zeph_daemon="osd.0"} 4`,
		`zeph_osd_commits_total{zeph_daemon="osd.0"} 9`, `zeph_osd_damaged_reads_total{zeph_daemon="osd.0"} 5`,
		`zeph_osd_ops_in_flight{zeph_daemon="osd.0"} 2`, `zeph_osd_slow_ops{zeph_daemon="osd.0"} 1`,
		`zeph_osd_client_bytes_total{direction="read",zeph_daemon="osd.0"} 0`, `zeph_osd_client_bytes_total{direction="write",zeph_daemon="osd.0"} 7`,
		`zeph_osd_op_duration_seconds_bucket{zeph_daemon="osd.0",le="0.0001"} 3`, `zeph_osd_op_duration_seconds_bucket{zeph_daemon="osd.0",le="2"} 5`,
		`zeph_osd_op_duration_seconds_bucket{zeph_daemon="osd.0",le="+Inf"} 6`, `zeph_osd_op_duration_seconds_sum{zeph_daemon="osd.0"} 9.5`,
		`zeph_osd_op_duration_seconds_count{zeph_daemon="osd.0"} 6`,
		`zeph_pool_pgs{pool="demo"} 3`, `zeph_pg_state{pool="demo",state="active"} 3`, `zeph_pg_state{pool="demo",state="clean"} 2`,
		`zeph_pg_state{pool="demo",state="down"} 0`, `zeph_pg_state{pool="demo",state="strange"} 1`, `zeph_pg_state{pool="` + "\uFFFD" + `",state="stale"} 1`,
		`zeph_pool_objects{pool="demo"} 9`, `zeph_pool_stored_bytes{pool="demo"} 3`, `zeph_pool_max_avail_bytes{pool="demo"} 30`,
		`zeph_cluster_bytes 100`, `zeph_cluster_used_bytes 10`,
		`zeph_num_objects_degraded 240`, `zeph_num_objects_misplaced 3`, `zeph_num_objects_unfound 2`, `zeph_num_objects_inconsistent 1`,
		`zeph_recovery_left_bytes 77`, `zeph_backup_age_seconds 90`,
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("no line %s", want)
		}
	}
	for _, absent := range []string{`zeph_osd_stat_bytes{zeph_daemon="osd.3"}`, `zeph_osd_client_bytes_total{direction="read",zeph_daemon="osd.1"}`, `zeph_osd_op_duration_seconds_count{zeph_daemon="osd.1"}`} {
		if slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, absent) }) {
			t.Errorf("%s has a value, though it is unknown", absent)
		}
	}
	if t.Failed() {
		t.Log(strings.Join(lines, "\n"))
	}
}

// TestNoMonitor checks that Prometheus still gets a response, with zeph_up 0, when no monitor responds.
func TestNoMonitor(t *testing.T) {
	got := scrape(t, State{Err: errors.New("no monitor answers"), Took: time.Second})
	want := []string{`zeph_build_info{version="unknown"} 1`, `zeph_scrape_duration_seconds 1`, `zeph_up 0`}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestScrapeTimeout checks that Prometheus gets a response before it times out, even if the cluster does not respond.
func TestScrapeTimeout(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		for header, want := range map[string]time.Duration{"10": 8 * time.Second, "0.5": 400 * time.Millisecond, "": 0, "NaN": 0, "-1": 0, "1e300": 0, "soon": 0} {
			state := func(ctx context.Context) State {
				end, limited := ctx.Deadline()
				if left := time.Until(end); limited != (want > 0) || (limited && left != want) {
					t.Errorf("timeout %q: %v left", header, left)
				}
				return State{}
			}
			r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
			r.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", header)
			Prepare(r, state).ServeHTTP(httptest.NewRecorder(), r)
		}
	})
}

// TestCorruptAnswer checks that a malformed reply from one OSD does not hide the other OSDs' metrics.
func TestCorruptAnswer(t *testing.T) {
	got := scrape(t, State{OSDs: map[osdmap.OSDID]json.RawMessage{0: json.RawMessage(`{"ops_done":"many"}`), 1: json.RawMessage(`{"ops_done":8}`)}})
	if !slices.Contains(got, `zeph_osd_ops_total{zeph_daemon="osd.1"} 8`) {
		t.Errorf("got %q", got)
	}
}

// TestWords checks that the per-pool metrics cover every PG state that a scenario can wait for.
func TestWords(t *testing.T) {
	for _, word := range scenario.PGStates {
		if !slices.Contains(pgWords, word) {
			t.Errorf("pgWords lacks %q", word)
		}
	}
}

// TestSeries checks that the number of series depends on the number of OSDs and pools, but not on the number of PGs.
func TestSeries(t *testing.T) {
	few, many := scrape(t, large(10, 64)), scrape(t, large(10, 4096))
	if len(few) != len(many) {
		t.Errorf("%d series with 64 PGs, %d with 4096", len(few), len(many))
	}
	name := regexp.MustCompile(`^zeph_[a-z_]+`)
	for _, line := range many {
		if !name.MatchString(line) {
			t.Errorf("unexpected line %q", line)
		}
	}
}

// BenchmarkHandler measures a scrape of a large cluster.
func BenchmarkHandler(b *testing.B) {
	s := large(1000, 32768)
	r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	b.ReportAllocs()
	size := 0
	for b.Loop() {
		w := httptest.NewRecorder()
		Prepare(r, func(context.Context) State { return s }).ServeHTTP(w, r)
		size = w.Body.Len()
	}
	b.ReportMetric(float64(size), "answer-bytes")
}

// large returns the state of a cluster with the given numbers of OSDs and PGs.
func large(osds, pgs int) State {
	s := State{Status: &status.Status{Health: status.Health{Status: status.OK}}, Use: new(status.OSDDF), PGs: new(status.PGList), OSDs: map[osdmap.OSDID]json.RawMessage{}}
	bounds := "100,200,500,1000,2000,5000,10000,20000,50000,100000,200000,500000,1000000,2000000,5000000,10000000"
	peers := strings.Repeat(`{"osd":7,"heard_ms_ago":412,"rtt_us":187,"grace_ms":800,"drift_ppm":0},`, 30)
	for i := range osds {
		s.Use.OSDs = append(s.Use.OSDs, status.OSDUse{ID: osdmap.OSDID(i), Up: true, Known: true, Host: fmt.Sprintf("h%d", i/10), SizeBytes: 1 << 40, Reweight: status.Unit})
		s.OSDs[osdmap.OSDID(i)] = json.RawMessage(`{"ops":2,"ops_done":123456,"txns":123456,"served":{"read_bytes":123456789,"written_bytes":123456789,` +
			`"up_to_us":[` + bounds + `],"ops":[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17],"ops_sum_us":9500000},"peers":[` + peers[:len(peers)-1] + `]}`)
	}
	states := []string{"active+clean", "active+undersized+degraded", "active+recovering", "peering"}
	for i := range pgs {
		s.PGs.PGs = append(s.PGs.PGs, status.PG{Pool: fmt.Sprintf("pool%d", i%8), State: states[i/8%len(states)]})
	}
	return s
}
