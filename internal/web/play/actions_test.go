package play

import (
	"strings"
	"testing"
)

// A click on Add host may come from a view in which the previous host is missing, or has only some of its OSDs.
func TestAddHostTwice(t *testing.T) {
	t.Parallel()
	var e Engine
	ask[any](t, &e, "start", 1, "cluster: {mons: 1, osds: 6, hosts: 3, pg_num: 4}")
	for _, c := range []struct{ step, want string }{
		{`"on": "host h3", "count": 2`, `{"ok":true}`},
		{`"on": "host h3", "count": 2`, "host h3 already exists"},
		{`"on": "host h4", "count": 1`, "only 1 OSD, but the smallest host now has 2"},
		{`"on": "host h4", "count": 2`, `{"ok":true}`},
	} {
		if got := string(e.Call("do", []byte(`[{"do": "add", "new_host": true, `+c.step+"}]"))); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", c.step, got, c.want)
		}
	}
}

// TestNoStepFailsSilently executes a sequence of steps. Every step that is rejected or has no effect must report why.
func TestNoStepFailsSilently(t *testing.T) {
	t.Parallel()
	var e Engine
	ask[any](t, &e, "start", 1, "cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 4}\nworkload: {writers: 1, think: 100ms}")
	const done = `{"ok":true}`
	for _, c := range []struct{ step, want string }{
		{`"do": "heal", "on": "osd.1"`, "no partition has osd.1 on its side"},
		{`"do": "drain", "on": "osd.1"`, "add a host first"},
		{`"do": "weight", "on": "osd.1", "to": "heavy"`, `"error":"to: `},
		{`"do": "add", "count": 1000`, "at most 16 OSDs"},
		{`"do": "pool", "pg_num": 1000000`, "at most 1024 PGs"},
		{`"do": "create", "pool": "wide", "pg_num": 2, "size": 4`, "too few hosts for 4 replicas"},
		{`"do": "create", "pool": "a/b", "pg_num": 2, "size": 2`, "without spaces and slashes"},
		{`"do": "create", "pool": "small", "pg_num": 2, "size": 2`, done},
		{`"do": "create", "pool": "small", "pg_num": 2, "size": 2`, "already exists"},
		{`"do": "pool", "pool": "small", "pg_num": 4`, done},
		{`"do": "pool", "pool": "small", "min_size": 3`, `"setback":"pool set is refused`},
		{`"do": "kill", "on": "host h3"`, "the cluster has 3 hosts"},
		{`"do": "add", "on": "host h2", "count": 1, "new_host": true`, "host h2 already exists"},
		{`"do": "add", "count": 1, "new_host": true`, "only for an add step that names a host"},
		{`"do": "add", "on": "host h3", "count": 1, "new_host": true`, done},
		{`"do": "kill", "on": "host h3, primary of pg 2.1"`, done},
		{`"do": "rot", "on": "osd.0"`, "nothing rots"},
		{`"do": "kill", "on": "mon.a"`, done},
		{`"do": "out", "on": "osd.0"`, "the monitors have no leader"},
	} {
		if got := string(e.Call("do", []byte("[{"+c.step+"}]"))); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", c.step, got, c.want)
		}
	}
}
