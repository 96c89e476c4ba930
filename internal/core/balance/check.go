package balance

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// ParseMove parses a PG, followed by pairs of OSDs for SetItems or by one OSD for SetPrimary. A PG with no OSDs after
// it removes that PG's entry.
func ParseMove(kind Kind, words []string) (Move, error) {
	pg, err := osdmap.ParsePGID(words[0])
	if err != nil {
		return Move{}, err
	}
	var osds []osdmap.OSDID
	for _, word := range words[1:] {
		n, err := strconv.ParseUint(strings.TrimPrefix(word, "osd."), 10, 31)
		if err != nil || n >= osdmap.MaxOSDs {
			return Move{}, fmt.Errorf("osd %q: expected an id such as 3 or osd.3", word)
		}
		osds = append(osds, osdmap.OSDID(n))
	}
	m := Move{PG: pg, Kind: kind, Primary: osdmap.NoOSD}
	switch {
	case len(osds) == 0:
	case kind == SetPrimary && len(osds) == 1:
		m.Primary = osds[0]
	case kind == SetPrimary:
		return Move{}, fmt.Errorf("pg %v: expected one OSD as its primary", pg)
	case len(osds)%2 == 1:
		return Move{}, fmt.Errorf("pg %v: expected pairs of OSDs, FROM and TO", pg)
	default:
		for pair := range slices.Chunk(osds, 2) {
			m.Items = append(m.Items, osdmap.UpmapItem{From: pair[0], To: pair[1]})
		}
	}
	return m, nil
}

// Entry returns the move in the form that ParseMove reads.
func (m *Move) Entry() string {
	text := m.PG.String()
	if m.Kind == SetPrimary && m.Primary != osdmap.NoOSD {
		text += fmt.Sprintf(" %d", m.Primary)
	}
	for _, it := range m.Items {
		text += fmt.Sprintf(" %d %d", it.From, it.To)
	}
	return text
}

// Checker checks new upmaps against one map.
type Checker struct {
	table *placement.Table
	rules *rules
}

// NewChecker returns a Checker for the table's map.
func NewChecker(t *placement.Table) *Checker { return &Checker{t, newRules(t.Map(), false)} }

// Items returns an error if the upmap items are not acceptable for the PG. It rejects items that Review would remove,
// and items that would move a replica to an OSD that is down.
func (c *Checker) Items(id osdmap.PGID, items []osdmap.UpmapItem) error {
	m := c.table.Map()
	now, ok := c.table.PG(id)
	if !ok {
		return fmt.Errorf("pg %v: %w", id, osdmap.ErrUnknownPG)
	}
	base := now.Raw
	if whole, ok := m.Upmap(id); ok {
		base = whole
	}
	mapping, _, err := applyItems(m, base, items)
	if err != nil || len(items) == 0 {
		return err
	}
	if slices.Equal(mapping, base) {
		return errors.New("the items cancel each other")
	}
	p, _ := m.Pool(id.Pool)
	if err := c.rules.of(&p).check(mapping); err != nil {
		return err
	}
	had := c.table.Mapper().Upmapped(id, now.Raw)
	for _, it := range items {
		if m.IsDown(it.To) && !slices.Contains(had, it.To) {
			return fmt.Errorf("%v is down, so the PG would lose a replica", it.To)
		}
	}
	return nil
}
