package cmdline

import (
	"testing"

	"github.com/spf13/cobra"

	_ "zeph/internal/test/testenv"
)

func TestReadDecimals(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"0": 0, "00": 0, "7": 7, "010": 10, "08": 8, "-010": -10, "+3": 3, "0x10": 16} {
		var n int
		below := &cobra.Command{Use: "below"}
		below.Flags().IntVar(&n, "n", 1, "")
		cmd := &cobra.Command{Use: "zeph"}
		cmd.AddCommand(below)
		ReadDecimals(cmd)
		if err := below.ParseFlags([]string{"--n=" + text}); err != nil || n != want {
			t.Errorf("%q: %d, %v; want %d", text, n, err, want)
		}
		if got, err := below.Flags().GetInt("n"); err != nil || got != want {
			t.Errorf("%q: GetInt says %d, %v", text, got, err)
		}
	}
}
