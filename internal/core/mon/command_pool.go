package mon

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/mon/health"
	"zeph/internal/core/mon/query"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var poolCommands = map[string]command{
	"pool ls":     {query: poolList, isPolled: true},
	"pool get":    {args: "name", query: poolGet, isPolled: true},
	"pool create": {args: "name size min_size pg_num rule application read_lease_interval pg_autoscale_mode yes type profile first", change: poolCreate},
	"pool rm":     {args: "name name2 yes pool_id", change: poolRemove},
	"pool set":    {args: "name key value yes size min_size pg_num pgp_num rule application read_lease_interval", change: poolSet},
	"pool quota":  {args: "name bytes objects", change: poolQuota},
	"pool rename": {args: "name to yes", change: poolRename},
}

// pool returns the pool specified by the "name" argument.
func (a args) pool(m *osdmap.Map) (osdmap.Pool, error) {
	name, err := a.required("name")
	if err != nil {
		return osdmap.Pool{}, err
	}
	p, ok := m.PoolNamed(name)
	if !ok {
		return osdmap.Pool{}, wire.NoPool.Errorf("pool %q does not exist; zeph pool ls lists the pools", name)
	}
	// A client that holds a handle to a pool sends its id, because the name may have passed to another pool.
	id, err := a.number("pool_id", uint64(p.ID))
	if err == nil && id != uint64(p.ID) {
		err = wire.NoPool.Errorf("pool %q has id %d: the pool with id %d was renamed or removed", name, p.ID, id)
	}
	return p, err
}

func poolCreate(v *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	if err := checkPoolName(name); err != nil {
		return outcome{}, err
	}
	kind, err := a.poolType()
	if err != nil {
		return outcome{}, err
	}
	if p, ok := d.m.PoolNamed(name); ok {
		if p.Type != kind { // the ceph command and zeph.rados recognize this error by "cannot change to type"
			return outcome{}, wire.Exists.Errorf("pool %s already exists as a pool of type %v, and cannot change to type %v", name, p.Type, kind)
		}
		return outcome{}, wire.Exists.Errorf("pool %s already exists, with id %d", name, p.ID)
	}
	if err := d.checkFirstUse(name); err != nil && a.isTrue("first") {
		return outcome{}, err
	}
	pgs, err := a.number("pg_num", d.st.number("osd_pool_default_pg_num"))
	if err != nil {
		return outcome{}, err
	}
	p := osdmap.Pool{
		ID: d.st.poolIDAfter(d.m), Name: name, Type: kind, PGNum: uint32(pgs), PGPNum: uint32(pgs),
		Flags: osdmap.PoolHashPSPool, ObjectHash: osdmap.HashRJenkins, Application: a.text("application"),
		ReadLeaseMS: d.defaultLease(),
	}
	initPool := initReplicated
	if kind == osdmap.Erasure {
		initPool = initErasure
	}
	if err := initPool(d, &p, a); err != nil {
		return outcome{}, err
	}
	if long := a.text(leaseKey); long != "" {
		if err := d.setLease(&p, long, a.isTrue("yes")); err != nil {
			return outcome{}, err
		}
	}
	if err := checkPool(d, &p); err != nil {
		return outcome{}, err
	}
	described := query.Pool(d.m, &p)
	text := fmt.Sprintf("pool %s was created: %s, min_size %d, %s, rule %s",
		name, described.SizeText(), p.MinSize, units.CountText(int(p.PGNum), "PG"), described.Rule)
	if kind == osdmap.Erasure {
		if _, err := v.require(d, osdmap.FeatureErasure, a); err != nil { // it excludes no client, so there is no notice
			return outcome{}, err
		}
	}
	if mode := a.text(autoscaleKey); mode != "" && mode != "off" {
		set, err := setAutoscaleMode(v, d, &p, mode, a)
		if err != nil {
			return outcome{}, err
		}
		text, described.Autoscale = text+"; "+set.text, mode
	}
	o, err := outcome{text: text, value: &status.Pools{Pools: []status.Pool{described}}}.withPool(d, p)
	switch { // withPool has warned about an erasure pool outside the fault budget
	case p.Size == 1:
		o.warning += "; with size 1, one faulty disk loses data"
	case p.MinSize == 1 && kind != osdmap.Erasure:
		o.warning += "; with min_size 1, a write that only one OSD has stored is lost if its disk fails"
	case p.MinSize == p.Size:
		o.warning += needsAllWarning
	}
	return o, err
}

