package pg

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core"
)

var random = flag.Int("random", 30, "how many random scripts are played")

// TestRandom plays random scripts in which clients append numbered words while OSDs crash, are partitioned, or suffer
// slow disks and corrupt objects, and the PG moves and is scrubbed. After all faults are healed, each acknowledged word
// must exist exactly once and all replicas must be equal.
func TestRandom(t *testing.T) {
	t.Parallel()
	for seed := range *random {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := newChaos(t, uint64(seed), 3, "size=3 min=2")
			c.run(100)
			c.finish()
		})
	}
}

// TestRandomBundles is like TestRandom, but recovery copies the objects in bundles.
func TestRandomBundles(t *testing.T) {
	t.Parallel()
	for seed := range *random {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := newChaos(t, uint64(seed), 3, "size=3 min=2 bundles")
			c.run(100)
			c.finish()
		})
	}
}

// TestRandomSmallLimits is like TestRandom, but with limits so low that logs are merged, sent and trimmed in slices.
func TestRandomSmallLimits(t *testing.T) {
	t.Parallel()
	for seed := range *random {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			size, pool := 3, "size=3 min=2"
			if seed%2 == 1 {
				size, pool = 4, "k=2 size=4 min=3 raw=0,1,2,3"
			}
			c := newChaos(t, uint64(seed), size, pool+" maxlog=1 rows=16 page=2")
			c.run(100)
			c.finish()
		})
	}
}

// TestRandomErasure is like TestRandom, but for erasure-coded pools. Its payloads are long enough to fill several
// stripes.
func TestRandomErasure(t *testing.T) {
	t.Parallel()
	for seed := range *random {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			code := []struct{ k, size, minSize int }{{2, 3, 2}, {2, 4, 3}, {4, 6, 5}}[seed%3]
			c := newChaos(t, uint64(seed), code.size, fmt.Sprintf("k=%d size=%d min=%d raw=%s",
				code.k, code.size, code.minSize, "0,1,2,3,4,5"[:2*code.size-1]))
			c.run(100)
			c.finish()
		})
	}
}

// chaos is one random run.
type chaos struct {
	t        *testing.T
	w        *world
	rand     *core.Rand
	lines    []string
	size     int // of the pool
	words    int
	open     map[string]string // commands still awaiting a final reply, keyed by the word that they append
	acked    map[string]bool
	objects  []string
	lostTail bool // a disk has lost acknowledged writes
	rotten   bool // a replica may still be corrupt
}

func newChaos(t *testing.T, seed uint64, size int, pool string) *chaos {
	c := &chaos{
		t: t, w: &world{t: t}, rand: core.RandFor(seed, "chaos"), open: map[string]string{}, acked: map[string]bool{},
		objects: []string{"a", "b", "c", "d", "e", "f"}, size: size,
	}
	logs := []string{"2", "10", "1000"}[c.rand.IntN(3)]
	c.do("cluster %d %s batch=2 push=50 log=%s", size+2, pool, logs)
	return c
}

// do executes a line and records the replies to clients.
func (c *chaos) do(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	c.lines = append(c.lines, line)
	for _, out := range c.w.do(line) {
		c.lines = append(c.lines, "\t"+out)
		if strings.Contains(out, "exits") || strings.Contains(out, "panic") || strings.Contains(out, "replica failed") {
			c.fail("an OSD has exited, or a replica has failed")
		}
		if strings.HasSuffix(out, " rows") || strings.HasSuffix(out, " items") {
			c.fail("a limit was exceeded")
		}
		what, reply, _ := strings.Cut(out, ": ")
		f := strings.Fields(what)
		if len(f) == 4 && f[1] == "append" && strings.HasPrefix(reply, "done") {
			c.acked[f[3]] = true
			delete(c.open, f[3])
		}
		if len(f) == 4 && f[1] == "append" && reply == "forgotten" {
			delete(c.open, f[3]) // the append may or may not have been executed
		}
	}
}

func (c *chaos) fail(format string, args ...any) {
	if p := c.w.primary(); p != nil && p.pg != nil {
		c.do("show %d query", p.id)
	}
	c.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(c.lines, "\n"))
}

