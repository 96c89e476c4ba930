package osddaemon

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/core/osd"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

// storeWithLostTail returns a copy of a store's directory that looks as if the OSD had been killed and a bit had then
// flipped in its last journal batch.
func storeWithLostTail(t *testing.T, data string) string {
	t.Helper()
	killed := t.TempDir()
	st, err := disk.Open(data, disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	txn := new(store.Txn)
	txn.SetAttr(store.Key{Name: "a"}, "a", []byte("acknowledged"))
	if err := errors.Join(submit(st, txn), os.CopyFS(killed, os.DirFS(data)), st.Close()); err != nil {
		t.Fatal(err)
	}
	segment := filepath.Join(killed, "journal", "1")
	text, err := os.ReadFile(segment)
	corrupt := strings.Replace(string(text), "acknowledged", "Acknowledged", 1)
	if err := errors.Join(err, os.WriteFile(segment, []byte(corrupt), 0o600)); err != nil {
		t.Fatal(err)
	}
	return killed
}

// mapOf returns an osdmap with a pool, in which the store's OSD is up with a gid that the store has no record of.
func mapOf(t *testing.T, data string, minSize uint32) *osdmap.Map {
	t.Helper()
	id, err := disk.ReadSuper(data)
	if err != nil {
		t.Fatal(err)
	}
	m := osdmap.New(id.FSID, 1)
	apply := func(change func(c *osdmap.Change)) {
		c := m.Next(2)
		change(c)
		if m, err = m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	apply(func(c *osdmap.Change) {
		c.MaxOSD, c.OSDs[id.OSD] = new(int32(id.OSD)+1), osdmap.OSDChange{Create: true}
		c.Crush = &crush.Map{
			Tunables: crush.DefaultTunables(), Types: []crush.Type{{Name: "osd"}},
			Rules: []crush.Rule{{Name: "r", Type: crush.Replicated, MinSize: 1, MaxSize: 10}},
		}
		c.Pools = []osdmap.Pool{{
			ID: 1, Name: "p", Type: osdmap.Replicated, Size: 3, MinSize: minSize, PGNum: 1, PGPNum: 1, ObjectHash: osdmap.HashRJenkins,
		}}
	})
	apply(func(c *osdmap.Change) {
		c.OSDs[id.OSD] = osdmap.OSDChange{Up: &osdmap.Boot{GID: 7, Store: id.Store, Addrs: []osdmap.Addr{{Name: "a", Addr: "h:1"}}}}
	})
	return m
}

// knowsIncarnation reports whether a store has recorded the gid that mapOf uses.
func knowsIncarnation(t *testing.T, st *disk.Store, data string) bool {
	t.Helper()
	txn, err := osd.AdoptIncarnation(st, mapOf(t, data, 1))
	if err != nil {
		t.Fatal(err)
	}
	return len(txn.Ops) == 0
}

func TestOpenStoreAfterLoss(t *testing.T) {
	t.Parallel()
	data := storeWithLostTail(t, stoppedStore(t))
	open := func(minSize uint32, mapErr error) (*disk.Store, error) {
		return openStore(data, disk.Config{}, slog.New(slog.DiscardHandler), func() (*osdmap.Map, error) {
			return mapOf(t, data, minSize), mapErr
		})
	}
	if _, err := open(1, nil); err == nil || !strings.Contains(err.Error(), "pool p accepts writes with a single replica") {
		t.Errorf("with min_size 1: %v", err)
	}
	if _, err := open(2, os.ErrDeadlineExceeded); err == nil || !strings.Contains(err.Error(), "store accept-loss --data "+data) {
		t.Errorf("without monitors: %v", err)
	}
	st, err := open(2, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	if n := st.Stats().UncleanStops; n != 1 || knowsIncarnation(t, st, data) {
		t.Errorf("%d unclean stops, or the copy has taken over", n)
	}
}

// TestLossInErasurePool checks that an OSD does not automatically discard writes if a pool's min_size equals k, because
// the OSD may then hold one of only k shards of an acknowledged write.
func TestLossInErasurePool(t *testing.T) {
	t.Parallel()
	replicated := mapOf(t, stoppedStore(t), 2)
	for minSize, isSafe := range map[uint32]bool{2: false, 3: true} {
		pool, _ := replicated.Pool(1)
		pool.ID, pool.Name, pool.Type, pool.K, pool.MinSize = 2, "coded", osdmap.Erasure, 2, minSize
		c := replicated.Next(0)
		c.RemovedPools, c.Pools = []osdmap.PoolID{1}, []osdmap.Pool{pool}
		c.Crush = &crush.Map{
			Tunables: crush.DefaultTunables(), Types: []crush.Type{{Name: "osd"}},
			Rules: []crush.Rule{{Name: "r", Type: crush.Erasure, MinSize: 1, MaxSize: 10}},
		}
		m, err := replicated.Apply(c)
		if err != nil {
			t.Fatal(err)
		}
		if err := checkReplicated(func() (*osdmap.Map, error) { return m, nil }); (err == nil) != isSafe {
			t.Errorf("k 2, min_size %d: %v", minSize, err)
		}
	}
}

// TestAdoptionSurvivesRestart makes the monitors unreachable just after the store's data loss has been accepted, at
// which point the store no longer shows any sign of the loss. On its next start the OSD must still record the
// incarnation (gid) that the osdmap lists for it, or the monitors would reject the store.
func TestAdoptionSurvivesRestart(t *testing.T) {
	t.Parallel()
	original := stoppedStore(t)
	data := storeWithLostTail(t, original)
	// Move the lock file, so that the directory is not detected as a copy.
	if err := os.Rename(filepath.Join(original, "lock"), filepath.Join(data, "lock")); err != nil {
		t.Fatal(err)
	}
	calls := 0
	open := func() (*disk.Store, error) {
		return openStore(data, disk.Config{}, slog.New(slog.DiscardHandler), func() (*osdmap.Map, error) {
			if calls++; calls == 2 {
				return nil, os.ErrDeadlineExceeded
			}
			return mapOf(t, data, 2), nil
		})
	}
	if _, err := open(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("without monitors: %v", err)
	}
	st, err := open()
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	if !knowsIncarnation(t, st, data) {
		t.Error("the monitors would reject the store")
	}
}

func TestAcceptLoss(t *testing.T) {
	t.Parallel()
	data := storeWithLostTail(t, stoppedStore(t))
	for _, step := range []struct {
		args string
		code int
		want string
	}{
		{"inspect", 1, "journal/1 is corrupt: batch 3 is lost"},
		{"accept-loss", 0, "batch 3 is lost"},
		{"accept-loss -o json", 0, `"lost": false`},
		{"inspect -o json", 0, `"unclean_stops": 1`},
		{"inspect 1/cat.jpg", 0, "100000 bytes"},
		{"fsck --deep", 0, "found no problems"},
	} {
		out, code := zephOSD(t, append(strings.Fields("store "+step.args), "--data", data)...)
		if code != step.code || !strings.Contains(out, step.want) {
			t.Errorf("store %s: exit code %d: %s", step.args, code, out)
		}
	}
	st, err := openStore(data, disk.Config{}, slog.New(slog.DiscardHandler), func() (*osdmap.Map, error) { return mapOf(t, data, 1), nil })
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	if _, err := os.Stat(filepath.Join(data, acceptedName)); err == nil || !knowsIncarnation(t, st, data) {
		t.Error("the monitors would reject the store, or the marker is still there")
	}
}
