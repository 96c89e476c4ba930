package crushcmd

import (
	"bufio"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/view/why"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
)

func crushWhyCommand(a *app.App) *cobra.Command {
	var maps mapinput.Flags
	var namespace, key string
	cmd := &cobra.Command{
		Use:   "why POOL/OBJECT",
		Short: "Explain an object's placement: its hash, its placement group, and every CRUSH draw",
		Args:  cmdline.ExactArgs("POOL/OBJECT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			poolName, object, ok := strings.Cut(args[0], "/")
			if !ok || object == "" {
				return cmdline.Usagef(cmd, "%q: expected POOL/OBJECT", args[0])
			}
			m, err := mapinput.ReadMaps(a, cmd, &maps)
			if err != nil {
				return err
			}
			pool, err := mapinput.FindPool(m, poolName)
			if err != nil {
				return err
			}
			e, err := why.Explain(m, &pool, placement.Object{Name: client.UnquoteName(object), Namespace: namespace, Key: key})
			if err != nil {
				return err
			}
			return a.Print((*whyResult)(e))
		},
	}
	cmd.ValidArgsFunction = mapinput.CompletePoolsOf(a, &maps)
	maps.Add(cmd)
	addObjectFlags(cmd, &namespace, &key)
	return cmd
}

// whyResult wraps a placement explanation so that it can be printed as text.
type whyResult why.Explanation

func (r *whyResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "object  %s → hash 0x%08x → pg %s (%s) → seed 0x%08x\n", render.Object(r.Namespace, r.Object), r.Hash, r.PG,
		render.Plural(int(r.PGNum), "PG"), r.Seed)
	fmt.Fprintf(w, "rule    %s   (the straw nearest to 0 wins: ln(u)/weight)\n", r.Rule)
	for _, s := range r.Steps {
		fmt.Fprintf(w, "\n%s\n", s.Step)
		writeStep(w, s)
	}
	fmt.Fprintf(w, "\nraw %v   up %v   acting %v\n", osdsAndPrimary(r.Raw), osdsAndPrimary(r.Up), osdsAndPrimary(r.Acting))
	w.WriteString(render.UpmapLine(r.Raw.OSDs, r.Up.OSDs))
}

// writeStep prints the events of a step. It elides long runs of failed attempts, because an unsatisfiable rule produces
// dozens of them.
func writeStep(w *bufio.Writer, s why.RuleStep) {
	const show = 4
	failed, hidden := 0, 0
	for _, attempt := range attempts(s.Events) {
		last := attempt[len(attempt)-1]
		if last.Outcome == crush.Accepted.String() {
			failed = 0
		} else {
			failed++
		}
		if failed > show {
			hidden++
			continue
		}
		moreText(w, hidden)
		hidden = 0
		for _, e := range attempt {
			writeEvent(w, e)
		}
	}
	moreText(w, hidden)
}

func moreText(w *bufio.Writer, hidden int) {
	if hidden > 0 {
		fmt.Fprintf(w, "  … and %s (-o json has all)\n", render.Plural(hidden, "more failed attempt"))
	}
}

// attempts splits the events of a rule step into one group per attempt to choose an item. A group ends when the item is
// accepted or rejected, and includes the descent to a device below that item.
func attempts(events []why.RuleEvent) [][]why.RuleEvent {
	var parts [][]why.RuleEvent
	start := 0
	for i, e := range events {
		if e.Position != nil && !e.Leaf {
			parts = append(parts, events[start:i+1])
			start = i + 1
		}
	}
	return parts
}

func writeEvent(w *bufio.Writer, e why.RuleEvent) {
	indent := "  "
	if e.Leaf {
		indent = "    "
	}
	if e.Position == nil {
		fmt.Fprintf(w, "%sr=%-3d %-12s %s→ %s\n", indent, *e.Attempt, e.Bucket, drawsText(e.Straws), e.Winner)
		return
	}
	what := "position"
	if e.Leaf {
		what = "device for position"
	}
	fmt.Fprintf(w, "%s%s %s: %s %d\n", indent, e.Item, e.Outcome, what, *e.Position+1)
}

// drawsText formats the straw lengths drawn by a bucket's items, longest first.
func drawsText(draws []why.Straw) string {
	const show = 6
	sorted := slices.SortedStableFunc(slices.Values(draws), func(a, b why.Straw) int {
		return -compareStraws(a.Straw, b.Straw)
	})
	var b strings.Builder
	for i, d := range sorted {
		if i == show {
			fmt.Fprintf(&b, "… %d more  ", len(sorted)-show)
			break
		}
		if d.Straw == nil {
			fmt.Fprintf(&b, "%s –  ", d.Item)
		} else {
			fmt.Fprintf(&b, "%s %.3f  ", d.Item, *d.Straw)
		}
	}
	return b.String()
}

func compareStraws(a, b *float64) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	case *a < *b:
		return -1
	case *a > *b:
		return 1
	}
	return 0
}