func (c *chaos) osd() *testOSD { return c.w.osds[c.rand.IntN(len(c.w.osds))] }

func (c *chaos) run(steps int) {
	for range steps {
		switch n := c.rand.IntN(100); {
		case n < 5 && c.w.isErasure():
			c.tear()
		case n < 40:
			c.append()
		case n < 46:
			c.resend()
		case n < 48:
			c.isolate()
		case n < 50:
			c.slow()
		case n < 65:
			c.do("wait %dms", 50*(1+c.rand.IntN(20)))
		case n < 72:
			c.down()
		case n < 80:
			c.up()
		case n < 84:
			c.do("map raw %s", c.raw())
		case n < 88:
			a, b := c.osd().id, c.osd().id
			if a != b {
				c.do("reset %d-%d", a, b)
			}
		case n < 91:
			c.do("disk %d hold", c.osd().id)
		case n < 94:
			for _, o := range c.w.osds {
				c.do("disk %d go", o.id)
			}
		case n < 96:
			a, b := c.osd().id, c.osd().id
			if a != b {
				c.do("cut %d>%d", a, b)
			}
		case n < 98:
			c.do("heal")
		default:
			c.scrub()
		}
	}
}

// isolate partitions the primary, lets it accept a write that reaches no other OSD, and marks it down.
func (c *chaos) isolate() {
	p := c.w.primary()
	if p == nil || p.pg == nil {
		return
	}
	c.do("cut %d-*", p.id)
	for range 1 + c.rand.IntN(3) {
		c.append()
	}
	c.do("map down %d", p.id)
	if c.rand.Chance(500_000) {
		c.do("crash %d keep=9", p.id)
	}
	c.do("heal")
}

// tear lets a few writes reach only some shards, and then stops some OSDs. At most once per run, and only if the pool
// has two or more parity shards, one stopped OSD's disk also loses those writes.
func (c *chaos) tear() {
	for _, o := range c.w.osds {
		c.do("disk %d mark", o.id)
		if c.rand.Chance(250_000) {
			c.do("drop *>%d sub-write", o.id)
		}
	}
	for range 1 + c.rand.IntN(3) {
		c.append()
	}
	var stopped []*testOSD
	for _, o := range c.w.osds {
		if o.running && c.w.newest().IsUp(o.id) && c.rand.Chance(300_000) {
			c.do("%s %d", []string{"crash", "stop"}[c.rand.IntN(2)], o.id)
			stopped = append(stopped, o)
		}
	}
	if len(stopped) > 0 && !c.lostTail && !c.rotten && c.size > c.w.k+1 {
		c.lostTail = true
		stopped[0].uncleanStops++
		c.do("disk %d revert", stopped[0].id)
	}
	for _, o := range stopped {
		c.do("map down %d", o.id)
	}
	c.do("heal")
	for _, o := range stopped[:c.rand.IntN(len(stopped)+1)] {
		c.do("map up %d", o.id)
	}
}

// slow delays one type of message for a while.
func (c *chaos) slow() {
	types := []string{"pg push", "pg cursor", "pg cursor ack", "pg pushed", "pg activate", "pg activated", "sub-write", "sub-write reply", "pg notify"}
	if c.w.set.Bundles {
		types = append(types, "pg bundle", "pg bundle")
	}
	typ := types[c.rand.IntN(len(types))]
	c.do("hold *>%d %s", c.osd().id, typ)
	rule := strings.TrimPrefix(c.lastCommand(), "hold ")
	for range c.rand.IntN(5) {
		switch c.rand.IntN(4) {
		case 0:
			c.do("wait %dms", 100*(1+c.rand.IntN(10)))
		case 1:
			c.up()
		case 2:
			c.do("map raw %s", c.raw())
		default:
			c.append()
		}
	}
	c.do("release %s", rule)
}

func (c *chaos) lastCommand() string {
	for i := len(c.lines) - 1; ; i-- {
		if !strings.HasPrefix(c.lines[i], "\t") {
			return c.lines[i]
		}
	}
}

