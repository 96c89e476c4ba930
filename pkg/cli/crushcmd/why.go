package crushcmd

import (
	"bufio"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/mapinput"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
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
			mapper, err := placement.New(m)
			if err != nil {
				return err
			}
			e, err := mapper.Why(&pool, placement.Object{Name: client.UnquoteName(object), Namespace: namespace, Key: key})
			if err != nil {
				return err
			}
			return a.Print(newWhyResult(m, &pool, e))
		},
	}
	cmd.ValidArgsFunction = mapinput.CompletePoolsOf(a, &maps)
	maps.Add(cmd)
	addObjectFlags(cmd, &namespace, &key)
	return cmd
}

// whyResult explains a placement, with names in place of ids.
type whyResult struct {
	Object    string         `json:"object"`
	Namespace string         `json:"namespace,omitempty"`
	Key       string         `json:"key,omitempty"`
	Pool      string         `json:"pool"`
	Hash      uint32         `json:"hash"`
	PG        string         `json:"pg"`
	PGNum     uint32         `json:"pg_num"`
	Seed      uint32         `json:"seed"` // CRUSH's input for the PG
	Rule      string         `json:"rule"`
	Steps     []whyStep      `json:"steps"`
	Raw       osdsAndPrimary `json:"raw"`
	Up        osdsAndPrimary `json:"up"`
	Acting    osdsAndPrimary `json:"acting"`
}

type whyStep struct {
	Step   string     `json:"step"`
	Events []whyEvent `json:"events,omitempty"`
}

// whyEvent is one event in a placement: either a draw, with its bucket and winner, or the outcome for a chosen item.
type whyEvent struct {
	Bucket  string    `json:"bucket,omitempty"`
	Attempt *uint32   `json:"attempt,omitempty"` // set for a draw, nil for an outcome
	Straws  []whyDraw `json:"straws,omitempty"`
	Winner  string    `json:"winner,omitempty"`
	Leaf    bool      `json:"leaf,omitempty"`

	Position *int   `json:"position,omitempty"`
	Item     string `json:"item,omitempty"`
	Outcome  string `json:"verdict,omitempty"`
}

// whyDraw is the straw of one item. Its length is ln(u)/weight, where u is the hash. Lengths are negative or zero, so
// zero is the longest. Items with zero weight have no straw.
type whyDraw struct {
	Item   string   `json:"item"`
	Weight string   `json:"weight"`
	U      uint16   `json:"u"`
	Straw  *float64 `json:"straw"`
}

func newWhyResult(m *osdmap.Map, pool *osdmap.Pool, e *placement.Explanation) *whyResult {
	r := &whyResult{
		Object: e.Object.Name, Namespace: e.Object.Namespace, Key: e.Object.Key,
		Pool: pool.Name, Hash: e.Hash, PG: e.PG.String(), PGNum: pool.PGNum, Seed: e.Seed, Rule: e.Rule.Name,
		Raw:    newOSDsAndPrimary(e.Mapping.Raw, e.Mapping.RawPrimary),
		Up:     newOSDsAndPrimary(e.Mapping.Up, e.Mapping.UpPrimary),
		Acting: newOSDsAndPrimary(e.Mapping.Acting, e.Mapping.ActingPrimary),
	}
	for _, s := range e.Steps {
		step := whyStep{Step: m.Crush().StepText(s.Step)}
		for _, ev := range s.Events {
			step.Events = append(step.Events, newWhyEvent(m.Crush(), ev))
		}
		r.Steps = append(r.Steps, step)
	}
	return r
}

func newWhyEvent(m *crush.Map, ev placement.Event) whyEvent {
	if j := ev.Decision; j != nil {
		item := "nothing"
		if j.Item != crush.None {
			item = m.ItemName(j.Item)
		}
		return whyEvent{Position: &j.Position, Leaf: j.Leaf, Item: item, Outcome: j.Outcome.String()}
	}
	d := ev.Draw
	e := whyEvent{Bucket: m.ItemName(d.Bucket), Attempt: &d.Attempt, Leaf: d.Leaf, Winner: m.ItemName(d.Winner)}
	for _, s := range d.Straws {
		e.Straws = append(e.Straws, whyDraw{m.ItemName(s.Item), s.Weight.String(), s.U, strawLength(s)})
	}
	return e
}

// strawLength returns ln(u)/weight, rounded to four digits. It returns nil for an item with zero weight.
func strawLength(s crush.Straw2Draw) *float64 {
	if s.Weight == 0 {
		return nil
	}
	const unit = 1 << 44 // 1.0 in package crush's fixed-point base-2 logarithm
	length := -float64(s.Quotient) * float64(crush.One) / unit * math.Ln2
	length = math.Round(length*1e4)/1e4 + 0 // avoid −0
	return &length
}

func (r *whyResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "object  %s → hash 0x%08x → pg %s (%s) → seed 0x%08x\n", render.Object(r.Namespace, r.Object), r.Hash, r.PG,
		render.Plural(int(r.PGNum), "PG"), r.Seed)
	fmt.Fprintf(w, "rule    %s   (the straw nearest to 0 wins: ln(u)/weight)\n", r.Rule)
	for _, s := range r.Steps {
		fmt.Fprintf(w, "\n%s\n", s.Step)
		s.WriteText(w)
	}
	fmt.Fprintf(w, "\nraw %v   up %v   acting %v\n", r.Raw, r.Up, r.Acting)
}

// WriteText prints the events of a step. It elides long runs of failed attempts, because an unsatisfiable rule produces
// dozens of them.
func (s whyStep) WriteText(w *bufio.Writer) {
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
			e.WriteText(w)
		}
	}
	moreText(w, hidden)
}

func moreText(w *bufio.Writer, hidden int) {
	if hidden > 0 {
		fmt.Fprintf(w, "  … and %s (-o json has all)\n", render.Plural(hidden, "more failed attempt"))
	}
}

// attempts splits the events of a step into attempts. Each attempt ends with the outcome for an item and includes the
// search for a device below that item.
func attempts(events []whyEvent) [][]whyEvent {
	var parts [][]whyEvent
	start := 0
	for i, e := range events {
		if e.Position != nil && !e.Leaf {
			parts = append(parts, events[start:i+1])
			start = i + 1
		}
	}
	return parts
}

func (e whyEvent) WriteText(w *bufio.Writer) {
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

// drawsText formats the straws, longest first.
func drawsText(draws []whyDraw) string {
	const show = 6
	sorted := slices.SortedStableFunc(slices.Values(draws), func(a, b whyDraw) int {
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
