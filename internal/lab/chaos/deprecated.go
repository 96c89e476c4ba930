package chaos

import (
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
)

// Daemon is the 0.1 name of targets.Daemon.
//
// Deprecated: use targets.Daemon.
type Daemon = targets.Daemon

// Fault is the 0.1 name of targets.Fault.
//
// Deprecated: use targets.Fault.
type Fault = targets.Fault

// Image is the 0.1 name of targets.Image.
//
// Deprecated: use targets.Image.
type Image = targets.Image

// Options is the 0.1 name of targets.Options.
//
// Deprecated: use targets.Options.
type Options = targets.Options

// State is the 0.1 name of targets.State.
//
// Deprecated: use targets.State.
type State = targets.State

// Target is the 0.1 name of targets.Target.
//
// Deprecated: use targets.Target.
type Target = targets.Target

// Told is the 0.1 name of targets.Notice.
//
// Deprecated: use targets.Notice.
type Told = targets.Notice

// Who is the 0.1 name of targets.ClientOptions.
//
// Deprecated: use targets.ClientOptions.
type Who = targets.ClientOptions

// Facts is the 0.1 name of record.Facts.
//
// Deprecated: use record.Facts.
type Facts = record.Facts

// Mark is the 0.1 name of record.Mark.
//
// Deprecated: use record.Mark.
type Mark = record.Mark

// Op is the 0.1 name of record.Op.
//
// Deprecated: use record.Op.
type Op = record.Op

// Record is the 0.1 name of record.Record.
//
// Deprecated: use record.Record.
type Record = record.Record

// Sample is the 0.1 name of record.Sample.
//
// Deprecated: use record.Sample.
type Sample = record.Sample

// FalseDown is the 0.1 name of verdict.FalseDown.
//
// Deprecated: use verdict.FalseDown.
type FalseDown = verdict.FalseDown

// Problem is the 0.1 name of verdict.Problem.
//
// Deprecated: use verdict.Problem.
type Problem = verdict.Problem

// Result is the 0.1 name of verdict.Result.
//
// Deprecated: use verdict.Result.
type Result = verdict.Result

// Verdict is the 0.1 name of verdict.Verdict.
//
// Deprecated: use verdict.Verdict.
type Verdict = verdict.Verdict

// Felt is the 0.1 name of verdict.FaultEffect.
//
// Deprecated: use verdict.FaultEffect.
type Felt = verdict.FaultEffect

// Running is the 0.1 name of targets.Running.
//
// Deprecated: use targets.Running.
const Running = targets.Running

// Paused is the 0.1 name of targets.Paused.
//
// Deprecated: use targets.Paused.
const Paused = targets.Paused

// Gone is the 0.1 name of targets.Gone.
//
// Deprecated: use targets.Gone.
const Gone = targets.Gone

// LeastRate is the 0.1 name of workload.MinRate.
//
// Deprecated: use workload.MinRate.
const LeastRate = workload.MinRate

// ErrCannot is the 0.1 name of targets.ErrCannot.
//
// Deprecated: use targets.ErrCannot.
var ErrCannot = targets.ErrCannot

// ErrLeft is the 0.1 name of ErrClusterLeft.
//
// Deprecated: use ErrClusterLeft.
var ErrLeft = ErrClusterLeft

// Judge is the 0.1 name of verdict.Judge.
//
// Deprecated: use verdict.Judge.
func Judge(r *Record) *Verdict { return verdict.Judge(r) }

// Lacks is the 0.1 name of Unsupported.
//
// Deprecated: use Unsupported.
func Lacks(target string, s *scenario.Scenario) (steps, faults []string) {
	return Unsupported(target, s)
}

// Unreported is the 0.1 name of MissingReport.
//
// Deprecated: use MissingReport.
func Unreported(directory string) *Report { return MissingReport(directory) }

// ReadRecord reads the record and the stored verdict from a run's directory.
//
// Deprecated: use record.Read and ReadReport.
func ReadRecord(directory string) (*Record, *Verdict, error) {
	r, err := record.Read(directory)
	if err != nil {
		return nil, nil, err
	}
	report, err := ReadReport(directory)
	if err != nil {
		return nil, nil, err
	}
	return r, report.Verdict, nil
}
