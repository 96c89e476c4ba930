package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// EditHelp returns all edits that Imagine accepts, one per line.
func EditHelp() string {
	return PlanHelp + "\ncrush create-or-move OSD W TYPE=NAME...\npool set POOL pgp_num VALUE\ncrush tries N"
}

// PlanHelp lists the edits that Imagine has accepted since release 0.2, one per line. EditHelp also includes the edits
// added later.
const PlanHelp = `osd out|in|down|drain|remove ID...
osd reweight ID W            (0 to 1)
osd add ID W [CLASS] TYPE=NAME...
crush add OSD W [CLASS] TYPE=NAME...
crush weight OSD W
crush move NAME TYPE=NAME...
crush rm NAME
pool set POOL size|min_size|rule|pg_num VALUE`

// Imagine returns the map that would result from applying a plan to m. A plan is a list of edits, separated by
// semicolons, such as "osd out 3; crush weight osd.5 2.0". Each edit is validated like a real change, except for edits
// to pg_num: unlike in a real cluster, they take effect immediately rather than in steps, and they may decrease pg_num.
func Imagine(m *osdmap.Map, plan string) (*osdmap.Map, error) {
	edits := 0
	for edit := range strings.SplitSeq(plan, ";") {
		words := strings.Fields(edit)
		if len(words) == 0 {
			continue
		}
		edits++
		next, err := ImagineEdit(m, words)
		if err != nil {
			return nil, err
		}
		m = next
	}
	if edits == 0 {
		return nil, errors.New("empty plan: expected edits such as \"osd out 3\"")
	}
	return m, nil
}

// ImagineEdit returns the map as it would be after one edit, given as a list of words.
func ImagineEdit(m *osdmap.Map, words []string) (*osdmap.Map, error) {
	next, err := applyEdit(m, words)
	if err != nil {
		return nil, fmt.Errorf("%q: %w", strings.Join(words, " "), err)
	}
	return next, nil
}

// errUnknownEdit is the error for an edit that Imagine does not accept.
var errUnknownEdit = errors.New("not understood; expected one of\n  " + strings.ReplaceAll(EditHelp(), "\n", "\n  "))

// osdEdits holds the OSD edits, keyed by verb. Each is applied to the listed OSDs in turn.
var osdEdits = map[string]func(*osdmap.Map, osdmap.OSDID) (*osdmap.Map, error){
	"out":    func(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) { return reweightOSD(m, id, 0) },
	"in":     markIn,
	"down":   markDown,
	"drain":  drainOSD,
	"remove": removeOSD,
	"purge":  removeOSD,
}

func applyEdit(m *osdmap.Map, words []string) (*osdmap.Map, error) {
	if len(words) < 3 {
		return nil, errUnknownEdit
	}
	rest := words[2:]
	if edit, ok := osdEdits[words[1]]; ok && words[0] == "osd" {
		return editOSDs(m, rest, edit)
	}
	switch verb := words[0] + " " + words[1]; {
	case verb == "osd reweight" && len(rest) == 2:
		w, err := crush.ParseWeight(rest[1])
		if err != nil {
			return nil, err
		}
		return editOSDs(m, rest[:1], func(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) { return reweightOSD(m, id, w) })
	case verb == "osd add" && len(rest) >= 3:
		return addOSD(m, rest)
	case verb == "crush add" && len(rest) >= 3:
		return placeItem(m, rest)
	case verb == "crush create-or-move" && len(rest) >= 3:
		if id, err := parseOSD(rest[0]); err == nil && isInBucket(m, id) {
			return moveItem(m, id.String(), rest[2:])
		}
		return placeItem(m, rest)
	case verb == "crush weight" && len(rest) == 2:
		return weighItem(m, rest[0], rest[1])
	case verb == "crush move" && len(rest) >= 2:
		return moveItem(m, rest[0], rest[1:])
	case verb == "crush rm" && len(rest) == 1:
		return editItem(m, rest[0], (*crush.Map).Remove)
	case verb == "crush tries" && len(rest) == 1:
		return setTries(m, rest[0])
	case verb == "pool set" && len(rest) == 3:
		return setPool(m, rest[0], rest[1], rest[2])
	}
	return nil, errUnknownEdit
}

