package sim

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/testenv"
	"zeph/pkg/scenario"
	"zeph/pkg/sim/internal/operations"
)

var operatorSeeds = flag.Int("operator", 12, "number of seeds in TestGeneratedOperator")

func TestGeneratedOperator(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(t, 1, *operatorSeeds)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if r := Try(Options{Seed: seed, Operator: true, Quiet: true}); !r.OK {
				t.Errorf("%+v; to reproduce it: zeph sim run --seed %d --operator", r.Violations, seed)
			}
		})
	}
}

func TestOperatorScenariosAreValid(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		if _, err := scenario.Parse(fmt.Sprint("seed ", seed), operations.Scenario(seed)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestShrinkToAScenarioFile(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("quarrel", []byte(`name: quarrel
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 0, readers: 0}
steps:
  - {after: 1s, do: flag, flag: noscrub}
  - {after: 1s, do: flag, flag: noout}
  - {after: 1s, do: check, that: osd.1 not up}
`))
	if err != nil {
		t.Fatal(err)
	}
	try := func(all []Options) []*Report { return []*Report{Try(all[0])} }
	shrunk, err := Shrink(Options{Seed: 1, Scenario: s, Quiet: true}, 1, try, func(*Shrinking) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	text, err := shrunk.ScenarioFile()
	if err != nil {
		t.Fatal(err)
	}
	small, err := scenario.Parse("small", text)
	isCheck := func(step scenario.Step) bool { return step.Do == "check" && step.After == 3*time.Second }
	if err != nil || len(small.Steps) != 1 || !slices.ContainsFunc(small.Steps, isCheck) {
		t.Errorf("%v:\n%s", err, text)
	}
}
