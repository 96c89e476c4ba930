package lessons

import (
	"os"
	"slices"
	"testing"

	"zeph/internal/view/sequence"
)

// TestRecordings checks that the shipped lessons are fit for a class. test/mutants checks that they are current.
func TestRecordings(t *testing.T) {
	all, err := Read(os.DirFS("../../web/ui/static"))
	if err != nil || len(all) != 8 {
		t.Fatalf("%d lessons: %v", len(all), err)
	}
	for _, l := range all {
		if l.Rule == "" || l.Setup == "" || l.Moral == "" || len(l.Without.Scenes) != len(l.With.Scenes) {
			t.Errorf("%s: a text is missing, or the runs have different scenes", l.Name)
		}
		for run, want := range map[*Run][]bool{&l.Without: {false, true}, &l.With: nil} { // the cause, then the result
			steps := run.Steps()
			var isWrong []bool
			for _, s := range steps {
				if s.Mark != "" && s.Caption != "" {
					isWrong = append(isWrong, s.Mark == Wrong)
				}
			}
			if n := sequence.Messages(steps); n > sequence.Readable || !slices.Equal(isWrong, want) {
				t.Errorf("%s, %s: %d messages and the marks %v, want %v", l.Name, run.Title, n, isWrong, want)
			}
		}
	}
}
