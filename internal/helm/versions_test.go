package helm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/core/compat"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

func TestPrepareRejectsOldMonitors(t *testing.T) {
	for cause, want := range map[error]string{
		fmt.Errorf("mon.0 is %w", compat.ErrTooOld): "upgrade to the chart and image of 0.13 first",
		errors.New("no quorum"):                     "", // the upgrade may be the repair
	} {
		r, f := newRelease(t)
		wantError(t, r.prepare(t.Context()), "") // an install asks no cluster
		f.osds = r.osds
		r.open = func(context.Context, ...func(*client.OpenOptions)) (*client.Client, error) { return nil, cause }
		wantError(t, r.prepare(t.Context()), want)
	}
}

// versions is a cluster with one monitor and one OSD, which replies only with their versions.
type versions struct {
	app.Commander
	mon, osd string
}

func (v versions) MonCommand(_ context.Context, name string, _ map[string]string) ([]byte, string, error) {
	var reply any = status.MonList{Mons: []status.Mon{{Software: "zeph-mon " + v.mon}}}
	if name == "osd ls" {
		reply = status.OSDList{OSDs: []status.OSD{{Up: true, Software: "zeph-osd " + v.osd}}}
	}
	text, err := json.Marshal(reply)
	return text, "", err
}

func TestOldOSDsBlockAnUpgrade(t *testing.T) {
	for _, tt := range []struct{ mon, osd, want string }{
		{"0.13.0", "0.12.0, go1.26.8, linux/amd64", "older than 0.13"},
		{"0.12.0", "0.13.0", "older than 0.13"},
		{"v3+c21d0f8d6123", "v2+0b7d578f35a1.src1a2b3c4d", "older than 0.13"},
		{"0.13.0", "0.13.0", ""},
		{"0.14.0", "0.13.0", ""}, // an upgrade that was interrupted
		{"v3", "v2", ""},
		{"0.12.0", "0.12.0", ""}, // the image builder's own version
	} {
		wantError(t, checkDaemons(t.Context(), versions{mon: tt.mon, osd: tt.osd}), tt.want)
	}
}
