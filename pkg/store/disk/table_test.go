package disk

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// TestTableSnapshots checks that each snapshot keeps its rows, in order, while the table changes concurrently.
func TestTableSnapshots(t *testing.T) {
	random, table, model := rand.New(rand.NewPCG(1, 2)), newTable(), map[string]string{}
	var readers sync.WaitGroup
	for n := range 3000 {
		key := string("LO"[random.IntN(2)]) + strconv.Itoa(random.IntN(1000))
		model[key] = strconv.Itoa(n)
		if table.set(row{key[0], []byte(key[1:]), []byte(model[key])}); n%300 == 0 {
			snapshot, want := table.snapshot(), maps.Clone(model)
			readers.Go(func() { checkTable(t, snapshot, want) })
		}
	}
	readers.Wait()
	checkTable(t, table, model)
}

// TestTableAscendingRuns checks searches that resume from the previous insertion: each run of keys ascends, with gaps
// that later runs fill in.
func TestTableAscendingRuns(t *testing.T) {
	random, table, model := rand.New(rand.NewPCG(3, 4)), newTable(), map[string]string{}
	for run := range 200 {
		for n := random.IntN(5000); n < 10_000; n += 1 + random.IntN(1<<(2+run%10)) {
			key := string("LO"[random.IntN(2)]) + strings.Repeat("p", pgKeyBytes) + strconv.Itoa(10_000+n)
			model[key] = "set"
			table.set(row{key[0], []byte(key[1:]), []byte(model[key])})
		}
	}
	checkTable(t, table, model)
}

// checkTable compares a table with want, whose keys are the bucket byte followed by the entry's key.
func checkTable(t *testing.T, table *table, want map[string]string) {
	var forward, backward []string
	for c := table.seek(row{}); c.at != nil; c.next() {
		forward = append(forward, string(c.row.bucket)+string(c.row.key))
	}
	for c := table.seekBefore(row{bucket: 'Z'}); c.at != nil; c = table.seekBefore(c.row) {
		backward = append(backward, string(c.row.bucket)+string(c.row.key))
	}
	slices.Reverse(backward)
	if keys := slices.Sorted(maps.Keys(want)); !slices.Equal(forward, keys) || !slices.Equal(backward, keys) {
		t.Errorf("scans found %d and %d keys, expected %d in order", len(forward), len(backward), len(keys))
	}
	for n := range 1000 {
		key := strconv.Itoa(n)
		if r, _ := table.get(bucketObjects, []byte(key)); string(r.value) != want["O"+key] {
			t.Errorf("key %s: got %q, expected %q", key, r.value, want["O"+key])
		}
	}
}
