package osdmap

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

// Features is a set of capabilities that older releases do not have. Every process announces its features in the hello
// message that opens each session. A cluster uses a feature only after an operator has opted in, and from then on
// rejects peers that do not support it (docs/internals/protocol.md, section 20).
//
// There are two kinds of feature. A client feature changes the map, so every client and daemon must support it.
// Map.Requires lists the client features in use. A daemon feature is recorded in the monitors' state only, and does not
// affect clients.
type Features uint64

// Client features use bits 1 to 31. Bit 0 is reserved for wire.FeatureSealed.
const (
	FeatureSplit          Features = 1 << 1 // a pool's pg_num can increase
	FeatureUpmapPrimaries Features = 1 << 2 // the map can name the primaries of PGs (pg_upmap_primaries)
	FeatureSnapshots      Features = 1 << 3 // pools can have snapshots
)

// Daemon features use bits 32 to 63.
const (
	FeatureBalancer Features = 1 << 32 // the monitors remove invalid upmaps and run the balancer
	FeatureOSDFlags Features = 1 << 36 // the monitors honor noout flags on individual OSDs and buckets
	FeatureErasure  Features = 1 << 37 // pools can be erasure-coded
)

// featureNames lists the features of this release in ascending order. The monitors store the names, so the names must
// never change.
var featureNames = []struct {
	feature Features
	name    string
}{
	{FeatureSplit, "pg_split"},
	{FeatureUpmapPrimaries, "pg_upmap_primaries"},
	{FeatureSnapshots, "snapshots"},
	{FeatureBalancer, "balancer"},
	{FeatureOSDFlags, "osd_flags"},
	{FeatureErasure, "erasure"},
}

// SupportedFeatures returns all features of this release.
func SupportedFeatures() Features {
	var all Features
	for _, n := range featureNames {
		all |= n.feature
	}
	return all
}

// ParseFeature looks up a feature by name.
func ParseFeature(name string) (Features, error) {
	for _, n := range featureNames {
		if n.name == name {
			return n.feature, nil
		}
	}
	return 0, fmt.Errorf("unknown feature %q: expected one of %v", name, SupportedFeatures())
}

// Client returns the client features in the set.
func (f Features) Client() Features { return f & (1<<32 - 1) }

// Names returns the names of the features in ascending order. An unknown feature from a later release is named after
// its bit.
func (f Features) Names() []string {
	names := []string{}
	for _, n := range featureNames {
		if f&n.feature != 0 {
			names = append(names, n.name)
		}
	}
	for rest := uint64(f &^ SupportedFeatures()); rest != 0; rest &= rest - 1 {
		names = append(names, fmt.Sprintf("bit%d", bits.TrailingZeros64(rest)))
	}
	return names
}

// String returns the names of the features, separated by commas.
func (f Features) String() string { return strings.Join(f.Names(), ", ") }

// checkRequirable returns an error if the set contains a feature that a map cannot require in this release.
func (f Features) checkRequirable() error {
	if bad := f &^ SupportedFeatures().Client(); bad != 0 {
		return fmt.Errorf("requires %v, which is not a client feature of this release", bad)
	}
	return nil
}

// Requires returns the client features that the cluster uses. A feature is never removed.
func (m *Map) Requires() Features { return m.requires }

// WithoutFeatures returns a copy of the map without the fields that belong to optional features, so that every release
// can decode it. The stripped map lets an older client reach a daemon, which then rejects the client with an error that
// advises upgrading. Do not apply Changes to the result.
func (m *Map) WithoutFeatures() *Map {
	plain := *m
	plain.requires, plain.upmapPrimary = 0, nil
	plain.setSnaps(nil)
	plain.pools = slices.Clone(m.pools)
	for i := range plain.pools {
		plain.pools[i].PGNumTarget, plain.pools[i].PGPNumTarget = 0, 0
	}
	return &plain
}
