package simcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/osdmap"
	"zeph/pkg/sim"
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
}

func (t *simTrace) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&t.file, "trace", "", "write all events to `FILE` as JSON lines")
	cmd.Flags().BoolVar(&t.detail, "detail", false, "include message contents in --trace")
	cmd.Flags().StringVar(&t.diagram, "diagram", "", "write a sequence diagram to `FILE`.svg or .mmd (Mermaid); filter it with --pg, --object, --from and --to")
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
		if t.pg != "" || t.object != "" || t.from != 0 || t.to != 0 {
			return errors.New("--pg, --object, --from and --to require --diagram")
		}
		return nil
	}
	if !strings.HasSuffix(t.diagram, ".svg") && !strings.HasSuffix(t.diagram, ".mmd") {
		return fmt.Errorf("--diagram %s: expected a name that ends in .svg or .mmd", t.diagram)
	}
	if t.pg != "" {
		if _, err := osdmap.ParsePGID(t.pg); err != nil {
			return fmt.Errorf("--pg: %w", err)
		}
	}
	if t.pg == "" && t.object == "" && t.to <= t.from {
		return errors.New("--diagram requires --pg, --object, or --from and --to: a whole run is too long for a diagram")
	}
	return nil
}

// begin configures o to record the run's events. The returned function completes and closes the output files.
func (t *simTrace) begin(o *sim.Options) (end func() error, err error) {
	o.Detail = t.detail
	var to []io.Writer
	var file *os.File
	var lines *bufio.Writer
	if t.file != "" {
		if file, err = os.Create(t.file); err != nil {
			return nil, err
		}
		lines = bufio.NewWriterSize(file, 1<<20)
		to = append(to, lines)
	}
	var d *sim.Diagram
	if t.diagram != "" {
		d = &sim.Diagram{Title: t.title(o.Seed), From: t.from, To: t.to, PG: t.pg, Object: t.object}
		to = append(to, d)
	}
	switch len(to) {
	case 0:
	case 1:
		o.Trace = to[0]
	default:
		o.Trace = io.MultiWriter(to...)
	}
	return func() error {
		var errs []error
		if file != nil {
			errs = append(errs, lines.Flush(), file.Close())
		}
		if d != nil {
			errs = append(errs, t.draw(d))
		}
		return errors.Join(errs...)
	}, nil
}

func (t *simTrace) draw(d *sim.Diagram) error {
	picture := d.SVG
	if strings.HasSuffix(t.diagram, ".mmd") {
		picture = d.Mermaid
	}
	return os.WriteFile(t.diagram, picture(), 0o666)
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
