package sim

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

var codes = []scenario.Code{{K: 2, M: 1}, {K: 2, M: 2}, {K: 4, M: 2}}

// TestErasure is like TestSeeds, with erasure pools.
func TestErasure(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(t, 6, 30)) {
		simulate(t, Options{Seed: seed + 1, Erasure: codes, Quiet: true})
	}
	for seed := range uint64(300) {
		if err := (&Options{Seed: seed, Erasure: codes}).Validate(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestCheckersCoder checks the checkers' own erasure coder against hand-computed values. With k=2 and data bytes a and
// b, the first parity byte is a/2 + b/3 in GF(2^8), where 1/2 = 0x8e and 1/3 = 0xf4.
func TestCheckersCoder(t *testing.T) {
	t.Parallel()
	object := make([]byte, store.BlockSize+2)
	object[0], object[1], object[2], object[store.BlockSize+1] = 1, 2, 2, 1
	if got, want := shardOf(object, 2, 3)[:4], []byte{0x8e, 1 ^ 0xf4, 1, 0}; !bytes.Equal(got, want) {
		t.Errorf("the parity starts with %x, want %x", got, want)
	}
	if !bytes.Equal(joinShards([][]byte{shardOf(object, 2, 1), shardOf(object, 2, 2)}), object) {
		t.Error("the data shards do not add up to the object")
	}
}

// TestErasureCheckers changes the disks of a healthy 2+2 pool directly, and expects the checkers to notice.
func TestErasureCheckers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		want   string
		shards []uint8 // the shards to change
		change func(t *store.Txn, key store.Key)
	}{
		{"", []uint8{1, 4}, (*store.Txn).Remove},
		{"cannot be decoded (I12)", []uint8{1, 2, 4}, (*store.Txn).Remove},
		{"parity is wrong (I8)", []uint8{3}, flipFirstByte},
		{"a data shard is wrong (I8)", []uint8{1}, flipFirstByte},
	} {
		run := NewRunning(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, OSDs: 4, PGs: 1, K: 2}})
		c := run.c
		if !run.startCluster() {
			t.Fatal(run.findings.violations)
		}
		run.clients.all[0].begin(history.Write, "reg.0", false, 0)
		c.w.Run(c.w.now + 2*time.Second)
		key := c.keyOf("reg.0")
		for _, o := range c.osds {
			if info, _ := o.Store().Stat(key); slices.Contains(tt.shards, info.Shard) {
				var txn store.Txn
				tt.change(&txn, key)
				if err := o.Store().Submit(&txn, func(error) {}); err != nil {
					t.Fatal(err)
				}
				o.Store().Commit(o.Store().Pending())
			}
		}
		run.checkers.erasure.checkDecodable()
		run.checkers.contents.checkContents()
		if got := append(run.findings.violations, Violation{})[0].What; got != tt.want {
			t.Errorf("shards %v: got %v, want %q", tt.shards, run.findings.violations, tt.want)
		}
	}
}

func flipFirstByte(t *store.Txn, key store.Key) { t.Xor(key, 0, []byte{1}) }