const needsAllWarning = "; min_size equals the size, so if any OSD of a PG fails, that PG blocks until it has recovered"

// initReplicated sets a new replicated pool's size, min_size and rule.
func initReplicated(d *draft, p *osdmap.Pool, a args) error {
	size, err := a.number("size", d.st.number("osd_pool_default_size"))
	if err != nil {
		return err
	}
	least, err := a.number("min_size", d.st.number("osd_pool_default_min_size"))
	if err != nil {
		return err
	}
	p.Size = uint32(size)
	p.MinSize = cmp.Or(uint32(least), p.DefaultMinSize())
	return setPool(d, p, "rule", cmp.Or(a.text("rule"), ruleName), false)
}

// withPool adds the pool to the draft. It adds a warning to the outcome if there are too few failure domains, or if an
// erasure pool may acknowledge writes that have no redundancy.
func (o outcome) withPool(d *draft, p osdmap.Pool) (outcome, error) {
	if err := d.editPool(p); err != nil {
		return o, err
	}
	if warning := health.PoolWarning(d.m, &p); warning != "" {
		o.warning = "; but " + warning
	}
	if p.MinSize == p.K {
		o.warning += "; min_size equals k, so a write to a PG with only k shards is lost if one more disk fails"
	}
	return o, nil
}

func checkPoolName(name string) error {
	if len(name) > 128 || strings.ContainsAny(name, "/ \t\n") || strings.HasPrefix(name, "-") || strings.Trim(name, ".") == "" {
		return fmt.Errorf("pool name %q: expected at most 128 characters, with no spaces or slashes and no leading dash", name)
	}
	return nil
}

// checkPool repeats osdmap's validation with errors worded for operators. It also rejects an otherwise valid pg_num
// that would put too many PGs on each OSD.
func checkPool(d *draft, p *osdmap.Pool) error {
	pgs := p.TargetPGNum()
	switch {
	case p.Size < 1 || p.Size > osdmap.MaxPoolSize:
		return fmt.Errorf("size %d: must be 1 to %d", p.Size, osdmap.MaxPoolSize)
	case p.MinSize < 1 || p.MinSize > p.Size:
		return fmt.Errorf("min_size %d: must be 1 to size, which is %d", p.MinSize, p.Size)
	case pgs < 1 || pgs > 1<<16:
		return fmt.Errorf("pg_num %d: must be 1 to %d", pgs, 1<<16)
	}
	in, all, copies := uint64(0), uint64(pgs), uint64(pgs)*uint64(p.Size)
	for _, o := range d.m.OSDs() {
		if o.Weight > 0 {
			in++
		}
	}
	for other := range d.m.Pools() {
		if other.ID != p.ID {
			all += uint64(other.TargetPGNum())
			copies += uint64(other.TargetPGNum()) * uint64(other.Size)
		}
	}
	if all > osdmap.MaxPGs {
		return fmt.Errorf("all pools together would have %d PGs, and at most %d are allowed", all, osdmap.MaxPGs)
	}
	if most := d.st.number("mon_max_pg_per_osd"); in > 0 && copies > in*most {
		return fmt.Errorf("pg_num %d with size %d: all pools together would have %d PG replicas, %d per OSD with %d in; mon_max_pg_per_osd allows %d",
			pgs, p.Size, copies, copies/in, in, most)
	}
	return nil
}

func ruleNamed(m *crush.Map, name string) (*crush.Rule, error) {
	if r, ok := m.RuleNamed(name); ok {
		return r, nil
	}
	if n, err := strconv.ParseUint(name, 10, 8); err == nil {
		if r, ok := m.Rule(crush.RuleID(n)); ok {
			return r, nil
		}
	}
	return nil, notFound("rule %q does not exist; zeph crush rule ls lists the rules", name)
}

