package durabilitycmd

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/pkg/status"
)

// configured is a cluster that only has settings and flags.
type configured struct {
	app.Commander
	settings []status.Setting
	flags    status.Flags
}

func (c configured) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, string, error) {
	if name == "flag ls" {
		reply, err := json.Marshal(c.flags)
		return reply, "", err
	}
	reply, err := json.Marshal(status.Config{Settings: slices.DeleteFunc(slices.Clone(c.settings), func(s status.Setting) bool {
		return args["who"] != "" && s.Who != args["who"]
	})})
	return reply, "", err
}

func TestSettingsComeFromTheClusterUnlessFlagsReplaceThem(t *testing.T) {
	t.Parallel()
	s := source{flags: new(flags)}
	s.add(new(cobra.Command))
	if err := s.Parse([]string{"--max-backfills", "7"}); err != nil {
		t.Fatal(err)
	}
	err := s.readSettings(t.Context(), configured{settings: []status.Setting{
		{Who: "osd", Name: "osd_recovery_profile", Value: "clients"},
		{Who: "osd", Name: "osd_recovery_max_bytes", Value: "20M"},
		{Who: "osd", Name: "osd_max_backfills", Value: "3"},
		{Who: "osd", Name: "osd_deep_scrub_interval", Value: "8h"},
		{Who: "osd.1", Name: "osd_recovery_max_ops", Value: "5"},
		{Who: "mon", Name: "mon_osd_down_out_subtree_limit", Value: "host"},
		{Who: "mon", Name: "mon_osd_max_auto_out_ratio", Value: "0.5"},
	}})
	if err != nil || s.profile != "clients" || s.maxBytes != 20<<20 || s.backfills != 7 || s.maxOps != 0 || s.risks.Scrub != 10*time.Hour {
		t.Errorf("got %+v: %v", s.flags, err)
	}
	if s.autoOut != (autoOut{time.Minute, 0.5, "host"}) || !slices.Equal(s.ignored, []string{"the value of osd_recovery_max_ops for osd.1"}) {
		t.Errorf("got %+v, and ignored %q", s.autoOut, s.ignored)
	}
}

func TestMaintenanceIsNamed(t *testing.T) {
	t.Parallel()
	s := source{flags: new(flags)}
	s.add(new(cobra.Command))
	err := s.readSettings(t.Context(), configured{flags: status.Flags{Groups: []status.FlagGroup{{Name: "host2"}}}})
	if err != nil || len(s.ignored) != 1 || !strings.Contains(s.ignored[0], "maintenance of host2") {
		t.Errorf("ignored %q: %v", s.ignored, err)
	}
}

func TestLargeFailuresAreNotMarkedOut(t *testing.T) {
	t.Parallel()
	for topology, want := range map[string]bool{"hosts=4,osds=2": false, "hosts=3,osds=2": true, "racks=5,osds=2": true} {
		p := pools(t, "--pool 2 --min-size 1 --pg-num 16 --precision 50% --host-afr 1% --topology "+topology)[0]
		if got := strings.Contains(strings.Join(p.Notes, " "), "keep a lost host from being marked out"); got != want {
			t.Errorf("%s: notes %q", topology, p.Notes)
		}
	}
}
