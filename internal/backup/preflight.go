package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// room is how many of a pool's replicas or shards can be placed on the OSDs that are up.
type room struct {
	found  int
	needed int    // the pool's min_size
	limit  string // why found is below the pool's size
}

// roomFor returns the room of the pool with a name, or if that does not exist, the room that it would have as a copy
// of p.
func (l *layout) roomFor(p *Pool, name string) room {
	m := l.osdmap
	usable := func(id osdmap.OSDID) bool { return m.IsUp(id) && m.IsIn(id) }
	pool, exists := m.PoolNamed(name)
	if exists {
		usable = m.IsUp // an OSD that is out serves its PGs until they have moved
	} else {
		pool = osdmap.Pool{Size: p.Size, MinSize: p.MinSize}
		if p.K > 0 { // it is created with the default
			pool.MinSize = max(p.MinSize, (&osdmap.Pool{K: p.K, Size: p.Size}).DefaultMinSize())
		}
		rule, hasRule := m.Crush().RuleNamed(p.Rule)
		if !hasRule {
			s, _ := l.scopeOf(p)
			found := s.countDomains(m.Crush(), usable)
			return room{found, int(pool.MinSize), s.describe(found)}
		}
		pool.Rule = rule.ID
	}
	capacity := placement.NewConstraints(m, &pool).Capacity(usable)
	return room{capacity.Most, int(pool.MinSize), capacity.Limit}
}

// countDomains returns the number of failure domains that have a usable OSD.
func (s scope) countDomains(tree *crush.Map, usable func(osdmap.OSDID) bool) (n int) {
	root, hasRoot := tree.ItemNamed(s.root)
	domain, hasDomain := tree.TypeNamed(s.domain)
	if !hasRoot || !hasDomain {
		return 0
	}
	devices := map[crush.ItemID]bool{}
	for _, id := range tree.DevicesBelow(root) {
		if d, ok := tree.Device(id); ok && (s.class == "" || s.class == d.Class) && usable(osdmap.OSDID(id)) {
			devices[id] = true
		}
	}
	if domain == 0 {
		return len(devices)
	}
	isUsable := func(id crush.ItemID) bool { return devices[id] }
	for _, b := range tree.Buckets {
		if b.Type == domain && b.ShadowOf == 0 && slices.ContainsFunc(tree.DevicesBelow(b.ID), isUsable) {
			n++
		}
	}
	return n
}

func (s scope) describe(domains int) string {
	text := fmt.Sprintf("root %s has %s", s.root, units.CountText(domains, "usable "+s.domain))
	if s.class != "" {
		text += " with the device class " + s.class
	}
	return text
}

// checkRoom returns an error unless every pool could accept a write.
func (r *restore) checkRoom(l *layout) error {
	if l.osdmap.Flags()&(osdmap.FlagPauseRead|osdmap.FlagPauseWrite) != 0 {
		return errors.New("the cluster is paused; nothing was changed; zeph health detail shows the flags to clear")
	}
	var errs []error
	for _, t := range r.targets {
		advice := "or give the pool a size or rule that fits"
		if l.pool(t.to).Name == "" {
			advice = "or " + ownSettings
			if _, err := l.poolCommands(t.Pool, t.to, "", r.Yes); err != nil {
				errs = append(errs, fmt.Errorf("pool %s: %w; %s", t.to, err, ownSettings))
				continue
			}
		}
		if room := l.roomFor(t.Pool, t.to); room.found < room.needed {
			errs = append(errs, fmt.Errorf("pool %s needs %d replicas or shards to accept a write, but %s; "+
				"add or start OSDs, %s", t.to, room.needed, room.limit, advice))
		}
	}
	return errors.Join(errs...)
}

// checkPools returns an error if the monitors would reject one of the new pools, or if their objects cannot fit.
func (r *restore) checkPools(ctx context.Context, l *layout) error {
	for _, t := range r.targets {
		if t.state != absent {
			continue
		}
		if err := r.tryCreate(ctx, l, t); err != nil {
			return fmt.Errorf("pool %s cannot be created: %w; %s", t.to, err, ownSettings)
		}
	}
	if err := r.checkPGCount(ctx, l); err != nil || r.Partial {
		return err
	}
	return r.checkSpace(ctx, l)
}

// tryCreate has the monitors validate a new pool.
func (r *restore) tryCreate(ctx context.Context, l *layout, t *target) error {
	commands, err := l.poolCommands(t.Pool, t.to, "", r.Yes)
	if err != nil {
		return err
	}
	create := commands[len(commands)-1]
	if len(commands) > 1 { // they can validate only what does not depend on the missing rule or profile
		create.args = client.Args{"name": t.to, "type": t.Type, "pg_num": "1", "yes": create.args["yes"]}
	}
	create.args["dry_run"] = "true"
	return ask(ctx, r.Client, create.name, create.args, nil)
}

