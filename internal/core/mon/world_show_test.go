package mon

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/mon/query"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// showEntry prints what a log entry changed.
func (w *world) showEntry(before, after *State, r Result) {
	if r.Err != nil {
		w.printf("the log: nothing changes: %v", r.Err)
		return
	}
	if after.Epoch() > before.Epoch() {
		if b, ok := after.Change(after.Epoch()); ok {
			c, err := osdmap.DecodeChange(b)
			if err != nil {
				w.t.Fatal(err)
			}
			w.printf("e%d %s", after.Epoch(), changeText(c))
		} else {
			w.printf("e%d the first map", after.Epoch())
		}
	}
	for n := before.lines.end(); n < after.lines.end(); n++ {
		l, _ := after.lines.at(n)
		w.printf("! %s: %s", l.Who, l.Text)
	}
}

func changeText(c *osdmap.Change) string {
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(c.OSDs)) {
		parts = append(parts, id.String()+osdText(c.OSDs[id]))
	}
	if c.Require != 0 {
		parts = append(parts, "requires "+c.Require.String())
	}
	for _, p := range c.Pools {
		text := fmt.Sprintf("pool %s size %d/%d flags %v", p.Name, p.Size, p.MinSize, p.Flags)
		if p.PGNumTarget+p.PGPNumTarget > 0 {
			text += fmt.Sprintf(" pg_num %d/%d pgp_num %d/%d", p.PGNum, p.TargetPGNum(), p.PGPNum, p.TargetPGPNum())
		}
		if p.ReadLeaseMS != 0 {
			text += fmt.Sprintf(" leases %dms", p.ReadLeaseMS)
		}
		parts = append(parts, text)
	}
	for _, id := range c.RemovedPools {
		parts = append(parts, fmt.Sprintf("pool %d gone", id))
	}
	for _, pg := range slices.SortedFunc(maps.Keys(c.PGTemp), osdmap.PGID.Compare) {
		parts = append(parts, fmt.Sprintf("pg_temp %v %v", pg, c.PGTemp[pg]))
	}
	for _, pg := range slices.SortedFunc(maps.Keys(c.UpmapItems), osdmap.PGID.Compare) {
		parts = append(parts, fmt.Sprintf("upmap %v %d", pg, c.UpmapItems[pg]))
	}
	for _, pg := range slices.SortedFunc(maps.Keys(c.UpmapPrimary), osdmap.PGID.Compare) {
		parts = append(parts, fmt.Sprintf("primary %v %v", pg, c.UpmapPrimary[pg]))
	}
	if c.SetFlags != 0 {
		parts = append(parts, "set "+c.SetFlags.String())
	}
	if c.ClearFlags != 0 {
		parts = append(parts, "clear "+c.ClearFlags.String())
	}
	if c.Crush != nil {
		parts = append(parts, "crush")
	}
	return strings.Join(parts, ", ")
}

func osdText(c osdmap.OSDChange) string {
	text := ""
	for _, flag := range []struct {
		on   bool
		name string
	}{
		{c.Create, " new"}, {c.Remove, " removed"}, {c.Destroy, " destroyed"}, {c.Lost, " lost"}, {c.Down, " down"}, {c.Goodbye, " goodbye"},
		{c.AutoOut, " out by itself"},
	} {
		if flag.on {
			text += flag.name
		}
	}
	if c.Up != nil {
		text += fmt.Sprintf(" up gid %d", c.Up.GID)
	}
	if c.Weight != nil {
		text += fmt.Sprintf(" weight %v", *c.Weight)
	}
	if c.PrimaryAffinity != nil {
		text += fmt.Sprintf(" affinity %v", *c.PrimaryAffinity)
	}
	if c.UpThru != 0 {
		text += fmt.Sprintf(" up_thru %d", c.UpThru)
	}
	return text
}

func bodyText(body any, bulk []byte) string {
	switch body := body.(type) {
	case *wire.Done:
		return fmt.Sprintf("done, e%d", body.Epoch)
	case *wire.CommandReply:
		if body.Text != "" {
			key := ""
			if strings.Contains(string(bulk), `"key":`) {
				key = " with a key"
			}
			return fmt.Sprintf("%s (e%d)%s", body.Text, body.Epoch, key)
		}
		return string(bulk)
	case *wire.GetMapsReply:
		if body.Lost {
			return fmt.Sprintf("maps: that epoch is lost, newest %d", body.Newest)
		}
		text := fmt.Sprintf("maps: oldest change %d, newest %d, %d changes, whole %d", body.Oldest, body.Newest, len(body.Changes), body.Epoch)
		if body.Doubt != "" {
			text += "; in doubt: " + body.Doubt
		}
		return text
	}
	return fmt.Sprintf("%+v", body)
}

func (w *world) health(opts options) {
	l := w.mons[w.leader].core.lead
	w.handleEvents()
	h := l.viewFor(nil, &l.checker).health()
	w.printf("%s", h.Status)
	for _, c := range h.Checks {
		muted := map[bool]string{true: " (muted)"}[c.Muted]
		w.printf("%s %s: %s%s", strings.TrimPrefix(c.Severity, "HEALTH_"), c.Code, c.Summary, muted)
		for _, d := range c.Detail {
			if opts["detail"] == c.Code {
				w.printf("  %s", d)
			}
		}
		if opts["why"] == c.Code {
			w.printf("  why: %s", c.Why)
		}
		if opts["next"] == c.Code {
			w.printf("  next: %s", strings.Join(c.Next, " · "))
		}
	}
}

func (w *world) matrix() {
	h := query.Heartbeats(w.mons[w.leader].core.lead.view())
	for _, o := range h.OSDs {
		if o.Heard {
			w.printf("%v reaches %v: %d us, the last one %d us, %d ms ago", o.OSD, o.Peer, o.RoundTripUS, o.LastUS, o.AgeMS)
		} else {
			w.printf("%v cannot reach %v: %s for %d ms", o.OSD, o.Peer, o.Reason, o.AgeMS)
		}
	}
	for _, m := range h.Mons {
		w.printf("mon.%s reaches mon.%s: %v, %d us, %d ms ago", m.Mon, m.Peer, m.Heard, m.RoundTripUS, m.AgeMS)
	}
	for _, text := range h.Words {
		w.printf("in words: %s", text)
	}
}

// show prints parts of the status.
func (w *world) show(parts []string) {
	s := query.Status(w.mons[w.leader].core.lead.view(), status.Health{}, "")
	for _, part := range parts {
		v := map[string]any{"io": s.IO, "moving": s.Moving, "recovery": s.Recovery, "pgs": s.PGs, "osds": s.OSDs, "mons": s.Mons, "data": s.Data, "resizing": s.Resizing}[part]
		w.printf("%s %s", part, must(json.Marshal(v)))
	}
}

func (w *world) showOSDs() {
	list := query.Map(w.mons[w.leader].state.(*State).m, 0).OSDs
	slices.SortFunc(list, func(a, b status.OSD) int { return cmp.Compare(a.ID, b.ID) })
	for _, o := range list {
		w.printf("%v %s weight %v up_from %d up_thru %d down_at %d at %s", o.ID, o.State, o.Reweight, o.UpFrom, o.UpThru, o.DownAt, strings.Join(o.Location, " "))
	}
}

func (w *world) showLines(opts options) {
	st := w.mons[w.order[0]].state.(*State)
	for _, l := range st.lines.last(int(opts.number("last", 10))).slice() {
		w.printf("%d %s", st.leads().dated(l).Time, l.Text)
	}
}
