package crush

import (
	"slices"
	"sort"
)

// ItemID identifies a node in the hierarchy. Device ids are non-negative, and bucket ids are negative.
type ItemID int32

// None marks a position for which no item was found.
const None ItemID = 0x7fffffff

// IsDevice reports whether the id identifies a device. None is neither a device nor a bucket.
func (id ItemID) IsDevice() bool { return id >= 0 && id < undefined }

// IsBucket reports whether the id identifies a bucket.
func (id ItemID) IsBucket() bool { return id < 0 }

// TypeID identifies a level of the hierarchy, such as host or rack. Type 0 is the device.
type TypeID int32

// RuleID identifies a rule.
type RuleID int32

// These limits bound the memory that a malicious map can consume. The ids are limited because a Mapper allocates memory
// for every id up to the largest one. No real cluster reaches these limits.
const (
	MaxDeviceID     = 1<<20 - 1 // largest device id
	MinBucketID     = -1 << 20  // smallest bucket id
	MaxRuleID       = 255       // as in Ceph
	MaxItems        = 1 << 20   // items per bucket
	MaxDepth        = 64        // levels from a root to a device
	MaxSteps        = 1000      // steps per rule
	maxPaths        = 1 << 21   // paths from one bucket down to devices
	maxSetPositions = 1_000     // positions in a weight set
)

// These limits bound the time that a rule can take.
const (
	maxTries      = 100_000    // descents for one position
	maxLocalTries = 1_000      // retries within one bucket
	maxChoose     = 1_000      // items per choose step
	maxWork       = 10_000_000 // descents per rule and input
	defaultItems  = 10         // assumed number of items for a step that does not specify a count
)

// Map is a hierarchy of weighted buckets with devices as leaves, plus the rules that choose from it. It is plain data
// and must not be modified once it is shared. To compute placements, pass it to NewMapper. As in Ceph, the per-class
// copies of the hierarchy (shadow trees) consist of ordinary buckets.
type Map struct {
	Tunables   Tunables
	Devices    []Device     // ascending id
	Types      []Type       // ascending id
	Buckets    []Bucket     // descending id: -1, -2, …
	Rules      []Rule       // ascending id
	ChooseArgs []ChooseArgs // ascending id
}

// Device is a leaf of the hierarchy and represents one OSD.
type Device struct {
	ID    ItemID
	Name  string
	Class string // "hdd", "ssd", …; may be empty
}

// Type names a level of the hierarchy.
type Type struct {
	ID   TypeID
	Name string
}

// Bucket is an inner node: a list of weighted items, and the algorithm that chooses one of them.
type Bucket struct {
	ID    ItemID
	Name  string
	Type  TypeID
	Alg   Alg
	Hash  Hash
	Items []Item

	// A shadow bucket is a copy of bucket ShadowOf that contains only the devices of one class.
	ShadowOf ItemID // 0: not a shadow
	Class    string
}

// Item is an entry of a bucket. The bucket chooses it in proportion to its weight. If the item is itself a bucket, its
// weight usually, but not always, equals the sum of its own items' weights.
type Item struct {
	ID     ItemID
	Weight Weight
}

// Weight returns the sum of the items' weights.
func (b *Bucket) Weight() Weight {
	var sum Weight
	for _, it := range b.Items {
		sum += it.Weight
	}
	return sum
}

// IsShadow reports whether the bucket belongs to the shadow tree of a device class.
func (b *Bucket) IsShadow() bool { return b.ShadowOf != 0 }

// ChooseArgs is a weight set. For some buckets, it overrides the item weights and the item ids that are fed to the
// hash, so that a balancer can even out the distribution without changing the real weights. Ceph keeps optional
// per-pool sets and a default set with id -1.
type ChooseArgs struct {
	ID   int64
	Args []ChooseArg // descending bucket id
}

// DefaultChooseArgs is the id of the default weight set, for pools without their own.
const DefaultChooseArgs int64 = -1

// ChooseArg replaces the weights or ids of one bucket.
type ChooseArg struct {
	Bucket ItemID
	// Weights is indexed by result position, then by item. Positions past the end use the last entry. Empty means no
	// override.
	Weights [][]Weight
	IDs     []ItemID // ids to hash instead of the items' ids; empty means no override
}

// Device returns the device with the given id.
func (m *Map) Device(id ItemID) (*Device, bool) {
	i, ok := slices.BinarySearchFunc(m.Devices, id, func(d Device, id ItemID) int { return int(d.ID - id) })
	if !ok {
		return nil, false
	}
	return &m.Devices[i], true
}

// Bucket returns the bucket with the given id.
func (m *Map) Bucket(id ItemID) (*Bucket, bool) {
	i, ok := sort.Find(len(m.Buckets), func(i int) int { return int(m.Buckets[i].ID - id) })
	if !ok {
		return nil, false
	}
	return &m.Buckets[i], true
}

