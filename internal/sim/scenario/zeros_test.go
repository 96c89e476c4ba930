package scenario

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon"
)

// parseAgain parses a scenario, and checks that it survives being written as YAML and as JSON.
func parseAgain(t *testing.T, text string) *Scenario {
	t.Helper()
	s, err := Parse("f", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for i := range s.Steps {
		s.Steps[i].Line = 0
	}
	again, err := Parse("f", s.Format())
	if err != nil {
		t.Fatal(err)
	}
	for i := range again.Steps {
		again.Steps[i].Line = 0
	}
	var decoded Scenario
	encoded, _ := json.Marshal(s)
	if err := json.Unmarshal(encoded, &decoded); err != nil {
		t.Fatal(err)
	}
	if !s.Swarm {
		decoded.Fill()
	}
	if !reflect.DeepEqual(s, again) || !reflect.DeepEqual(s, &decoded) {
		t.Errorf("%s became\n%s\nand %s", text, s.Format(), encoded)
	}
	return s
}

// TestEveryZero sets each numeric key to 0. Parse must reject the file, or the field must still be 0 afterwards.
func TestEveryZero(t *testing.T) {
	t.Parallel()
	var visit func(of reflect.Type, prefix string, index []int)
	visit = func(of reflect.Type, prefix string, index []int) {
		for i := range of.NumField() {
			f, at := of.Field(i), append(slices.Clone(index), i)
			key := prefix + f.Tag.Get("yaml")
			if f.Type.Kind() == reflect.Struct {
				visit(f.Type, key+".", at)
			}
			if !reflect.Zero(f.Type).CanInt() {
				continue
			}
			text := strings.ReplaceAll(key, ".", ": {") + ": 0" + strings.Repeat("}", strings.Count(key, "."))
			if _, err := Parse("f", []byte(text)); err != nil {
				if f.Tag.Get("zero") != "" || !strings.Contains(err.Error(), ": expected a") {
					t.Errorf("%s: %v", text, err)
				}
			} else if v := reflect.ValueOf(*parseAgain(t, text)).FieldByIndex(at); !v.IsZero() {
				t.Errorf("%s became %v", text, v)
			}
		}
	}
	visit(scenarioType, "", nil)
}

func TestZeros(t *testing.T) {
	t.Parallel()
	if w := parseAgain(t, "workload: {writers: 0}").Workload; w.Writers != 0 || w.Readers != 2 {
		t.Errorf("writers: 0 gives %+v", w)
	}
	for text, want := range map[string]bool{
		"workload: {writers: 0, readers: 0}": true, "workload: {rate: 0}": true, "workload: {readers: 0}": false,
	} {
		if parseAgain(t, text).IsIdle() != want {
			t.Errorf("%s: want idle %v", text, want)
		}
	}
	if swap, remove := parseAgain(t, "workload: {cas: 0 %}").WriteShares(); swap != 0 || remove != 0 {
		t.Errorf("cas: 0 %% gives cas %v, remove %v", swap, remove)
	}
	parseAgain(t, "swarm: true\nfaults: []\nworkload: {hot: 0}")

	// In Go, zero still selects the default, and a later value replaces a zero from the file.
	var plain Scenario
	if plain.Fill(); plain.Workload.Think == 0 || plain.DownOut == 0 || plain.IsIdle() {
		t.Errorf("%+v", plain)
	}
	s := parseAgain(t, "workload: {rate: 0}")
	if s.Workload.Rate = 5; s.IsIdle() {
		t.Error("idle at 5 operations per second")
	}
}

func TestSpellings(t *testing.T) {
	t.Parallel()
	s := parseAgain(t, `{seconds: 1m30s, heal: 20s, swarm: False, workload: {rate: 200/s},
  settings: {target_max_misplaced_ratio: 0.05, osd_heartbeat_min_healthy_ratio: 90, mon_osd_min_up_ratio: 50 %},
  steps: [{do: put, object: a, bytes: 1M}, {do: kill, osd: 1, power: True}, {do: scrub, on: all pgs, deep: TRUE}]}`)
	got := []any{s.Seconds, s.Heal, s.Workload.Rate, s.MaxMisplaced, s.MinHealthy, s.Settings["mon_osd_min_up_ratio"],
		s.Steps[0].Bytes, s.Steps[1].Power, s.Steps[2].Deep}
	if want := []any{90, 20, 200, Percent(5_00), Percent(90_00), "0.5000", 1 << 20, true, true}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestEverySetting checks that a scenario accepts each setting as zeph config ls prints it, and hands it to the runners.
func TestEverySetting(t *testing.T) {
	t.Parallel()
	for _, doc := range mon.Settings() {
		s := parseAgain(t, "settings: {"+doc.Name+": "+doc.Default+"}")
		i := slices.IndexFunc(s.ClusterSettings(), func(set [2]string) bool { return set[0] == doc.Name })
		if i < 0 || doc.Check(s.ClusterSettings()[i][1]) != nil {
			t.Errorf("%s: %v", doc.Name, s.ClusterSettings())
		}
	}
	s := parseAgain(t, "settings: {osd_pool_default_size: 4, osd_pool_default_min_size: 3, osd_pool_default_pg_num: 2}")
	if s.Size != 4 || s.MinSize != 3 || s.PGs != 2 || s.DownOut != 10*time.Minute {
		t.Errorf("%+v", s)
	}
}

func TestTopology(t *testing.T) {
	t.Parallel()
	s := parseAgain(t, "cluster: {osd_hosts: [h0, h0, h1, 1, h2], host_racks: [r0, r0, r1, r0]}")
	if s.OSDs != 5 || s.Hosts != 3 || s.Racks != 2 {
		t.Errorf("%+v", s)
	}
	got := []string{s.HostLocation(s.HostOf(3)), s.HostLocation(3), s.HostLocation(5)}
	if want := []string{"host=h1 rack=r0", "host=h3 rack=r0", "host=h5 rack=r1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
