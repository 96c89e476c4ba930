package lessons

import (
	"os"
	"slices"
	"testing"

	"zeph/internal/sequence"
)

// TestRecordings checks that the shipped lessons are fit for a class. scripts/mutants checks that they are current.
func TestRecordings(t *testing.T) {
	all, err := Read(os.DirFS("../../pkg/page/static"))
	if err != nil || len(all) != 8 {
		t.Fatalf("%d lessons: %v", len(all), err)
	}
	for _, l := range all {
		if l.Rule == "" || l.Setup == "" || l.Moral == "" || len(l.Without.Scenes) != len(l.With.Scenes) {
			t.Errorf("%s: a text is missing, or the runs have different scenes", l.Name)
		}
		for run, want := range map[*Run][]string{&l.Without: {Loss, Wrong}, &l.With: nil} {
			steps := run.Steps()
			var marks []string
			for _, s := range steps {
				if s.Mark != "" && s.Caption != "" {
					marks = append(marks, s.Mark)
				}
			}
			if n := sequence.Messages(steps); n > sequence.Readable || !slices.Equal(marks, want) {
				t.Errorf("%s, %s: %d messages and the marks %q, want %q", l.Name, run.Title, n, marks, want)
			}
		}
	}
}
