package script

import (
	"fmt"
	"strings"
)

// The marks at the start of a line.
const (
	commandMark = ">"
	outputMark  = "|"
	errorMark   = "!"
	codeMark    = "="

	marks = commandMark + outputMark + errorMark + codeMark
)

// Script is a parsed script.
type Script struct {
	Steps []Step   // at least one
	end   []string // the lines of prose after the last step
}

// Step is a command of a script.
type Step struct {
	Line    int      // line number of the command, starting at 1
	Command string   // without its mark; never blank
	Results []string // the lines that follow the command, with their marks
	prose   []string // the lines before the command, since the previous step
}

// Parse parses a script. Lines end with LF or CRLF, and the final newline is optional. Errors start with the name and
// line number.
//
// Parse rejects input that would silently test nothing: a mark with no space after it, a result with no command, and a
// script with no commands.
func Parse(name, text string) (*Script, error) {
	var steps []Step
	var prose []string
	number := 0
	for line := range strings.Lines(strings.TrimLeft(text, "\ufeff")) {
		number++
		line = strings.TrimRight(line, "\r\n")
		if line == "" || !strings.Contains(marks, line[:1]) {
			prose = append(prose, line)
			continue
		}
		mark, rest := line[:1], line[1:]
		switch {
		case rest != "" && rest[0] != ' ':
			return nil, fmt.Errorf("%s:%d: expected a space after %q", name, number, mark)
		case mark == commandMark && strings.TrimSpace(rest) == "":
			return nil, fmt.Errorf("%s:%d: expected a command after %q", name, number, mark)
		case mark == commandMark:
			steps = append(steps, Step{Line: number, Command: rest[1:], prose: prose})
			prose = nil
		case len(steps) == 0 || len(prose) > 0:
			return nil, fmt.Errorf("%s:%d: a line that starts with %q must follow a command or its results", name, number, mark)
		default:
			last := &steps[len(steps)-1]
			last.Results = append(last.Results, line)
		}
	}
	if len(steps) == 0 {
		return nil, fmt.Errorf("%s:1: no commands: a command starts with %q", name, commandMark+" ")
	}
	return &Script{Steps: steps, end: prose}, nil
}

// String returns the text of the script. Each line ends with LF.
func (s *Script) String() string {
	var lines []string
	for _, step := range s.Steps {
		lines = append(lines, step.prose...)
		lines = append(lines, marked(commandMark, step.Command))
		lines = append(lines, step.Results...)
	}
	return strings.Join(append(lines, s.end...), "\n") + "\n"
}

// marked formats a script line. For empty text it returns just the mark, because editors strip trailing spaces.
func marked(mark, text string) string {
	if text == "" {
		return mark
	}
	return mark + " " + text
}
