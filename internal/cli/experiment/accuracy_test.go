package experiment

import (
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"zeph/internal/sim/scenario"
)

func TestMeasuredErrorIsThePublishedOne(t *testing.T) {
	t.Parallel()
	page := string(must(os.ReadFile("../../../docs/internals/validation.md")))
	counts := regexp.MustCompile(`\d+ of 20 \w+`).FindAllString(measuredError, -1)
	if len(counts) != 2 || !strings.Contains(page, "\n"+counts[0]) || !strings.Contains(page, "\n"+counts[1]) {
		t.Errorf("reports say %q, but the page has other figures", counts)
	}
}

func TestModelError(t *testing.T) {
	t.Parallel()
	const varying = "disk: {preset: hdd, spread: {p90: 2, p99: 3, p999: 4}}"
	for text, want := range map[string]string{
		"hardware: {" + varying + "}":                                    "",
		"hardware: {disk: hdd}":                                          "service times are constant",
		"hardware: {" + varying + ", overrides: [{osd: 1, disk: nvme}]}": "processors take no time",
		"hardware: {" + varying + "}\nworkload: {zipf: 1}":               "without hardware.cache",
	} {
		got := ModelError(must(scenario.Parse("", []byte(text))))
		if got[0] != measuredError || len(got) != 1+min(1, len(want)) || !strings.Contains(got[len(got)-1], want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}

	d := must(must(newPlan("small.yaml", small, "cluster.osds=6,7")).Open(t.TempDir()))
	must(0, d.runWith(t.Context(), fake(new(atomic.Int32)), Options{Jobs: 1, Progress: func(string) {}}))
	s := must(d.summarize())
	if n := strings.Count(string(must(s.page(nil, nil).HTML())), measuredError); n != 1 {
		t.Errorf("the report states the model's error %d times", n)
	}
	s.Notes = []string{"this matters"}
	if text := textOf(s); !strings.Contains(text, "note     this matters\nmodel    usually within a factor of 1.5") {
		t.Errorf("the note should come first, and then one line about the model:\n%s", text)
	}
}
