package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/status"
)

func showOSDTree(w *bufio.Writer, tree *status.OSDTree) {
	t := render.Columns("ID", "CLASS", "WEIGHT", "TYPE NAME<", "STATUS<", "REWEIGHT", "PRI-AFF")
	for _, n := range append(tree.Nodes, tree.Stray...) {
		name := render.Plain(n.Name)
		if n.ID < 0 {
			name = render.Plain(n.Type) + " " + name
		}
		name = strings.Repeat("    ", n.Depth) + name
		if n.ID < 0 {
			t.Row(fmt.Sprint(n.ID), n.Class, fixed(n.CrushWeight), name, "", "", "")
			continue
		}
		state := n.Status
		if n.AutoOut {
			state += " (auto-out)"
		}
		t.Row(fmt.Sprint(n.ID), render.Plain(n.Class), fixed(n.CrushWeight), name, state, fixed(n.Reweight), fixed(n.PrimaryAffinity))
	}
	t.Drop("CLASS", "")
	t.Write(w)
}

// fixed formats a weight as Ceph does.
func fixed(d status.Decimal) string {
	return fmt.Sprintf("%d.%05d", d/status.Unit, d%status.Unit/10)
}

func showOSDDF(w *bufio.Writer, d *status.OSDDF) {
	t := render.Columns("ID", "HOST<", "CLASS<", "WEIGHT", "REWEIGHT", "SIZE", "USED", "FREE", "%USED", "PGS", "LEADS", "STATUS<",
		"DEVIATION")
	for _, o := range d.OSDs {
		t.Row(append([]string{fmt.Sprint(int32(o.ID)), render.Plain(o.Host), render.Plain(o.Class), fixed(o.CrushWeight), fixed(o.Reweight)}, usageCells(&o)...)...)
	}
	all := usageCells(&d.All)
	all[len(all)-2] = "" // leave the STATUS column blank in the totals row
	t.Row(append([]string{"", "all", "", fixed(d.All.CrushWeight), ""}, all...)...)
	t.Drop("CLASS", "")
	t.Drop("DEVIATION", "")
	t.Write(w)
}

// usageCells returns an OSD's cells for the columns SIZE through DEVIATION.
func usageCells(o *status.OSDUse) []string {
	state := "down"
	if o.Up {
		state = "up"
	}
	size, used, free, share := render.Size(o.SizeBytes), render.Size(o.UsedBytes), render.Size(o.AvailBytes), o.Used.Percent()
	if !o.Known && o.SizeBytes == 0 {
		size, used, free, share = "?", "?", "?", "?"
	}
	deviation := ""
	if o.Deviation != nil {
		deviation = balance.Deviation(*o.Deviation).String()
	}
	return []string{size, used, free, share, fmt.Sprint(o.PGs), fmt.Sprint(o.Primary), state, deviation}
}

func showOSDList(w *bufio.Writer, l *status.OSDList) { osdTable(w, l.OSDs, true) }

// osdTable prints one line per OSD, including its commit latency if commits is set.
func osdTable(w *bufio.Writer, osds []status.OSD, commits bool) {
	names := []string{"OSD<", "STATE<", "REWEIGHT", "UP FROM", "UP THRU", "DOWN AT", "LOCATION<", "ADDRESS<"}
	if commits {
		names = append(names, "COMMIT")
	}
	t := render.Columns(names...)
	for _, o := range osds {
		row := []string{o.ID.String(), render.Plain(o.State), fixed(o.Reweight), fmt.Sprint(o.UpFrom), fmt.Sprint(o.UpThru), fmt.Sprint(o.DownAt),
			render.Plain(strings.Join(o.Location, " ")), render.Plain(o.Addrs["public.data"])}
		if commits {
			row = append(row, commitText(o.CommitUS))
		}
		t.Row(row...)
	}
	t.Write(w)
}

func commitText(us int64) string {
	if us == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f ms", float64(us)/1000)
}

