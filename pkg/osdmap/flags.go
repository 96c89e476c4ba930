package osdmap

import (
	"fmt"
	"math/bits"
	"strings"
)

// Flags are cluster-wide settings. The bits are the same as in Ceph.
type Flags uint32

const (
	FlagNearFull    Flags = 1 << 0
	FlagFull        Flags = 1 << 1
	FlagPauseRead   Flags = 1 << 2 // clients block reads until the flag is cleared
	FlagPauseWrite  Flags = 1 << 3 // clients block writes until the flag is cleared
	FlagNoUp        Flags = 1 << 5 // the monitors do not mark OSDs up
	FlagNoDown      Flags = 1 << 6 // the monitors do not mark OSDs down
	FlagNoOut       Flags = 1 << 7 // the monitors do not mark OSDs out
	FlagNoIn        Flags = 1 << 8 // the monitors do not mark OSDs in
	FlagNoBackfill  Flags = 1 << 9
	FlagNoRecover   Flags = 1 << 10
	FlagNoScrub     Flags = 1 << 11
	FlagNoDeepScrub Flags = 1 << 12
	FlagNoRebalance Flags = 1 << 14 // backfill only degraded PGs

	FlagPause = FlagPauseRead | FlagPauseWrite
)

var flagNames = bitNames{
	0: "nearfull", 1: "full", 2: "pauserd", 3: "pausewr", 5: "noup", 6: "nodown", 7: "noout", 8: "noin",
	9: "nobackfill", 10: "norecover", 11: "noscrub", 12: "nodeep-scrub", 14: "norebalance",
}

// String returns the flags' Ceph names, separated by commas.
func (f Flags) String() string { return flagNames.list(uint64(f)) }

// FlagNames returns the Ceph names of all flags.
func FlagNames() []string { return strings.Split(Flags(flagNames.known()).String(), ",") }

// unknown returns the bits that have no name.
func (f Flags) unknown() Flags { return Flags(flagNames.unknown(uint64(f))) }

// ParseFlag looks up a flag by its name in Ceph. "pause" means both pauserd and pausewr.
func ParseFlag(name string) (Flags, error) {
	if name == "pause" {
		return FlagPause, nil
	}
	f, err := flagNames.parse(name)
	return Flags(f), err
}

// PoolFlags are per-pool settings. The bits are the same as in Ceph.
type PoolFlags uint64

const (
	PoolHashPSPool   PoolFlags = 1 << 0 // PGs with the same seed in different pools map to different OSDs
	PoolFull         PoolFlags = 1 << 1
	PoolECOverwrites PoolFlags = 1 << 2
	PoolNoDelete     PoolFlags = 1 << 4 // operators cannot delete the pool
	PoolNoPGChange   PoolFlags = 1 << 5
	PoolNoSizeChange PoolFlags = 1 << 6
	PoolNoScrub      PoolFlags = 1 << 8
	PoolNoDeepScrub  PoolFlags = 1 << 9
	PoolFullQuota    PoolFlags = 1 << 10 // the pool has reached its quota
	PoolNearFull     PoolFlags = 1 << 11
	PoolBackfillFull PoolFlags = 1 << 12
)

var poolFlagNames = bitNames{
	0: "hashpspool", 1: "full", 2: "ec_overwrites", 4: "nodelete", 5: "nopgchange", 6: "nosizechange",
	8: "noscrub", 9: "nodeep-scrub", 10: "full_quota", 11: "nearfull", 12: "backfillfull",
}

// String returns the flags' Ceph names, separated by commas.
func (f PoolFlags) String() string { return poolFlagNames.list(uint64(f)) }

// unknown returns the bits that have no name.
func (f PoolFlags) unknown() PoolFlags { return PoolFlags(poolFlagNames.unknown(uint64(f))) }

// ParsePoolFlag looks up a pool flag by its name in Ceph.
func ParsePoolFlag(name string) (PoolFlags, error) {
	f, err := poolFlagNames.parse(name)
	return PoolFlags(f), err
}

// bitNames holds the name of each flag, indexed by bit position. An empty name marks a bit that Zeph does not define.
type bitNames [16]string

func (n *bitNames) list(set uint64) string {
	var names []string
	for ; set != 0; set &= set - 1 {
		bit := bits.TrailingZeros64(set)
		if bit < len(n) && n[bit] != "" {
			names = append(names, n[bit])
		} else {
			names = append(names, fmt.Sprintf("bit%d", bit))
		}
	}
	return strings.Join(names, ",")
}

func (n *bitNames) unknown(set uint64) uint64 { return set &^ n.known() }

// known returns the bits that have a name.
func (n *bitNames) known() uint64 {
	var set uint64
	for bit, name := range n {
		if name != "" {
			set |= 1 << bit
		}
	}
	return set
}

func (n *bitNames) parse(name string) (uint64, error) {
	var known []string
	for bit, s := range n {
		if s == name && s != "" {
			return 1 << bit, nil
		}
		if s != "" {
			known = append(known, s)
		}
	}
	return 0, fmt.Errorf("flag %q: unknown, expected one of %s", name, strings.Join(known, ", "))
}
