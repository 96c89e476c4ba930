package record

import (
	"strings"
	"testing"
)

func TestMechanisms(t *testing.T) {
	cut, delay := []string{"cut"}, []string{"delay"}
	for want, m := range map[string]Mechanisms{
		"":                  {},
		"the daemons' gate": {Gate: cut},
		"the packet filter": {Filter: cut},
		"the daemons' gate (delay) and the packet filter (cut)": {Gate: delay, Filter: cut},
	} {
		if got := strings.TrimPrefix(m.String(), "network faults were made by "); got != want {
			t.Errorf("%+v: %q, want %q", m, got, want)
		}
	}
}
