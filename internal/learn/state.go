package learn

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/text/textfile"
)

// State describes a student's progress in a lab.
type State string

// The states of an answer.
const (
	New       State = "new"        // there is no answer
	Begun     State = "begun"      // the answer has not been checked yet
	NotPassed State = "not passed" // some claim does not hold
	Passed    State = "passed"
)

// Save writes an answer's result to its directory. If a claim has a failing run, Save also writes a recording of that
// run.
func (g *Grade) Save(dir string) error {
	text, err := json.MarshalIndent(g.Claims, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, ResultFile), append(text, '\n'), 0o666); err != nil {
		return &Problem{File: filepath.Join(dir, ResultFile), Text: cause(err)}
	}
	story := filepath.Join(dir, StoryFile)
	c := g.Recorded()
	if c == nil {
		_ = os.Remove(story) // remove any stale recording from an earlier check
		return nil
	}
	var html bytes.Buffer
	if err := g.WriteStory(&html, c); err != nil {
		return err
	}
	if err := os.WriteFile(story, html.Bytes(), 0o666); err != nil {
		return &Problem{File: story, Text: cause(err)}
	}
	return nil
}

// StateIn looks for answers to the lab in a directory and its subdirectories. It returns the state and directory of the
// answer that is furthest along.
func (l *Lab) StateIn(dir string) (State, string) {
	order := []State{New, Begun, NotPassed, Passed}
	best, at := New, ""
	dirs := []string{dir}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() && !isClutter(e.Name()) {
			dirs = append(dirs, filepath.Join(dir, e.Name()))
		}
	}
	for _, directory := range dirs {
		if state := l.stateOf(directory); slices.Index(order, state) > slices.Index(order, best) {
			best, at = state, directory
		}
	}
	return best, at
}

// stateOf returns the state of the answer in one directory.
func (l *Lab) stateOf(directory string) State {
	if !slices.ContainsFunc(l.answerFiles(), func(name string) bool {
		_, err := os.Stat(filepath.Join(directory, name))
		return err == nil
	}) {
		return New
	}
	if buildsOSD(l.Number) || l.definition != nil { // these labs have the same files, and only their content tells them apart
		if a, err := Open(directory); err != nil || a.Lab != l {
			return New
		}
	}
	text, err := os.ReadFile(filepath.Join(directory, ResultFile))
	if errors.Is(err, fs.ErrNotExist) {
		return Begun
	}
	g := Grade{Lab: l}
	switch {
	case err != nil || json.Unmarshal(textfile.Decode(text), &g.Claims) != nil:
		return Begun
	case g.Passed():
		return Passed
	}
	return NotPassed
}
