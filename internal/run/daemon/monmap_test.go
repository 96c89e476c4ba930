package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestMonitors checks that a daemon can start regardless of what its stored monitor list contains, because it can fall
// back on the monitors in the cluster file.
func TestMonitors(t *testing.T) {
	file := &realtime.Cluster{FSID: osdmap.UUID{1}, Mons: []realtime.ClusterMon{{Name: "a", Control: "tcp://h:1"}}}
	kept := &Common{Data: t.TempDir()}
	if err := kept.KeepMonmap(file, &wire.Monmap{Version: 7, Mons: []wire.MonInfo{{Name: "b", Control: "tcp://h:2"}}}); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(filepath.Join(kept.Data, MonmapName))
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, text string
		want       string
		version    uint64
		log        string
	}{
		{"whole", string(whole), "mon.b mon.a", 7, ""},
		{"empty", "", "mon.a", 0, "fsid"},
		{"half written", string(whole[:len(whole)/2]), "mon.a", 0, "cannot be used"},
		{"zeros", strings.Repeat("\x00", 100), "mon.a", 0, "cannot be used"},
		{"another cluster's", strings.ReplaceAll(string(whole), "01000000-", "02000000-"), "mon.a", 0, "it belongs to cluster 02000000-"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := &Common{Data: t.TempDir(), Cluster: "zeph.yaml"}
			if err := os.WriteFile(filepath.Join(c.Data, MonmapName), []byte(tt.text), 0o644); err != nil {
				t.Fatal(err)
			}
			var log strings.Builder
			dests, version := c.Monitors(file, slog.New(slog.NewTextHandler(&log, nil)))
			var names []string
			for _, d := range dests {
				names = append(names, d.Entity.String())
			}
			if got := strings.Join(names, " "); got != tt.want || version != tt.version {
				t.Errorf("monitors %s of version %d, want %s of %d", got, version, tt.want, tt.version)
			}
			if !strings.Contains(log.String(), tt.log) || tt.log == "" && log.Len() > 0 {
				t.Errorf("log %q, want %q", log.String(), tt.log)
			}
		})
	}
	if dests, _ := (&Common{Data: t.TempDir()}).Monitors(file, slog.New(slog.DiscardHandler)); len(dests) != 1 {
		t.Errorf("without a list: %v", dests)
	}
}
