package learn

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/yamlfile"
)

// The files of a lab that is written as a directory. template/lab.yaml explains the format.
const (
	labFile      = "lab.yaml"
	labScenario  = "scenario.yaml"
	starterDir   = "starter/"  // further files for students
	solutionDir  = "solution/" // the teacher's answer, which students never get
	answerValues = "answer.yaml"
)

// The files that tie an answer to such a lab.
const (
	nameFile = "lab.txt" // holds the lab's name
	labCopy  = ".lab"    // a directory with the teacher's lab, for the student's own checks; never packed
)

// definition is a lab that is written as a directory.
type definition struct {
	Name, Title, About string
	Editable           map[string][]any // the scenario keys that students may change, with their choices if limited
	Answers            map[string][]any // likewise, the keys of answer.yaml
	Policy             bool             // the answer is a policy, whose command is in policyFile
	Claims             []demanded

	files map[string][]byte // all files of the directory
	at    string            // the path of lab.yaml, for messages
}

// demanded is a claim that an answer has to make true. Its strings may refer to answers, as ${KEY}.
type demanded struct {
	Text, Hint string
	Group      string // the group of scenarios; by default, the claim is a group of its own
	Expect     string
	Durability string
	Measure    string
	AtLeast    string `yaml:"at_least"`
	AtMost     string `yaml:"at_most"`
	Near       string
}

// ErrNoLab is returned by OpenLab for a directory or file that does not hold a lab.
var ErrNoLab = errors.New("this is not a lab: it has no " + labFile)

// OpenLab reads a teacher's lab from a directory, or from a file that Lab.Pack has written. The error is ErrNoLab, or a
// *Problem.
func OpenLab(name string) (*Lab, error) {
	a, err := readFiles(name)
	if err != nil {
		return nil, err
	}
	return a.asLab()
}

// builtIn returns one of Zeph's own labs that is written as a directory. Only its title and description are known at
// first, so that no command has to parse it at startup.
func builtIn(number int, name, title, about string) *Lab {
	l := &Lab{Number: number, Name: name, Title: title, About: about, check: checkDefinition}
	l.definition = func() *definition { return mustOpen(path.Join("labs", fmt.Sprint(number))).definition() }
	return l
}

// mustOpen reads an embedded lab.
func mustOpen(dir string) *Lab {
	a := &Answer{Path: dir, files: make(map[string][]byte)}
	files, err := fs.Sub(embedded, dir)
	if err == nil {
		err = a.readDir(files)
	}
	var l *Lab
	if err == nil {
		l, err = a.asLab()
	}
	if err != nil {
		panic("learn: " + err.Error())
	}
	return l
}

// asLab interprets the files as a teacher's lab.
func (a *Answer) asLab() (*Lab, error) {
	if _, ok := a.files[labFile]; !ok {
		return nil, ErrNoLab
	}
	d := &definition{files: a.files, at: a.at(labFile)}
	if err := decodeYAML(d.at, a.files[labFile], d); err != nil {
		return nil, err
	}
	if err := d.validate(); err != nil {
		return nil, &Problem{File: d.at, Text: err.Error()}
	}
	if text, ok := a.files[labScenario]; ok {
		if _, err := scenario.Parse(a.at(labScenario), text); err != nil {
			return nil, &Problem{Text: err.Error()}
		}
	}
	return &Lab{Name: d.Name, Title: d.Title, About: d.About, check: checkDefinition, definition: func() *definition { return d }}, nil
}

// decodeYAML decodes a file, and rejects unknown keys.
func decodeYAML(at string, text []byte, into any) error {
	body, err := yamlfile.Parse(text)
	if e, ok := errors.AsType[*yamlfile.Error](err); ok {
		first, _, _ := strings.Cut(e.Text, "\n")
		return &Problem{at, e.Line, first}
	}
	if body != nil {
		err = yaml.NodeToValue(body, into, yaml.Strict())
	}
	if e, ok := errors.AsType[yaml.Error](err); ok && e.GetToken() != nil {
		return &Problem{at, e.GetToken().Position.Line, e.GetMessage()}
	}
	if err != nil {
		return &Problem{File: at, Text: err.Error()}
	}
	return nil
}

