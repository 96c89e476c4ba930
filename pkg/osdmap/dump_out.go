package osdmap

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/crush"
)

// Dump returns the map as JSON, in the format of Ceph 16's "ceph osd dump -f json". ParseDump reads it back. As in
// Ceph, the CRUSH map is not included; see crush.Map.Dump.
//
// The output has every key that Ceph prints. Keys for features that Zeph does not have, such as cache tiers and
// snapshots, have the values that mean "not in use". Timestamps that a Map does not record are "0.000000", which in
// Ceph means never.
func (m *Map) Dump() []byte {
	d := dumpMap{
		Epoch: m.epoch, FSID: m.fsid.String(), Created: m.created.Timestamp(), Modified: m.modified.Timestamp(),
		LastUpChange: noTime, LastInChange: noTime,
		Flags: m.flags.String(), FlagsNum: m.flags, FlagsSet: splitNames(m.flags.String()),
		CrushVersion: m.epoch, // use the current epoch, because a Map does not record when its CRUSH map changed
		Full:         m.ratios.Full.number(), BackfillFull: m.ratios.BackfillFull.number(), NearFull: m.ratios.NearFull.number(),
		PoolMax: m.poolMax, MaxOSD: m.maxOSD,
		// Report Luminous for clients, because Zeph computes the same mappings as they do, and Pacific (Ceph 16) for
		// OSDs, because the dump has that release's keys.
		RequireMinClient: "luminous", MinClient: "luminous", RequireOSD: "pacific",
		Pools: []dumpPool{}, OSDs: []dumpOSD{}, XInfo: []dumpXInfo{},
		Upmap: []dumpMapping{}, UpmapItems: []dumpItems{}, PGTemp: []dumpMapping{}, PrimaryTemp: []any{},
		Profiles: dumpCodes{},
	}
	for _, p := range m.pools {
		d.Pools = append(d.Pools, p.dump(m.Snaps(p.ID)))
		if p.K != 0 {
			d.Profiles[p.Profile] = map[string]string{"k": fmt.Sprint(p.K), "m": fmt.Sprint(p.Size - p.K)}
		}
	}
	for id, o := range m.OSDs() {
		d.OSDs = append(d.OSDs, o.dump(id))
		d.XInfo = append(d.XInfo, dumpXInfo{ID: id, DownStamp: noTime, OldWeight: o.OldWeight, LastScrub: noTime})
	}
	for pg, osds := range m.upmap.all() {
		d.Upmap = append(d.Upmap, dumpMapping{pg.String(), osds})
	}
	for pg, items := range m.upmapItems.all() {
		moves := dumpItems{PG: pg.String()}
		for _, it := range items {
			moves.Mappings = append(moves.Mappings, dumpItem(it))
		}
		d.UpmapItems = append(d.UpmapItems, moves)
	}
	for pg, osd := range m.upmapPrimary.all() {
		d.UpmapPrimaries = append(d.UpmapPrimaries, dumpPrimary{pg.String(), osd})
		d.RequireMinClient, d.MinClient = "reef", "reef"
	}
	for pg, osds := range m.pgTemp.all() {
		d.PGTemp = append(d.PGTemp, dumpMapping{pg.String(), osds})
	}
	for pg, osd := range m.primaryTemp.all() {
		d.PrimaryTemp = append(d.PrimaryTemp, pg.String(), osd)
	}
	out, err := json.Marshal(d)
	if err != nil {
		panic(fmt.Sprintf("osdmap: Dump: %v", err)) // cannot happen: the dump holds only numbers and strings
	}
	return out
}

// noTime is how Ceph prints an unset timestamp.
const noTime = "0.000000"

