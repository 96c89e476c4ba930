package osdmap

import (
	"fmt"
	"strings"

	"zeph/pkg/crush"
)

// Difference is a single difference between two maps, in both human- and machine-readable form.
type Difference struct {
	// Thing names the entity that changed, such as "osd.3", "pool demo", "host h2", "rule r", "flag noout", "pg 1.7f",
	// "cluster" or "crush map".
	Thing  string `json:"thing"`
	What   string `json:"what"`             // the attribute that differs, such as "state" or "size"
	Before string `json:"before,omitempty"` // old value; empty if the entity did not exist or had no value
	After  string `json:"after,omitempty"`
	// A description such as "went down". Empty if What, Before and After suffice.
	Words string `json:"words,omitempty"`
}

// String returns the difference in words, such as "osd.3 went down" or "pool demo: size 2 → 3".
func (d Difference) String() string { return d.of(d.Thing) }

// of describes the difference as a sentence. The things parameter is the sentence's subject, such as "osd.3".
func (d *Difference) of(things string) string {
	if d.Words != "" {
		return things + " " + d.Words
	}
	before, after := d.Before, d.After
	if before == "" {
		before = "none"
	}
	if after == "" {
		after = "none"
	}
	return fmt.Sprintf("%s: %s %s → %s", things, d.What, before, after)
}

// Compare returns the differences between two maps of a cluster, ordered by importance to operators. The epochs need
// not be consecutive. Compare looks only at the two maps, so it misses changes that were made and undone in between,
// although it does detect that an OSD went down and came back up.
func Compare(before, after *Map) []Difference {
	w := &words{before: before, after: after}
	w.osds()
	w.pools()
	w.cluster()
	w.crushMap()
	pgWords(w, "pg_upmap", before.upmap, after.upmap, osdsText)
	pgWords(w, "pg_upmap_items", before.upmapItems, after.upmapItems, itemsText)
	pgWords(w, "pg_upmap_primaries", before.upmapPrimary, after.upmapPrimary, OSDID.String)
	pgWords(w, "pg_temp", before.pgTemp, after.pgTemp, osdsText)
	pgWords(w, "primary_temp", before.primaryTemp, after.primaryTemp, OSDID.String)
	w.upThru()
	return w.all
}

// Summarize returns the differences as sentences. Entities that changed in the same way are combined into one sentence.
func Summarize(all []Difference) []string {
	var keys []string
	same := make(map[string][]Difference)
	for _, d := range all {
		key := d.of("")
		if _, isPG := strings.CutPrefix(d.Thing, "pg "); isPG {
			key = "pg " + d.What
		}
		if same[key] == nil {
			keys = append(keys, key)
		}
		same[key] = append(same[key], d)
	}
	var lines []string
	for _, key := range keys {
		group := same[key]
		if strings.HasPrefix(key, "pg ") && len(group) > manyPGs {
			lines = append(lines, fmt.Sprintf("%s changed for %d PGs", group[0].What, len(group)))
			continue
		}
		if strings.HasPrefix(key, "pg ") {
			for _, d := range group {
				lines = append(lines, d.String())
			}
			continue
		}
		var things []string
		for _, d := range group {
			things = append(things, d.Thing)
		}
		if more := len(things) - manyThings; more > 1 {
			things = append(things[:manyThings], fmt.Sprintf("%d more", more))
		}
		lines = append(lines, group[0].of(strings.Join(things, ", ")))
	}
	return lines
}

// Limits for Summarize: manyThings is the maximum number of items listed in one sentence, and manyPGs is the maximum
// number of PGs that are described individually.
const manyThings, manyPGs = 8, 4

// words collects the differences between two maps.
type words struct {
	before, after *Map
	all           []Difference
}

// happened adds a difference with a custom description.
func (w *words) happened(thing, what, before, after, text string) {
	w.all = append(w.all, Difference{thing, what, before, after, text})
}

// value adds a difference if a value has changed.
func (w *words) value(thing, what string, before, after any) {
	if b, a := fmt.Sprint(before), fmt.Sprint(after); a != b {
		w.all = append(w.all, Difference{Thing: thing, What: what, Before: b, After: a})
	}
}

func (w *words) osds() {
	for id := range OSDID(max(len(w.before.osds), len(w.after.osds))) {
		old, now := w.before.osd(id), w.after.osd(id)
		if old == now {
			continue // both maps point to the same OSD state, or neither has the OSD
		}
		if now == nil {
			w.happened(id.String(), "existence", "exists", "", "removed")
			continue
		}
		if old == nil {
			w.happened(id.String(), "existence", "", "exists", "created")
			old = newOSD()
		}
		w.osdState(id.String(), old, now)
		w.osdWeight(id.String(), old, now)
		w.value(id.String(), "primary affinity", short(old.PrimaryAffinity), short(now.PrimaryAffinity))
	}
}

func (w *words) osdState(osd string, old, now *OSD) {
	state := map[bool]string{true: "up", false: "down"}
	text := ""
	switch {
	case old.Up && !now.Up && now.Goodbye:
		text = "shut down"
	case old.Up && !now.Up:
		text = "went down"
	case !old.Up && now.Up:
		text = "came up"
	case now.Up && now.UpFrom != old.UpFrom:
		text = "went down and came up again"
	case now.UpFrom != old.UpFrom:
		text = "came up and went down again"
	}
	if text != "" {
		w.happened(osd, "state", state[old.Up], state[now.Up], text)
	}
	if now.Destroyed && !old.Destroyed {
		w.happened(osd, "data", "", "destroyed", "declared destroyed")
	}
	if now.LostAt != old.LostAt {
		w.happened(osd, "data", "", "lost", "declared lost")
	}
}

