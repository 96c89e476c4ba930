package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/pkg/client"
)

// The tests in this file generate sequences of overlapping faults and heals. After each step, the replay of the export
// must have the faults that the cluster had.

// sample is the state of a cluster after a step.
type sample struct {
	step   string
	at     time.Time
	faults []string
}

// faultsIn describes the effects of the faults on the daemons.
func faultsIn(daemons []view.Daemon) (all []string) {
	for _, d := range daemons {
		all = append(all, fmt.Sprint(d.Name, " ", d.State, ", cut from ", fault.SortedSet(d.CutFrom)))
	}
	slices.Sort(all)
	return all
}

// checkReplay runs an exported scenario whose first step was taken at the given time.
func checkReplay(t *testing.T, text []byte, began time.Time, samples []sample) {
	t.Helper()
	s, err := scenario.Parse("export", text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	run := sim.NewLive(sim.Options{Seed: 1, Scenario: s})
	must(t, run.Begin())
	for i, want := range samples {
		run.Advance(firstStep + want.at.Sub(began) + time.Microsecond)
		if got := faultsIn(run.Frame(1, "").Daemons); !slices.Equal(got, want.faults) {
			t.Fatalf("after step %d, %s, the replay has\n%s\nbut the cluster had\n%s\nin\n%s", i+1, want.step,
				strings.Join(got, "\n"), strings.Join(want.faults, "\n"), text)
		}
	}
	if report := run.Finish(); len(report.Violations) > 0 {
		t.Errorf("the replay fails: %v\n%s", report.Violations, text)
	}
}

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// TestReplayOfGeneratedFaults applies many sequences to a list of faults, in virtual time.
func TestReplayOfGeneratedFaults(t *testing.T) {
	t.Parallel()
	daemons := []string{"mon.a", "osd.0", "osd.1", "osd.2", "osd.3"}
	layout := &shape{Mons: []string{"a"}, Pools: []shapePool{{ID: 1, Name: "p", PGs: 2, Size: 2, MinSize: 2, Domain: "host"}}}
	for _, name := range daemons[1:] {
		layout.OSDs = append(layout.OSDs, placedOSD{Name: name, Host: name})
	}
	for seed := range uint64(20) {
		dir, r := fault.Dir(t.TempDir()), rand.New(rand.NewPCG(seed, 0))
		var samples []sample
		var past *replay
		bubble.Test(t, func(t *testing.T) {
			for range 25 {
				time.Sleep(10 * time.Millisecond)
				step := changeAtRandom(t, dir, daemons, r)
				listed, err := dir.List()
				must(t, err)
				var states []view.Daemon
				for _, name := range daemons {
					states = append(states, view.Daemon{Name: name, State: presumedState(name, listed)})
				}
				applyFaults(states, listed)
				if samples != nil || len(listed) > 0 {
					samples = append(samples, sample{step, time.Now(), faultsIn(states)})
				}
			}
			active, ended, err := dir.History()
			must(t, err)
			past = newReplay(active, ended, nil)
		})
		text, err := past.export(layout)
		must(t, err)
		checkReplay(t, text, past.began, samples)
	}
}

// changeAtRandom starts or ends faults, and describes what it has done.
func changeAtRandom(t *testing.T, dir fault.Dir, daemons []string, r *rand.Rand) string {
	some := func() (names []string) {
		for _, i := range r.Perm(len(daemons))[:1+r.IntN(3)] {
			names = append(names, daemons[i])
		}
		return fault.SortedSet(names)
	}
	listed, err := dir.List()
	must(t, err)
	f, lasts := fault.Fault{Verb: pick(r, "cut", "cut", "delay", "refuse", "kill", "pause"), Side: some()}, fault.UntilHealed
	switch choice := r.IntN(10); {
	case choice < 3:
		must(t, dir.End(fault.Concerning(listed, f.Side)))
		return fmt.Sprint("heal ", f.Side)
	case choice == 3 && len(listed) > 0: // as when the web UI undoes a step that has a duration
		f = pick(r, listed...)
		must(t, dir.End([]fault.Fault{f}))
		return "end " + f.String()
	case !f.IsNetwork():
		f = f.On(pick(r, f.Side...))
		if presumedState(f.Daemon(), listed) == view.Dead {
			return "nothing"
		}
	case f.SetFrom(pick(r, []string{fault.Others}, []string{fault.Others, fault.Clients}, some())) != nil:
		return "nothing"
	case f.IsGated():
		f.Way, lasts = pick(r, "", "", fault.In, fault.Out), pick(r, lasts, lasts, 35*time.Millisecond)
	}
	if f.Verb == fault.Delay {
		f.Delay = time.Duration(1+r.IntN(3)) * time.Millisecond
	}
	must(t, dir.Start([]fault.Fault{f}, lasts))
	return f.Action()
}

// TestReplayOfLab takes steps in a real lab, both as commands and through servers that each live for one step.
func TestReplayOfLab(t *testing.T) {
	testenv.Long(t, "starts processes")
	dir, ctx := t.TempDir(), t.Context()
	bin := lab.Binaries{Mon: filepath.Join(dir, "zeph-mon"), OSD: filepath.Join(dir, "zeph-osd")}
	must(t, errors.Join(programs.Put("mon", bin.Mon), programs.Put("osd", bin.OSD)))
	l, err := lab.Up(ctx, lab.Options{
		Dir: filepath.Join(dir, "lab"), Mons: 1, OSDs: 6, Hosts: 3, Racks: 2, Pool: lab.Pool{Name: "p", PGs: 4}, Bin: bin,
		Timeout: testenv.Patience,
	})
	must(t, err)
	defer func() { must(t, l.Down(context.Background())) }()
	commands, err := chaos.OpenUserCluster(ctx, client.OpenOptions{ClusterFile: l.ClusterFile()})
	must(t, err)
	defer commands.Close()
	withServer := func(use func(*actions)) {
		s, err := New(Config{Lab: l, Act: Faults, Connect: func(ctx context.Context) (*client.Client, error) {
			return commands.Connect(ctx, testenv.Patience)
		}})
		must(t, err)
		defer s.collector.disconnect()
		use(s.actions)
	}

	// The steps come first that need a cluster without faults, and then the ones that a replay once got wrong.
	steps := []string{
		"page out osd.5", "page add h1", "page cut h1", "page cut r1", "page heal r1",
		"page cut osd.0", "page cut h1", "page heal osd.0", "page heal osd.1", "page heal osd.6", "chaos cut h2", "page heal h2",
	}
	r := rand.New(rand.NewPCG(1, 0))
	for range 40 {
		verb := pick(r, "cut", "cut", "cut", "delay", "heal", "heal", "heal", "kill", "pause")
		steps = append(steps, fmt.Sprint(pick(r, "page ", "chaos "), verb, " ", pick(r, "osd.0", "osd.1", "osd.3", "h1", "h2", "r1", "r2")))
	}
	var samples []sample
	for i, text := range steps {
		words := strings.Fields(text)
		step := &scenario.Step{Do: words[1], On: selectorsOf(words[2:])}
		switch step.Do {
		case "delay":
			step.By = time.Millisecond
		case "add":
			step.Count = 1
		}
		switch {
		case words[0] == "page":
			withServer(func(a *actions) { err = a.take(ctx, step) })
		case step.Do == "heal":
			_, err = commands.Heal(ctx, words[2])
		default:
			_, err = commands.Start(ctx, fault.Fault{Verb: step.Do, Side: words[2:], Delay: step.By}, fault.UntilHealed)
		}
		if isScripted := i < 12; err != nil && isScripted { // a generated step may find nothing to do
			t.Fatalf("%s: %v", text, err)
		}
		listed, err := l.Faults()
		must(t, err)
		if i >= 2 { // the replay's new OSD takes a moment to start
			samples = append(samples, sample{text, time.Now(), faultsIn(LabDaemons(l, listed))})
		}
		time.Sleep(2 * time.Millisecond) // the steps of a scenario are in milliseconds
	}

	withServer(func(a *actions) {
		past, _, err := a.replay(ctx)
		must(t, err)
		response := httptest.NewRecorder()
		a.done(response, httptest.NewRequestWithContext(ctx, "GET", "/api/done", nil))
		var reply struct{ YAML string }
		must(t, json.Unmarshal(response.Body.Bytes(), &reply))
		if !strings.Contains(reply.YAML, "{at: 3s, do: out, on: osd.5}") || !strings.Contains(reply.YAML, "do: add") {
			t.Fatalf("the export is missing the first steps:\n%s", reply.YAML)
		}
		checkReplay(t, []byte(reply.YAML), past.began, samples)
	})
}
