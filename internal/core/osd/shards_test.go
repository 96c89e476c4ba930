package osd

import (
	"io"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// racingShard is shard 1 of an object at version 1. If replaced is set, a write lands just before the data is accessed.
type racingShard struct {
	store.Reader
	replaced, accessed bool
}

func (r *racingShard) Stat(store.Key) (store.Info, error) {
	if r.replaced && r.accessed {
		return store.Info{Version: store.Version{Seq: 2}, Shard: 1}, nil
	}
	return store.Info{Version: store.Version{Seq: 1}, Shard: 1}, nil
}

func (r *racingShard) Read(_ []byte, k store.Key, _, n uint64) ([]byte, store.Info, error) {
	r.accessed = true
	info, err := r.Stat(k)
	return make([]byte, n), info, err
}

func (r *racingShard) Locate(_ store.Key, off, n uint64) []*io.SectionReader {
	r.accessed = true
	return []*io.SectionReader{io.NewSectionReader(nil, int64(off), int64(n))}
}

func shardRead() *wire.Read {
	return &wire.Read{Target: wire.Target{Object: "a"}, Shard: 1, Steps: []wire.Step{
		{Op: wire.StepIsVersion, Version: wire.PGVersion{Seq: 1}}, {Op: wire.StepRead, Length: 10},
	}}
}

// A shard read holds no lock, so it must notice a write that overtakes it.
func TestShardReadNoticesWrite(t *testing.T) {
	for _, verifies := range []bool{false, true} {
		for _, replaced := range []bool{false, true} {
			read := shardRead()
			read.Verifies = verifies
			result := shardReply(&racingShard{replaced: replaced}, store.Key{}, read)
			if reply, ok := result.(core.Reply); ok == replaced || ok && (reply.Sections != nil) != verifies {
				t.Errorf("verifies %v, replaced %v: %+v", verifies, replaced, result)
			}
		}
	}
}

func TestMalformedShardReads(t *testing.T) {
	if !isValidShardRead(shardRead(), 0) || isValidShardRead(shardRead(), 1) {
		t.Error("a shard read must be valid exactly if it has no payload")
	}
	for name, edit := range map[string]func(*wire.Read){
		"no name":      func(r *wire.Read) { r.Object = "" },
		"a snapshot":   func(r *wire.Read) { r.Snap = 1 },
		"no version":   func(r *wire.Read) { r.Steps = r.Steps[1:] },
		"another step": func(r *wire.Read) { r.Steps[0] = wire.Step{Op: wire.StepStat} },
		"no length":    func(r *wire.Read) { r.Steps[1].Length = 0 },
		"too long":     func(r *wire.Read) { r.Steps[1].Length = store.MaxWrite + 1 },
	} {
		read := shardRead()
		if edit(read); isValidShardRead(read, 0) {
			t.Errorf("%s: accepted", name)
		}
	}
}
