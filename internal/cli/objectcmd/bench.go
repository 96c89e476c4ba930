package objectcmd

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/lab/stats"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

func benchCommand(a *app.App) *cobra.Command {
	return cmdline.Group("bench", "Benchmark a pool",
		benchVerb(a, "write", "Write objects, then overwrite them", 0),
		benchVerb(a, "overwrite", "Write objects of 1 MiB, then overwrite parts of them at random", 0),
		benchVerb(a, "read", "Write objects, then read them in random order", 100),
		benchVerb(a, "mixed", "Read and write objects at the same time", 70),
	)
}

// benchFlags holds the flags of zeph bench.
type benchFlags struct {
	size    string
	threads int
	seconds float64
	objects int
	reads   int // percentage of operations that are reads
	keep    bool
	partial bool // each write replaces only a part of an object
}

// parsePercentage parses a whole percentage, whose sign is optional unless it could be taken for a fraction.
func parsePercentage(text string) (int, error) {
	if err := units.CheckShare(text); err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(text, "%")))
	if err != nil || n < 0 || n > 100 {
		return 0, fmt.Errorf("%q: expected a whole percentage from 0%% to 100%%", text)
	}
	return n, nil
}

func benchVerb(a *app.App, use, short string, reads int) *cobra.Command {
	f := &benchFlags{partial: use == "overwrite"}
	share := fmt.Sprintf("%d%%", reads)
	cmd := objectCommand(a, use+" POOL", short, cmdline.ExactArgs("POOL"), func(cmd *cobra.Command, o *objects, args []string) error {
		var err error
		if f.reads, err = parsePercentage(share); err != nil {
			return cmdline.Usagef(cmd, "--reads: %w", err)
		}
		size, err := units.ParseSize(f.size)
		switch {
		case err != nil:
			return cmdline.Usagef(cmd, "--size: %w", err)
		case size == 0, f.threads < 1, f.seconds <= 0, size > 1<<30:
			return cmdline.Usagef(cmd, "expected --size, --threads and --seconds above 0, and --size at most 1G")
		case f.partial && size > overwrittenSize:
			return cmdline.Usagef(cmd, "--size %s: expected at most 1M, the size of the objects", f.size)
		}
		return o.with(cmd, args[0], func(ctx context.Context, p client.Pool) error {
			b := newBench(p, int(size), f)
			err := b.run(ctx)
			b.clear(context.WithoutCancel(ctx))
			if err != nil {
				return err
			}
			return a.Print(b.result(use))
		})
	})
	cmd.Long = short + ".\nEach thread has one operation in flight at a time. The objects are removed at the end."
	cmd.Flags().StringVar(&f.size, "size", "4K", "`SIZE` of each object, such as 4K or 4M")
	cmd.Flags().IntVar(&f.threads, "threads", 16, "`number` of concurrent operations")
	cmd.Flags().Float64Var(&f.seconds, "seconds", 10, "duration of the measurement in `SECONDS`")
	cmd.Flags().IntVar(&f.objects, "objects", 0, "`number` of objects (default as many as fit in 64 MiB, at most 1024, at least one per thread)")
	cmd.Flags().BoolVar(&f.keep, "keep", false, "do not remove the objects")
	if f.partial {
		cmd.Flags().Lookup("size").Usage = "`SIZE` of each write, at most 1M"
	}
	if use == "mixed" {
		cmd.Flags().StringVar(&share, "reads", share, "`percentage` of operations that are reads")
	}
	return cmd
}

// benchResult is the result of a benchmark.
type benchResult struct {
	What    string     `json:"bench"`
	Pool    string     `json:"pool"`
	Size    int        `json:"size_bytes"`
	Threads int        `json:"threads"`
	Objects int        `json:"objects"`
	Seconds float64    `json:"seconds"`
	Write   *benchSide `json:"write,omitempty"`
	Read    *benchSide `json:"read,omitempty"`
	Failed  int        `json:"failed"`
	Errors  []string   `json:"errors,omitempty"` // the first five error messages
}

// benchSide holds the statistics for one type of operation, either reads or writes.
type benchSide struct {
	Ops        uint64  `json:"ops"`
	PerSecond  float64 `json:"ops_per_second"`
	BytesPerS  float64 `json:"bytes_per_second"`
	MeanMicros float64 `json:"mean_us"`
	P50        float64 `json:"p50_us"`
	P90        float64 `json:"p90_us"`
	P99        float64 `json:"p99_us"`
	P999       float64 `json:"p999_us"`
	Max        float64 `json:"max_us"`
}

// side summarizes the operations in h. It returns nil if there were none.
func side(h *stats.Histogram, size int, seconds float64) *benchSide {
	if h.Count() == 0 {
		return nil
	}
	us := func(d time.Duration) float64 { return float64(d.Nanoseconds()/100) / 10 }
	rate := float64(h.Count()) / seconds
	return &benchSide{Ops: h.Count(), PerSecond: rate, BytesPerS: rate * float64(size), MeanMicros: us(h.Mean()),
		P50: us(h.Percentile(50)), P90: us(h.Percentile(90)), P99: us(h.Percentile(99)), P999: us(h.Percentile(99.9)),
		Max: us(h.Max())}
}

func (r *benchResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%s %s: %s, %d at a time, %s, %.1f s\n", r.What, render.Plain(r.Pool), render.Size(uint64(r.Size)), r.Threads,
		objectsText(r.Objects), r.Seconds)
	t := render.Columns("<", "OP/S", "BYTES/S", "OPS", "MEAN", "P50", "P90", "P99", "P99.9", "MAX")
	for _, s := range []struct {
		name string
		of   *benchSide
	}{{"write", r.Write}, {"read", r.Read}} {
		if s.of != nil {
			ms := func(us float64) string { return fmt.Sprintf("%.2f ms", us/1000) }
			t.Row(s.name, fmt.Sprintf("%.0f", s.of.PerSecond), render.Size(uint64(s.of.BytesPerS)), fmt.Sprint(s.of.Ops), ms(s.of.MeanMicros),
				ms(s.of.P50), ms(s.of.P90), ms(s.of.P99), ms(s.of.P999), ms(s.of.Max))
		}
	}
	t.Write(w)
	if r.Failed > 0 {
		fmt.Fprintf(w, "%d failed\n", r.Failed)
		for _, e := range r.Errors {
			fmt.Fprintf(w, "  %s\n", render.OneLine(e))
		}
	}
}
