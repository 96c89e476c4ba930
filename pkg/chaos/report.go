package chaos

import (
	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/verdict"
)

// These are the names that a caller of Run needs for its result. Package verdict defines them.
type (
	// Report is the result of a run.
	Report = verdict.Report
	// Row sums up the runs of one scenario.
	Row = verdict.Row
	// Wait is how long something took; negative if it did not happen.
	Wait = verdict.Wait
)

// The results of a run.
const (
	Pass = verdict.Pass
	Fail = verdict.Fail
	Void = verdict.Void
)

// PictureFile is the file in a run's folder that shows its history.
const PictureFile = record.PictureFile

// Verify judges the run in a folder again, and ignores the verdict in it.
func Verify(folder string) (*Report, error) { return verdict.Verify(folder) }

// ReadReport reads a run's report, and judges nothing.
func ReadReport(folder string) (*Report, error) { return verdict.ReadReport(folder) }

// MissingReport returns the report for a run that left none in its folder: it counts as failed.
func MissingReport(folder string) *Report { return verdict.MissingReport(folder) }

// Table sums up many reports in one row for each scenario, sorted by name.
func Table(reports []*Report) []Row { return verdict.Table(reports) }
