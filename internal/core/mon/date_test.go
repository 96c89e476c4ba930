package mon

import (
	"testing"

	"pgregory.net/rapid"

	"zeph/pkg/osdmap"
)

// TestDates lets the date jump both ways between entries. Each line must keep the date at which it was logged, while
// the times of the state and of its maps never decrease.
func TestDates(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * 3600 * 1000
	rapid.Check(t, func(t *rapid.T) {
		st, now := createdState(t), osdmap.UnixMilli(60*year)
		dates, latest := map[uint64]osdmap.UnixMilli{}, now
		for range rapid.IntRange(1, keptLeads).Draw(t, "entries") {
			step := rapid.SampledFrom([]osdmap.UnixMilli{0, 1, 500, 1001, 60_000, year, 50 * year}).Draw(t, "step")
			if rapid.Bool().Draw(t, "back") {
				step = -step
			}
			now = min(max(now+step, 0), 200*year)
			latest = max(latest, now)
			d := newDraft(st, now, farBehind)
			d.note("info", "mon.a", "something happened")
			d.changed = true
			e, err := d.entry()
			if err != nil {
				t.Fatal(err)
			}
			next, err := st.apply(e.encode())
			if err != nil {
				t.Fatal(err)
			}
			if next.time != e.Time || next.time < st.time || next.m.Modified() < st.m.Modified() {
				t.Fatalf("the state's time went from %d to %d, and the map's from %d to %d",
					st.time, next.time, st.m.Modified(), next.m.Modified())
			}
			if d.date < now || d.date > now+farBehind+1 {
				t.Fatalf("an entry at %d is dated %d", now, d.date)
			}
			st, dates[st.lines.end()] = next, d.date
		}
		for seq, want := range dates {
			if line, _ := st.lines.at(seq); st.leads().dated(line).Time != want {
				t.Errorf("line %d is dated %d, want %d", seq, st.leads().dated(line).Time, want)
			}
		}
		if st.time > latest+year/365 {
			t.Errorf("the state's time is %d, but no clock was beyond %d", st.time, latest)
		}
	})
}

func TestLeadsAreBounded(t *testing.T) {
	t.Parallel()
	st := &State{}
	for from := range osdmap.UnixMilli(10 * keptLeads) {
		st.config = st.editConfig([]configEdit{st.leads().with(lead{from, from})})
	}
	if all := st.leads(); len(all) != keptLeads || all.at(10*keptLeads) != 10*keptLeads-1 {
		t.Errorf("got %v", all)
	}
}