// validate checks everything that does not depend on an answer.
func (d *definition) validate() error {
	_, hasScenario := d.files[labScenario]
	_, hasAnswers := d.files[starterDir+answerValues]
	_, hasPolicy := d.files[starterDir+policyFile]
	_, hasTask := d.files[TaskFile]
	switch {
	case !isName(d.Name):
		return fmt.Errorf("name %q: %s", d.Name, expectedName)
	case d.Title == "":
		return errors.New("expected a title")
	case !hasTask:
		return fmt.Errorf("the lab has no %s, which tells students what to do", TaskFile)
	case len(d.Editable)+len(d.Answers) == 0 && !d.Policy:
		return errors.New("students have nothing to do: expected keys under editable or answers, or policy: true")
	case d.Policy && !(hasScenario && hasPolicy):
		return fmt.Errorf("policy: the lab needs a %s, and a %s with a command such as python3 policy.py", labScenario, starterDir+policyFile)
	case len(d.Editable) > 0 && !hasScenario:
		return fmt.Errorf("editable: the lab has no %s", labScenario)
	case len(d.Answers) > 0 && !hasAnswers:
		return fmt.Errorf("answers: the lab has no %s in which students can write them", starterDir+answerValues)
	case len(d.Claims) == 0 && !hasScenario:
		return errors.New("expected at least one claim")
	}
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		given, isStarter := strings.CutPrefix(name, starterDir)
		switch {
		case isStarter && slices.Contains([]string{labFile, TaskFile, labScenario, nameFile, GroupFile}, given):
			return fmt.Errorf("%s: the name %s is reserved", name, given)
		case !isStarter && !strings.HasPrefix(name, solutionDir) && name != labFile && name != TaskFile && name != labScenario:
			return fmt.Errorf("%s is not part of a lab: move it to %s for students, or to %s to keep it private", name, starterDir, solutionDir)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(d.Editable)) {
		if !isScenarioKey(key) {
			return fmt.Errorf("editable: %s: expected a key of a scenario, such as cluster.size or steps", key)
		}
	}
	for i := range d.Claims {
		if err := d.validateClaim(&d.Claims[i], hasScenario); err != nil {
			return fmt.Errorf("claim %d: %w", i+1, err)
		}
	}
	return nil
}

// isName reports whether a lab or a group of scenarios can have the name.
func isName(name string) bool { return regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`).MatchString(name) }

const expectedName = "expected a lowercase letter, followed by letters, digits and dashes"

// isScenarioKey reports whether scenarios have the key, which may be a whole section.
func isScenarioKey(key string) bool {
	text := "null"
	for _, name := range slices.Backward(strings.Split(key, ".")) {
		text = fmt.Sprintf("{%q: %s}", name, text)
	}
	_, err := scenario.Parse("", []byte(text))
	return err == nil || !strings.Contains(err.Error(), "unknown key")
}

func (d *definition) validateClaim(c *demanded, hasScenario bool) (err error) {
	for _, text := range []string{c.Text, c.Hint, c.Expect, c.Durability, c.AtLeast, c.AtMost, c.Near} {
		os.Expand(text, func(key string) string {
			if _, ok := d.Answers[key]; !ok && strings.Contains(text, "${"+key+"}") {
				err = fmt.Errorf("${%s} is not listed under answers", key)
			}
			return ""
		})
	}
	bounded := c.AtLeast+c.AtMost+c.Near != ""
	switch {
	case err != nil:
		return err
	case c.Group != "" && !isName(c.Group):
		return fmt.Errorf("group %q: %s", c.Group, expectedName)
	case (c.Expect == "") == (c.Measure == ""):
		return errors.New("expected either expect or measure")
	case c.Expect != "" && (bounded || c.Durability != ""):
		return errors.New("at_least, at_most, near and durability belong to a measure")
	case c.Measure != "" && !bounded:
		return errors.New("a measure needs at_least, at_most or near")
	case c.Durability == "" && !hasScenario:
		return fmt.Errorf("the lab has no %s to test it with", labScenario)
	case c.Durability == "" && c.Measure == policyActions && d.Policy:
	case c.Durability == "" && c.Measure != "" && !slices.Contains(measureNames(), c.Measure):
		return fmt.Errorf("measure %s: expected one of %s", c.Measure, strings.Join(measureNames(), ", "))
	case c.Expect != "" && !strings.Contains(c.Expect, "${"):
		return new(scenario.Claim).UnmarshalText([]byte(c.Expect))
	}
	for _, bound := range []string{c.AtLeast, c.AtMost, c.Near} {
		if bound != "" && !strings.Contains(bound, "${") {
			_, e := parseNumber(bound)
			err = errors.Join(err, e)
		}
	}
	return err
}

// handout returns the files that students get, by the names that they have in an answer.
func (d *definition) handout() map[string][]byte {
	files := d.under(starterDir)
	files[nameFile], files[TaskFile] = []byte(d.Name+"\n"), d.files[TaskFile]
	if text, ok := d.files[labScenario]; ok {
		files[labScenario] = text
	}
	return files
}

// under returns the files in a subdirectory.
func (d *definition) under(dir string) map[string][]byte {
	files := make(map[string][]byte)
	for name, text := range d.files {
		if name, ok := strings.CutPrefix(name, dir); ok {
			files[name] = text
		}
	}
	return files
}

// public returns the lab's files without the solution.
func (d *definition) public() map[string][]byte {
	files := maps.Clone(d.files)
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return strings.HasPrefix(name, solutionDir) })
	return files
}
