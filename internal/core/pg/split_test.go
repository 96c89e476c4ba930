package pg

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// storedReplica is a replica with a store of its own.
type storedReplica struct {
	*localReplica
	t     *testing.T
	store *mem.Store
}

// submit stores a transaction as the PG would, in slices if necessary.
func (c storedReplica) submit(txn *store.Txn) {
	c.t.Helper()
	c.host.effects = nil
	if c.host.submit(txn, nil); c.rejection != nil {
		c.t.Fatal(c.rejection)
	}
	for _, e := range c.host.effects {
		if s, ok := e.(core.Submit); ok {
			mustStore(c.t, c.store, s.Txn)
		}
	}
}

// mustStore applies transactions to a store.
func mustStore(t *testing.T, s *mem.Store, txns ...*store.Txn) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, txn := range txns {
		check(s.Submit(txn, check))
	}
	if n := s.Pending(); n > 0 {
		s.Commit(n)
	}
}

// wholeReplica returns a replica of the only PG of a pool.
func wholeReplica(t *testing.T, log pglog) storedReplica {
	c := storedReplica{&New(Config{PG: thePG}).own, t, mem.New(mem.Config{})}
	c.info.PGNum = 1
	var txn store.Txn
	txn.MakePG(thePG, 1)
	c.replaceLog(&txn, &log, nil, &wire.PGInfo{})
	c.info.Incomplete = false
	c.putInfo(&txn)
	c.submit(&txn)
	return c
}

// halves splits the replica's PG in two, and returns both resulting replicas.
func (c storedReplica) halves() [2]storedReplica {
	child := storedReplica{&New(Config{PG: osdmap.PGID{Pool: 1, Seed: 1}}).own, c.t, c.store}
	var txn store.Txn
	c.split(&txn, child.localReplica)
	c.submit(&txn)
	return [2]storedReplica{c, child}
}

// mergeAndReload merges the authoritative log into the replica, and returns the replica as it would be loaded after a
// restart.
func (c storedReplica) mergeAndReload(auth *pglog) (reloaded *localReplica, ok bool) {
	var txn store.Txn
	ok = c.merge(&txn, auth)
	c.putInfo(&txn)
	c.submit(&txn)
	img := ReadImage(c.store, c.cfg.PG)
	if img.Err != nil {
		c.t.Fatal(img.Err)
	}
	reloaded = &New(c.cfg).own
	reloaded.load(img)
	return reloaded, ok
}

// extended returns a log with up to n more writes to a few objects, starting at the given epoch.
func extended(r *rand.Rand, log []wire.PGEntry, epoch osdmap.Epoch, n int) []wire.PGEntry {
	log = slices.Clone(log)
	for range r.IntN(n + 1) {
		hash := 1 + r.Uint32N(6)
		e := wire.PGEntry{
			Version: wire.PGVersion{Epoch: epoch, Seq: uint64(len(log) + 1)},
			Object:  wire.PGObject{Hash: hash, Name: fmt.Sprint(hash)}, Delete: r.IntN(4) == 0,
		}
		for i := range log {
			if log[i].Object == e.Object {
				e.Prior = versionAfter(&log[i])
			}
		}
		log = append(log, e)
		epoch += osdmap.Epoch(r.IntN(4) / 3)
	}
	return log
}

// trimmedAtRandom returns a log without some of its oldest entries.
func trimmedAtRandom(r *rand.Rand, entries []wire.PGEntry) pglog {
	if n := r.IntN(len(entries) + 1); n > 0 {
		return pglog{entries[n-1].Version, entries[n:]}
	}
	return pglog{entries: entries}
}

// Splitting two logs and then merging the halves must give the same result as merging first and then splitting,
// wherever the logs diverge and end.
func TestSplitCommutesWithMerge(t *testing.T) {
	t.Parallel()
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		history := extended(r, nil, 1, 12)
		own := trimmedAtRandom(r, history)
		auth := trimmedAtRandom(r, extended(r, history[:r.IntN(len(history)+1)], 100, 4))

		want, overlap := wholeReplica(t, own).mergeAndReload(&auth)
		authHalves := wholeReplica(t, auth).halves()
		var missing []wire.PGMissing
		for i, half := range wholeReplica(t, own).halves() {
			got, ok := half.mergeAndReload(&authHalves[i].log)
			if ok != overlap || got.log.head() != want.log.head() || half.log.head() != want.log.head() {
				t.Fatalf("seed %d: half %d overlaps: %v, and ends at %v; the whole: %v, %v", seed, i, ok, got.log.head(), overlap, want.log.head())
			}
			for _, e := range slices.Concat(own.entries, auth.entries) {
				if has := got.log.has(e.Version); has != want.log.has(e.Version) || has != half.log.has(e.Version) {
					t.Fatalf("seed %d: half %d has %v: %v", seed, i, e.Version, has)
				}
			}
			missing = append(missing, got.missing.list()...)
		}
		if !reflect.DeepEqual(missing, want.missing.list()) {
			t.Fatalf("seed %d: the halves miss %v, the whole %v", seed, missing, want.missing.list())
		}
	}
}

// A long untrimmed log must not make the split transaction too large for the store.
func TestSplitOfLongLog(t *testing.T) {
	t.Parallel()
	c := wholeReplica(t, pglog{})
	for seq := range uint64(store.MaxTxnRows + 1) {
		c.log.entries = append(c.log.entries, wire.PGEntry{
			Version: wire.PGVersion{Epoch: 1, Seq: seq + 1}, Object: wire.PGObject{Hash: 1, Name: "a"}, Asker: wire.Asker{GID: 1, Request: seq},
		})
	}
	head := c.log.head()
	child := c.halves()[1]
	img := ReadImage(c.store, child.cfg.PG)
	if img.Err != nil || child.log.head() != head || !slices.Equal(img.Log, child.log.entries) || !img.Info.LogTail.IsZero() {
		t.Errorf("the child has stored %d entries after %v: %v", len(img.Log), img.Info.LogTail, img.Err)
	}
}

// Request results stored by an older release have no object hash, so both halves of a split keep them until they
// expire.
func TestSplitOfResultsWithoutHash(t *testing.T) {
	t.Parallel()
	c := wholeReplica(t, pglog{})
	c.now.Wall = osdmap.UnixMilli(2 * c.settings.DupAge.Milliseconds())
	expired := wire.PGDup{Asker: wire.Asker{GID: 1, Request: 1}, Version: wire.PGVersion{Epoch: 1, Seq: 1}}
	recent := wire.PGDup{Asker: wire.Asker{GID: 1, Request: 2}, Version: wire.PGVersion{Epoch: 1, Seq: 2}, Modified: c.now.Wall}
	c.results.trimmed = []wire.PGDup{expired, recent}
	for i, half := range c.halves() {
		if !slices.Equal(half.results.trimmed, []wire.PGDup{recent}) || half.info.DupTail != expired.Version {
			t.Errorf("half %d keeps %v, after %v", i, half.results.trimmed, half.info.DupTail)
		}
	}
}
