package cli

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// healthScript describes how to trigger one health check. Its fields are explained in testdata/health.yaml.
type healthScript struct {
	About    string            `yaml:"about"`
	Cluster  map[string]any    `yaml:"cluster"`
	Settings map[string]any    `yaml:"settings"`
	Workload map[string]any    `yaml:"workload"`
	Run      []string          `yaml:"run"`
	Gateway  map[string]string `yaml:"gateway"`
	Restore  bool              `yaml:"restore"`
	Recover  []int             `yaml:"recover"`
	Learner  string            `yaml:"learner"`
	SlowMon  string            `yaml:"slow_mon"`
	Timeouts map[string]string `yaml:"timeouts"`
	Stray    string            `yaml:"stray"`
	Machines []string          `yaml:"machines"`
	Steps    []any             `yaml:"steps"`
	Faults   []any             `yaml:"faults"`
	Says     string            `yaml:"says"`
	Orphans  uint64            `yaml:"orphans"`
	MaxPGs   uint32            `yaml:"max_pgs"`
	OldCopy  bool              `yaml:"old_copy"`
	Unlisted bool              `yaml:"unlisted"`
}

// healthScripts returns the scripts, keyed by health code, and checks that every code has one.
func healthScripts(t *testing.T) map[string]healthScript {
	t.Helper()
	text, err := os.ReadFile("testdata/health.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]healthScript
	if err := yaml.UnmarshalWithOptions(text, &all, yaml.Strict()); err != nil {
		t.Fatal(err)
	}
	if codes := slices.Sorted(maps.Keys(all)); !slices.Equal(codes, status.Codes) {
		t.Fatalf("the scripts are about\n%v\nstatus.Codes has\n%v", codes, status.Codes)
	}
	return all
}

// start starts the simulated cluster of a script.
func (s *healthScript) start(t *testing.T) simulated {
	cluster := map[string]any{"osds": 3, "pg_num": 4}
	maps.Copy(cluster, s.Cluster)
	workload := map[string]any{"writers": 1, "readers": 1, "think": "300ms"}
	maps.Copy(workload, s.Workload)
	file := map[string]any{"name": "health", "about": s.About, "cluster": cluster, "workload": workload}
	if s.Settings != nil {
		file["settings"] = s.Settings
	}
	if s.Steps != nil {
		file["steps"] = s.Steps
	}
	if s.Faults != nil {
		file["faults"] = s.Faults
	}
	text, err := yaml.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := scenario.Parse("health.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	c := simulated{sim.NewLive(sim.Options{Seed: 1, Scenario: parsed, Quiet: true})}
	if err := c.Begin(); err != nil {
		t.Fatal(err)
	}
	for _, command := range s.Run {
		if code, said := c.run(t, command); code != 0 {
			t.Fatalf("%s: exit code %d: %s", command, code, said)
		}
	}
	if s.Gateway != nil {
		if _, _, err := c.MonCommand(t.Context(), "s3 clock", s.Gateway); err != nil {
			t.Fatal(err)
		}
	}
	if s.Orphans > 0 {
		c.RestartWithOrphans(0, wire.Orphans{Pool: 1, Objects: s.Orphans})
	}
	if s.MaxPGs > 0 {
		c.RestartWithMemoryFor(0, s.MaxPGs)
	}
	if s.OldCopy {
		c.RestartFromOldCopy(0)
	}
	if s.Unlisted {
		c.BreakListings()
	}
	if s.Learner != "" {
		c.AbandonJoin(s.Learner)
	}
	if s.SlowMon != "" {
		c.ReportSlowDisk(s.SlowMon, 800*time.Millisecond)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Timeouts)) {
		timeout, err := time.ParseDuration(s.Timeouts[name])
		if err != nil {
			t.Fatal(err)
		}
		c.RestartWithElectionTimeout(name, timeout)
	}
	if s.Stray != "" {
		c.Advance(c.Now() + 2*time.Second)
		c.RevealStray(s.Stray)
	}
	if s.Restore {
		c.RestoreMonitors()
	}
	for _, at := range s.Recover {
		c.Advance(time.Duration(at) * time.Second)
		c.RecoverMonitors()
	}
	for _, host := range s.Machines {
		c.RestartOn(0, host)
		c.Advance(c.Now() + 3*time.Second)
	}
	return c
}

// health returns the result of zeph health.
func (c simulated) health(t *testing.T) *status.Health {
	h := new(status.Health)
	if raw, _, err := c.MonCommand(t.Context(), "health", nil); err != nil {
		t.Logf("at %v: %v", c.Now(), err)
	} else if err := json.Unmarshal(raw, h); err != nil {
		t.Fatal(err)
	}
	return h
}

// documentedLooks returns the first diagnostic command that docs/reference/health.md gives for each health code.
// The page must list all codes in order.
func documentedLooks(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/health.md")
	if err != nil {
		t.Fatal(err)
	}
	looks := make(map[string]string)
	var codes []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([A-Z0-9_]+)` \\| .* \\| `(zeph [^`]+)` \\| .* \\|$").FindAllStringSubmatch(string(page), -1) {
		codes = append(codes, row[1])
		looks[row[1]] = row[2]
	}
	if !slices.Equal(codes, status.Codes) {
		t.Errorf("docs/reference/health.md has the codes\n%v\nstatus.Codes has\n%v", codes, status.Codes)
	}
	return looks
}

// TestHealthCodes triggers each health check. For every check that is raised, it then runs the first recommended
// command, exactly as printed, against the unhealthy cluster.
func TestHealthCodes(t *testing.T) {
	t.Parallel()
	looks := documentedLooks(t)
	for code, script := range healthScripts(t) {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			c := script.start(t)
			for c.Now() < 30*time.Second {
				c.Advance(c.Now() + 500*time.Millisecond)
				h := c.health(t)
				i := slices.IndexFunc(h.Checks, func(one status.Check) bool { return one.Code == code })
				if i < 0 {
					continue
				}
				_, detail := c.run(t, "zeph health detail")
				t.Logf("at %v: %s", c.Now(), detail)
				if says := strings.ReplaceAll(regexp.QuoteMeta(script.Says), "…", ".*"); !regexp.MustCompile("^" + says + "$").MatchString(h.Checks[i].Summary) {
					t.Errorf("summary %q, the script expects %q", h.Checks[i].Summary, script.Says)
				}
				for _, one := range h.Checks {
					c.checkAdvice(t, &one)
				}
				if look := withPlaceholders(h.Checks[i].Next); look != looks[code] {
					t.Errorf("the first advice is %q, and docs/reference/health.md has %q", look, looks[code])
				}
				return
			}
			_, detail := c.run(t, "zeph health detail")
			t.Errorf("the check is not raised within %v: %s", c.Now(), detail)
		})
	}
}

var (
	lastPG  = regexp.MustCompile(` \d+\.[0-9a-f]+$`)
	lastOSD = regexp.MustCompile(` \d+$`)
)

// withPlaceholders returns the first recommended command, with its id replaced by the placeholder PG or OSD.
func withPlaceholders(next []string) string {
	if len(next) == 0 {
		return ""
	}
	return lastOSD.ReplaceAllString(lastPG.ReplaceAllString(next[0], " PG"), " OSD")
}

// checkAdvice runs the first command that a health check recommends, which must succeed and print something.
func (c simulated) checkAdvice(t *testing.T, one *status.Check) {
	if one.Why == "" || len(one.Next) == 0 {
		t.Errorf("%s: it does not say what it means, or what to do", one.Code)
		return
	}
	code, said := c.run(t, one.Next[0])
	t.Logf("$ %s\n%s", one.Next[0], said)
	if code != 0 || strings.TrimSpace(said) == "" {
		t.Errorf("%s: the first advice is %q: exit code %d: %s", one.Code, one.Next[0], code, said)
	}
}
