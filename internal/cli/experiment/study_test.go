//go:build !windows

package experiment

import (
	"errors"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

// TestIdentity reopens a study after a change outside its scenario.
func TestIdentity(t *testing.T) {
	text := []byte(strings.Replace(small, "hardware: {disk: hdd}", "", 1))
	for _, c := range []struct {
		name, target, variable string
		edit                   func(*Plan)
		rejection              string
	}{
		{"another messenger", scenario.Lab, "ZEPH_MESSENGER=zmq4", nil, "it has --messenger zmq"},
		{"another buffer", scenario.Lab, "ZEPH_SEND_BUFFER=1M", nil, "ZEPH_SEND_BUFFER"},
		{"the default messenger", scenario.Lab, "ZEPH_MESSENGER=zmq", nil, ""},
		{"an unused messenger", scenario.Sim, "ZEPH_MESSENGER=zmq4", nil, ""},
		{"a memory limit", scenario.Lab, "GOMEMLIMIT=123MiB", nil, "GOMEMLIMIT=123MiB"},
		{"a timeout", scenario.Sim, "", func(p *Plan) { p.PolicyTimeout = time.Hour }, "it has --policy-timeout 10s"},
		{"a revision", scenario.Sim, "", func(p *Plan) { p.Revision++ }, "another build"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("ZEPH_MESSENGER", "")
			plan := func() *Plan { return must(NewPlan(Study{Target: c.target}, "small.yaml", text, 0)) }
			dir := t.TempDir()
			must(plan().Open(dir))
			if name, value, ok := strings.Cut(c.variable, "="); ok {
				t.Setenv(name, value)
			}
			again := plan()
			if c.edit != nil {
				c.edit(again)
			}
			_, err := again.Open(dir)
			if c.rejection == "" && err == nil {
				return
			}
			if c.rejection == "" || !errors.Is(err, ErrOtherStudy) || !strings.Contains(err.Error(), c.rejection) {
				t.Errorf("got %v, want %q", err, c.rejection)
			}
		})
	}
}
