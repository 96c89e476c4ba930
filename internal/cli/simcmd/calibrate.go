//go:build !windows

package simcmd

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/lab/calibrate"
	"zeph/internal/sim/scenario"
)

func simCalibrateCommand(a *app.App) *cobra.Command {
	var out, dir string
	cmd := cmdline.Verb("calibrate", "Measure this machine, so that the simulator can predict a lab on it", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		for _, path := range []string{dir, filepath.Dir(out)} { // before the measurements, which take a while
			if info, err := os.Stat(path); err != nil || !info.IsDir() {
				return cmdline.Usagef(cmd, "%s: expected an existing directory", path)
			}
		}
		a.OnInterrupt("removing the measurement's files and daemons", "may leave daemons running, and files in "+dir)
		h, err := calibrate.Run(cmd.Context(), calibrate.Options{
			Dir:      dir,
			Progress: func(what string) { fmt.Fprintln(a.Stderr, "measuring", what) },
		})
		if err != nil {
			return err
		}
		if out != "-" {
			if err := localfile.Write(out, calibration{h}.file()); err != nil {
				return err
			}
			defer fmt.Fprintf(a.Stderr, "wrote %s; to use it in a scenario: hardware: %[1]s\n", out)
		}
		return a.Print(calibration{h})
	})
	cmd.Long = cmd.Short + `.

It measures the raw disk, the loopback interface, and the CPU time that one OSD and its client spend
per message, byte and commit, and how much these times vary. That takes about 20 seconds and 1.5 GiB of
disk space, and requires Linux. Keep the machine otherwise idle.`
	cmd.Example = `  zeph sim calibrate --out machine.yaml
  zeph experiment mine.yaml --vary hardware=machine.yaml --out predicted`
	cmd.Flags().StringVar(&out, "out", "hardware.yaml", "hardware `FILE` to write, or - to only print it")
	cmd.Flags().StringVar(&dir, "dir", ".", "`DIR` on the disk to measure")
	return cmd
}

// calibration is the hardware of this machine.
type calibration struct{ *scenario.Hardware }

func (c calibration) file() []byte {
	return append([]byte("# Measured by zeph sim calibrate.\n"), scenario.FormatHardware(c.Hardware)...)
}

func (c calibration) WriteText(w *bufio.Writer) { w.Write(c.file()) }
