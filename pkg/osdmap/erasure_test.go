package osdmap

import (
	"bytes"
	"strings"
	"testing"
)

func codedPool() Pool {
	p := testPool(3, "archive")
	p.Type, p.Rule, p.Size, p.MinSize, p.K, p.Profile = Erasure, 1, 4, 3, 2, "ec22"
	return p
}

// An older release that does not know Pool.K and Pool.Profile decodes them as part of Pool.Application, and re-encodes
// the map to identical bytes.
func TestCodeIsEncodedInTheApplication(t *testing.T) {
	before := testMap(t, 4, 2)
	c := before.Next(before.Modified())
	c.Pools = []Pool{codedPool()}
	decoded := must(DecodeChange(must(c.Encode())))
	m := must(before.Apply(decoded))
	encoded := must(m.Encode())
	if p, _ := must(DecodeMap(encoded)).Pool(3); p.K != 2 || p.Profile != "ec22" || p.Application != "test" {
		t.Errorf("decoded %+v", p)
	}
	var old mapWire
	if err := decode(mapMagic, encoded, &old); err != nil {
		t.Fatal(err)
	}
	if got := old.Pools[2].Application; got != "k=2 profile=ec22;test" {
		t.Errorf("an old release sees the application %q", got)
	}
	if !bytes.Equal(must(encode(mapMagic, &old)), encoded) {
		t.Error("an old release encodes other bytes")
	}
}

func TestInvalidCodes(t *testing.T) {
	m := testMap(t, 4, 2)
	c := m.Next(m.Modified())
	c.Pools = []Pool{codedPool()}
	m = must(m.Apply(c))
	for want, edit := range map[string]func(*Pool){
		"the pool is replicated": func(p *Pool) { p.Type = Replicated },
		"k must be at least 2":   func(p *Pool) { p.K = 1 },
		"k 4, size 4":            func(p *Pool) { p.K = 4 },
		"min_size 1":             func(p *Pool) { p.MinSize = 1 },
		"semicolon":              func(p *Pool) { p.Profile = "a;b" },
		"too long":               func(p *Pool) { p.Application = strings.Repeat("a", maxName) },
		"prefix is reserved":     func(p *Pool) { *p = p.packed() },
		"k 3, size 4: they are":  func(p *Pool) { p.K = 3 },
		"k 2, size 5: they are":  func(p *Pool) { p.Size = 5 },
	} {
		c := m.Next(m.Modified())
		c.Pools = []Pool{codedPool()}
		edit(&c.Pools[0])
		if _, err := m.Apply(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
