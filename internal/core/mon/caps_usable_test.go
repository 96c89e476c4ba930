package mon

import (
	"strings"
	"testing"

	"zeph/internal/core/caps"
)

func TestUsableCaps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		service         caps.Service
		text, want, err string
	}{
		{caps.Mon, `allow r; allow command 'osd out'`, `allow r; allow command 'osd out'`, ""},
		{caps.Mon, `allow r, allow command "osd pool create"`, `allow r, allow command "pool create"`, ""},
		{caps.Mon, `allow command "osd  crush move"`, `allow command "crush move"`, ""},
		{caps.Mon, `allow command "osd crush set"`, `allow command "crush add"`, ""},
		{caps.Mon, `allow command "osd pause"`, "", "no such command"},
		{caps.Mon, `allow r, allow command "osd blocklist"`, "", "no such command"},
		{caps.OSD, "allow rwx pool=later", "allow rwx pool=later", ""},
		{caps.OSD, "allow r, allow x pool=a", "", "no object classes"},
		{caps.OSD, "allow r pool=*", "", "omit it"},
		{caps.OSD, "allow r pool=a/b", "", "no spaces or slashes"},
	} {
		got, err := UsableCaps(c.service, c.text)
		if got != c.want || (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %q, %v; want %s%s", c.text, got, err, c.want, c.err)
		}
	}
	for ceph, ours := range cephCommandNames {
		if !IsCommand(ours) {
			t.Errorf("%q is translated to %q, which does not exist", ceph, ours)
		}
	}
}

// An earlier release may have stored caps that grant nothing. Such caps must still load, and rerunning the command that
// created them must still succeed.
func TestStoredCapsThatPermitNothing(t *testing.T) {
	t.Parallel()
	old := authEntity{Mon: `allow r, allow command "osd blocklist"`, OSD: "allow x, allow r"}
	again := old
	old.parse()
	if !old.mon.AllowsMon(caps.Read) || !old.osd.AllowsPool(caps.Read, "a") {
		t.Errorf("loaded as mon %q, osd %q", old.mon, old.osd)
	}
	if err := again.usableCaps(&old); err != nil || again.Mon != old.Mon || again.OSD != old.OSD {
		t.Errorf("%+v, %v", again, err)
	}
}
