package summary

import (
	"strings"
	"testing"
	"time"
)

// Each outcome has a headline of its own, below a line that scripts match, and none claims more than the run has shown.
func TestOutcomesDiffer(t *testing.T) {
	seen := map[string]bool{}
	for o := Passed; o <= WrongData; o++ {
		lines := strings.Split((&Summary{Outcome: o, Data: Intact}).String(), "\n")
		if seen[lines[1]] || strings.Contains(lines[1], "Nothing was lost.") == (o == WrongData) {
			t.Errorf("outcome %d: %q", o, lines)
		}
		seen[lines[1]] = true
		if text := (&Summary{Outcome: o}).String(); strings.Contains(text, "Nothing was lost") {
			t.Errorf("without a check of the data: %s", text)
		}
	}
}

func TestWorstOutcomeGivesAdvice(t *testing.T) {
	s := Summary{Data: Intact, Problems: []string{"p"}, Doubts: []string{"d"}}
	s.Worsen(TooBusy, "wait")
	s.Worsen(TooSlow, "hurry")
	s.Worsen(Unproven, "doubt")
	s.Add("%s happened.", List([]string{"A", "B", "C"}))
	const want = "FAIL\n  TOO SLOW: a time limit was missed. Nothing was lost.\n  A, B and C happened.\n✗ p\n– d\n  Next: hurry.\n"
	if s.String() != want {
		t.Error(s.String())
	}
}

func TestWords(t *testing.T) {
	for _, c := range [][2]string{
		{Count(999, "write"), "999 writes"},
		{Count(1234567, "write"), "1,234,567 writes"},
		{Were(1, "write"), "1 write was"},
		{Seconds(0), "0.1 s"},
		{Seconds(1960 * time.Millisecond), "2.0 s"},
		{List(nil), ""},
		{Faults(nil), "No fault was injected."},
		{Faults([]string{"kill", "cut", "kill"}), "3 faults were injected: kill (2 times) and cut."},
	} {
		if c[0] != c[1] {
			t.Errorf("%q, want %q", c[0], c[1])
		}
	}
}
