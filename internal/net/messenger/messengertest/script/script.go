package script

import (
	"fmt"
	"strings"

	notation "zeph/internal/test/script"
)

// Script is a parsed script.
type Script struct {
	Name       string
	Needs      []string // optional features that the script requires of a world
	statements []statement
}

// statement is a command or an expectation.
type statement struct {
	line    int
	text    string
	command *Command
	expect  *expectation
	settle  bool
}

// Parse parses a script. Errors include the line number.
func Parse(name, text string) (*Script, error) {
	lesson, err := notation.Parse(name, text)
	if err != nil {
		return nil, err
	}
	p := parser{script: &Script{Name: name}, runs: make(map[string]int), identity: make(map[string]string)}
	for _, step := range lesson.Steps {
		if len(step.Results) > 0 {
			return nil, fmt.Errorf("%s:%d: commands have no output here: expect events with \"sees\"", name, step.Line+1)
		}
		line, _, _ := strings.Cut(step.Command, "#")
		for _, text := range strings.Split(line, ";") {
			text = strings.TrimSpace(text)
			if text == "" {
				continue
			}
			if err := p.statement(step.Line, text); err != nil {
				return nil, fmt.Errorf("%s:%d: %s: %w", name, step.Line, text, err)
			}
		}
	}
	return p.script, nil
}

// Run runs the script, and may be called only once. It returns false if the world does not support a feature that the
// script needs.
func (s *Script) Run(open Open) (bool, error) {
	log := NewLog()
	w, ok := open(log, s.Needs)
	if !ok {
		return false, nil
	}
	err := s.play(w, log)
	endErr := w.End()
	if err == nil {
		err = endErr
	}
	if failure := log.Err(); err == nil && failure != nil {
		err = fmt.Errorf("%s: %w", s.Name, failure)
	}
	return true, err
}

func (s *Script) play(w World, log *Log) error {
	for _, st := range s.statements {
		if err := st.run(w, log); err != nil {
			return fmt.Errorf("%s:%d: %s: %w", s.Name, st.line, st.text, err)
		}
		if err := log.Err(); err != nil {
			return fmt.Errorf("%s:%d: %s: %w", s.Name, st.line, st.text, err)
		}
	}
	w.Settle()
	if err := log.end(); err != nil {
		return fmt.Errorf("%s: %w", s.Name, err)
	}
	return nil
}

func (st *statement) run(w World, log *Log) error {
	switch {
	case st.settle:
		w.Settle()
		return nil
	case st.command != nil:
		c := *st.command
		return w.Do(&c)
	}
	w.Wait(func() bool { return st.expect.advance(w, log) || log.Err() != nil })
	if why := st.expect.missing(w); why != "" && log.Err() == nil {
		return fmt.Errorf("%s; events that were not expected yet:\n%s", why, log.describe())
	}
	return nil
}
