package lab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// TestResumeWithProblems restarts unhealthy labs. Their daemons must keep running.
func TestResumeWithProblems(t *testing.T) {
	for _, tt := range []struct {
		name, flag, health, code, pgs string
		args                          []string // extra arguments that make the fake daemons fail
		timeout                       time.Duration
		want, exited                  string
	}{
		{name: "a flag", flag: "noout", health: "HEALTH_WARN", code: "OSDMAP_FLAGS", pgs: "active+clean", want: "HEALTH_WARN: the summary\n"},
		{name: "an error", health: "HEALTH_ERR", code: "PG_DAMAGED", pgs: "active+clean+inconsistent", want: "HEALTH_ERR: the summary\n"},
		{name: "noup", flag: "noup", health: "HEALTH_WARN", code: "OSDMAP_FLAGS", pgs: "down", args: []string{"--silent", "osd.1"}, want: "8 of 8 PGs inactive"},
		{name: "PGs stay down", health: "HEALTH_ERR", code: "PG_AVAILABILITY", pgs: "down", timeout: testenv.Limit(5 * time.Second), want: "8 of 8 PGs inactive"},
		{name: "an OSD exits", health: "HEALTH_WARN", code: "OSD_DOWN", pgs: "active+degraded", args: []string{"--trouble", "osd.1"},
			want: "the disk of osd.1 is on fire", exited: "osd.1"},
		{name: "a monitor exits", health: "HEALTH_WARN", code: "MON_DOWN", pgs: "active+clean", args: []string{"--trouble", "mon.c"},
			want: "the disk of mon.c is on fire", exited: "mon.c"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := &fakeMons{}
			opts := f.options(t, t.TempDir())
			opts.OSDs = 2
			l := up(t, f, opts)
			if err := l.Down(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := l.update(t.Context(), func(s *state) error { s.MonArgs, s.OSDArgs = tt.args, tt.args; return nil }); err != nil {
				t.Fatal(err)
			}
			f.status = fmt.Sprintf(`{"mons":{"leader":"b"},"known":true,"flags":[%q],"pgs":{"total":8,"by_state":[{"state":%q,"count":8}]},
				"health":{"status":%q,"checks":[{"code":%q,"summary":"the summary"}]}}`, tt.flag, tt.pgs, tt.health, tt.code)
			var said strings.Builder
			opts.Progress, opts.Timeout = &said, tt.timeout
			for _, d := range list(t, up(t, f, opts)) {
				if (d.State == Running) == (d.Name == tt.exited) {
					t.Errorf("%s is %s", d.Name, d.State)
				}
			}
			if !strings.Contains(said.String(), tt.want) {
				t.Errorf("no %q in\n%s", tt.want, said.String())
			}
		})
	}
}
