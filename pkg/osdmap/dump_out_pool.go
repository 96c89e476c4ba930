package osdmap

import (
	"encoding/json"
	"fmt"

	"zeph/pkg/crush"
)

// dumpPool is a pool in Ceph's format.
type dumpPool struct {
	ID         PoolID       `json:"pool"`
	Name       string       `json:"pool_name"`
	Created    string       `json:"create_time"`
	Flags      PoolFlags    `json:"flags"`
	FlagNames  string       `json:"flags_names"`
	Type       PoolType     `json:"type"`
	Size       uint32       `json:"size"`
	MinSize    uint32       `json:"min_size"`
	Rule       crush.RuleID `json:"crush_rule"`
	ObjectHash ObjectHash   `json:"object_hash"`
	Autoscale  string       `json:"pg_autoscale_mode"`
	PGNum      uint32       `json:"pg_num"`
	PGPNum     uint32       `json:"pg_placement_num"`
	PGPTarget  uint32       `json:"pg_placement_num_target"`
	PGTarget   uint32       `json:"pg_num_target"`
	PGPending  uint32       `json:"pg_num_pending"`
	LastChange string       `json:"last_change"` // an epoch, but Ceph prints it as a string
	MaxBytes   uint64       `json:"quota_max_bytes"`
	MaxObjects uint64       `json:"quota_max_objects"`

	Options      map[string]json.Number `json:"options"`
	Applications map[string]struct{}    `json:"application_metadata"`

	dumpPoolUnused
}

// dumpPoolUnused holds the fields that are constant in a replicated pool, most of them for features that Zeph does not
// implement.
type dumpPoolUnused struct {
	PeeringCount     int          `json:"peering_crush_bucket_count"`
	PeeringTarget    int          `json:"peering_crush_bucket_target"`
	PeeringBarrier   int          `json:"peering_crush_bucket_barrier"`
	PeeringMandatory crush.ItemID `json:"peering_crush_bucket_mandatory_member"`
	LastMerge        dumpMerge    `json:"last_pg_merge_meta"`
	ForceResend      string       `json:"last_force_op_resend"`
	ForceResend13    string       `json:"last_force_op_resend_prenautilus"`
	ForceResend11    string       `json:"last_force_op_resend_preluminous"`
	AUID             int          `json:"auid"`
	SnapMode         string       `json:"snap_mode"`
	SnapSeq          int          `json:"snap_seq"`
	SnapEpoch        int          `json:"snap_epoch"`
	Snaps            []dumpSnap   `json:"pool_snaps"`
	RemovedSnaps     string       `json:"removed_snaps"`
	Tiers            [0]struct{}  `json:"tiers"`
	TierOf           int          `json:"tier_of"`
	ReadTier         int          `json:"read_tier"`
	WriteTier        int          `json:"write_tier"`
	CacheMode        string       `json:"cache_mode"`
	TargetBytes      int          `json:"target_max_bytes"`
	TargetObjects    int          `json:"target_max_objects"`
	CacheDirty       int          `json:"cache_target_dirty_ratio_micro"`
	CacheVeryDirty   int          `json:"cache_target_dirty_high_ratio_micro"`
	CacheFull        int          `json:"cache_target_full_ratio_micro"`
	CacheFlushAge    int          `json:"cache_min_flush_age"`
	CacheEvictAge    int          `json:"cache_min_evict_age"`
	Profile          string       `json:"erasure_code_profile"`
	HitSet           dumpHitSet   `json:"hit_set_params"`
	HitSetPeriod     int          `json:"hit_set_period"`
	HitSetCount      int          `json:"hit_set_count"`
	HitSetGMT        bool         `json:"use_gmt_hitset"`
	PromoteReads     int          `json:"min_read_recency_for_promote"`
	PromoteWrites    int          `json:"min_write_recency_for_promote"`
	HitSetDecay      int          `json:"hit_set_grade_decay_rate"`
	HitSetSearch     int          `json:"hit_set_search_last_n"`
	Grades           [0]struct{}  `json:"grade_table"`
	StripeWidth      int          `json:"stripe_width"`
	ExpectedObjects  int          `json:"expected_num_objects"`
	FastRead         bool         `json:"fast_read"`
}

type dumpMerge struct {
	PG            string `json:"source_pgid"`
	Ready         int    `json:"ready_epoch"`
	Started       int    `json:"last_epoch_started"`
	Clean         int    `json:"last_epoch_clean"`
	SourceVersion string `json:"source_version"`
	TargetVersion string `json:"target_version"`
}

type dumpHitSet struct {
	Type string `json:"type"`
}

type dumpSnap struct {
	ID    Epoch  `json:"snapid"`
	Stamp string `json:"stamp"`
	Name  string `json:"name"`
}

func (p *Pool) dump(snaps []Snap) dumpPool {
	d := dumpPool{
		ID: p.ID, Name: p.Name, Created: noTime, Flags: p.Flags, FlagNames: p.Flags.String(), Type: p.Type, Size: p.Size, MinSize: p.MinSize,
		Rule: p.Rule, ObjectHash: p.ObjectHash, Autoscale: "off",
		PGNum: p.PGNum, PGPNum: p.PGPNum, PGPTarget: p.TargetPGPNum(), PGTarget: p.TargetPGNum(), PGPending: p.PGNum, LastChange: fmt.Sprint(p.LastChange),
		MaxBytes: p.Quota.MaxBytes, MaxObjects: p.Quota.MaxObjects,
		Options: map[string]json.Number{}, Applications: map[string]struct{}{},
		dumpPoolUnused: dumpPoolUnused{
			PeeringMandatory: crush.None, LastMerge: dumpMerge{PG: "0.0", SourceVersion: "0'0", TargetVersion: "0'0"},
			ForceResend: "0", ForceResend13: "0", ForceResend11: "0", SnapMode: "selfmanaged", Snaps: []dumpSnap{}, RemovedSnaps: "[]",
			TierOf: -1, ReadTier: -1, WriteTier: -1, CacheMode: "none", HitSet: dumpHitSet{"none"}, HitSetGMT: true,
		},
	}
	d.Profile, d.StripeWidth = p.Profile, int(p.K)*StripeUnit
	for _, s := range snaps {
		d.Snaps = append(d.Snaps, dumpSnap{s.ID, s.Created.Timestamp(), s.Name})
		d.SnapMode, d.SnapSeq, d.SnapEpoch = "pool", int(s.ID), int(s.ID)
	}
	if p.ReadLeaseMS != 0 {
		d.Options["read_lease_interval"] = Ratio(p.ReadLeaseMS * 1000).number() // in seconds
	}
	if p.Application != "" {
		d.Applications[p.Application] = struct{}{}
	}
	return d
}
