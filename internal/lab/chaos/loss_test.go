package chaos

import (
	"path/filepath"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/test/testenv"
)

// Heavy packet loss gets a live OSD marked down on real processes, and the cluster heals once it ends.
func TestMeasureUnderLoss(t *testing.T) {
	testenv.Needs(t, lab.CanDelay())
	daemonsInPath(t)
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	text := []byte(`
cluster: {mons: 1, osds: 3, pg_num: 1}
steps:
  - {at: 100ms, do: drop, osd: 1, loss: 90 %}
  - {when: osd.1 not up, within: 2m, do: wait}
  - {after: 1s, do: wait}
seconds: 2
expect: [healthy within 2m]
`)
	s, err := Parse("loss.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	m, err := Measure(t.Context(), Plan{Text: text, Seed: 1, Folder: filepath.Join(t.TempDir(), "run")}, s)
	if err != nil {
		t.Fatal(err)
	}
	if d := m.Measured.Detection; len(m.Problems) > 0 || d.LiveMarkedDown == 0 || d.Crashes != 0 {
		t.Errorf("%+v, problems %q", d, m.Problems)
	}
}
