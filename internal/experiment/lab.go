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

	"zeph/pkg/chaos"
	"zeph/pkg/scenario"
)

// checkLab returns an error if a lab cannot honor all of a scenario. The only hardware that a lab honors is a file from
// zeph sim calibrate, which is taken to describe this machine.
func checkLab(s *scenario.Scenario, doc *node) error {
	if s.Hardware != nil {
		written, err := scenario.Parse("", doc.file())
		if err != nil {
			return err
		}
		if h := written.Hardware; !s.Hardware.Shared || !reflect.DeepEqual(*h, scenario.Hardware{File: h.File}) {
			return errors.New("a lab has only this machine's hardware: name a file from zeph sim calibrate, or add --vary hardware=null")
		}
	}
	return chaos.CheckMeasurable(s)
}

// runLab is the runner for real processes. The lab is inside the study's directory, and is removed afterwards. If the
// run fails, its logs are kept.
func runLab(ctx context.Context, j *job) (*Result, error) {
	folder := filepath.Join(j.dir, "lab-"+rand.Text()[:6])
	m, err := chaos.Measure(ctx, chaos.Plan{Text: j.text, Seed: j.seed, Folder: folder, Progress: func(format string, args ...any) {
		j.status(strings.TrimSpace(fmt.Sprintf(format, args...)))
	}}, j.scenario)
	switch {
	case errors.Is(err, chaos.ErrClusterLeft):
		return nil, err
	case errors.Is(err, chaos.ErrInterrupted):
		return nil, errors.Join(err, os.RemoveAll(folder))
	case err != nil:
		return nil, err
	case len(m.Problems) > 0:
		first, _, _ := strings.Cut(m.Problems[0], "\n")
		return newResult(m.Measured, first+"; see "+filepath.Base(folder)), nil
	}
	return newResult(m.Measured, ""), os.RemoveAll(folder)
}