// checkPGCount returns an error if the new pools together have more PGs than the monitors allow.
func (r *restore) checkPGCount(ctx context.Context, l *layout) error {
	const setting = "mon_max_pg_per_osd"
	var replicas, osds uint64
	for _, t := range r.targets {
		if t.state == absent {
			replicas += uint64(t.finalPGNum()) * uint64(t.Size)
		}
	}
	if replicas == 0 {
		return nil
	}
	for p := range l.osdmap.Pools() {
		replicas += uint64(p.TargetPGNum()) * uint64(p.Size)
	}
	for id := range l.osdmap.OSDs() {
		if l.osdmap.IsIn(id) {
			osds++
		}
	}
	var config status.Config
	if err := ask(ctx, r.Client, "config get", client.Args{"who": "mon", "name": setting}, &config); err != nil {
		return err
	}
	value := find(config.Settings, func(s status.Setting) bool { return s.Name == setting }).Value
	if limit, err := strconv.ParseUint(value, 10, 32); err == nil && replicas > osds*limit {
		return fmt.Errorf("the pools would have %d PG replicas on %d OSDs, but %s allows %d on each; add OSDs, "+
			"or create the pools yourself with fewer PGs, and repeat the command", replicas, osds, setting, limit)
	}
	return nil
}

// checkSpace returns an error if the objects of the new pools exceed a quota or the free space. It uses lower bounds.
func (r *restore) checkSpace(ctx context.Context, l *layout) error {
	const anyway = "or add --partial to restore what fits"
	var needed uint64
	for _, t := range r.targets {
		if !t.isNew() {
			continue
		}
		size := min(t.Bytes, uint64(r.g.archiveSize(t.Pool))) // Bytes includes holes, and the archive has headers
		now, k := l.pool(t.to), t.K
		if t.state == empty {
			k = now.K
		}
		tooLarge := now.QuotaBytes > 0 && size > now.QuotaBytes
		tooMany := now.QuotaCount > 0 && uint64(t.Objects) > now.QuotaCount
		if tooLarge || tooMany {
			return fmt.Errorf("the quota of pool %s is too small for %s with %s; raise it with zeph pool quota, %s",
				t.to, units.CountText(t.Objects, "object"), units.SizeText(size), anyway)
		}
		copies := min(int(cmp.Or(now.Size, t.Size)), l.roomFor(t.Pool, t.to).found)
		needed += size * uint64(copies) / uint64(max(k, 1))
	}
	var df status.DF
	if err := ask(ctx, r.Client, "df", nil, &df); err != nil {
		return err
	}
	if df.Known && needed > df.AvailBytes {
		return fmt.Errorf("the pools need at least %s with their replicas, but the OSDs have %s free; add OSDs, %s",
			units.SizeText(needed), units.SizeText(df.AvailBytes), anyway)
	}
	return nil
}

// needsIntactFiles reports whether stopping now is better than a partial restore, which would be in the way of the next
// one, or would replace only some objects of a pool.
func (r *restore) needsIntactFiles() bool {
	hasStarted := slices.ContainsFunc(r.targets, func(t *target) bool { return t.state == running || t.state == failed })
	if r.Partial || hasStarted {
		return false
	}
	return r.Overwrite || slices.ContainsFunc(r.targets, (*target).isNew)
}

// checkArchiveSizes returns an error if an archive that the restore would import is missing or truncated. That is what
// an interrupted copy leaves, so an intact one may exist elsewhere.
func (r *restore) checkArchiveSizes() error {
	needed := r.part(func(t *target, file string) bool { return !t.isFilled() && file == t.Archive() })
	if err := needed.CheckSizes(); err != nil {
		return fmt.Errorf("%w; nothing was changed; restore from another copy or generation, %s", err, partialAdvice)
	}
	return nil
}

const partialAdvice = "or add --partial to restore what is intact"

// part returns the generation with only the files that a target needs.
func (r *restore) part(needs func(t *target, file string) bool) *Generation {
	g := &Generation{Manifest: new(Manifest), Path: r.g.Path}
	for _, f := range r.g.Files {
		if slices.ContainsFunc(r.targets, func(t *target) bool { return needs(t, f.Name) }) {
			g.Files = append(g.Files, f)
		}
	}
	return g
}

// alternative returns another generation that the operator could restore if this one is corrupt, or nil.
func (r *restore) alternative() *Generation {
	all, _ := Published(filepath.Join(r.g.Path, "..")) // an unreadable directory offers none
	for _, g := range slices.Backward(all) {
		isOther := g.Err == nil && g.ID != r.g.ID && g.ClusterID == r.g.ClusterID
		if isOther && (r.Pool == "" || g.poolNamed(r.Pool) != nil) && g.CheckSizes() == nil {
			return g
		}
	}
	return nil
}

// verifyFirst reads the files of the selected pools, and returns an error that names other if one of them is corrupt.
func (r *restore) verifyFirst(ctx context.Context, other *Generation) error {
	needed := r.part(func(t *target, file string) bool { return slices.Contains(t.files(), file) })
	err := needed.CheckSizes()
	if err == nil {
		progress := counter(r.Report.Step("verifying "+r.g.Name, needed.Size()))
		for i := 0; i < len(needed.Files) && err == nil; i++ {
			err = needed.matches(needed.measure(ctx, needed.Files[i].Name, progress))
		}
	}
	if err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w; nothing was changed; restore from %s, %s", err, shell.Quote(other.Path), partialAdvice)
}
