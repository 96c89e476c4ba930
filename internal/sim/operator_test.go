package sim

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/sim/operations"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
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

// TestDeadDiskEndsEven kills an OSD that many upmaps lead to, because it is the only one of its host.
func TestDeadDiskEndsEven(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates minutes of recovery")
	s, err := scenario.Parse("pins", []byte(`name: pins
cluster: {mons: 1, osd_hosts: [h0, h0, h0, h1, h1, h1, h2, h3, h4], pg_num: 32, k: 2, size: 3, min_size: 2}
data: {objects: 512, size: 256KiB}
settings: {osd_heartbeat_interval: 2s, osd_heartbeat_grace: 10s, mon_osd_down_out_interval: 15s, balancer_interval: 2s}
workload: {writers: 0, readers: 0}
steps:
  - {do: balancer, to: "on"}
  - {when: balancer resting, within: 5m, do: wait}
  - {when: all pgs clean, within: 5m, do: wait}
  - {after: 5s, do: kill, osd: 7}
end: settled
`))
	if err != nil {
		t.Fatal(err)
	}
	mustPass(t, Options{Seed: 1, Scenario: s, Quiet: true})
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
