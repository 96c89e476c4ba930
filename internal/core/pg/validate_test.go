package pg

import (
	"math"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// tamper runs a command, and edits the messages of one type while they are in transit. It returns the output.
func (w *world) tamper(typ, command string, edit func(*message)) string {
	w.do("hold *>* " + typ)
	out := w.do(command)
	isWanted := func(m *message) bool { return m.name() == typ }
	for i := 0; i < 50 && !slices.ContainsFunc(w.net.queue, isWanted); i++ {
		w.do("wait 100ms")
	}
	edited := false
	for _, m := range w.net.queue {
		if isWanted(m) {
			edit(m)
			edited = true
		}
	}
	if !edited {
		w.t.Fatalf("%q sent no %s", command, typ)
	}
	return strings.Join(append(out, w.do("release *>* "+typ)...), "\n")
}

// TestMalformedPeerMessages checks that an OSD rejects a malformed message, and that the PG continues once the sender
// repeats the message correctly.
func TestMalformedPeerMessages(t *testing.T) {
	t.Parallel()
	type test struct {
		typ     wire.Type
		command string
		edit    func(*message)
	}
	step := func(s wire.Step, payload int) test {
		return test{wire.TypeSubWrite, "write c1 b text", func(m *message) {
			m.body.(*wire.SubWrite).Steps, m.bulk = []wire.Step{s}, make([]byte, payload)
		}}
	}
	read := func(offset, length uint64) test {
		return test{wire.TypeSubRead, "read c1 a", func(m *message) {
			m.body.(*wire.SubRead).Offset, m.body.(*wire.SubRead).Length = offset, length
		}}
	}
	const peer, scrub = "map min 3", "ask pg deep-scrub"
	activate := func(shard uint8) test {
		return test{wire.TypePGActivate, peer, func(m *message) { m.body.(*wire.PGActivate).Shard = shard }}
	}
	push := func(edit func(*wire.PGPush)) test {
		return test{wire.TypePGPush, "ask pg repair", func(m *message) { edit(m.body.(*wire.PGPush)) }}
	}
	for name, c := range map[string]test{
		"short payload":  step(wire.Step{Op: wire.StepWrite, Length: 9}, 8),
		"unused payload": step(wire.Step{Op: wire.StepWrite, Length: 7}, 8),
		"unknown step":   step(wire.Step{Op: 200}, 0),
		"unplanned step": step(wire.Step{Op: wire.StepAppend, Length: 8}, 8),
		"unplanned init": step(wire.Step{Op: wire.StepInitXattr, Name: "a", Length: 8}, 8),
		"xor offset":     step(wire.Step{Op: wire.StepXor, Offset: math.MaxUint64, Length: 8}, 8),
		"truncate size":  step(wire.Step{Op: wire.StepTruncate, Offset: store.MaxObject + 1}, 0),
		"empty omap key": step(wire.Step{Op: wire.StepSetOmap}, 0),
		"read offset":    read(math.MaxUint64, 8),
		"read length":    read(0, math.MaxUint64),
		"no shard":       activate(0),
		"assigned shard": activate(4),
		"reported shard": {wire.TypePGNotify, peer, func(m *message) { m.body.(*wire.PGNotify).Info.Shard = 200 }},
		"short fold": {wire.TypePGScrubbed, scrub, func(m *message) {
			m.body.(*wire.PGScrubbed).Objects[0].Fold = []byte{1}
		}},
		"push size":     push(func(p *wire.PGPush) { p.Size = math.MaxUint64 }),
		"push past end": push(func(p *wire.PGPush) { p.Size = 1 }),
		"push omap key": push(func(p *wire.PGPush) { p.Rows = []wire.Pair{{}} }),
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{t: t}
			w.do("cluster 3 k=2 size=3 min=2")
			w.do("write c1 a a*8K")
			if c.typ == wire.TypePGPush {
				w.do("rot 2 a")
			}
			got := w.tamper(c.typ.String(), c.command, c.edit)
			if !strings.Contains(got, "rejects a malformed message") {
				t.Errorf("the message was accepted: %s", got)
			}
			w.do("wait 5s")
			if got := strings.Join(w.do("write c2 a new"), "\n"); !strings.Contains(got, ": done") {
				t.Errorf("the PG does not serve: %s", got)
			}
		})
	}
}

// TestMalformedBundle checks that a replica rejects a malformed bundle, and gets the objects when they are sent again.
func TestMalformedBundle(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*wire.PGBundle){
		"unknown kind":   func(b *wire.PGBundle) { b.Step = 200 },
		"wrong role":     func(b *wire.PGBundle) { b.Step = wire.BundlePulled },
		"short payload":  func(b *wire.PGBundle) { b.Objects[0].Size = math.MaxUint64 },
		"unused payload": func(b *wire.PGBundle) { b.Objects[0].Size = 0 },
		"empty name":     func(b *wire.PGBundle) { b.Objects[0].Attrs = []wire.Pair{{}} },
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{t: t}
			for _, command := range []string{"cluster 3 bundles", "crash 2", "map down 2", "wait 1s", "write c1 a 1"} {
				w.do(command)
			}
			got := w.tamper("pg bundle", "map up 2", func(m *message) { edit(m.body.(*wire.PGBundle)) })
			if !strings.Contains(got, "rejects a malformed message") {
				t.Errorf("the bundle was accepted: %s", got)
			}
			w.do("wait 5s")
			if got := w.do("compare"); !slices.Equal(got, []string{"3 equal copies: 1 objects"}) {
				t.Errorf("after the resend: %q", got)
			}
		})
	}
}

// TestPulledBundleWithBatch checks that a primary rejects a pulled object that claims to be part of a backfill, because
// storing it would leave the object's entry in the stored missing set.
func TestPulledBundleWithBatch(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	for _, command := range []string{"cluster 3 bundles", "crash 0", "map down 0", "wait 1s", "write c1 a 1"} {
		w.do(command)
	}
	w.do("hold 1>0 pg bundle")
	w.do("map up 0")
	for _, m := range w.net.queue {
		if b, ok := m.body.(*wire.PGBundle); ok {
			b.Objects[0].Batch = 1
		}
	}
	if got := strings.Join(w.do("release 1>0 pg bundle"), "\n"); !strings.Contains(got, "rejects a malformed message") {
		t.Errorf("the bundle was accepted: %s", got)
	}
}

// TestMalformedSubReadReply checks that a read ignores a malformed reply, and decodes the data from the other shards.
func TestMalformedSubReadReply(t *testing.T) {
	t.Parallel()
	for name, reply := range map[string]wire.SubReadReply{
		"shard":    {Shard: 200},
		"overflow": {Shard: 2, Damage: []wire.PGDamage{{Offset: 1, Length: math.MaxUint64}}},
		"count":    {Shard: 2, Damage: make([]wire.PGDamage, 100)},
	} {
		w := &world{t: t}
		w.do("cluster 3 k=2 size=3 min=2")
		w.do("write c1 a a*8K")
		_, want, _ := strings.Cut(w.do("read c1 a")[0], " ")
		got := w.tamper(wire.TypeSubRead.String()+" reply", "read c1 a", func(m *message) {
			m.body, m.bulk = &reply, make([]byte, len(m.bulk))
		})
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
