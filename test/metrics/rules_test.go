package metrics

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

const rules = root + "/deploy/prometheus/rules.yml"

// TestRules checks the alert rules, and simulates OSD and monitor failures in synthetic series.
func TestRules(t *testing.T) {
	testenv.Program(t, "promtool", "prometheus")
	run(t, nil, "promtool", "check", "rules", rules)
	run(t, nil, "promtool", "check", "config", root+"/deploy/prometheus/prometheus.yml")
	run(t, nil, "promtool", "test", "rules", "testdata/rules_test.yml")
}

// TestDocumented checks that docs/operate/monitor.md says what to do about each alert.
func TestDocumented(t *testing.T) {
	text, err := os.ReadFile(rules)
	if err != nil {
		t.Fatal(err)
	}
	page := manual(t)
	for _, m := range regexp.MustCompile(`alert: (\w+)`).FindAllSubmatch(text, -1) {
		if !strings.Contains(page, "\n| `"+string(m[1])+"` |") {
			t.Errorf("docs/operate/monitor.md lacks %s", m[1])
		}
	}
}

func manual(t *testing.T) string {
	text, err := os.ReadFile(root + "/docs/operate/monitor.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
