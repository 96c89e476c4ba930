package clienttest

import (
	"flag"
	"os"
	"os/exec"
	"testing"
)

var terraformPlugins = flag.String("terraform-plugins", "", "run TestTerraform, with the AWS provider from this directory")

// TestTerraform applies a bucket with the usual settings, and checks that a second plan finds nothing to change. It runs
// only on request, because the provider is a download of 300 MB.
func TestTerraform(t *testing.T) {
	if *terraformPlugins == "" {
		t.Skip("needs -terraform-plugins")
	}
	s, dir := start(t), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/terraform")); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"init", "-plugin-dir", *terraformPlugins},
		{"apply", "-auto-approve"},
		{"plan", "-detailed-exitcode"},
		{"destroy", "-auto-approve"},
	} {
		c := exec.CommandContext(t.Context(), "terraform", append(args, "-no-color")...)
		c.Dir, c.Env = dir, append(s.environ(dir), "CHECKPOINT_DISABLE=1")
		if output, err := c.CombinedOutput(); err != nil {
			t.Fatalf("terraform %s: %v\n%s", args[0], err, output)
		}
	}
}
