// Package summary words the verdict of a run for someone who has not read the manual. Chaos runs, simulations and the
// demo share it, so that the same outcome reads the same everywhere:
//
//	FAIL
//	  TOO SLOW: a time limit was missed. Nothing was lost.
//	  osd.3 was killed. The cluster noticed after 0.1 s, and was healthy 24.0 s after the restart.
//	✗ expected: healthy within 20s: 24.01 s
//	  Next: repeat the run on an idle machine.
//
// Scripts match the first line, and the lines that start with ✗ or –, so those must not change.
package summary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

// Outcome is how a run ended. The outcomes are ordered, and the highest one that applies describes the run.
type Outcome int

// The outcomes.
const (
	Passed     Outcome = iota
	TooBusy            // the machine was too slow for a conclusive run
	Unproven           // the run is inconclusive for another reason
	TooSlow            // a time limit was missed
	Unexpected         // an expectation other than a time limit was not met
	Starved            // the cluster kept timing out, and there are signs that the machine was too busy
	Broken             // a step, a daemon or a rule of the protocol failed
	WrongData
)

var outcomes = [...]struct{ result, headline string }{
	Passed:     {"PASS", ""},
	TooBusy:    {"DOES NOT COUNT", "TOO BUSY: this machine was too slow for a conclusive run."},
	Unproven:   {"DOES NOT COUNT", "INCONCLUSIVE: the run could not answer its question."},
	TooSlow:    {"FAIL", "TOO SLOW: a time limit was missed."},
	Unexpected: {"FAIL", "NOT AS EXPECTED: the cluster did not do what the scenario predicts."},
	Starved:    {"FAIL", "TOO SLOW: the cluster kept timing out, probably because this machine was too busy."},
	Broken:     {"FAIL", "BROKEN: something went wrong in the cluster or in the run."},
	WrongData:  {"FAIL", "WRONG DATA: something was lost, corrupted or read incorrectly."},
}

// Data says what a run has shown about the stored data. It is ignored if the outcome is WrongData.
type Data int

// What a run can show. The zero value claims the least.
const (
	Unverified   Data = iota
	NoneWrong         // the checks are incomplete, but gave no reason to suspect a loss
	SampleIntact      // everything that was checked is intact, but that was a sample
	Intact
	Sacrificed // writes were lost to more faults than the pool is meant to survive
)

var dataSentences = [...]string{
	Unverified:   "The data could not be fully checked.",
	NoneWrong:    "No wrong data was found, but the data could not be fully checked.",
	SampleIntact: "Nothing was lost among the objects that were checked.",
	Intact:       "Nothing was lost.",
	Sacrificed:   "Writes WERE LOST, but only to more faults than the pool is meant to survive.",
}

// IsTimeLimit reports whether a faster cluster would meet a kind of expectation.
func IsTimeLimit(k scenario.ClaimKind) bool {
	return slices.Contains([]scenario.ClaimKind{scenario.Healthy, scenario.AtLeast, scenario.NoGapOver}, k)
}

// ReportBug is the advice for a run that has found a defect.
const ReportBug = "this is probably a bug in Zeph, so please report it"

// Summary is the short form of a verdict.
type Summary struct {
	Outcome  Outcome
	Data     Data
	Lines    []string // what happened and what was checked, in whole sentences
	Problems []string // why the run failed
	Doubts   []string // why the run is inconclusive
	Next     string   // what the user should do; empty if nothing
}

// Add appends a line.
func (s *Summary) Add(format string, args ...any) {
	s.Lines = append(s.Lines, fmt.Sprintf(format, args...))
}

// Worsen sets the outcome and the advice, unless the run already has an outcome that is at least as bad.
func (s *Summary) Worsen(o Outcome, next string) {
	if o > s.Outcome {
		s.Outcome, s.Next = o, next
	}
}

// String returns the summary as lines of text.
func (s *Summary) String() string {
	var b strings.Builder
	words := outcomes[s.Outcome]
	headline := words.headline
	switch s.Outcome {
	case WrongData:
	case Starved: // so much has failed that the reader would fear for the data
		headline = dataSentences[s.Data] + " " + headline
	default:
		headline = strings.TrimSpace(headline + " " + dataSentences[s.Data])
	}
	fmt.Fprintf(&b, "%s\n  %s\n", words.result, headline)
	for _, line := range s.Lines {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	for _, line := range s.Problems {
		fmt.Fprintf(&b, "✗ %s\n", line)
	}
	for _, line := range s.Doubts {
		fmt.Fprintf(&b, "– %s\n", line)
	}
	if s.Next != "" {
		fmt.Fprintf(&b, "  Next: %s.\n", s.Next)
	}
	return b.String()
}

// Seconds formats a duration to the nearest tenth of a second, but never as zero.
func Seconds(d time.Duration) string {
	const tenth = 100 * time.Millisecond
	return units.TenthsText(max(d.Round(tenth), tenth))
}

// Count returns a number with its noun, such as "1 write" or "1,355 writes".
func Count(n int, noun string) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	if n != 1 {
		noun += "s"
	}
	return digits + " " + noun
}

// Were returns a number with its noun and "was" or "were".
func Were(n int, noun string) string {
	if n == 1 {
		return Count(n, noun) + " was"
	}
	return Count(n, noun) + " were"
}

// List joins words as in a sentence: "a, b and c".
func List(words []string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// Faults returns a sentence about faults that are too many to describe one by one, given the kind of each.
func Faults(all []string) string {
	const mostKinds = 5
	var kinds []string
	times := map[string]int{}
	for _, kind := range all {
		if times[kind] == 0 {
			kinds = append(kinds, kind)
		}
		times[kind]++
	}
	for i, kind := range kinds {
		if times[kind] > 1 {
			kinds[i] += fmt.Sprintf(" (%d times)", times[kind])
		}
	}
	switch {
	case len(all) == 0:
		return "No fault was injected."
	case len(kinds) > mostKinds:
		return fmt.Sprintf("%s injected, of %d kinds.", Were(len(all), "fault"), len(kinds))
	}
	return fmt.Sprintf("%s injected: %s.", Were(len(all), "fault"), List(kinds))
}

// FailedRequests returns a sentence about the requests that got an error or no reply.
func FailedRequests(n int) string { return Count(n, "request") + " failed or timed out." }

// Healed returns a sentence about the time from the end of the faults until every PG was clean.
func Healed(after time.Duration) string {
	return fmt.Sprintf("The cluster was healthy within %s of the end of the faults.", Seconds(after))
}
