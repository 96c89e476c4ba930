package mon

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/balance"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// osdUpmap sets and removes the upmaps of any number of PGs in one epoch, or rejects the whole command (protocol 22.1).
//
// The "items" and "primaries" arguments are semicolon-separated lists, such as "1.a 3 5; 1.b". Each entry is a PG
// followed by from/to pairs of OSDs (in "items") or by the new primary (in "primaries"). An entry with no OSDs removes
// that PG's upmap. If "epoch" is given, the entries are a plan that was computed from the map of that epoch.
func osdUpmap(v *view, d *draft, a args) (outcome, error) {
	items, err1 := parseUpmaps(a.text("items"), balance.SetItems)
	primaries, err2 := parseUpmaps(a.text("primaries"), balance.SetPrimary)
	epoch, err3 := a.number("epoch", 0)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return outcome{}, err
	}
	moves := slices.Concat(items, primaries)
	if len(moves) == 0 {
		return outcome{}, errors.New(`expected "items" or "primaries"`)
	}
	if a.text("epoch") != "" {
		if err := d.st.checkPlanEpoch(osdmap.Epoch(epoch)); err != nil {
			return outcome{}, fmt.Errorf("%w; compute it again", err)
		}
		if outdatesPlans(d.c) {
			return outcome{}, errors.New("the map is about to change") // makes the command wait for the next draft
		}
	}
	for _, m := range moves {
		if !d.m.HasPG(m.PG) {
			return outcome{}, notFound("pg %v does not exist; zeph pg ls lists all", m.PG)
		}
	}
	before := d.m
	optIn, err := v.setUpmaps(d, items, primaries, a)
	if err != nil {
		return outcome{}, err
	}
	o := outcome{text: describeMove(&moves[0]), value: &status.Upmapped{Epoch: d.epoch()}, unchanged: d.m == before}
	if len(moves) > 1 {
		o.text = "changed " + units.CountText(len(moves), "upmap")
	}
	if o.unchanged {
		o.text += "; nothing has changed"
		return o, nil
	}
	if optIn != "" {
		o.text += "; " + optIn
	}
	if d.yieldBalancer() {
		o.text += "; the balancer, which was on by default, is now off so that it does not undo this"
		o.warning = "; to turn it on again: zeph balancer on"
	}
	return o, nil
}

func parseUpmaps(text string, kind balance.Kind) ([]balance.Move, error) {
	var moves []balance.Move
	seen := make(map[osdmap.PGID]bool)
	for entry := range strings.SplitSeq(text, ";") {
		words := strings.Fields(entry)
		if len(words) == 0 {
			continue
		}
		m, err := balance.ParseMove(kind, words)
		if err != nil {
			return nil, err
		}
		if seen[m.PG] {
			return nil, fmt.Errorf("pg %v is listed twice", m.PG)
		}
		moves, seen[m.PG] = append(moves, m), true
	}
	return moves, nil
}

// setUpmaps validates upmap changes and adds them to the draft. Overriding a PG's primary requires an opt-in cluster
// feature; if this call enables the feature, optIn is the notice from view.require to include in the reply.
func (v *view) setUpmaps(d *draft, items, primaries []balance.Move, a args) (optIn string, _ error) {
	t := d.tableFrom(v.Mappings.Table)
	check := balance.NewChecker(t)
	for _, m := range items {
		if err := check.Items(m.PG, m.Items); err != nil {
			return "", fmt.Errorf("pg %v: %w", m.PG, err)
		}
	}
	if err := d.addMoves(items); err != nil || len(primaries) == 0 {
		return "", err
	}
	t = d.tableFrom(t)
	for i := range primaries {
		if err := checkPrimary(t, &primaries[i]); err != nil {
			return "", fmt.Errorf("pg %v: %w", primaries[i].PG, err)
		}
	}
	if slices.ContainsFunc(primaries, func(m balance.Move) bool { return m.Primary != osdmap.NoOSD }) {
		var err error
		if optIn, err = v.require(d, osdmap.FeatureUpmapPrimaries, a); err != nil {
			return "", err
		}
	}
	return optIn, d.addMoves(primaries)
}

// checkPrimary validates a move that overrides a PG's primary. If the OSD would be the primary anyway, because it is
// first in the mapping, the move is rewritten to remove the override.
func checkPrimary(t *placement.Table, m *balance.Move) error {
	mapping, _ := t.PG(m.PG)
	osds := t.Mapper().Upmapped(m.PG, mapping.Raw)
	switch at := slices.Index(osds, m.Primary); {
	case m.Primary == osdmap.NoOSD:
	case at < 0:
		return fmt.Errorf("%v has no replica of it; its OSDs are %d", m.Primary, osds)
	case at == 0:
		m.Primary = osdmap.NoOSD
	}
	return nil
}

// addMoves adds moves to the draft, skipping any that would change nothing.
func (d *draft) addMoves(moves []balance.Move) error {
	moves = slices.DeleteFunc(slices.Clone(moves), func(m balance.Move) bool {
		if m.Kind == balance.SetPrimary {
			primary, has := d.m.UpmapPrimary(m.PG)
			if !has {
				return m.Primary == osdmap.NoOSD
			}
			return m.Primary == primary
		}
		items, _ := d.m.UpmapItems(m.PG)
		return slices.Equal(items, m.Items)
	})
	if len(moves) == 0 {
		return nil
	}
	return d.edit(func(c *osdmap.Change) { balance.AddTo(c, moves) })
}
