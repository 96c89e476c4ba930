package simcmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/sim"
	"zeph/internal/view/sequence"
	"zeph/pkg/osdmap"
)

// simTrace holds the flags that record a run's events. They can write all events as JSON lines, or selected events as a
// diagram.
type simTrace struct {
	file     string
	detail   bool
	diagram  string
	from, to time.Duration
	pg       string
	object   string
	messages int
}

func (t *simTrace) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&t.file, "trace", "", "write all events to `FILE` as JSON lines")
	cmd.Flags().BoolVar(&t.detail, "detail", false, "include message contents in --trace")
	cmd.Flags().StringVar(&t.diagram, "diagram", "", "write a sequence diagram to `FILE`.svg, .mmd (Mermaid) or .txt (default: of what led to the violation)")
	cmd.Flags().IntVar(&t.messages, "messages", 0, fmt.Sprintf(
		"draw at most `N` messages (default %d, but all in a time window without --object)", sequence.Readable))
	cmd.Flags().StringVar(&t.pg, "pg", "", "limit the diagram to this `PG`, such as 1.0")
	cmd.Flags().StringVar(&t.object, "object", "", "limit the diagram to this `OBJECT`, such as reg.0")
	cmd.Flags().DurationVar(&t.from, "from", 0, "start of the diagram, in virtual time since boot, as in the story and the trace")
	cmd.Flags().DurationVar(&t.to, "to", 0, "end of the diagram, in virtual time (default the end of the run)")
}

// check returns an error if the flags are inconsistent.
func (t *simTrace) check() error {
	if t.detail && t.file == "" {
		return errors.New("--detail requires --trace")
	}
	if t.diagram == "" {
		if t.pg != "" || t.object != "" || t.from != 0 || t.to != 0 || t.messages != 0 {
			return errors.New("--pg, --object, --messages, --from and --to require --diagram")
		}
		return nil
	}
	if diagramFormats[filepath.Ext(t.diagram)] == nil {
		return fmt.Errorf("--diagram %s: expected a name that ends in .svg or .mmd, or in .txt", t.diagram)
	}
	if t.messages < 0 {
		return fmt.Errorf("--messages %d: expected a positive number", t.messages)
	}
	if t.pg != "" {
		if _, err := osdmap.ParsePGID(t.pg); err != nil {
			return fmt.Errorf("--pg: %w", err)
		}
	}
	if t.pg == "" && t.object == "" && t.to <= t.from && !t.drawsViolation() {
		return errWholeRun
	}
	return nil
}

var errWholeRun = errors.New("--diagram requires --pg, --object, or --from and --to, unless a checker reports a violation")

var diagramFormats = map[string]func(*sim.Diagram) []byte{
	".svg": (*sim.Diagram).SVG, ".mmd": (*sim.Diagram).Mermaid, ".txt": (*sim.Diagram).Text,
}

// drawsViolation reports whether a diagram is wanted without a filter, which selects what led to the first violation.
func (t *simTrace) drawsViolation() bool {
	return t.diagram != "" && t.pg == "" && t.object == "" && t.from == 0 && t.to == 0
}

// explain replays a failed run to add the events that led to its first violation, and draws them if that is wanted.
func (t *simTrace) explain(o sim.Options, r *simResult) error {
	if r.hasPolicyFailed() { // the cluster's events would not explain that
		r.Last = nil
		return nil
	}
	if r.OK || r.Panic != "" {
		if t.drawsViolation() {
			return cmdline.Usage(errWholeRun)
		}
		return nil
	}
	v := &r.Violations[0]
	if v.PG == "" && !t.drawsViolation() { // a diagram of the whole cluster would explain little
		r.Last = sim.Around(o, v, lastShown)
		return nil
	}
	var d *sim.Diagram
	r.Last, d = sim.Explain(o, v, lastShown)
	r.diagram = d.Text()
	if !t.drawsViolation() {
		return nil
	}
	d.Messages = cmp.Or(t.messages, d.Messages)
	return t.draw(d)
}

// begin configures o to record the run's events. The returned function completes and closes the output files.
func (t *simTrace) begin(o *sim.Options) (end func() error, err error) {
	o.Detail = t.detail
	var d *sim.Diagram
	if t.diagram != "" && !t.drawsViolation() {
		d = &sim.Diagram{Title: t.title(o.Seed), From: t.from, To: t.to, PG: t.pg, Object: t.object, Messages: t.messages}
		if t.messages == 0 && ((t.from == 0 && t.to == 0) || t.object != "") {
			d.Messages = sequence.Readable
		}
		o.Trace = d
	}
	if t.file == "" {
		return func() error { return t.draw(d) }, nil
	}
	file, err := os.Create(t.file)
	if err != nil {
		return nil, err
	}
	lines := bufio.NewWriterSize(file, 1<<20)
	o.Trace = lines
	return func() error {
		if d != nil { // a diagram needs a trace with additions, which the file must not have
			again := *o
			again.Trace = d
			sim.Try(again)
		}
		return errors.Join(lines.Flush(), file.Close(), t.draw(d))
	}, nil
}

// draw writes the diagram, if there is one.
func (t *simTrace) draw(d *sim.Diagram) error {
	if d == nil {
		return nil
	}
	return os.WriteFile(t.diagram, diagramFormats[filepath.Ext(t.diagram)](d), 0o666)
}

func (t *simTrace) title(seed uint64) string {
	s := fmt.Sprintf("seed %d", seed)
	if t.pg != "" {
		s += ", pg " + t.pg
	}
	if t.object != "" {
		s += ", object " + t.object
	}
	if t.to > 0 {
		s += fmt.Sprintf(", %v to %v", t.from, t.to)
	}
	return s
}
