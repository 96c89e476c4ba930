package compat

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// from returns a message from a peer that supports no features.
func from(t *testing.T, name, software string) *core.Received {
	t.Helper()
	e, err := wire.ParseEntity(name)
	if err != nil {
		t.Fatal(err)
	}
	return &core.Received{From: core.Peer{Entity: e}, Lacks: osdmap.SupportedFeatures(), Software: software}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		peer     string
		required osdmap.Features
		rejected bool
	}{
		{"client.a", 0, false}, {"client.a", osdmap.FeatureBalancer, false}, {"client.a", osdmap.FeatureSplit, true},
		{"osd.1", 0, false}, {"osd.1", osdmap.FeatureBalancer, true}, {"mon.a", osdmap.FeatureSplit, true},
	} {
		m := from(t, tt.peer, "")
		if err := Check(m.From.Entity, m.Lacks, tt.required); (err != nil) != tt.rejected {
			t.Errorf("%s in a cluster that requires %q: %v", tt.peer, tt.required, err)
		}
	}
}

func TestClientsAreBoundedAndExpire(t *testing.T) {
	t.Parallel()
	var c Clients
	if c.Note(from(t, "osd.1", ""), 0) {
		t.Error("a daemon counts as a client")
	}
	regular := from(t, "client.regular", "\x1b[2J"+strings.Repeat("x", 1000))
	for i := range 100 {
		c.Note(from(t, fmt.Sprint("client.n", i), ""), time.Minute)
		if isNew := c.Note(regular, 2*time.Minute); isNew != (i == 0) {
			t.Fatalf("request %d of one client: new is %v", i, isNew)
		}
	}
	if n := len(c.Report(time.Hour)); n != maxClients {
		t.Errorf("%d clients are reported", n)
	}
	software := "[2J" + strings.Repeat("x", maxSoftware-3)
	want := wire.OldClient{Entity: "client.regular", Software: software, Age: 3_600_000}
	if got := c.Report(62 * time.Minute); len(got) != 1 || got[0] != want {
		t.Errorf("an hour after the last request: %+v", got)
	}
}
