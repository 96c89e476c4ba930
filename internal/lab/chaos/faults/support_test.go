package faults

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
)

// Real OSDs have no setting for the PG log length. If a scenario sets it, the setting is ignored and the report says
// so.
func TestShortLogsAreLeftOut(t *testing.T) {
	for text, want := range map[string]string{"settings: {osd_min_pg_log_entries: 2}": "[osd_min_pg_log_entries]", "settings: {}": "[]"} {
		s, err := scenario.Parse("f", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if left, err := CheckSupport(scenario.Lab, limitedTarget{}, s); err != nil || fmt.Sprint(left) != want {
			t.Errorf("%s: left out %v, %v", text, left, err)
		}
	}
}

// A kill with `power: true` simulates a powered-off host, so it needs a packet filter. Without one, the kernel would
// refuse connections to the killed process instead of silently dropping them.
func TestPowerNeedsCuts(t *testing.T) {
	s, err := scenario.Parse("f", []byte("name: dark\nsteps: [{do: kill, osd: 1, power: true}]"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := CheckSupport(scenario.Lab, limitedTarget{lacks: map[string]error{"cut": errors.New("apt-get install iptables")}}, s); err == nil || !strings.Contains(err.Error(), "scenario dark: kill with power: true") || !strings.Contains(err.Error(), "apt-get install iptables") {
		t.Errorf("%v", err)
	}
	if _, err := CheckSupport(scenario.Lab, limitedTarget{}, s); err != nil {
		t.Error(err)
	}
}

// A scenario whose random faults are all unsupported is rejected with an error that says what is missing.
func TestUnsupportedFaultsAreRefused(t *testing.T) {
	disks := limitedTarget{lacks: map[string]error{"stick": errors.New("apt-get install strace")}}
	for text, want := range map[string]string{
		"faults: [{kind: disk}]":                              "disk: apt-get install strace",
		"faults: [{kind: disk}, {kind: hles}]":                "disk: apt-get install strace",
		"faults: [{kind: hles}, {kind: hles}]":                "lab supports none of its random faults: hles",
		"faults: [{kind: disk}, {kind: crash}]":               "",
		"faults: [{kind: hles}]\nsteps: [{do: kill, osd: 1}]": "",
	} {
		s, err := scenario.Parse("f", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		left, err := CheckSupport(scenario.Lab, disks, s)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) || err == nil && len(left) != 1 {
			t.Errorf("%s: %v, left out: %q; want %q", text, err, left, want)
		}
	}
}

// limitedTarget is a target on which some fault verbs are unsupported.
type limitedTarget struct {
	targets.Target
	lacks map[string]error
}

func (u limitedTarget) Can(verb string) error { return u.lacks[verb] }