type dumpMap struct {
	Epoch            Epoch         `json:"epoch"`
	FSID             string        `json:"fsid"`
	Created          string        `json:"created"`
	Modified         string        `json:"modified"`
	LastUpChange     string        `json:"last_up_change"`
	LastInChange     string        `json:"last_in_change"`
	Flags            string        `json:"flags"`
	FlagsNum         Flags         `json:"flags_num"`
	FlagsSet         []string      `json:"flags_set"`
	CrushVersion     Epoch         `json:"crush_version"`
	Full             json.Number   `json:"full_ratio"`
	BackfillFull     json.Number   `json:"backfillfull_ratio"`
	NearFull         json.Number   `json:"nearfull_ratio"`
	Snapshot         string        `json:"cluster_snapshot"`
	PoolMax          PoolID        `json:"pool_max"`
	MaxOSD           int32         `json:"max_osd"`
	RequireMinClient string        `json:"require_min_compat_client"`
	MinClient        string        `json:"min_compat_client"`
	RequireOSD       string        `json:"require_osd_release"`
	Pools            []dumpPool    `json:"pools"`
	OSDs             []dumpOSD     `json:"osds"`
	XInfo            []dumpXInfo   `json:"osd_xinfo"`
	Upmap            []dumpMapping `json:"pg_upmap"`
	UpmapItems       []dumpItems   `json:"pg_upmap_items"`
	UpmapPrimaries   []dumpPrimary `json:"pg_upmap_primaries,omitempty"` // since Ceph 18
	PGTemp           []dumpMapping `json:"pg_temp"`
	PrimaryTemp      []any         `json:"primary_temp"` // PGs and OSDs alternate

	Blocklist        struct{}    `json:"blocklist"`
	RangeBlocklist   struct{}    `json:"range_blocklist"`
	Profiles         dumpCodes   `json:"erasure_code_profiles"`
	RemovedSnaps     [0]struct{} `json:"removed_snaps_queue"`
	NewRemovedSnaps  [0]struct{} `json:"new_removed_snaps"`
	NewPurgedSnaps   [0]struct{} `json:"new_purged_snaps"`
	CrushNodeFlags   struct{}    `json:"crush_node_flags"`
	DeviceClassFlags struct{}    `json:"device_class_flags"`
	Stretch          dumpStretch `json:"stretch_mode"`
}

// dumpCodes holds the keys and values of each erasure code profile, by name.
type dumpCodes map[string]map[string]string

type dumpStretch struct {
	Enabled    bool `json:"stretch_mode_enabled"`
	Buckets    int  `json:"stretch_bucket_count"`
	Degraded   int  `json:"degraded_stretch_mode"`
	Recovering int  `json:"recovering_stretch_mode"`
	Bucket     int  `json:"stretch_mode_bucket"`
}

type dumpMapping struct {
	PG   string  `json:"pgid"`
	OSDs []OSDID `json:"osds"`
}

type dumpItems struct {
	PG       string     `json:"pgid"`
	Mappings []dumpItem `json:"mappings"`
}

type dumpPrimary struct {
	PG  string `json:"pgid"`
	OSD OSDID  `json:"primary_osd"`
}

type dumpItem struct {
	From OSDID `json:"from"`
	To   OSDID `json:"to"`
}

// dumpXInfo is Ceph's record of an OSD's past failures. Of its fields, a Map stores only the old weight.
type dumpXInfo struct {
	ID          OSDID        `json:"osd"`
	DownStamp   string       `json:"down_stamp"`
	LaggyChance int          `json:"laggy_probability"`
	LaggyTime   int          `json:"laggy_interval"`
	Features    int          `json:"features"`
	OldWeight   crush.Weight `json:"old_weight"`
	LastScrub   string       `json:"last_purged_snaps_scrub"`
	DeadEpoch   int          `json:"dead_epoch"`
}

