package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/test/testenv"
)

// TestLessons checks that the lessons of zeph learn why are what the cores do today. It records them with two seeds,
// because a recording that depends on random numbers would change with every unrelated change to the cores.
func TestLessons(t *testing.T) {
	testenv.Long(t, "compiles the cores with planted bugs")
	program := filepath.Join(t.TempDir(), "lessons")
	if err := buildLessons(t.Context(), root, program, mutants(t)); err != nil {
		t.Fatal(err)
	}
	shipped, err := os.ReadFile(filepath.Join(root, recordings))
	if err != nil {
		t.Fatal(err)
	}
	for _, seed := range []string{"1", "2"} {
		got, err := recordLessons(t.Context(), root, program, "-seed", seed)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, shipped) {
			t.Fatalf("with seed %s, the lessons differ from %s: run make lessons, and check that the captions still fit", seed, recordings)
		}
	}
}