func poolRemove(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	p, err := a.pool(d.m)
	switch {
	case err != nil:
		return outcome{}, err
	case a.text("name2") != name || !a.isTrue("yes"):
		return outcome{}, fmt.Errorf("pool %s and all its objects would be permanently removed; to confirm, name the pool twice and add --yes", name)
	case p.Flags&osdmap.PoolNoDelete != 0:
		return outcome{}, fmt.Errorf("pool %s has the nodelete flag; to clear it: zeph pool set %s nodelete false", name, shell.Quote(name))
	}
	d.retireName(&p)
	d.store(targetOf(p.ID), autoscaleKey, "")
	d.store(targetOf(p.ID), omapQuotaKey, "")
	err = d.edit(func(c *osdmap.Change) {
		for i := range c.Pools {
			if c.Pools[i].ID == p.ID {
				c.Pools = append(c.Pools[:i:i], c.Pools[i+1:]...)
				break
			}
		}
		c.RemovedPools = append(c.RemovedPools, p.ID)
	})
	if err == nil {
		err = d.removeOwnRule(&p)
	}
	return outcome{text: fmt.Sprintf("pool %s (id %d) was removed", name, p.ID)}, err
}

func poolSet(v *view, d *draft, a args) (outcome, error) {
	p, err := a.pool(d.m)
	if err != nil {
		return outcome{}, err
	}
	before := p
	given := []wire.Setting{}
	if key := a.text("key"); key != "" {
		given = append(given, wire.Setting{Name: key, Value: a.text("value")})
	}
	for _, s := range a.cmd.Args {
		switch s.Name {
		case "size", "min_size", "pg_num", "pgp_num", "rule", "application", leaseKey:
			given = append(given, s)
		}
	}
	if len(given) == 0 {
		return outcome{}, fmt.Errorf("nothing to set: expected size, min_size, pg_num, pgp_num, rule, application, read_lease_interval or a flag")
	}
	if given[0].Name == autoscaleKey {
		if len(given) > 1 {
			return outcome{}, fmt.Errorf("%s cannot be set together with %s", autoscaleKey, given[1].Name)
		}
		return setAutoscaleMode(v, d, &p, given[0].Value, a)
	}
	var words []string
	for _, s := range given {
		if err := setPool(d, &p, s.Name, s.Value, a.isTrue("yes")); err != nil {
			return outcome{}, fmt.Errorf("pool %s: %w", p.Name, err)
		}
		if (s.Name == "pg_num" && p.PGNumTarget != 0) || (s.Name == "pgp_num" && p.PGPNumTarget != 0) {
			s.Name = "the target " + s.Name
		}
		words = append(words, s.Name+" "+s.Value)
	}
	text := fmt.Sprintf("pool %s has %s", p.Name, strings.Join(words, ", "))
	if p == before {
		return outcome{text: text + " already", unchanged: true}, nil
	}
	setsMinSize := slices.ContainsFunc(given, func(s wire.Setting) bool { return s.Name == "min_size" })
	if !setsMinSize && p.Size != before.Size {
		text += followSize(&p, &before)
	}
	if err := checkPool(d, &p); err != nil {
		return outcome{}, fmt.Errorf("pool %s: %w", p.Name, err)
	}
	if n := p.TargetPGNum(); n != before.TargetPGNum() && n&(n-1) != 0 {
		text += "; that is not a power of two, so some PGs will be twice as large as others"
	}
	if p.Resizing() {
		optIn, err := v.require(d, osdmap.FeatureSplit, a)
		if err != nil {
			return outcome{}, err
		}
		if optIn != "" {
			text += "; " + optIn
		}
	}
	o, err := outcome{text: text}.withPool(d, p)
	if p.MinSize == p.Size && p.Size > 1 && (setsMinSize || p.Size != before.Size) {
		o.warning += needsAllWarning
	}
	return o, err
}

// followSize adjusts min_size to a new size, and returns a clause that states it.
func followSize(p, before *osdmap.Pool) string {
	resized := *before
	resized.SetSize(p.Size)
	p.MinSize = resized.MinSize
	if p.MinSize == before.MinSize {
		return fmt.Sprintf(", and min_size stays %d", p.MinSize)
	}
	return fmt.Sprintf(", and min_size is now %d", p.MinSize)
}

