package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/run/terminal"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// maxTopLimit is the maximum number of entries that the monitors return in each list.
const maxTopLimit = 1000

func topCommand(a *app.App) *cobra.Command {
	var pool string
	var limit int
	var once bool
	run := func(cmd *cobra.Command, _ []string) error {
		switch {
		case limit < 1 || limit > maxTopLimit:
			return cmdline.Usagef(cmd, "--limit %d: expected 1 to %d", limit, maxTopLimit)
		case once && cmd.Flags().Changed("watch"):
			return cmdline.Usagef(cmd, "--once and --watch cannot be used together")
		case pool == "" && cmd.Flags().Changed("pool"):
			return cmdline.Usagef(cmd, "--pool: expected the name of a pool")
		}
		show := a.PrintFromCluster
		if !once && a.Output == render.FormatTable && terminal.Is(a.Stdout) {
			show = a.ShowFullScreen
		}
		return show(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			return askTop(ctx, c, app.Arguments{"name": pool, "limit": fmt.Sprint(limit)})
		})
	}
	cmd := cmdline.Verb("top", "Show the busiest pools, PGs, clients and objects, live", cmdline.ExactArgs(), run)
	cmd.Long = `Show the busiest pools, PGs, clients and objects, live.

The rates cover the client operations of about the last second. For clients and objects they are
lower bounds, which are closest for the busiest entries. Only objects that you may list are shown.

On a terminal, the display is refreshed every second until you press Ctrl-C. With -o json or
-o yaml, or if the output is redirected, the result is printed once unless you pass --watch.`
	cmd.Example = "  zeph top\n  zeph top --pool demo --limit 3 -o json"
	cmd.Flags().StringVar(&pool, "pool", "", "show only this `POOL`")
	cmd.Flags().IntVar(&limit, "limit", 10, "show at most `N` entries in each list")
	cmd.Flags().BoolVar(&once, "once", false, "print the result once, even on a terminal")
	a.CompleteFlag(cmd, "pool", a.CompletePools)
	return app.AddWatch(cmd)
}

func askTop(ctx context.Context, c app.Commander, args app.Arguments) (render.Result, error) {
	raw, _, err := c.MonCommand(ctx, "top", args.Given())
	if err != nil {
		return nil, err
	}
	r := &topResult{Answer: app.Answer{Raw: raw}}
	return r, app.UnmarshalAnswer(raw, &r.top)
}

// topResult is the reply to "top". It implements app.Shrinkable.
type topResult struct {
	app.Answer
	top status.Top
}

// Shrink removes the last entry of the longest list. In a tie, the list of objects is shortened last.
func (r *topResult) Shrink() bool {
	t := &r.top
	switch longest := max(len(t.Pools), len(t.PGs), len(t.Clients), len(t.Objects)); longest {
	case 0:
		return false
	case len(t.Pools):
		t.Pools = t.Pools[:longest-1]
	case len(t.PGs):
		t.PGs = t.PGs[:longest-1]
	case len(t.Clients):
		t.Clients = t.Clients[:longest-1]
	default:
		t.Objects = t.Objects[:longest-1]
	}
	return true
}

func (r *topResult) WriteText(w *bufio.Writer) {
	t := &r.top
	if l := t.Total; l.Ops > 0 {
		fmt.Fprintf(w, "%s op/s: %s reads (%s/s), %s writes (%s/s), mean latency %s\n", render.Count(l.Ops),
			render.Count(l.ReadOps), render.Size(l.ReadBytes), render.Count(l.WriteOps), render.Size(l.WriteBytes),
			latencyText(l))
	} else {
		w.WriteString("no client operations were reported in the last two seconds\n")
	}
	for _, text := range t.Missing {
		fmt.Fprintln(w, render.OneLine(text))
	}
	if t.Hidden > 0 {
		fmt.Fprintf(w, "%s hidden: your caps do not allow listing them\n",
			render.CountOf(uint64(t.Hidden), "object or client is", "objects or clients are"))
	}
	name := client.QuoteName
	writeLoads(w, t.Pools, []string{"POOL<"}, func(p status.TopPool) (status.TopLoad, []string) {
		return p.TopLoad, []string{name(p.Pool)}
	})
	writeLoads(w, t.PGs, []string{"PG<", "POOL<"}, func(p status.TopPG) (status.TopLoad, []string) {
		return p.TopLoad, []string{name(p.PG), name(p.Pool)}
	})
	writeLoads(w, t.Clients, []string{"CLIENT<", "POOL<"}, func(c status.TopClient) (status.TopLoad, []string) {
		return c.TopLoad, []string{name(c.Client), name(c.Pool)}
	})
	writeLoads(w, t.Objects, []string{"PG<", "CLIENT<", "OBJECT<"}, func(o status.TopObject) (status.TopLoad, []string) {
		object := name(o.Pool + "/" + o.Name)
		if o.Namespace != "" {
			object += " (namespace " + name(o.Namespace) + ")"
		}
		return o.TopLoad, []string{name(o.PG), name(o.Client), object}
	})
}

// writeLoads writes one list as a table. Names come last, so that a long one cannot push the numbers off the screen.
func writeLoads[T any](w *bufio.Writer, entries []T, heads []string, describe func(T) (status.TopLoad, []string)) {
	if len(entries) == 0 {
		return
	}
	t := render.Columns(slices.Concat([]string{"OP/S", "READ/S", "WRITE/S", "LATENCY"}, heads)...)
	for _, e := range entries {
		l, names := describe(e)
		numbers := []string{render.Count(l.Ops), render.Size(l.ReadBytes), render.Size(l.WriteBytes), latencyText(l)}
		t.Row(append(numbers, names...)...)
	}
	w.WriteString("\n")
	t.Write(w)
}

func latencyText(l status.TopLoad) string { return microsText(uint32(min(l.LatencyUS, 1<<32-1))) }
