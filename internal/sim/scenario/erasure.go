package scenario

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
)

// Code is an erasure code with K data shards and M parity shards.
type Code struct{ K, M int }

// String formats the code for ParseCode, such as 4+2.
func (c Code) String() string { return fmt.Sprintf("%d+%d", c.K, c.M) }

// ParseCode parses a code such as 4+2.
func ParseCode(text string) (Code, error) {
	data, parity, _ := strings.Cut(text, "+")
	k, errK := strconv.Atoi(data)
	m, errM := strconv.Atoi(parity)
	if c := (Code{k, m}); errK == nil && errM == nil && c.valid() {
		return c, nil
	}
	return Code{}, fmt.Errorf("%q: expected K+M, such as 4+2, with K at least %d, M at least 1, and at most %d in all",
		text, osdmap.MinDataShards, osdmap.MaxShards)
}

func (c Code) valid() bool {
	return c.K >= osdmap.MinDataShards && c.M >= 1 && c.M <= osdmap.MaxShards-c.K
}

// ReadsNeed returns the number of OSDs that it takes to read an object: k shards, or one replica.
func (p *Pool) ReadsNeed() int { return max(p.K, 1) }

// defaultSize returns the default size of a pool with k data shards, or of a replicated pool if k is 0.
func defaultSize(k int) int { return max(3, k+2) }

// defaultMinSize is like defaultSize for min_size.
func defaultMinSize(k, size int) int {
	if k == 0 {
		return min(2, size)
	}
	return min(k+1, size-1)
}

// NewPool returns the pool that a create step makes. The MinSize of a replicated pool is 0 if the monitors choose it.
func (s *Step) NewPool() Pool {
	p := Pool{Name: s.Pool, PGs: s.PGs, Size: s.Size, MinSize: s.Min, K: s.K, Domain: cmp.Or(s.Domain, "host")}
	if p.K != 0 {
		p.Size = cmp.Or(p.Size, defaultSize(p.K))
		p.MinSize = cmp.Or(p.MinSize, defaultMinSize(p.K, p.Size))
	}
	return p
}

// ErasureCommands returns the commands that create an erasure pool and a profile with the same name.
func (p *Pool) ErasureCommands(args ...string) []Command {
	profile := fmt.Sprintf("k=%d m=%d crush-failure-domain=%s", p.K, p.Size-p.K, p.Domain)
	return []Command{
		{Name: "osd erasure-code-profile set", Args: []string{"name", p.Name, "profile", profile}},
		{Name: "pool create", Args: append([]string{"name", p.Name, "profile", p.Name, "min_size", strconv.Itoa(p.MinSize),
			"pg_num", strconv.Itoa(p.PGs), "yes", "true"}, args...)},
	}
}
