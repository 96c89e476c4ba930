package clustercmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/units"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func statusCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("status", "Show a summary of the cluster (also: zeph -s)", cmdline.ExactArgs(), RunStatus(a))
	return app.AddWatch(cmd)
}

// RunStatus returns the function that runs "zeph status".
func RunStatus(a *app.App) func(*cobra.Command, []string) error {
	query := func(ctx context.Context, c app.Commander) (render.Result, error) {
		raw, _, err := c.MonCommand(ctx, "status", nil)
		if err != nil {
			return nil, err
		}
		var now status.Status
		if err := app.UnmarshalAnswer(raw, &now); err != nil {
			return nil, err
		}
		notes := flappingNotes(now.Flapping)
		if now.Known && now.Data.Pools > 0 {
			notes = append(notes, poolNotes(ctx, c, now.Epoch)...)
		}
		daemons, faults := a.Observe(len(now.OSDs.Down)+len(now.Mons.Missing)+len(now.Health.Checks) > 0)
		show := func(w *bufio.Writer) {
			showStatus(w, &now, daemons, faults)
			printNotes(w, notes)
		}
		return app.Answer{Raw: withList(withList(raw, "notes", notes), "faults", faults), Show: show}, nil
	}
	return func(cmd *cobra.Command, _ []string) error { return a.PrintFromCluster(cmd, query) }
}

func printNotes(w *bufio.Writer, notes []string) {
	for _, note := range notes {
		fmt.Fprintf(w, "note %s\n", note)
	}
}

// flappingNotes points out the OSDs that keep being marked down, since they look healthy in between.
func flappingNotes(all []status.Flapping) []string {
	if len(all) == 0 {
		return nil
	}
	worst := slices.MaxFunc(all, func(a, b status.Flapping) int { return a.Downs - b.Downs })
	text := fmt.Sprintf("%v was marked down %d times in the last %s", worst.OSD, worst.Downs, units.SecondsText(worst.Seconds))
	var others []osdmap.OSDID
	for _, f := range all {
		if f != worst {
			others = append(others, f.OSD)
		}
	}
	if len(others) > 0 {
		text += " (also flapping: " + status.OSDNames(others) + ")"
	}
	return []string{text + "; check its network and load, or raise osd_heartbeat_grace; for the reasons: zeph log"}
}

// withList adds a key to a reply of the monitors, unless the list is empty. It edits the JSON text, which keeps the order
// of the keys, and any that only a later release knows.
func withList[T any](raw []byte, key string, list []T) []byte {
	if len(list) == 0 {
		return raw
	}
	text, _ := json.Marshal(list) // cannot fail for strings and numbers
	return fmt.Appendf(nil, `%s,%q:%s}`, raw[:bytes.LastIndexByte(raw, '}')], key, text)
}

func showStatus(w *bufio.Writer, s *status.Status, daemons []view.Daemon, faults []view.Fault) {
	verdict := view.JudgeFrame(&view.Frame{Status: s, Daemons: daemons, Faults: faults})
	showVerdict(w, verdict)
	fmt.Fprintf(w, "cluster  %s   %s   epoch %d   %s", firstBytes(s.FSID), healthText(&s.Health), s.Epoch, leaderText(s.Mons.Leader))
	if s.Auth != "" {
		fmt.Fprintf(w, "   auth %s", render.Plain(s.Auth))
	}
	w.WriteString("\n")
	checkTable(w, view.Advise(s.Health.Checks, daemons))
	if !s.Known {
		newLeaderNote(w, s.Waiting)
	}
	said := verdict.Next.Detail
	for _, c := range s.Health.Checks {
		if c.Code == "OSDMAP_FLAGS" || c.Code == "OSD_FLAGS" {
			said += "\n" + c.Summary
		}
	}
	fmt.Fprintf(w, "mon  %s   osd  %s   pools %d   objects %s%s   %s\n",
		monsText(&s.Mons), osdsCount(&s.OSDs, said), s.Data.Pools, render.Count(s.Data.Objects), status.WithChunks, render.Size(s.Data.StoredBytes))
	if flags := flagsWithoutCheck(s); len(flags) > 0 {
		fmt.Fprintf(w, "flags  %s\n", strings.Join(flags, ","))
	}
	fmt.Fprintf(w, "pgs  %d:  %s\n", s.PGs.Total, statesText(s.PGs.States))
	fmt.Fprintf(w, "io   client %s/s rd, %s/s wr, %s op/s\n", render.Size(s.IO.ReadBytes), render.Size(s.IO.WriteBytes), render.Count(s.IO.ReadOps+s.IO.WriteOps))
	for _, r := range s.Resizing {
		text := r.Progress()
		if r.Waits != "" {
			text += "; waits " + r.Waits
		}
		fmt.Fprintf(w, "pool %s: %s\n", render.Plain(r.Pool), render.OneLine(text))
	}
	for _, m := range s.Moving {
		fmt.Fprintf(w, "move %s\n", movingText(&m))
		if text := limitText(&m); text != "" {
			fmt.Fprintf(w, "     %s\n", text)
		}
	}
}

// flagsWithoutCheck returns the cluster flags that the OSDMAP_FLAGS check does not already name.
func flagsWithoutCheck(s *status.Status) []string {
	return slices.DeleteFunc(slices.Clone(s.Flags), func(flag string) bool {
		return slices.ContainsFunc(s.Health.Checks, func(c status.Check) bool {
			return c.Code == "OSDMAP_FLAGS" && strings.Contains(c.Summary, flag)
		})
	})
}

