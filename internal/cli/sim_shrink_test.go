package cli

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

// small holds the flags of a short simulation that lists all its steps, faults and operations explicitly.
const small = " --seed 7 --mons 1 --osds 3 --pgs 1 --seconds 1 --end healed --objects 2 --steps 1,3 --strikes reset/1@500ms --ops w0/1@100ms,w0/2@600ms"

// TestSimPlan checks that a simulation executes only the faults and operations listed on its command line.
func TestSimPlan(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	if code := run(context.Background(), strings.Fields("sim run"+small), &out, &errs); code != cmdline.ExitDone || !strings.Contains(out.String(), "faults      1") {
		t.Errorf("exit code %d: %s%s", code, out.String(), errs.String())
	}
}

func TestSimShrinkRefuses(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"sim shrink":                            "--seed is missing",
		"sim run --seed 1 --strikes flood/1@1s": `unknown fault kind "flood"`,
		"sim run --seed 1 --ops w0":             "expected NAME/NUMBER@TIME",
		"sim shrink" + small:                    "seed 7: nothing is wrong in this run",
		"sim run --diagram x.svg" + small:       "--diagram requires --pg, --object, or --from and --to",
		"sim run --seed 1 --diagram x --pg 1.0": "a name that ends in .svg or .mmd",
	} {
		var out, errs bytes.Buffer
		if code := run(context.Background(), strings.Fields(args), &out, &errs); code == cmdline.ExitDone || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d, %s%s", args, code, out.String(), errs.String())
		}
	}
}