type dumpOSD struct {
	ID             OSDID       `json:"osd"`
	UUID           string      `json:"uuid"`
	Up             int         `json:"up"`
	In             int         `json:"in"`
	Weight         json.Number `json:"weight"`
	Affinity       json.Number `json:"primary_affinity"`
	CleanBegin     Epoch       `json:"last_clean_begin"`
	CleanEnd       Epoch       `json:"last_clean_end"`
	UpFrom         Epoch       `json:"up_from"`
	UpThru         Epoch       `json:"up_thru"`
	DownAt         Epoch       `json:"down_at"`
	LostAt         Epoch       `json:"lost_at"`
	PublicAddrs    dumpAddrs   `json:"public_addrs"`
	ClusterAddrs   dumpAddrs   `json:"cluster_addrs"`
	HeartbeatBack  dumpAddrs   `json:"heartbeat_back_addrs"`
	HeartbeatFront dumpAddrs   `json:"heartbeat_front_addrs"`
	PublicAddr     string      `json:"public_addr"`
	ClusterAddr    string      `json:"cluster_addr"`
	BackAddr       string      `json:"heartbeat_back_addr"`
	FrontAddr      string      `json:"heartbeat_front_addr"`
	State          []string    `json:"state"`
}

// dump returns the OSD in Ceph's format. Ceph has only four addresses per OSD, so dump includes Zeph's data and
// heartbeat endpoints and omits the rest.
func (o *OSD) dump(id OSDID) dumpOSD {
	d := dumpOSD{
		ID: id, UUID: o.Store.String(), Up: bit(o.Up), In: bit(o.Weight > 0), Weight: weightNumber(o.Weight), Affinity: weightNumber(o.PrimaryAffinity),
		UpFrom: o.UpFrom, UpThru: o.UpThru, DownAt: o.DownAt, LostAt: o.LostAt,
	}
	for _, state := range []struct {
		name string
		is   bool
	}{{"autoout", o.OldWeight > 0}, {"destroyed", o.Destroyed}, {"exists", true}, {"up", o.Up}} {
		if state.is {
			d.State = append(d.State, state.name)
		}
	}
	d.PublicAddrs, d.PublicAddr = o.dumpAddr("public.data")
	d.ClusterAddrs, d.ClusterAddr = o.dumpAddr("cluster.data")
	d.HeartbeatBack, d.BackAddr = o.dumpAddr("cluster.heartbeat")
	d.HeartbeatFront, d.FrontAddr = o.dumpAddr("public.heartbeat")
	return d
}

type dumpAddrs struct {
	List []dumpAddr `json:"addrvec"`
}

type dumpAddr struct {
	Type  string `json:"type"`
	Addr  string `json:"addr"`
	Nonce uint32 `json:"nonce"` // distinguishes incarnations of the OSD
}

// dumpAddr returns an address in both of Ceph's formats, the address vector and the legacy string. Only TCP addresses
// can be represented.
func (o *OSD) dumpAddr(name string) (dumpAddrs, string) {
	addr, _ := o.Addr(name)
	scheme, host, found := strings.Cut(addr, "://")
	if !found {
		host = addr
	}
	if host == "" || (found && scheme != "tcp") {
		return dumpAddrs{List: []dumpAddr{}}, ":/0"
	}
	nonce := uint32(o.GID)
	return dumpAddrs{List: []dumpAddr{{"v2", host, nonce}}}, fmt.Sprintf("%s/%d", host, nonce)
}

func bit(set bool) int {
	if set {
		return 1
	}
	return 0
}

// number returns the ratio as a JSON number.
func (r Ratio) number() json.Number { return json.Number(r.String()) }

// weightNumber returns a weight as a JSON number. Six decimal places are enough for the weight to round-trip exactly.
func weightNumber(w crush.Weight) json.Number {
	return Ratio((uint64(w)*uint64(Whole) + uint64(crush.One)/2) / uint64(crush.One)).number()
}

// splitNames splits a comma-separated list of names and sorts it. An empty string yields an empty list.
func splitNames(names string) []string {
	if names == "" {
		return []string{}
	}
	return slices.Sorted(slices.Values(strings.Split(names, ",")))
}
