package metrics

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

const dashboardFile = root + "/deploy/grafana/zeph.json"

// readDashboard returns the queries of the dashboard by the titles of their panels. The test fails if Grafana would
// ignore a field.
func readDashboard(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(dashboardFile)
	if err != nil {
		t.Fatal(err)
	}
	// Register only the Grafana plugins that the dashboard uses, because compiling all of them takes minutes.
	kinds := cog.NewRuntime()
	kinds.RegisterDataqueryVariant(prometheus.VariantConfig())
	kinds.RegisterPanelcfgVariant(stat.VariantConfig())
	kinds.RegisterPanelcfgVariant(table.VariantConfig())
	kinds.RegisterPanelcfgVariant(timeseries.VariantConfig())
	if err := new(dashboard.Dashboard).UnmarshalJSONStrict(text); err != nil && err.Error() != "" {
		// On success, the library returns an empty error list rather than nil.
		t.Errorf("%s: %v", dashboardFile, err)
	}
	var d dashboard.Dashboard // strict unmarshaling omits the panels
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	queries := map[string][]string{}
	for _, p := range d.Panels {
		if p.Panel == nil {
			continue // a row heading, not a panel
		}
		for _, target := range p.Panel.Targets {
			q, ok := target.(*prometheus.Dataquery)
			if !ok {
				t.Fatalf("%s: a query is a %T", *p.Panel.Title, target)
			}
			if uid := q.Datasource.Uid; uid == nil || *uid != "${source}" {
				t.Errorf("%s: the data source of a query is not the variable", *p.Panel.Title)
			}
			queries[*p.Panel.Title] = append(queries[*p.Panel.Title], q.Expr)
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}

// TestDashboard checks that Grafana recognizes all fields of the dashboard, and that PGs have the same colors as in the
// web UI.
func TestDashboard(t *testing.T) {
	readDashboard(t)
	text, err := os.ReadFile(dashboardFile)
	if err != nil {
		t.Fatal(err)
	}
	style, err := os.ReadFile(root + "/internal/web/ui/static/style.css")
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]string{"inactive": "not active"}
	for _, state := range []string{"clean", "degraded", "recovering", "inactive", "unknown", "inconsistent"} {
		// The first match is the dark theme's color.
		colour := regexp.MustCompile(`--` + state + `: *(#[0-9a-f]{6})`).FindSubmatch(style)
		if colour == nil {
			t.Fatalf("the page has no colour %s", state)
		}
		name := state
		if names[state] != "" {
			name = names[state]
		}
		shown := regexp.MustCompile(`(?s)"options": "` + name + `"\}.*?"fixedColor": "(#[0-9a-f]{6})"`).FindSubmatch(text)
		if shown == nil || string(shown[1]) != string(colour[1]) {
			t.Errorf("%s: the dashboard has the colour %q, the page %q", name, shown, colour[1])
		}
	}
}

var (
	metricName = regexp.MustCompile(`zeph_[a-z_]+`)
	suffix     = regexp.MustCompile(`_(bucket|sum|count)$`)
)

// checkShown checks that every metric in a /metrics response appears on the dashboard and is explained in
// docs/operate/monitor.md, and that this document lists no other metrics.
func checkShown(t *testing.T, answer string, queries map[string][]string) {
	t.Helper()
	shown := metricName.FindAllString(strings.Join(slices.Concat(slices.Collect(maps.Values(queries))...), " "), -1)
	for i := range shown {
		shown[i] = suffix.ReplaceAllString(shown[i], "")
	}
	explained := regexp.MustCompile("`(zeph_[a-z_]+)`").FindAllStringSubmatch(manual(t), -1)
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (\w+)`).FindAllStringSubmatch(answer, -1) {
		names = append(names, m[1])
		if !slices.Contains(shown, m[1]) {
			t.Errorf("no panel shows %s", m[1])
		}
		if !slices.ContainsFunc(explained, func(e []string) bool { return e[1] == m[1] }) {
			t.Errorf("docs/operate/monitor.md lacks %s", m[1])
		}
	}
	for _, e := range explained {
		if !slices.Contains(names, e[1]) && e[1] != "zeph_daemon" { // a label
			t.Errorf("docs/operate/monitor.md names %s, which no answer has", e[1])
		}
	}
}