// showVerdict prints the plain-language summary of the status: a headline, whether the data is safe, whether clients
// are being served, and what happens next.
func showVerdict(w *bufio.Writer, v view.Verdict) {
	fmt.Fprintln(w, withDetail(v.Headline, v.Detail))
	if v.Fault != "" {
		fmt.Fprintf(w, "  %-8s %s\n", "fault", render.OneLine(v.Fault))
	}
	for _, a := range []struct {
		about string
		view.Answer
	}{{"data", v.Data}, {"clients", v.Clients}, {"next", v.Next}} {
		fmt.Fprintf(w, "  %-8s %s\n", a.about, withDetail(a.Text, a.Detail))
	}
}

func withDetail(text, detail string) string {
	if detail == "" {
		return render.OneLine(text)
	}
	return render.OneLine(text + ": " + detail)
}

func firstBytes(fsid string) string {
	short, _, _ := strings.Cut(fsid, "-")
	return render.Plain(short)
}

func healthText(h *status.Health) string {
	var notes, muted []string
	for _, c := range h.Checks {
		if c.Muted {
			muted = append(muted, render.Plain(c.Code))
		}
	}
	if n := len(h.Checks) - len(muted); n > 0 {
		notes = append(notes, render.Plural(n, "check"))
	}
	if len(muted) > 0 {
		notes = append(notes, "muted: "+strings.Join(muted, ", "))
	}
	if len(notes) == 0 {
		return h.Status
	}
	return fmt.Sprintf("%s (%s)", h.Status, strings.Join(notes, "; "))
}

func leaderText(leader string) string {
	if leader == "" {
		return "no leader"
	}
	return "leader mon." + render.Plain(leader)
}

// checkTable prints the health checks and how long each has been active.
func checkTable(w *bufio.Writer, checks []status.Check) {
	wide := 0
	for _, c := range checks {
		wide = max(wide, len(c.Code))
	}
	for _, c := range checks {
		note := ""
		if c.Muted {
			note = ", muted"
		}
		fmt.Fprintf(w, "  %-*s  %s   %s%s\n", wide, render.Plain(c.Code), render.OneLine(c.Summary), units.SecondsText(c.Seconds), note)
	}
}

func monsText(m *status.Mons) string {
	text := fmt.Sprintf("%d of %d", len(m.Quorum), m.Total)
	if len(m.Missing) > 0 {
		text += " (without " + render.Plain(strings.Join(m.Missing, ", ")) + ")"
	}
	return text
}

// osdsCount summarizes the OSD counts and the state of down OSDs. If down OSDs are not being marked out, it gives the
// reason once. It omits the reason if it already appears in said, the text printed so far.
func osdsCount(o *status.OSDCounts, said string) string {
	text := fmt.Sprintf("%d up, %d in", o.Up, o.In)
	if o.Total != o.Up {
		text = fmt.Sprintf("%d of %d up, %d in", o.Up, o.Total, o.In)
	}
	var going []string
	if len(o.Joining) > 0 {
		going = append(going, fmt.Sprintf("%d joining", len(o.Joining)))
	}
	for _, d := range o.Down {
		switch {
		case !d.In:
		case d.Waits != "":
			going = append(going, fmt.Sprintf("%v is running but waiting: %s", d.OSD, render.OneLine(d.Waits)))
		case d.OutSeconds >= 0:
			going = append(going, fmt.Sprintf("%v goes out in %s", d.OSD, units.SecondsText(d.OutSeconds)))
		case d.Held != "" && strings.Contains(said, d.Held), strings.Contains(d.Held, "noout") && strings.Contains(said, "noout"):
			going = append(going, fmt.Sprintf("%v stays in", d.OSD))
		case d.Held != "":
			said += "\n" + d.Held
			going = append(going, fmt.Sprintf("%v stays in: %s", d.OSD, render.OneLine(d.Held)))
		}
	}
	if len(going) > 0 {
		text += " (" + strings.Join(going, ", ") + ")"
	}
	return text
}

func statesText(states []status.StateCount) string {
	var all []string
	for _, s := range states {
		all = append(all, fmt.Sprintf("%d %s", s.Count, render.Plain(s.State)))
	}
	return strings.Join(all, "   ")
}

// movingText describes data movement: its cause, the amount left, the rate and the remaining time.
func movingText(m *status.Moving) string {
	text := fmt.Sprintf("%s: %s left of %s in %s, %s/s", render.OneLine(m.Cause), render.Size(m.LeftBytes), render.Size(m.LeftBytes+m.DoneBytes),
		render.Plural(m.PGs, "PG"), render.Size(m.Rate))
	if m.Stalled != "" {
		return text + ", blocked: " + render.OneLine(m.Stalled)
	}
	if m.ETASeconds >= 0 {
		return text + ", done in " + units.SecondsText(m.ETASeconds)
	}
	return text
}

// limitText says what limits the rate of data movement, and names the settings that change it.
func limitText(m *status.Moving) string {
	var parts []string
	switch m.Limit {
	case "":
	case "hardware":
		parts = append(parts, "limited by the disks, network or CPUs")
	case "clients":
		parts = append(parts, "yields to clients (osd_recovery_profile)")
	default:
		parts = append(parts, "limited by "+render.Plain(m.Limit))
	}
	if m.Waiting > 0 {
		parts = append(parts, render.Plural(m.Waiting, "PG")+" queued (osd_max_backfills)")
	}
	return strings.Join(parts, "; ")
}

// newLeaderNote lists the OSDs that have not yet reported to a newly elected leader.
func newLeaderNote(w *bufio.Writer, waiting []osdmap.OSDID) {
	fmt.Fprintf(w, "  the leader is new and is waiting for reports from: %s\n", osdsText(waiting))
}

func osdsText(ids []osdmap.OSDID) string {
	var all []string
	for _, id := range ids {
		all = append(all, id.String())
	}
	return strings.Join(all, ", ")
}