func (c *chaos) append() {
	c.words++
	word := fmt.Sprintf("<%d>", c.words)
	if c.w.isErasure() {
		word += fmt.Sprintf("*1,.*%d", c.rand.IntN(6000))
	}
	c.open[word] = fmt.Sprintf("append c%d %s %s id=%d", c.words%3, c.objects[c.rand.IntN(len(c.objects))], word, c.words)
	c.do("%s", c.open[word])
}

// resend resends an append that has had no reply.
func (c *chaos) resend() {
	var words []string
	for w := range c.open {
		words = append(words, w)
	}
	slices.Sort(words)
	if len(words) > 0 {
		c.do("%s resend", c.open[words[c.rand.IntN(len(words))]])
	}
}

// raw returns a random CRUSH mapping.
func (c *chaos) raw() string {
	ids := strings.Split("01234567"[:len(c.w.osds)], "")
	for i := range ids {
		j := i + c.rand.IntN(len(ids)-i)
		ids[i], ids[j] = ids[j], ids[i]
	}
	return strings.Join(ids[:c.size], ",")
}

// down marks an OSD down. It may have crashed, or only be partitioned from the monitors.
func (c *chaos) down() {
	o := c.osd()
	up := 0
	for _, other := range c.w.osds {
		if c.w.newest().IsUp(other.id) {
			up++
		}
	}
	if !c.w.newest().IsUp(o.id) || up < 2 {
		return
	}
	if c.rand.Chance(600_000) {
		c.do("crash %d keep=%d", o.id, c.rand.IntN(4))
	}
	c.do("map down %d", o.id)
}

func (c *chaos) up() {
	if o := c.osd(); !c.w.newest().IsUp(o.id) {
		c.do("map up %d", o.id)
	}
}

// scrub corrupts one replica of an object if the PG is clean, and starts a repair.
func (c *chaos) scrub() {
	p := c.w.primary()
	if p == nil || p.pg == nil || p.pg.State() != "active+clean" {
		return
	}
	if c.w.isErasure() && (c.lostTail || c.size == c.w.k+1) {
		return // a write may exist on only k intact shards, so corrupting one would lose it
	}
	at := c.w.view(c.w.newest().Epoch()).Mapping.Acting
	o, name := c.w.osds[at[c.rand.IntN(len(at))]], c.objects[c.rand.IntN(len(c.objects))]
	if !o.store.Damage(c.w.key(name), 0, 1) {
		return
	}
	c.lines = append(c.lines, fmt.Sprintf("rot %d %s", o.id, name))
	c.do("ask pg repair")
	c.do("wait 1s")
	c.do("until clean 10s")
	if v, err := o.store.Verify(c.w.key(name)); err != nil || len(v.Damage) > 0 {
		c.rotten = true // a partition kept the scrub from finishing
	}
}

// finish heals all faults, and checks the result.
func (c *chaos) finish() {
	c.do("heal")
	for _, o := range c.w.osds {
		c.do("disk %d go", o.id)
		if !c.w.newest().IsUp(o.id) {
			c.do("map up %d", o.id)
		}
	}
	c.do("until clean 60s")
	for len(c.open) > 0 {
		before := len(c.open)
		c.resend()
		c.do("wait 200ms")
		if len(c.open) == before {
			c.fail("an append is not answered")
		}
	}
	if c.rotten {
		c.do("ask pg repair")
		c.do("wait 2s")
	}
	c.do("until clean 10s")
	c.do("compare")
	if last := c.lines[len(c.lines)-1]; !strings.Contains(last, "3 equal copies") &&
		!strings.Contains(last, fmt.Sprint(c.size, " matching shards")) {
		c.fail("copies differ")
	}
	all := ""
	for _, name := range c.objects {
		data, _, err := c.w.primary().store.Read(nil, c.w.key(name), 0, 1<<20)
		if err == nil && c.w.isErasure() {
			data, err = c.w.decode(c.w.view(c.w.newest().Epoch()).Mapping.Acting, c.w.key(name))
		}
		if err == nil {
			all += string(data)
		}
	}
	for word := range c.acked {
		if n := strings.Count(all, string(expand(word))); n != 1 {
			c.fail("%s exists %d times", word, n)
		}
	}
}
