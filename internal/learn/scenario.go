package learn

import (
	"bytes"
	"encoding/json"
	"strings"

	"zeph/internal/sim/scenario"
)

// scenarioFile is a scenario read from one of the answer's files.
type scenarioFile struct {
	*scenario.Scenario
	at   string // its path, for messages
	text []byte
}

// readScenario reads a scenario file in which the student may edit only one section. part names that section in error
// messages. The mine callback clears the section, so that readScenario can check that everything else matches the
// original file.
func (j *grading) readScenario(name, part string, mine func(*scenario.Scenario)) (*scenarioFile, error) {
	text, at, err := j.answer.text(name)
	if err != nil {
		return nil, err
	}
	s, err := scenario.Parse(at, text)
	if err != nil {
		text := err.Error()
		if strings.Contains(text, "invalid YAML") {
			text += "\n  Put each list entry on its own line: two spaces, a dash, a space, and the entry. Tabs are not allowed."
		}
		return nil, &Problem{Text: text}
	}
	original := j.lab.Given(name)
	given, err := scenario.Parse(name, original)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(without(*s, mine), without(*given, mine)) {
		return nil, &Problem{at, changedLine(text, original), "this part must not be changed. Edit only " + part}
	}
	return &scenarioFile{s, at, text}, nil
}

// without serializes a scenario, omitting its name, its description and the part that the student writes.
func without(s scenario.Scenario, mine func(*scenario.Scenario)) []byte {
	s.Name, s.About = "", ""
	mine(&s)
	text, err := json.Marshal(s)
	if err != nil {
		panic("learn: " + err.Error())
	}
	return text
}

// changedLine returns the number of the first line that differs from the original handout. It ignores comments and the
// description, which may be worded differently in an answer that was started with another release.
func changedLine(text, given []byte) int {
	content := func(line string) string {
		if strings.HasPrefix(line, "about:") {
			return ""
		}
		line, _, _ = strings.Cut(line, "#")
		return strings.TrimSpace(line)
	}
	was := strings.Split(string(given), "\n")
	for i, line := range strings.Split(string(text), "\n") {
		if i >= len(was) || content(line) != content(was[i]) {
			return i + 1
		}
	}
	return 1
}

// lineOf returns the number of the last line that contains the given words, or 0.
func (f *scenarioFile) lineOf(words string) int {
	at := bytes.LastIndex(f.text, []byte(words))
	if at < 0 {
		return 0
	}
	return bytes.Count(f.text[:at], []byte("\n")) + 1
}