// setPool sets one property of a pool. Unless confirmed is true, it rejects a read lease that is too long for the
// heartbeat grace period, and rejects lowering an erasure pool's min_size to k.
func setPool(d *draft, p *osdmap.Pool, key, value string, confirmed bool) error {
	number := func() (uint32, error) {
		n, err := strconv.ParseUint(value, 10, 32)
		if err != nil {
			return 0, fmt.Errorf("%s %q: expected a whole number", key, value)
		}
		return uint32(n), nil
	}
	switch key {
	case "size":
		n, err := number()
		if err != nil {
			return err
		}
		if p.K != 0 && n != p.Size {
			return fmt.Errorf("size %d: an erasure pool's size is k+m, here %d+%d; another size needs a new pool "+
				"with another profile", n, p.K, p.Size-p.K)
		}
		if p.K != 0 {
			return nil
		}
		if p.Flags&osdmap.PoolNoSizeChange != 0 {
			return fmt.Errorf("it has the nosizechange flag")
		}
		p.Size = n
		return nil
	case "min_size":
		n, err := number()
		if p.K != 0 && err == nil {
			return setErasureMinSize(p, n, confirmed)
		}
		p.MinSize = n
		return err
	case "pg_num", "pgp_num":
		n, err := number()
		if err != nil {
			return err
		}
		return setPGTarget(p, key, n)
	case "rule", "crush_rule":
		r, err := ruleNamed(d.m.Crush(), value)
		if err != nil {
			return err
		}
		if r.Type.String() != p.Type.String() {
			return fmt.Errorf("rule %s is for %v pools, not %v pools; zeph crush rule ls lists the rules",
				r.Name, r.Type, p.Type)
		}
		p.Rule = r.ID
		return nil
	case "application":
		p.Application = value
		return nil
	case "allow_ec_overwrites", "allow_ec_optimizations":
		return checkErasureOption(p, key, value)
	case "k", "m", profileKey:
		return fmt.Errorf("%s cannot be changed; create a new pool and copy the objects to it", key)
	case leaseKey:
		return d.setLease(p, value, confirmed)
	}
	return setPoolFlag(p, key, value)
}

func setPoolFlag(p *osdmap.Pool, key, value string) error {
	const settable = osdmap.PoolNoDelete | osdmap.PoolNoPGChange | osdmap.PoolNoSizeChange | osdmap.PoolNoScrub | osdmap.PoolNoDeepScrub
	f, err := osdmap.ParsePoolFlag(key)
	if err != nil || f&settable == 0 {
		return fmt.Errorf("%q: expected size, min_size, pg_num, pgp_num, pg_autoscale_mode, rule, application, read_lease_interval, or one of the flags %v", key, settable)
	}
	switch value {
	case "true", "1", "yes":
		p.Flags |= f
	case "false", "0", "no":
		p.Flags &^= f
	default:
		return fmt.Errorf("%s %q: expected true or false", key, value)
	}
	return nil
}

func poolQuota(_ *view, d *draft, a args) (outcome, error) {
	p, err := a.pool(d.m)
	if err != nil {
		return outcome{}, err
	}
	if a.text("bytes") == "" && a.text("objects") == "" {
		return outcome{}, fmt.Errorf("expected bytes or objects; 0 removes a limit")
	}
	if v := a.text("bytes"); v != "" {
		if p.Quota.MaxBytes, err = units.ParseSize(v); err != nil {
			return outcome{}, fmt.Errorf("bytes: %w", err)
		}
		d.countOmap(&p)
	}
	if v := a.text("objects"); v != "" {
		if p.Quota.MaxObjects, err = strconv.ParseUint(v, 10, 63); err != nil {
			return outcome{}, fmt.Errorf("objects %q: expected a whole number", v)
		}
	}
	text := fmt.Sprintf("pool %s may hold %s, %s",
		p.Name, formatLimit(p.Quota.MaxBytes, "byte"), formatLimit(p.Quota.MaxObjects, "object"))
	if p.Quota.MaxObjects > 0 {
		text += status.WithChunks
	}
	return outcome{text: text}, d.editPool(p)
}

func formatLimit(n uint64, what string) string {
	if n == 0 {
		return "any number of " + what + "s"
	}
	return count(n, what)
}

// count formats a number and a pluralized noun like units.CountText, but accepts numbers that may not fit in an int.
func count(n uint64, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func poolList(v *view, _ args) (any, error) {
	list := v.st.withAutoscaleModes(query.Pools(v.Map, "").Pools)
	list.Doubt = v.Doubt()
	return list, nil
}

func poolGet(v *view, a args) (any, error) {
	p, err := a.pool(v.Map)
	if err != nil {
		return nil, err
	}
	return v.st.withAutoscaleModes(query.Pools(v.Map, p.Name).Pools), nil
}
