package sim

import (
	"fmt"
	"strings"

	"zeph/internal/view/sequence"
)

// Mermaid returns the diagram in Mermaid syntax.
func (d *Diagram) Mermaid() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "---\ntitle: %s\n---\nsequenceDiagram\n", plain(d.Title))
	steps := d.steps()
	lanes := sequence.Lanes(steps)
	id := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	for _, name := range lanes {
		fmt.Fprintf(&b, "  participant %s as %s\n", id(name), name)
	}
	arrows := map[sequence.Kind]string{
		sequence.Send: "-)", sequence.Call: "->>", sequence.Reply: "-->>", sequence.Fail: "--x", sequence.Blocked: "-x",
	}
	for _, s := range steps {
		label := seconds(s.AtUS) + " " + plain(sequence.Shorten(s.Text, longestLabel))
		switch {
		case s.IsMessage():
			fmt.Fprintf(&b, "  %s%s%s: %s\n", id(s.From), arrows[s.Kind], id(s.Node), label)
		case s.Node != "":
			fmt.Fprintf(&b, "  Note over %s: %s\n", id(s.Node), label)
		case len(lanes) > 0:
			fmt.Fprintf(&b, "  Note over %s,%s: %s\n", id(lanes[0]), id(lanes[len(lanes)-1]), label)
		}
	}
	return []byte(b.String())
}

// plain removes characters that are special in Mermaid.
func plain(s string) string {
	return strings.NewReplacer(";", ",", "#", "", "\n", " ", ":", " ").Replace(s)
}

// seconds formats microseconds as seconds.
func seconds(us int64) string { return fmt.Sprintf("%d.%06d", us/1_000_000, us%1_000_000) }
