package view

import (
	"testing"

	"zeph/pkg/status"
)

func TestMaintenanceHidesNothing(t *testing.T) {
	t.Parallel()
	maintenance := func(s *status.Status) {
		s.OSDs.HostsDown = []string{"h1"}
		s.OSDs.Down = []status.Going{{OSD: 0, Host: "h1", In: true, Seconds: 90, OutSeconds: -1, Held: "h1 has noout", Why: "it shut down", Maintenance: "h1"}}
	}
	held := func(s *status.Status) { s.OSDs.Down[1].OutSeconds, s.OSDs.Down[1].Held = -1, "a limit is reached" }
	full := checks(status.Check{Code: "OSD_FULL", Severity: status.Err, Summary: "osd.2 is full", Next: []string{"add OSDs"}})
	damaged := checks(status.Check{Code: "PG_DAMAGED", Severity: status.Err, Summary: "1 PG is corrupt", Next: []string{"repair it"}})
	const exit = "start osd.0, then run: zeph host maintenance exit h1"
	for _, c := range []struct {
		name   string
		status *status.Status
		want   [3]string // headline, its detail, the detail of the next step
	}{
		{"alone", cluster(maintenance), [3]string{"Down for maintenance: h1", "", exit}},
		{"just stopped", cluster(maintenance, states(status.StateCount{State: "peering", Count: 32})), [3]string{"Down for maintenance: h1", "", exit}},
		{
			"another OSD fails", cluster(maintenance, down(3), held),
			[3]string{"osd.3 is down during maintenance of h1", "for 7 s: it does not answer",
				"start osd.0, osd.3 (if running, check the network): recovery waits because a limit is reached (override: zeph osd out 3)"},
		},
		{
			"the failed OSD is marked out", cluster(maintenance, down(3), func(s *status.Status) { s.OSDs.Down[1].In = false }),
			[3]string{"osd.3 is still down during maintenance of h1, but the data is safe",
				"osd.3 is marked out, and has been down for 7 s: it does not answer", exit},
		},
		{"an OSD fills up", cluster(maintenance, full), [3]string{"osd.2 is full", "", "add OSDs"}},
		{"a scrub finds corruption", cluster(maintenance, damaged), [3]string{"1 PG is corrupt", "", "repair it"}},
	} {
		v := Judge(c.status)
		if got := [3]string{v.Headline, v.Detail, v.Next.Detail}; got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.name, got, c.want)
		}
	}
}
