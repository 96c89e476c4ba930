package osddaemon

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/internal/text/units"
)

func benchCommand() *cobra.Command {
	f, seconds := new(dataDir), 0.0
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Benchmark a disk and an OSD store on it",
		Long: `Benchmark a disk and an OSD store on it.

The command first measures synced 4 KiB writes to the raw disk. The ratio in every other row compares the store
with that rate, which is measured again before each row. The command works in a new directory, zeph-bench-…, and
removes it at the end. It needs 2 GiB of free space and no cluster.

The last row uses an aged store, which was given 12,000 small objects and has lost a random half of them.`,
		Example: "  zeph-osd bench --data /var/lib/zeph --seconds 60",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.Data == "" {
				f.Data = "."
			}
			err := errors.Join(f.FindData(), checkOutput(f.output))
			if !(seconds > 0 && seconds <= 3600) {
				err = errors.Join(err, fmt.Errorf("--seconds %v: expected a number above 0, up to 3600", seconds))
			}
			if err != nil {
				return daemon.Usage(err)
			}
			line := terminal.NewLine(cmd.ErrOrStderr())
			result, err := runBench(cmd.Context(), f.Data, wholePlan(seconds), func(row, rows int) { line.Update("row %d of %d", row, rows) })
			line.Erase()
			if err != nil {
				return fmt.Errorf("benchmark in directory %s: %w", f.Data, interrupted(err))
			}
			return print(cmd.OutOrStdout(), f.output, result, func(w io.Writer) { showBench(w, result) })
		},
	}
	f.flags(cmd.Flags())
	cmd.Flags().Lookup("data").Usage = "a `directory` on the disk to measure; default: the current one"
	cmd.Flags().Float64Var(&seconds, "seconds", 30, "total duration of the benchmark in `SECONDS`")
	return cmd
}

func showBench(w io.Writer, r *benchResult) {
	columns(w, func(w io.Writer) {
		fmt.Fprintln(w, "SIZE\tAT A TIME\tWRITES/S\tBYTES/S\tRATIO\tCPU/WRITE\tP50\tP99\t  WHAT")
		for _, row := range append([]benchRow{r.Raw}, r.Store...) {
			fmt.Fprintf(w, "%s\t%d\t%.0f\t%s\t%.2f\t%.0f µs\t%.2f ms\t%.2f ms\t  %s\n", units.SizeText(uint64(row.Size)), row.Submitters,
				row.PerSecond, units.SizeText(uint64(row.PerSecond*float64(row.Size))), row.Ratio, row.CPU, row.P50/1000, row.P99/1000, row.What)
		}
	})
}
