package clustercmd

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func showPGs(w *bufio.Writer, l *status.PGList) {
	t := render.Columns("PG", "STATE<", "OBJECTS", "BYTES", "DEGRADED", "MISPLACED", "UNFOUND", "UP<", "ACTING<",
		"SHARDS<", "BY UPMAP<", "SINCE")
	for _, p := range l.PGs {
		t.Row(render.Plain(p.PG), render.Plain(p.State), render.Count(p.Objects), render.Size(p.Bytes), render.Count(p.Degraded), render.Count(p.Misplaced),
			render.Count(p.Unfound), render.OSDSet(p.Up), actingText(&p), shardsText(p.Shards, p.K), upmappedText(&p),
			units.SecondsText(p.Seconds))
	}
	for _, head := range []string{"DEGRADED", "MISPLACED", "UNFOUND"} {
		t.Drop(head, "0")
	}
	t.Drop("SHARDS", "")
	t.Drop("BY UPMAP", "-")
	t.Write(w)
	unknownNote(w, l.Known)
}

// upmappedText lists the members of the up set that CRUSH did not choose.
func upmappedText(p *status.PG) string {
	if len(p.Upmapped) == 0 {
		return "-"
	}
	return render.OSDSet(p.Upmapped)
}

func showPGDump(w *bufio.Writer, l *status.PGList) {
	t := render.Columns("PG", "POOL<", "STATE<", "OBJECTS", "BYTES", "LEFT", "CAUSE<", "VERSION<", "LOG", "INTERVAL", "CLEAN", "UP<", "ACTING<", "BLOCKED BY<", "SCRUBBED<", "DEEP<")
	for _, p := range l.PGs {
		t.Row(render.Plain(p.PG), render.Plain(p.Pool), render.Plain(p.State), render.Count(p.Objects), render.Size(p.Bytes), render.Size(p.ToRecover), render.OneLine(p.Cause), render.Plain(p.Version),
			render.Count(p.Log), fmt.Sprint(p.Interval), fmt.Sprint(p.Clean), render.OSDSet(p.Up), actingText(&p), osdsText(p.Blocked), render.Moment(p.ScrubMS), render.Moment(p.DeepMS))
	}
	t.Write(w)
	unknownNote(w, l.Known)
}

// unknownNote prints a note if some OSDs have not reported to the leader yet.
func unknownNote(w *bufio.Writer, known bool) {
	if !known {
		w.WriteString("incomplete: some OSDs have not reported to the leader yet\n")
	}
}

// actingText formats the acting set. It names the primary if that is not the first OSD.
func actingText(p *status.PG) string {
	text := render.OSDSet(p.Acting)
	if len(p.Acting) > 0 && p.Acting[0] != p.Primary && p.Primary >= 0 {
		text += fmt.Sprintf("p%d", int32(p.Primary))
	}
	return text
}

// shardsText formats the shard numbers of an acting set, such as [1,4p,-,2], where p marks parity. It returns "" for a
// replicated pool.
func shardsText(shards []int, k int) string {
	if k == 0 {
		return ""
	}
	words := make([]string, len(shards))
	for i, n := range shards {
		switch {
		case n == 0:
			words[i] = "-"
		case n > k:
			words[i] = fmt.Sprint(n, "p")
		default:
			words[i] = fmt.Sprint(n)
		}
	}
	return "[" + strings.Join(words, ",") + "]"
}

func showPGMap(w *bufio.Writer, m *status.PGMap) {
	fmt.Fprintf(w, "object  %s/%s → hash 0x%08x → pg %s   epoch %d\n", render.Plain(m.Pool), client.QuoteName(m.Object), m.Hash, m.PG, m.Epoch)
	if m.Raw != nil {
		w.WriteString(render.UpmapLine(m.Raw, m.Up))
	}
	fmt.Fprintf(w, "up %s   acting %s   ", render.OSDSet(m.Up), render.OSDSet(m.Acting))
	if m.K > 0 {
		fmt.Fprintf(w, "shards %s   ", shardsText(m.Shards, m.K))
	}
	if m.Primary < 0 || m.Primary == osdmap.NoOSD {
		w.WriteString("no primary: the object cannot be read or written now\n")
		return
	}
	fmt.Fprintf(w, "primary %v", m.Primary)
	if addr := m.PrimaryAddr["public.data"]; addr != "" {
		fmt.Fprintf(w, " at %s", render.Plain(addr))
	}
	w.WriteString("\n")
}

