package clienttest

import (
	"flag"
	"os"
	"os/exec"
	"testing"
)

var terraformPlugins = flag.String("terraform-plugins", "", "run TestTerraform, with the AWS provider from this directory")

// TestTerraform runs terraform apply for a bucket with common settings, and checks that a second plan finds nothing to
// change. The test is opt-in, because the provider is a 300 MB download.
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
