package chaos

import (
	"zeph/internal/lab/chaos/live"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/sim/scenario"
)

// This file re-exports names from the subpackages, so that callers need to import only package chaos.

// Targets returns the sorted names of the targets that create a cluster, which are all but RunningTarget.
func Targets() []string { return targets.Names() }

// Unsupported returns the steps and random faults of a scenario that a kind of target does not support.
func Unsupported(target string, s *scenario.Scenario) (steps, kinds []string) {
	if target == RunningTarget {
		return live.Unsupported(s), nil
	}
	return s.Unsupported(target)
}

type (
	// Report is the result of a run.
	Report = verdict.Report
	// Row summarizes the runs of one scenario.
	Row = verdict.Row
	// Wait is the time until an event; it is negative if the event never happened.
	Wait = verdict.Wait
)

// The results of a run.
const (
	Pass = verdict.Pass
	Fail = verdict.Fail
	Void = verdict.Void
)

// PictureFile is the name of the HTML history visualization in a run's directory.
const PictureFile = record.PictureFile

// Verify checks the run in a directory again, ignoring the stored verdict.
func Verify(directory string) (*Report, error) { return verdict.Verify(directory) }

// ReadReport reads a run's report without checking anything.
func ReadReport(directory string) (*Report, error) { return verdict.ReadReport(directory) }

// MissingReport returns a substitute report for a run that did not write one. Such a run counts as failed.
func MissingReport(directory string) *Report { return verdict.MissingReport(directory) }

// Table summarizes reports as one row per scenario, sorted by name.
func Table(reports []*Report) []Row { return verdict.Table(reports) }
