package osdmap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Limits of an erasure code.
const (
	MinDataShards = 2  // lowest k
	MaxShards     = 32 // highest k+m

	// StripeUnit is the size in bytes of each shard's part of a stripe. It equals the store's block size.
	StripeUnit = 4096
)

// ReadsNeed returns the number of OSDs needed to read an object: k in an erasure-coded pool, and 1 in a replicated
// pool.
func (p *Pool) ReadsNeed() uint32 { return max(p.K, 1) }

// RawBytes returns the total raw space that n bytes of object data occupy across the pool's OSDs.
func (p *Pool) RawBytes(n uint64) uint64 { return n * uint64(p.Size) / uint64(p.ReadsNeed()) }

// ShardsByPosition reports whether an OSD's position in a mapping determines its shard, as in an erasure pool imported
// from Ceph. In Zeph's own pools, an OSD keeps its shard when its position changes.
func (p *Pool) ShardsByPosition() bool { return p.Type == Erasure && p.K == 0 }

// checkCode validates K and Profile.
func (p *Pool) checkCode() error {
	packed := p.packed()
	switch {
	case p.K == 0 && p.Profile == "":
		if packed.unpacked() != *p {
			return fmt.Errorf("application %q: this prefix is reserved in erasure pools", p.Application)
		}
	case p.Type != Erasure:
		return fmt.Errorf("k %d, profile %q: the pool is %v", p.K, p.Profile, p.Type)
	case p.K < MinDataShards || p.K >= p.Size || p.Size > MaxShards:
		return fmt.Errorf("k %d, size %d: k must be at least %d and below size, and size at most %d",
			p.K, p.Size, MinDataShards, MaxShards)
	case p.MinSize < p.K:
		return fmt.Errorf("min_size %d: must be at least k, which is %d", p.MinSize, p.K)
	case strings.Contains(p.Profile, ";") || !isText(packed.Application):
		return fmt.Errorf("profile %q, application %q: too long, or the profile has a semicolon",
			p.Profile, p.Application)
	}
	return nil
}

// packed returns the pool in the form in which it is encoded. Clients from earlier releases reject a map with an
// unknown field and would lose access to all pools, so K and Profile are stored as a prefix of Application: "k=4
// profile=ec42;rgw".
func (p Pool) packed() Pool {
	if p.K != 0 {
		p.Application = fmt.Sprintf("k=%d profile=%s;%s", p.K, p.Profile, p.Application)
		p.K, p.Profile = 0, ""
	}
	return p
}

// unpacked is the inverse of packed. If Application has no valid prefix, the pool is returned unchanged.
func (p Pool) unpacked() Pool {
	if p.Type != Erasure {
		return p
	}
	code, application, ended := strings.Cut(p.Application, ";")
	code, started := strings.CutPrefix(code, "k=")
	number, profile, named := strings.Cut(code, " profile=")
	if k, err := strconv.ParseUint(number, 10, 32); ended && started && named && err == nil && k != 0 {
		p.K, p.Profile, p.Application = uint32(k), profile, application
	}
	return p
}

// convertPools applies packed or unpacked to a list of pools, which it does not modify.
func convertPools(pools []Pool, convert func(Pool) Pool) []Pool {
	if !slices.ContainsFunc(pools, func(p Pool) bool { return p.Type == Erasure }) {
		return pools
	}
	converted := make([]Pool, len(pools))
	for i, p := range pools {
		converted[i] = convert(p)
	}
	return converted
}
