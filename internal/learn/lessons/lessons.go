// Package lessons holds the recorded lessons of zeph learn why. Each shows a short run that goes wrong because one
// protocol rule is missing, and the same run with the rule in place. test/lessons records them into a file of the
// web UI.
package lessons

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"zeph/internal/view/sequence"
)

// File is the name of the recordings among the web UI's files.
const File = "lessons/why.json"

// Wrong marks the step at which a client gets a wrong result. The run has one earlier mark, which names the cause.
const Wrong = "wrong result"

// Lesson explains one rule.
type Lesson struct {
	Name    string   `json:"name"`
	Rule    string   `json:"rule"`
	Setup   string   `json:"setup"` // the cluster and its data at the start
	Moral   string   `json:"moral"`
	Lanes   []string `json:"lanes"`
	Without Run      `json:"without"`
	With    Run      `json:"with"`
}

// Run is one of a lesson's two runs. Both have the same scenes, each of which starts with a fault or a request.
type Run struct {
	Title  string            `json:"title"`
	Scenes [][]sequence.Step `json:"scenes"`
}

// Steps returns the steps of all scenes.
func (r *Run) Steps() (all []sequence.Step) {
	for _, scene := range r.Scenes {
		all = append(all, scene...)
	}
	return all
}

// Read reads the lessons from the web UI's files.
func Read(files fs.FS) (all []Lesson, err error) {
	text, err := fs.ReadFile(files, File)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("read the lessons: %w", err)
	}
	return all, nil
}

// WriteText prints the lesson for a terminal.
func (l *Lesson) WriteText(w *bufio.Writer) {
	paragraph := func(text string) { fmt.Fprintf(w, "%s\n\n", strings.Join(sequence.Wrap(text, 100), "\n")) }
	paragraph("The rule: " + l.Rule)
	paragraph(l.Setup)
	paragraph("WITHOUT THE RULE: " + l.Without.Title)
	fmt.Fprintln(w, sequence.Text(l.Lanes, l.Without.Steps(), false))
	paragraph("WITH THE RULE: " + l.With.Title)
	fmt.Fprintln(w, sequence.Text(l.Lanes, l.With.Steps(), false))
	paragraph(l.Moral)
	fmt.Fprintln(w, "A version such as 7'2 is an epoch and a sequence number. Heartbeats, leases and maps are not drawn.")
}
