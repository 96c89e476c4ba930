package pg

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestShardOmapEntries checks the limit on the number of omap entries, using entries that are far too small to reach
// the omap's byte limit.
func TestShardOmapEntries(t *testing.T) {
	t.Parallel()
	w, name := &world{t: t}, strings.Repeat("n", store.MaxName)
	w.do("cluster 3 k=2 size=3 min=2")
	for _, step := range [][2]string{
		{fmt.Sprint("keys c1 NAME ", store.MaxShardOmapRows(w.key(name))), "done"},
		{"omap c1 NAME more text", "too large"},
		{"omap c1 NAME 00000 replaced", "done"},
	} {
		got := strings.Join(w.do(strings.Replace(step[0], "NAME", name, 1)), "\n")
		if got = strings.ReplaceAll(got, name, "NAME"); !strings.Contains(got, ": "+step[1]) {
			t.Errorf("%s: got %q, want %s", step[0], got, step[1])
		}
	}
}

// TestGatheringIsLinear checks that the work for a request grows linearly with the number of ranges that it reads,
// because the OSD serves nothing else in the meantime. Allocations stand in for processor time.
func TestGatheringIsLinear(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3 k=2 size=3 min=2")
	w.do("write c1 a a*8K")
	allocations := func(ranges int) float64 {
		return testing.AllocsPerRun(1, func() {
			got := fmt.Sprint(w.do("writeat c1 a" + strings.Repeat(" 5K x", ranges)))
			if !strings.Contains(got, ": done") {
				t.Fatal(got)
			}
		})
	}
	if few, many := allocations(100), allocations(400); many > 6*few {
		t.Errorf("%v allocations for 100 ranges, and %v for 400", few, many)
	}
}

// locatingReader is a store that holds one shard, and offers to send it straight from its file.
type locatingReader struct{ store.Reader }

func (locatingReader) Stat(store.Key) (store.Info, error) {
	return store.Info{Size: 1 << 20, Shard: 1}, nil
}

func (r locatingReader) Attrs(k store.Key) ([]store.Attr, store.Info, error) {
	info, err := r.Stat(k)
	return []store.Attr{{Name: wire.SumAttr, Value: []byte("sum")}}, info, err
}

func (locatingReader) Locate(_ store.Key, off, n uint64) []*io.SectionReader {
	return []*io.SectionReader{io.NewSectionReader(nil, int64(off), int64(n))}
}

// TestShardIsNeverSentUnverified checks that a read which accepts unverified data (8.3) does not get the local shard in
// place of the object.
func TestShardIsNeverSentUnverified(t *testing.T) {
	read := func(r store.Reader) *readResult {
		return readSteps(r, store.Key{}, []wire.Step{{Op: wire.StepRead}}, nil, true)
	}
	if a := read(locatingReader{}); !a.reply.Unverified {
		t.Fatalf("the read does not use sections even without a view: %+v", a)
	}
	view := &objectView{Reader: locatingReader{}}
	if a := read(view); a.sections != nil || len(view.ranges) != 1 {
		t.Errorf("%d sections of the shard, and the ranges %v to collect", len(a.sections), view.ranges)
	}
}