func (w *words) osdWeight(osd string, old, now *OSD) {
	before, after := short(old.Weight), short(now.Weight)
	switch {
	case old.Weight == now.Weight:
	case now.Weight == 0 && now.OldWeight != 0:
		w.happened(osd, "weight", before, after, "marked out automatically")
	case now.Weight == 0:
		w.happened(osd, "weight", before, after, "marked out")
	case old.Weight == 0 && now.Weight == crush.One:
		w.happened(osd, "weight", before, after, "marked in")
	default:
		w.value(osd, "weight", before, after)
	}
}

// upThru adds the OSDs whose up_thru has changed, which happens when a PG starts serving with a new set of OSDs.
func (w *words) upThru() {
	for id, now := range w.after.OSDs() {
		if old := w.before.osd(id); old != nil && old.UpThru != now.UpThru {
			w.happened(id.String(), "up_thru", fmt.Sprint(old.UpThru), fmt.Sprint(now.UpThru), "got a new up_thru")
		}
	}
}

func (w *words) pools() {
	for _, old := range w.before.pools {
		if w.after.pool(old.ID) == nil {
			w.happened("pool "+old.Name, "existence", "exists", "", "removed")
		}
	}
	for _, now := range w.after.pools {
		thing := "pool " + now.Name
		old := w.before.pool(now.ID)
		if old == nil {
			w.happened(thing, "existence", "", "exists", fmt.Sprintf("created with size %d and pg_num %d", now.Size, now.PGNum))
			continue
		}
		w.value(thing, "name", old.Name, now.Name)
		w.value(thing, "size", old.Size, now.Size)
		w.value(thing, "min_size", old.MinSize, now.MinSize)
		w.value(thing, "pg_num", old.PGNum, now.PGNum)
		w.value(thing, "pgp_num", old.PGPNum, now.PGPNum)
		if now.PGNumTarget != 0 {
			w.value(thing, "pg_num target", old.TargetPGNum(), now.PGNumTarget)
		}
		if now.PGPNumTarget != 0 {
			w.value(thing, "pgp_num target", old.TargetPGPNum(), now.PGPNumTarget)
		}
		w.value(thing, "rule", w.before.ruleName(old.Rule), w.after.ruleName(now.Rule))
		w.value(thing, "quota", old.Quota.text(), now.Quota.text())
		w.value(thing, "application", old.Application, now.Application)
		w.value(thing, "read_lease_interval", fmt.Sprint(old.LeaseMS(), "ms"), fmt.Sprint(now.LeaseMS(), "ms"))
		w.flags(thing+": flag ", (now.Flags &^ old.Flags).String(), (old.Flags &^ now.Flags).String())
	}
}

// ruleName returns the name of a rule, or its id if the CRUSH map does not have it.
func (m *Map) ruleName(id crush.RuleID) string {
	if m.crush != nil {
		if r, ok := m.crush.Rule(id); ok && r.Name != "" {
			return r.Name
		}
	}
	return fmt.Sprint(id)
}

func (q Quota) text() string {
	var limits []string
	if q.MaxBytes > 0 {
		limits = append(limits, counted(q.MaxBytes, "byte"))
	}
	if q.MaxObjects > 0 {
		limits = append(limits, counted(q.MaxObjects, "object"))
	}
	return strings.Join(limits, " and ")
}

// counted formats n with noun, which is plural unless n is 1.
func counted(n uint64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// flags adds a difference for each flag that was set or cleared. Both set and cleared are comma-separated lists of flag
// names.
func (w *words) flags(thing, set, cleared string) {
	for _, name := range splitNames(set) {
		w.happened(thing+name, "flag", "", "set", "set")
	}
	for _, name := range splitNames(cleared) {
		w.happened(thing+name, "flag", "set", "", "unset")
	}
}

func (w *words) cluster() {
	const thing = "cluster"
	b, a := w.before, w.after
	w.flags("flag ", (a.flags &^ b.flags).String(), (b.flags &^ a.flags).String())
	w.value(thing, "nearfull ratio", b.ratios.NearFull, a.ratios.NearFull)
	w.value(thing, "backfillfull ratio", b.ratios.BackfillFull, a.ratios.BackfillFull)
	w.value(thing, "full ratio", b.ratios.Full, a.ratios.Full)
	w.value(thing, "required features", b.requires, a.requires)
	w.value(thing, "max_osd", b.maxOSD, a.maxOSD)
}

// pgWords adds the differences between two PG tables.
func pgWords[V any](w *words, what string, before, after pgTable[V], text func(V) string) {
	if len(before) == len(after) && (len(before) == 0 || &before[0] == &after[0]) {
		return // both maps share the table
	}
	old := before.byPG()
	add := func(pg PGID, b, a string) {
		if b != a {
			w.all = append(w.all, Difference{Thing: "pg " + pg.String(), What: what, Before: b, After: a})
		}
	}
	for pg, v := range after.all() {
		b := ""
		if was, ok := old[pg]; ok {
			b = text(was)
		}
		add(pg, b, text(v))
		delete(old, pg)
	}
	for pg, was := range before.all() {
		if _, gone := old[pg]; gone {
			add(pg, text(was), "")
		}
	}
}

func osdsText(osds []OSDID) string {
	var names []string
	for _, id := range osds {
		names = append(names, id.String())
	}
	return strings.Join(names, ",")
}

func itemsText(items []UpmapItem) string {
	var moves []string
	for _, it := range items {
		moves = append(moves, it.From.String()+" replaced by "+it.To.String())
	}
	return strings.Join(moves, ", ")
}

// short formats a weight without trailing zeros.
func short(w crush.Weight) string {
	return strings.TrimSuffix(strings.TrimRight(w.String(), "0"), ".")
}
