//go:build !windows

package experiment

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"zeph/internal/lab/chaos"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/tracefile"
	"zeph/internal/sim/workload"
	"zeph/internal/text/units"
)

// daemonMemory is roughly what an OSD uses under load.
const daemonMemory = 128 << 20

// checkLab returns an error if a lab cannot honor all of a scenario. The only hardware that a lab honors is a file from
// zeph sim calibrate, which is taken to describe this machine.
func checkLab(s *scenario.Scenario, doc *node, memory uint64) error {
	if s.Map != nil {
		return errors.New("map: only the simulator can run the map of another cluster; leave out --target")
	}
	if s.Hardware != nil {
		written, err := scenario.Parse("", doc.file())
		if err != nil {
			return err
		}
		if h := written.Hardware; !s.Hardware.Shared || !reflect.DeepEqual(*h, scenario.Hardware{File: h.File}) {
			return errors.New("a lab has only this machine's hardware: name a file from zeph sim calibrate, or add --vary hardware=null")
		}
	}
	if need := uint64(s.Mons+s.OSDs) * daemonMemory; memory > 0 && need > memory {
		return fmt.Errorf("%d daemons need about %s of memory, but only %s is available", s.Mons+s.OSDs, units.SizeText(need), units.SizeText(memory))
	}
	if err := chaos.CheckMeasurable(s); err != nil {
		return err
	}
	_, err := workload.New(s, 0, tracefile.Open) // checks the trace
	return err
}

// runLab is the runner for real processes. The lab is inside the study's directory, and is removed afterwards. If the
// run fails, its logs are kept.
func runLab(ctx context.Context, j *job) (*Result, error) {
	directory := filepath.Join(j.dir, "lab-"+rand.Text()[:6])
	plan := chaos.Plan{Text: j.text, Seed: j.seed, Folder: directory, Progress: func(format string, args ...any) {
		j.status(strings.TrimSpace(fmt.Sprintf(format, args...)))
	}}
	if j.policy != nil {
		plan.Policy = j.policy
	}
	m, err := chaos.Measure(ctx, plan, j.scenario)
	switch {
	case errors.Is(err, chaos.ErrClusterLeft):
		return nil, fmt.Errorf("%w; to remove it: zeph chaos clean", err)
	case errors.Is(err, chaos.ErrInterrupted):
		return nil, errors.Join(err, os.RemoveAll(directory))
	case j.hasPolicyFailed(): // the caller adds the cause
		return newResult(nil, "the policy failed"), os.RemoveAll(directory)
	case err != nil:
		if _, missing := os.Stat(directory); missing == nil {
			err = fmt.Errorf("%w; the logs are in %s", err, directory)
		}
		return nil, err
	case len(m.Problems) > 0:
		first, _, _ := strings.Cut(m.Problems[0], "\n")
		return newResult(m.Measured, first+"; see "+filepath.Base(directory)), nil
	}
	return newResult(m.Measured, ""), os.RemoveAll(directory)
}
