package cli

import (
	"testing"
)

// TestDecimalFlags checks that zeph's flags are parsed by cmdline.ReadDecimals.
func TestDecimalFlags(t *testing.T) {
	t.Parallel()
	cmd := Command()
	up, _, err := cmd.Find([]string{"lab", "up"})
	if err != nil {
		t.Fatal(err)
	}
	if err := up.ParseFlags([]string{"--osds", "010"}); err != nil || up.Flags().Lookup("osds").Value.String() != "10" {
		t.Errorf("lab up --osds 010: %v, %v", up.Flags().Lookup("osds").Value, err)
	}
}
