package scenario

import (
	"cmp"
	"strings"
)

// Lesson is a scenario with its explanation.
type Lesson struct {
	Name  string   `json:"name"`
	About string   `json:"about"`
	Intro string   `json:"intro"` // background to read first
	Look  []string `json:"look"`  // things to watch for, one paragraph each
	Text  string   `json:"text"`  // the file
}

// Lessons returns all shipped scenarios as lessons.
func Lessons() []Lesson {
	var all []Lesson
	for _, name := range Shipped() {
		text, err := Text(name)
		if err == nil {
			var l *Lesson
			if l, err = ParseLesson(name+".yaml", text); err == nil {
				all = append(all, *l)
			}
		}
		if err != nil {
			panic("scenario: Lessons: " + err.Error()) // unreachable: TestShipped checks that every one parses
		}
	}
	return all
}

// lookHeading is the heading, in a scenario file's comments, that introduces the list of things to watch for.
const lookHeading = "What to look at"

// ParseLesson parses a scenario and extracts its explanation from the comments that start in the first column.
func ParseLesson(file string, text []byte) (*Lesson, error) {
	s, err := Parse(file, text)
	if err != nil {
		return nil, err
	}
	l := &Lesson{Name: cmp.Or(s.Name, file), About: s.About, Look: []string{}, Text: string(text)}
	var intro []string
	inList := false
	for line := range strings.Lines(l.Text) {
		comment, ok := strings.CutPrefix(line, "#")
		if !ok {
			continue
		}
		comment = strings.TrimSpace(comment)
		point, isPoint := strings.CutPrefix(comment, "- ")
		switch {
		case comment == lookHeading:
			inList = true
		case inList && isPoint:
			l.Look = append(l.Look, point)
		case inList && len(l.Look) > 0:
			l.Look[len(l.Look)-1] += " " + comment
		case comment != "":
			intro = append(intro, comment)
		}
	}
	l.Intro = strings.Join(intro, " ")
	return l, nil
}
