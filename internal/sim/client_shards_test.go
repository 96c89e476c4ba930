package sim

import (
	"slices"
	"testing"
	"time"

	"zeph/pkg/wire"
)

const (
	fetchedShards = "client has fetched the shards of a read"
	askedPrimary  = "client asks the primary after a shard has failed"
)

const codedReads = `
cluster: {mons: 1, osds: 3, pg_num: 1, k: 2, size: 3, min_size: 2}
hardware: {disk: {read: 100GB/s, write: 100GB/s}, nic: 100MB/s}
data: {objects: 2, size: 4000000}
`

// TestLargeReadsBypassThePrimary reads 4 MB, which takes 40 ms to reach the client, and 20 ms more if half of it must
// first reach the primary.
func TestLargeReadsBypassThePrimary(t *testing.T) {
	t.Parallel()
	m := experiment(t, codedReads+"workload: {readers: 1, reads: 100 %, think: 0s}\nseconds: 1")
	within(t, "a read", m.Load.Reads.Mean, 40*time.Millisecond, 0.1)
}

// TestReferralsWaitTheirTurn has more readers than the network card can serve within the timeout of a shard.
func TestReferralsWaitTheirTurn(t *testing.T) {
	t.Parallel()
	r := Run(experimentOptions(t, codedReads+"workload: {readers: 1, lanes: 40, reads: 100 %, think: 0s}\nseconds: 3"))
	if !r.OK || r.Reached[fetchedShards] < 60 || r.Reached[askedPrimary] > 0 {
		t.Errorf("got %v, %v", r.Violations, r.Reached)
	}
}

// TestShardReadsUnderFaults checks that the checkers see both outcomes of a referral.
func TestShardReadsUnderFaults(t *testing.T) {
	t.Parallel()
	r := Run(Options{Seed: 3, Erasure: codes, Seconds: 4, Faults: []string{"crash"}, Quiet: true})
	if !r.OK || r.Reached[fetchedShards] == 0 || r.Reached[askedPrimary] == 0 {
		t.Errorf("got %v, %v", r.Violations, r.Reached)
	}
}

// TestShardOfAnotherVersionIsCaught makes the holders of shards send whichever version they have.
func TestShardOfAnotherVersionIsCaught(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed < 40; seed += 2 { // only odd seeds refer small reads to the shards
		if tearsObject(t, seed) {
			return
		}
	}
	t.Error("no run has a torn object")
}

func tearsObject(t *testing.T, seed uint64) bool {
	t.Helper()
	running := NewRunning(Options{Seed: seed, Erasure: codes, Seconds: 4, Objects: 2, Faults: []string{}, Quiet: true})
	if !running.begin() {
		t.Fatal(running.conclude().Violations)
	}
	c := running.c
	c.w.onArrival = func(_, to *Node, _ wire.Class, m *message) {
		read, ok := m.body.(*wire.Read)
		if !ok || read.Shard == 0 {
			return
		}
		if info, err := to.Store().Stat(c.keyOf(read.Object)); err == nil {
			read.Steps[0].Version = wire.PGVersion(info.Version)
		}
	}
	running.runFaults()
	return slices.ContainsFunc(running.conclude().Violations, func(v Violation) bool { return v.What == "torn object" })
}
