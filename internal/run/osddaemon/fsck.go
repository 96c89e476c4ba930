package osddaemon

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/internal/text/units"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

// fsckResult is the JSON form of an fsck result.
type fsckResult struct {
	Folder   string    `json:"folder"`
	Deep     bool      `json:"deep"`
	Findings []finding `json:"findings"`
}

type finding struct {
	Part   string `json:"part"`
	PG     string `json:"pg,omitempty"`
	Object string `json:"object,omitempty"`
	Text   string `json:"text"`
}

func newFinding(f store.Finding) finding {
	out := finding{Part: f.Part.String(), Text: f.Text}
	if f.PG.Pool > 0 {
		out.PG = f.PG.String()
	}
	if f.Key.Name != "" {
		out.Object = f.Key.String()
	}
	return out
}

func fsckCommand() *cobra.Command {
	f, deep := new(dataDir), false
	cmd := &cobra.Command{
		Use:   "fsck",
		Short: "Check the store for corruption and inconsistencies",
		Long: `Check a stopped OSD's store for corruption and inconsistencies.

The command changes nothing. The exit code is 1 if it finds a problem. To repair objects, start the OSD and run
zeph pg repair on their PGs, which restores them from other OSDs.`,
		Example: "  zeph-osd store fsck --deep --data /var/lib/zeph/osd.3",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.read(cmd, func(dir *disk.Folder) error {
				result := fsckResult{Folder: f.Data, Deep: deep, Findings: []finding{}}
				depth := store.Quick
				if deep {
					depth = store.Deep
				}
				line := terminal.NewLine(cmd.ErrOrStderr())
				err := dir.Fsck(cmd.Context(), depth, func(one store.Finding) { result.Findings = append(result.Findings, newFinding(one)) },
					func(done, all uint64) { line.Update("objects checked: %d of %d", done, all) })
				line.Erase()
				if err != nil {
					return fmt.Errorf("directory %s: the check did not finish: %w", f.Data, interrupted(err))
				}
				err = print(cmd.OutOrStdout(), f.output, &result, func(w io.Writer) {
					for _, one := range result.Findings {
						fmt.Fprintln(w, one.Text)
					}
					if len(result.Findings) == 0 {
						fmt.Fprintln(w, "found no problems")
					}
				})
				if n := len(result.Findings); n > 0 && err == nil {
					return fmt.Errorf("directory %s: fsck found %s", f.Data, units.CountText(n, "problem"))
				}
				return err
			})
		},
	}
	f.flags(cmd.Flags())
	cmd.Flags().BoolVar(&deep, "deep", false, "also read the data of all objects")
	return cmd
}