func showClusterMap(w *bufio.Writer, m *status.ClusterMap) {
	fmt.Fprintf(w, "epoch %d (oldest kept %d)   fsid %s\n", m.Epoch, m.OldestEpoch, render.Plain(m.FSID))
	fmt.Fprintf(w, "created %s   modified %s\n", render.Moment(m.CreatedMS), render.Moment(m.ModifiedMS))
	fmt.Fprintf(w, "flags %s   nearfull %s, backfillfull %s, full %s\n\n", render.List(m.Flags), m.NearFull, m.BackfillFull, m.Full)
	poolTable(w, m.Pools)
	w.WriteString("\n")
	osdTable(w, m.OSDs, false)
	for _, p := range m.PGTemp {
		fmt.Fprintf(w, "pg_temp %s %s\n", p.PG, osdsText(p.OSDs))
	}
	for _, p := range m.Upmap {
		fmt.Fprintf(w, "pg_upmap %s %s\n", p.PG, osdsText(p.OSDs))
	}
	for _, p := range m.UpmapItems {
		for _, move := range p.Moves {
			fmt.Fprintf(w, "pg_upmap_items %s %v → %v\n", p.PG, move.From, move.To)
		}
	}
	for _, p := range m.UpmapPrimaries {
		fmt.Fprintf(w, "pg_upmap_primary %s %v\n", p.PG, p.OSD)
	}
}

func showOSDNew(w *bufio.Writer, n *status.OSDNew) { fmt.Fprintln(w, int32(n.ID)) }

func showOkToStop(a *app.App, cmd *cobra.Command, args app.Arguments) error {
	answer := &status.OkToStop{}
	return yesOrNo(a, cmd, "osd ok-to-stop", args, answer, func(w *bufio.Writer) bool {
		switch {
		case answer.Unknown != "":
			fmt.Fprintf(w, "unknown: %s\n", render.OneLine(answer.Unknown))
		case answer.OK:
			fmt.Fprintf(w, "yes: %s may stop; %d of %s would continue with fewer copies\n",
				osdsText(answer.OSDs), answer.Degraded, render.Plural(answer.PGs, "PG"))
		default:
			fmt.Fprintf(w, "no: %d of %s would stop serving without %s\n",
				len(answer.Bad), render.Plural(answer.PGs, "PG"), osdsText(answer.OSDs))
		}
		printRisks(w, answer.Bad)
		if answer.Unavoidable {
			fmt.Fprintln(w, unavoidableAdvice)
		}
		return answer.OK
	})
}

// unavoidableAdvice applies if status.OkToStop.Unavoidable is set.
const unavoidableAdvice = "waiting does not help, and I/O pauses until the OSDs are back; " +
	"to avoid that, first drain them, or give the pool a size above its min_size"

func showSafeToDestroy(a *app.App, cmd *cobra.Command, args app.Arguments) error {
	answer := &status.SafeToDestroy{}
	return yesOrNo(a, cmd, "osd safe-to-destroy", args, answer, func(w *bufio.Writer) bool {
		switch {
		case answer.Unknown != "":
			fmt.Fprintf(w, "unknown: %s\n", render.OneLine(answer.Unknown))
		case answer.Safe:
			fmt.Fprintf(w, "yes: nothing depends on the data of %s\n", osdsText(answer.OSDs))
		default:
			fmt.Fprintf(w, "no: %s may need the data of %s\n", render.Plural(len(answer.Bad), "PG"), osdsText(answer.OSDs))
		}
		printRisks(w, answer.Bad)
		return answer.Safe
	})
}

func printRisks(w *bufio.Writer, bad []status.PGRisk) {
	const show = 10
	for i, r := range bad {
		if i == show {
			fmt.Fprintf(w, "  … and %d more (-o json has all)\n", len(bad)-show)
			return
		}
		fmt.Fprintf(w, "  pg %s  %s\n", render.Plain(r.PG), render.OneLine(r.Why))
	}
}

// yesOrNo sends a query and prints the reply with show. If the answer is no, the exit code is 1 in every output format.
func yesOrNo(a *app.App, cmd *cobra.Command, name string, args app.Arguments, value any, show func(*bufio.Writer) bool) error {
	err := a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
		raw, _, err := c.MonCommand(ctx, name, args.Given())
		if err != nil {
			return nil, err
		}
		if err := app.UnmarshalAnswer(raw, value); err != nil {
			return nil, err
		}
		return app.Answer{Raw: raw, Show: func(w *bufio.Writer) { show(w) }}, nil
	})
	if err != nil {
		return err
	}
	if !show(bufio.NewWriter(io.Discard)) {
		return cmdline.ExitError(cmdline.ExitFailed)
	}
	return nil
}