// editOSDs applies an edit to each named OSD, and to each OSD below a named bucket.
func editOSDs(m *osdmap.Map, names []string, edit func(*osdmap.Map, osdmap.OSDID) (*osdmap.Map, error)) (*osdmap.Map, error) {
	ids, err := m.Crush().SelectDevices(names...)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if m, err = edit(m, osdmap.OSDID(id)); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func parseOSD(s string) (osdmap.OSDID, error) {
	n, err := strconv.ParseInt(strings.TrimPrefix(s, "osd."), 10, 32)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("osd %q: expected an id such as 3 or osd.3", s)
	}
	return osdmap.OSDID(n), nil
}

func parseLocation(words []string) (crush.Location, error) {
	var at crush.Location
	for _, w := range words {
		kind, name, ok := strings.Cut(w, "=")
		if !ok || kind == "" || name == "" {
			return nil, fmt.Errorf("location %q: expected TYPE=NAME such as host=h1", w)
		}
		at = append(at, crush.Place{Type: kind, Name: name})
	}
	return at, nil
}

// applyChange creates a Change, lets the fill callback populate it, and applies it.
func applyChange(m *osdmap.Map, fill func(*osdmap.Change)) (*osdmap.Map, error) {
	c := m.Next(m.Modified())
	fill(c)
	return m.Apply(c)
}

func changeOSD(m *osdmap.Map, id osdmap.OSDID, change osdmap.OSDChange) (*osdmap.Map, error) {
	return applyChange(m, func(c *osdmap.Change) { c.OSDs[id] = change })
}

func reweightOSD(m *osdmap.Map, id osdmap.OSDID, w crush.Weight) (*osdmap.Map, error) {
	return changeOSD(m, id, osdmap.OSDChange{Weight: &w})
}

// markDown marks an OSD down, unless it is down already.
func markDown(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) {
	if m.Exists(id) && m.IsDown(id) {
		return m, nil
	}
	return changeOSD(m, id, osdmap.OSDChange{Down: true})
}

// markIn restores the weight that an out OSD had before it was automatically marked out, or sets the weight to 1 if
// none was saved. An OSD that is already in keeps its weight.
func markIn(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) {
	o, exists := m.OSD(id)
	if exists && o.Weight != 0 {
		return m, nil
	}
	return reweightOSD(m, id, cmp.Or(o.OldWeight, crush.One))
}

// drainOSD sets the weight of an OSD in the CRUSH map to 0.
func drainOSD(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) {
	return editItem(m, id.String(), func(c *crush.Map, item crush.ItemID) (*crush.Map, error) { return c.Reweight(item, 0) })
}

// weighItem sets the CRUSH weight of a device, or of each device below a bucket.
func weighItem(m *osdmap.Map, name, weight string) (*osdmap.Map, error) {
	if item, _ := m.Crush().Select(name); item.IsBucket() {
		name = m.Crush().ItemName(item) // drops a type prefix such as "host="
	}
	return editItem(m, name, func(c *crush.Map, item crush.ItemID) (*crush.Map, error) {
		w, err := crush.ParseWeight(weight)
		for _, id := range c.DevicesBelow(item) {
			if err == nil {
				c, err = c.Reweight(id, w)
			}
		}
		return c, err
	})
}