// Rule returns the rule with the given id.
func (m *Map) Rule(id RuleID) (*Rule, bool) {
	i, ok := slices.BinarySearchFunc(m.Rules, id, func(r Rule, id RuleID) int { return int(r.ID - id) })
	if !ok {
		return nil, false
	}
	return &m.Rules[i], true
}

// RuleNamed returns the rule with the given name.
func (m *Map) RuleNamed(name string) (*Rule, bool) {
	i := slices.IndexFunc(m.Rules, func(r Rule) bool { return r.Name == name })
	if i < 0 {
		return nil, false
	}
	return &m.Rules[i], true
}

// ItemNamed returns the id of the device or bucket with the given name. It also finds shadow buckets ("host1~ssd").
func (m *Map) ItemNamed(name string) (ItemID, bool) {
	if i := slices.IndexFunc(m.Buckets, func(b Bucket) bool { return b.Name == name }); i >= 0 {
		return m.Buckets[i].ID, true
	}
	if i := slices.IndexFunc(m.Devices, func(d Device) bool { return d.Name == name }); i >= 0 {
		return m.Devices[i].ID, true
	}
	return None, false
}

// ItemName returns the name of a device or bucket. If it has none, one is generated from the id, as in Ceph.
func (m *Map) ItemName(id ItemID) string {
	if b, ok := m.Bucket(id); ok && b.Name != "" {
		return b.Name
	}
	if d, ok := m.Device(id); ok && d.Name != "" {
		return d.Name
	}
	return defaultItemName(id)
}

// TypeName returns the name of a type. If it has none, one is generated from the id, as in Ceph.
func (m *Map) TypeName(id TypeID) string {
	if i := slices.IndexFunc(m.Types, func(t Type) bool { return t.ID == id }); i >= 0 {
		return m.Types[i].Name
	}
	return defaultTypeName(id)
}

// TypeNamed returns the id of the type with the given name.
func (m *Map) TypeNamed(name string) (TypeID, bool) {
	i := slices.IndexFunc(m.Types, func(t Type) bool { return t.Name == name })
	if i < 0 {
		return 0, false
	}
	return m.Types[i].ID, true
}

// MaxDevices returns the largest device id plus 1. It includes ids that only appear in buckets.
func (m *Map) MaxDevices() int {
	n := 0
	if last := len(m.Devices) - 1; last >= 0 {
		n = int(m.Devices[last].ID) + 1
	}
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			n = max(n, int(it.ID)+1)
		}
	}
	return n
}

// Holds reports, for each device id below MaxDevices, whether a bucket contains the device.
func (m *Map) Holds() []bool {
	held := make([]bool, m.MaxDevices())
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			if it.ID.IsDevice() {
				held[it.ID] = true
			}
		}
	}
	return held
}

// ArgsFor returns the weight set that Ceph uses for a pool: the pool's own set, or else the default set. It returns nil
// if there is neither.
func (m *Map) ArgsFor(pool int64) *ChooseArgs {
	for _, id := range [...]int64{pool, DefaultChooseArgs} {
		i := slices.IndexFunc(m.ChooseArgs, func(a ChooseArgs) bool { return a.ID == id })
		if i >= 0 {
			return &m.ChooseArgs[i]
		}
	}
	return nil
}

// Parents returns, for each item, the buckets that contain it, by descending id.
func (m *Map) Parents() map[ItemID][]ItemID {
	parents := make(map[ItemID][]ItemID)
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			parents[it.ID] = append(parents[it.ID], m.Buckets[i].ID)
		}
	}
	return parents
}

// Roots returns the buckets that have no parent, by descending id, excluding shadow buckets.
func (m *Map) Roots() []ItemID {
	parents := m.Parents()
	var roots []ItemID
	for i := range m.Buckets {
		if b := &m.Buckets[i]; !b.IsShadow() && len(parents[b.ID]) == 0 {
			roots = append(roots, b.ID)
		}
	}
	return roots
}

// Clone returns a deep copy of the map.
func (m *Map) Clone() *Map {
	c := *m
	c.Devices = slices.Clone(m.Devices)
	c.Types = slices.Clone(m.Types)
	c.Buckets = slices.Clone(m.Buckets)
	for i := range c.Buckets {
		c.Buckets[i].Items = slices.Clone(c.Buckets[i].Items)
	}
	c.Rules = slices.Clone(m.Rules)
	for i := range c.Rules {
		c.Rules[i].Steps = slices.Clone(c.Rules[i].Steps)
	}
	c.ChooseArgs = slices.Clone(m.ChooseArgs)
	for i := range c.ChooseArgs {
		args := slices.Clone(c.ChooseArgs[i].Args)
		for j := range args {
			args[j].IDs = slices.Clone(args[j].IDs)
			args[j].Weights = slices.Clone(args[j].Weights)
			for k := range args[j].Weights {
				args[j].Weights[k] = slices.Clone(args[j].Weights[k])
			}
		}
		c.ChooseArgs[i].Args = args
	}
	return &c
}
