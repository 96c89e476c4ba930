package verdict

import (
	"regexp"
	"strings"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
)

// Release 0.8 and older recorded only the text of a failure. This file recovers the facts from those releases' wording,
// and is the only one in this package that reads sentences.

var (
	// usersNames matches the places where those messages name an object, a pool or a bucket.
	usersNames = regexp.MustCompile(`\S*/\S*|\b(pool|host|rack|zone|pg \S+ of( pool)?) \S+|"[^"]*"|'[^' ]*'`)

	oldCorruption = regexp.MustCompile(`corrupt|damaged`)
	oldSilence    = regexp.MustCompile(`timed out|deadline exceeded|no reply|no quorum|is down|is not in the quorum`)
)

// causeOfRead returns why a read has failed.
func causeOfRead(op *record.Op) record.Cause {
	switch {
	case op.Cause != "":
		return op.Cause
	case oldCorruption.MatchString(usersNames.ReplaceAllString(op.Error, "")):
		return record.Corrupt
	}
	return oldFailure(op.Error).Cause
}

// failureKind returns the facts about the run's ith failure.
func failureKind(f *record.Facts, i int) record.FailureKind {
	if i < len(f.FailureKinds) {
		return f.FailureKinds[i]
	}
	return oldFailure(f.Failures[i])
}

// unfinishedKind returns the facts about why a run did not finish.
func unfinishedKind(f *record.Facts) record.FailureKind {
	if f.UnfinishedCause != "" {
		return record.FailureKind{Cause: f.UnfinishedCause}
	}
	return oldFailure(f.Unfinished)
}

// oldFailure matches only phrases of several words, which the name of a pool or a bucket cannot contain.
func oldFailure(text string) record.FailureKind {
	f := record.FailureKind{Cause: record.OtherCause}
	switch {
	case strings.HasPrefix(text, "step "):
		f.Stage = record.InStep
	case strings.HasPrefix(text, "after the run: "):
		f.Stage = record.AfterRun
	}
	switch {
	case strings.Contains(text, "has corrupt or missing objects"):
		f.Cause = record.Corrupt
	case strings.Contains(text, "is not running"):
		f.Cause = record.Exited
	case strings.Contains(text, "not within "):
		f.Cause = record.Late
	case strings.Contains(text, "the condition does not hold"):
		f.Cause = record.Unmet
	case oldSilence.MatchString(text):
		f.Cause = record.NoReply
	}
	return f
}

// oldProblemKind returns the kind of a problem in an old report.json, or "" if it is unknown.
func (r *Report) oldProblemKind(p Problem) string {
	switch p.Judge {
	case "linearizable", "lost", "returned":
		return wrongData
	case "read back":
		if _, err, ok := strings.Cut(p.Text, ": the last read ended with: "); ok {
			return kindOfLastRead(causeOfRead(&record.Op{Error: err}))
		}
		return noLastRead
	case "copies":
		if len(r.Facts.Inconsistent) > 0 {
			return wrongData
		}
		return notCompared
	case "your objects":
		if r.Facts.Cluster != nil && r.Facts.Cluster.Objects != nil {
			return wrongUserData
		}
		return notCompared
	case "failure reports":
		return falseDown
	case checkExpected:
		for _, k := range []scenario.ClaimKind{scenario.Healthy, scenario.AtLeast, scenario.NoGapOver} {
			if strings.HasPrefix(p.Text, string(k)) {
				return lateClaim
			}
		}
		return unmetClaim
	case "steps":
		return kindOfFailure(oldFailure(p.Text))
	}
	return ""
}

// oldDoubtKind returns the kind of a doubt in an old report.json.
func oldDoubtKind(text string) string {
	switch {
	case strings.HasPrefix(text, "your objects: "):
		return missingUserData
	case strings.HasPrefix(text, "no random fault "):
		return noFault
	case strings.HasPrefix(text, "only "):
		return fewOperations
	case strings.HasPrefix(text, "object "):
		return undecided
	case strings.HasPrefix(text, "osd."):
		return downAfterStall
	}
	return fewPolls
}

// oldMarkDowns reports whether a mark of release 0.9 or older may stand for a command that marked an OSD down. If the
// step had a selector such as "any osd", the record does not say which OSD that was.
func oldMarkDowns(m record.Mark, osd string) bool {
	victims, isDown := strings.CutPrefix(m.Text, "down ")
	namesOneOSD := strings.HasPrefix(victims, "osd.") && !strings.ContainsAny(victims, " ,")
	return m.What == "say" && isDown && (victims == osd || !namesOneOSD)
}