func showQuery(w *bufio.Writer, q *status.Query, upmapLine string) {
	fmt.Fprintf(w, "%s  %s   epoch %d   up %s   acting %s\n", render.Plain(q.PG), render.Plain(q.State), q.Epoch, render.OSDSet(q.Up), render.OSDSet(q.Acting))
	if upmapLine != "" {
		w.WriteString("  placement  " + upmapLine)
	}
	if q.K > 0 {
		fmt.Fprintf(w, "  shards     %s, of which reads need %d\n", shardsText(q.Shards, q.K), q.K)
	}
	if len(q.Blocked) > 0 {
		fmt.Fprintf(w, "  waits for  %s\n", osdsText(q.Blocked))
	}
	for i, why := range q.Why {
		label := ""
		if i == 0 {
			label = "why"
		}
		fmt.Fprintf(w, "  %-9s  %s\n", label, render.OneLine(why))
	}
	if len(q.Detail) > 0 {
		var detail bytes.Buffer
		if json.Indent(&detail, q.Detail, "", "  ") == nil {
			fmt.Fprintln(w, render.Plain(detail.String()))
		}
	}
}

func showUnfound(w *bufio.Writer, u *status.Unfound) {
	if len(u.Objects) == 0 {
		fmt.Fprintf(w, "pg %s: no unfound objects\n", render.Plain(u.PG))
		return
	}
	t := render.Columns("OBJECT<", "NEEDED<", "HAVE<")
	for _, o := range u.Objects {
		t.Row(objectOrClone(o.Namespace, o.Name, o.Clone), render.Plain(o.Need), render.Plain(o.Prior))
	}
	t.Write(w)
	if u.More {
		w.WriteString("… and more\n")
	}
	fmt.Fprintf(w, "OSDs queried: %s\n", osdsText(u.Asked))
	if len(u.ToAsk) > 0 {
		fmt.Fprintf(w, "not queried, because they are down: %s\n", osdsText(u.ToAsk))
	}
}

func showInconsistent(w *bufio.Writer, inc *status.Inconsistent) {
	if len(inc.Objects) == 0 {
		fmt.Fprintf(w, "pg %s: the scrub at %s found no errors\n", render.Plain(inc.PG), render.Moment(inc.ScrubMS))
		return
	}
	t := render.Columns("OBJECT<", "VERSION<", "COPY<", "ERRORS<", "BYTES<")
	for _, o := range inc.Objects {
		for _, c := range o.Copies {
			wrong, bytes := "none", ""
			if len(c.Errors) > 0 {
				wrong = render.Plain(strings.Join(c.Errors, ", "))
			}
			if c.To > 0 {
				bytes = fmt.Sprintf("%d to %d", c.From, c.To)
			}
			t.Row(objectOrClone(o.Namespace, o.Name, o.Clone), render.Plain(o.Version), c.OSD.String(), wrong, bytes)
		}
	}
	t.Write(w)
	fixable := 0
	for _, o := range inc.Objects {
		if o.Fixable {
			fixable++
		}
	}
	fmt.Fprintf(w, "%d of %s can be repaired from a valid copy: zeph pg repair %s\n",
		fixable, render.Plural(len(inc.Objects), "object"), render.Plain(inc.PG))
	if inc.Unlisted > 0 {
		fmt.Fprintf(w, "%d more are not listed; a repair covers them too\n", inc.Unlisted)
	}
}

// objectOrClone returns an object's name. For a clone, it adds the version that the clone preserves.
func objectOrClone(namespace, name, clone string) string {
	if clone == "" {
		return render.Object(namespace, name)
	}
	return render.Object(namespace, name) + " (clone of " + render.Plain(clone) + ")"
}
