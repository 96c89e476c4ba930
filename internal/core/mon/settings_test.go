package mon

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/script"
)

const settingsPage = "../../../docs/reference/settings.md"

// TestSettingsPage checks that the reference page matches the settings table. To regenerate the page: go test
// ./internal/core/mon
// -run TestSettingsPage -update
func TestSettingsPage(t *testing.T) {
	t.Parallel()
	want := settingsText()
	if *script.Update {
		if err := os.WriteFile(settingsPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(settingsPage)
	if err != nil || string(got) != want {
		t.Errorf("%s does not match the table: run with -update (%v)", settingsPage, err)
	}
}

func settingsText() string {
	var b strings.Builder
	fmt.Fprint(&b, `# Settings

Change a setting on a running cluster with `+"`zeph config set WHO NAME VALUE`"+`, where WHO is global, osd, mon or a single
daemon such as osd.3. The most specific value wins. Monitors apply a change immediately, and OSDs at their next beacon.
Settings that also exist in Ceph have the same names.

| name | default | used by | meaning |
|---|---|---|---|
`)
	for _, s := range Settings() {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", s.Name, s.Default, s.Reader, s.Doc)
	}
	fmt.Fprint(&b, `
Durations are written as 500ms, 2s, 1.5m or 1h, and are rounded down to milliseconds; a plain number means seconds, as in
Ceph. Sizes accept the suffixes K, M, G and T, which are powers of 1024, also in lowercase as Docker writes them, and are
rounded down to bytes. Ratios are decimal numbers from 0 to 1, with up to six decimal places.

This page is generated from `+"`internal/core/mon/settings.go`"+` by `+"`go test ./internal/core/mon -run TestSettingsPage -update`"+`.
`)
	return b.String()
}

func TestSettingsAreInOrderAndRight(t *testing.T) {
	t.Parallel()
	if !slices.IsSortedFunc(settings, func(a, b Setting) int { return strings.Compare(a.Name, b.Name) }) {
		t.Error("the table is not sorted by name, so binary search fails")
	}
	for _, s := range settings {
		if _, err := s.canonical(s.Default); err != nil {
			t.Errorf("the default of %s: %v", s.Name, err)
		}
		if s.Reader != "mon" && s.Reader != "osd" || s.Doc == "" {
			t.Errorf("%s: read by %q: %q", s.Name, s.Reader, s.Doc)
		}
	}
}

func TestCanonicalValues(t *testing.T) {
	t.Parallel()
	length, number := Setting{Kind: Duration}, Setting{Kind: Number}
	bytes, share, yes := Setting{Kind: Bytes}, Setting{Kind: Share}, Setting{Kind: Bool}
	tests := []struct {
		setting     *Setting
		value, want string // want is empty if parsing value must fail
	}{
		{&length, "2s", "2s"}, {&length, "2", "2s"}, {&length, "500ms", "500ms"}, {&length, "1.5m", "90s"}, {&length, "0.25", "250ms"},
		{&length, "1h", "3600s"}, {&length, "-1s", ""}, {&length, "", ""}, {&length, "soon", ""}, {&length, "1.2.3s", ""}, {&length, "99999999999999s", ""},
		{&number, "7", "7"}, {&number, "7.5", ""}, {&number, "-7", ""}, {&number, "99999999999", ""},
		{&bytes, "4096", "4096"}, {&bytes, "64M", "67108864"}, {&bytes, "1GiB", "1073741824"}, {&bytes, "9999999999T", ""}, {&bytes, "x", ""},
		{&share, "0.25", "0.25"}, {&share, "1", "1"}, {&share, "1.1", ""}, {&share, "half", ""},
		{&yes, "true", "true"}, {&yes, "maybe", ""},
	}
	for _, tt := range tests {
		got, err := tt.setting.canonical(tt.value)
		if (err == nil) != (tt.want != "") || err == nil && got != tt.want {
			t.Errorf("kind %d %q: %q, %v; want %q", tt.setting.Kind, tt.value, got, err, tt.want)
		}
	}
	if d, err := parseDuration("1.5m"); err != nil || d != 90*time.Second {
		t.Errorf("1.5m is %v, %v", d, err)
	}
}
