package cli

import (
	"testing"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/cmdline"
)

func TestDecimalFlags(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"0": 0, "00": 0, "7": 7, "010": 10, "08": 8, "-010": -10, "+3": 3, "0x10": 16} {
		var n int
		below := &cobra.Command{Use: "below"}
		below.Flags().IntVar(&n, "n", 1, "")
		cmd := &cobra.Command{Use: "zeph"}
		cmd.AddCommand(below)
		cmdline.ReadDecimals(cmd)
		if err := below.ParseFlags([]string{"--n=" + text}); err != nil || n != want {
			t.Errorf("%q: %d, %v; want %d", text, n, err, want)
		}
		if got, err := below.Flags().GetInt("n"); err != nil || got != want {
			t.Errorf("%q: GetInt says %d, %v", text, got, err)
		}
	}
	cmd := Command()
	up, _, err := cmd.Find([]string{"lab", "up"})
	if err != nil {
		t.Fatal(err)
	}
	if err := up.ParseFlags([]string{"--osds", "010"}); err != nil || up.Flags().Lookup("osds").Value.String() != "10" {
		t.Errorf("lab up --osds 010: %v, %v", up.Flags().Lookup("osds").Value, err)
	}
}
