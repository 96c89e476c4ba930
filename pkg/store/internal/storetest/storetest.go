// Package storetest tests a store against the contract of package store. Each store has a test that
// calls Run:
//
//	func TestContract(t *testing.T) {
//		storetest.Run(t, func(t *testing.T, o storetest.Options) *storetest.Subject { … })
//	}
//
// The random tests are named after their seeds, so -run can repeat one of them.
//
// The package consists of these files:
//
//   - storetest.go, data.go, expect.go: the list of tests, their data, and their checks
//   - objects.go, pgs.go, list.go, outcomes.go: objects, PGs, listings and the outcomes of transactions
//   - corrupt.go, corruptkey.go, rot.go: corrupt data
//   - keep.go, clone.go, dedup.go: shards, kept writes and clones
//   - omapsize.go, split.go: the sizes of omaps, and PG splits
//   - random.go, model.go, sharing.go: random transactions, compared with a model
package storetest

import (
	"context"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Options are limits for the store under test. Zero selects the store's default.
type Options struct {
	Size      uint64 // bytes that the store may use
	QueueTxns int    // maximum number of queued transactions
}

// Subject is an empty store under test, with hooks to reopen and corrupt it.
type Subject struct {
	Store store.Store

	// Reopen closes and reopens the store.
	Reopen func(t *testing.T)

	// Damage flips stored bits. It may reopen the store. If it is nil, the tests that need it are skipped.
	Damage func(t *testing.T, what Target)
}

// Target selects the data to corrupt.
type Target struct {
	Part       store.Part // PartData, PartObject, PartOmap, PartPG, PartLog, PartRows
	Key        store.Key
	As         store.Key // for PartObject: new key for the record; if zero, corrupt the record itself
	Unreadable bool      // for PartObject: change the record's key to one that no object can have
	Off        uint64    // for PartData: offset of the corrupt byte
	Row        string    // for PartOmap and PartRows: key of the corrupt entry
	PG         osdmap.PGID
	At         store.Version // for PartLog: version of the corrupt entry
	Lost       bool          // for PartLog: the entry is lost, as if its key were corrupt
	Kept       store.Version // for PartObject: if nonzero, corrupt this kept write of the object instead of its record
}

// Open creates an empty store.
type Open func(t *testing.T, o Options) *Subject

// Run runs the whole contract test suite.
func Run(t *testing.T, open Open) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			c.run(&fixture{t, open(t, c.options)})
		})
	}
	t.Run("random", func(t *testing.T) { Random(t, open, 5, 40) })
	for _, c := range sharingCases {
		t.Run(c.name, func(t *testing.T) {
			c.run(&fixture{t, open(t, c.options)})
		})
	}
	t.Run("random sharing", func(t *testing.T) { RandomSharing(t, open, 3, 60) })
}

type testCase struct {
	name    string
	options Options
	run     func(*fixture)
}

var cases = []testCase{
	{"data", Options{}, testData},
	{"holes", Options{}, testHoles},
	{"cut and grown again", Options{}, testCut},
	{"zero", Options{}, testZero},
	{"large object", Options{}, testLarge},
	{"attributes", Options{}, testAttrs},
	{"omap", Options{}, testOmap},
	{"omap pages", Options{}, testOmapPages},
	{"omap size", Options{}, testOmapBytes},
	{"remove", Options{}, testRemove},
	{"what makes an object", Options{}, testMakes},
	{"what is not there", Options{}, testNotFound},
	{"answers are copies", Options{}, testCopies},
	{"list order", Options{}, testListOrder},
	{"list pages", Options{}, testListPages},
	{"list spans", Options{}, testListSpans},
	{"pool 0", Options{}, testPoolZero},
	{"log", Options{}, testLog},
	{"log trim and rewind", Options{}, testLogEnds},
	{"log pages", Options{}, testLogPages},
	{"pg", Options{}, testPG},
	{"pg spans", Options{}, testPGSpans},
	{"pg statistics", Options{}, testStatistics},
	{"pg rows", Options{}, testRows},
	{"pg removal", Options{}, testRemovePG},
	{"pg split", Options{}, testSplit},
	{"pg split rejected", Options{}, testSplitRejected},
	{"pg split after a corrupt record", Options{}, testSplitAfterLoss(Target{})},
	{"pg split after a lost record", Options{}, testSplitAfterLoss(Target{Unreadable: true})},
	{"split of a corrupt pg", Options{}, testSplitCorruptPG},
	{"refused whole", Options{}, testRefusedWhole},
	{"refused at once", Options{}, testRefusedAtOnce},
	{"attributes beyond the limit", Options{}, testAttrLimit},
	{"order of outcomes", Options{}, testOrder},
	{"outcome then read", Options{}, testReadInDone},
	{"nothing changes bytes after done", Options{}, testBytesOwned},
	{"busy", Options{QueueTxns: 4}, testBusy},
	{"full", Options{Size: 8 << 20}, testFull},
	{"reopen", Options{}, testReopen},
	{"close", Options{}, testClose},
	{"verify", Options{}, testVerify},
	{"damaged data", Options{}, testCorruptData},
	{"damage and partial writes", Options{}, testCorruptionSticks},
	{"damaged record", Options{}, testCorruptRecord},
	{"damaged key", Options{}, testCorruptKey},
	{"removal of a damaged key", Options{}, testRemoveCorruptKey},
	{"removal after a damaged key", Options{}, testRemoveAfterCorruptKey},
	{"count after a loss", Options{}, testCountAfterLoss},
	{"damaged omap", Options{}, testCorruptOmap},
	{"damaged pg", Options{}, testCorruptPG},
	{"damaged log", Options{}, testCorruptLog},
	{"lost log entry", Options{}, testLostLog},
}

// fixture is a Subject with test helpers.
type fixture struct {
	*testing.T
	*Subject
}

// submit submits a transaction, and waits for its outcome.
func (f *fixture) submit(build func(t *store.Txn)) error {
	f.Helper()
	var txn store.Txn
	build(&txn)
	outcomes := make(chan error, 1)
	if err := f.Store.Submit(&txn, func(err error) { outcomes <- err }); err != nil {
		return err
	}
	return <-outcomes
}

// do applies a transaction that must succeed.
func (f *fixture) do(build func(t *store.Txn)) {
	f.Helper()
	if err := f.submit(build); err != nil {
		f.Fatalf("submit: %v", err)
	}
}

// fsck checks that Fsck reports no findings.
func (f *fixture) fsck() {
	f.Helper()
	err := f.Store.Fsck(context.Background(), store.Deep, func(found store.Finding) {
		f.Errorf("fsck: %+v", found)
	})
	if err != nil {
		f.Fatalf("fsck: %v", err)
	}
}

// findings runs Fsck and returns its findings.
func (f *fixture) findings(depth store.Depth) []store.Finding {
	f.Helper()
	var all []store.Finding
	if err := f.Store.Fsck(context.Background(), depth, func(found store.Finding) { all = append(all, found) }); err != nil {
		f.Fatalf("fsck: %v", err)
	}
	return all
}