// removeOSD removes the OSD from the osdmap and from the CRUSH map, as "ceph osd purge" does.
func removeOSD(m *osdmap.Map, id osdmap.OSDID) (*osdmap.Map, error) {
	if m.IsUp(id) {
		var err error
		if m, err = changeOSD(m, id, osdmap.OSDChange{Down: true}); err != nil {
			return nil, err
		}
	}
	smaller := m.Crush()
	if smaller != nil {
		if next, err := smaller.Remove(crush.ItemID(id)); err == nil {
			smaller = next
		} else if !errors.Is(err, crush.ErrUnknownItem) {
			return nil, err
		}
	}
	return applyChange(m, func(c *osdmap.Change) {
		c.Crush = smaller
		c.OSDs[id] = osdmap.OSDChange{Remove: true}
	})
}

// addOSD adds a new OSD that is up and in.
func addOSD(m *osdmap.Map, words []string) (*osdmap.Map, error) {
	id, err := parseOSD(words[0])
	if err != nil {
		return nil, err
	}
	bigger, err := addDevice(m, id, words[1:])
	if err != nil {
		return nil, err
	}
	return applyChange(m, func(c *osdmap.Change) {
		c.Crush = bigger
		c.OSDs[id] = upIn(m, id)
		if int(id) >= m.MaxOSD() {
			n := int32(id) + 1
			c.MaxOSD = &n
		}
	})
}

// addDevice returns the CRUSH map with an OSD added. words holds the OSD's weight, optional device class and location.
func addDevice(m *osdmap.Map, id osdmap.OSDID, words []string) (*crush.Map, error) {
	if m.Crush() == nil {
		return nil, errNoCrush
	}
	w, err := crush.ParseWeight(words[0])
	if err != nil {
		return nil, err
	}
	class, where := splitClass(words[1:])
	at, err := parseLocation(where)
	if err != nil {
		return nil, err
	}
	return m.Crush().AddDevice(crush.Device{ID: crush.ItemID(id), Name: id.String(), Class: class}, w, at)
}

// splitClass separates the optional leading device class in words from the CRUSH location that follows it.
func splitClass(words []string) (class string, where []string) {
	if strings.Contains(words[0], "=") {
		return "", words
	}
	return words[0], words[1:]
}

// placeItem does what "zeph crush add" does: it adds an existing OSD to the CRUSH map. If the CRUSH map already
// contains the OSD, or if the item is a bucket, the item is moved instead.
func placeItem(m *osdmap.Map, words []string) (*osdmap.Map, error) {
	name := words[0]
	if m.Crush() == nil {
		return nil, errNoCrush
	}
	_, where := splitClass(words[2:])
	item, known := m.Crush().ItemNamed(name)
	if known && item.IsBucket() {
		return moveItem(m, name, where)
	}
	id, err := parseOSD(name)
	if err != nil {
		return nil, err
	}
	if !m.Exists(id) {
		return nil, fmt.Errorf("%v: %w", id, osdmap.ErrUnknownOSD)
	}
	if isInBucket(m, id) {
		if m, err = moveItem(m, name, where); err != nil {
			return nil, err
		}
		return applyEdit(m, []string{"crush", "weight", name, words[1]})
	}
	next, err := addDevice(m, id, words[1:])
	if err != nil {
		return nil, err
	}
	return applyChange(m, func(c *osdmap.Change) { c.Crush = next })
}

// isInBucket reports whether an OSD belongs to any bucket of the CRUSH map.
func isInBucket(m *osdmap.Map, id osdmap.OSDID) bool {
	if m.Crush() == nil {
		return false
	}
	held := m.Crush().Holds()
	return int(id) < len(held) && held[id]
}

func moveItem(m *osdmap.Map, name string, where []string) (*osdmap.Map, error) {
	at, err := parseLocation(where)
	if err != nil {
		return nil, err
	}
	return editItem(m, name, func(c *crush.Map, id crush.ItemID) (*crush.Map, error) { return c.Move(id, at) })
}

var errNoCrush = errors.New("the osdmap has no CRUSH map")

func editItem(m *osdmap.Map, name string, edit func(*crush.Map, crush.ItemID) (*crush.Map, error)) (*osdmap.Map, error) {
	if m.Crush() == nil {
		return nil, errNoCrush
	}
	id, ok := m.Crush().ItemNamed(name)
	if !ok {
		return nil, fmt.Errorf("%s: %w", name, crush.ErrUnknownItem)
	}
	next, err := edit(m.Crush(), id)
	if err != nil {
		return nil, err
	}
	return applyChange(m, func(c *osdmap.Change) { c.Crush = next })
}

func setTries(m *osdmap.Map, text string) (*osdmap.Map, error) {
	if m.Crush() == nil {
		return nil, errNoCrush
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return nil, fmt.Errorf("tries %q: expected a number", text)
	}
	next, err := m.Crush().SetTries(n)
	if err != nil {
		return nil, err
	}
	return applyChange(m, func(c *osdmap.Change) { c.Crush = next })
}

func setPool(m *osdmap.Map, name, key, value string) (*osdmap.Map, error) {
	pool, ok := m.PoolNamed(name)
	if !ok {
		return nil, fmt.Errorf("pool %q: %w", name, osdmap.ErrUnknownPool)
	}
	if key == "rule" || key == "crush_rule" {
		id, err := findRule(m, value)
		if err != nil {
			return nil, err
		}
		pool.Rule = id
		return applyChange(m, func(c *osdmap.Change) { c.Pools = []osdmap.Pool{pool} })
	}
	if !slices.Contains([]string{"pg_num", "pgp_num", "size", "min_size"}, key) {
		return nil, errUnknownEdit
	}
	n, err := strconv.ParseUint(value, 10, 32)
	if err != nil {
		return nil, fmt.Errorf("%s %q: expected a whole number below 2^32", key, value)
	}
	switch {
	case key == "pg_num" && uint32(n) >= pool.PGNum && hasOwnPGPNum(m, &pool):
		pool.PGNum, pool.PGPNum = uint32(n), min(pool.TargetPGPNum(), uint32(n))
		pool.PGNumTarget, pool.PGPNumTarget = 0, 0
		return applyChange(m, func(c *osdmap.Change) { c.Pools = []osdmap.Pool{pool} })
	case key == "pg_num":
		return m.WithPGNum(pool.ID, uint32(n))
	case key == "pgp_num":
		if target := pool.TargetPGNum(); target > pool.PGNum && uint32(n) <= target {
			pool.PGNum = target // finish the pending split first, because pgp_num cannot exceed pg_num
		}
		pool.PGPNum, pool.PGPNumTarget = uint32(n), 0
		return applyChange(m, func(c *osdmap.Change) { c.Pools, c.Require = []osdmap.Pool{pool}, osdmap.FeatureSplit })
	case key == "min_size":
		pool.MinSize = uint32(n)
	case !pool.CanShift():
		return nil, fmt.Errorf("pool %q: the size of an erasure-coded pool depends on its code, and cannot be changed", name)
	default:
		pool.SetSize(uint32(n))
	}
	return applyChange(m, func(c *osdmap.Change) { c.Pools = []osdmap.Pool{pool} })
}

// hasOwnPGPNum reports whether the operator has set the pool's pgp_num, so that it no longer follows pg_num.
func hasOwnPGPNum(m *osdmap.Map, pool *osdmap.Pool) bool {
	return m.Requires()&osdmap.FeatureSplit != 0 && pool.TargetPGPNum() != pool.TargetPGNum()
}

// findRule returns the id of a rule, given its name or number.
func findRule(m *osdmap.Map, name string) (crush.RuleID, error) {
	if m.Crush() == nil {
		return 0, errNoCrush
	}
	if r, ok := m.Crush().RuleNamed(name); ok {
		return r.ID, nil
	}
	if n, err := strconv.ParseUint(name, 10, 8); err == nil {
		if _, ok := m.Crush().Rule(crush.RuleID(n)); ok {
			return crush.RuleID(n), nil
		}
	}
	return 0, fmt.Errorf("rule %q: %w", name, osdmap.ErrUnknownRule)
}
