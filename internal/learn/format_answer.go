package learn

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
)

// readAnswers reads answer.yaml, and returns a replacer that puts its values in place of ${KEY}. It also returns the
// problem of each key that has no valid value. Unless the answer is a submission, the first of those is the error.
func (j *grading) readAnswers(d *definition) (*strings.Replacer, map[string]error, error) {
	if len(d.Answers) == 0 {
		return strings.NewReplacer(), nil, nil
	}
	text, at, err := j.answer.text(answerValues)
	var values map[string]any
	if err == nil {
		err = decodeYAML(at, text, &values)
	}
	f := scenarioFile{text: text}
	keys := slices.Sorted(maps.Keys(d.Answers))
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err == nil && !slices.Contains(keys, key) {
			err = &Problem{at, f.lineOf(key + ":"), fmt.Sprintf("unknown key %q: expected %s", key, strings.Join(keys, ", "))}
		}
	}
	var pairs []string
	problems := make(map[string]error)
	word := regexp.MustCompile(`^[\w.][\w.+%/-]{0,63}( ?%)?$`) // never a flag, and never several arguments
	for _, key := range keys {
		value := fmt.Sprint(values[key])
		invalid := checkChoice(values[key], d.Answers[key])
		switch {
		case values[key] == nil:
			invalid = fmt.Errorf("expected your answer. %s explains it", TaskFile)
		case invalid == nil && !word.MatchString(value):
			invalid = fmt.Errorf("expected a single word or number, but found %q", value)
		}
		if invalid != nil {
			invalid = &Problem{at, f.lineOf(key + ":"), key + ": " + invalid.Error()}
		}
		if problems[key] = cmp.Or(err, invalid); problems[key] != nil && !j.answer.submitted {
			return nil, nil, problems[key]
		}
		pairs = append(pairs, "${"+key+"}", strings.ReplaceAll(value, " ", ""))
	}
	return strings.NewReplacer(pairs...), problems, nil
}

// checkChoice returns an error unless the value is one of the choices, or there are none.
func checkChoice(value any, choices []any) error {
	var all []string
	for _, c := range choices {
		all = append(all, fmt.Sprint(c))
	}
	if len(all) > 0 && !slices.Contains(all, fmt.Sprint(value)) {
		return fmt.Errorf("expected one of %s", strings.Join(all, ", "))
	}
	return nil
}

// readEdited reads the student's scenario, and checks that it differs from the teacher's only in the editable keys.
func (j *grading) readEdited(d *definition) (*scenarioFile, error) {
	text, at, err := j.answer.text(labScenario)
	if err != nil {
		return nil, err
	}
	f := &scenarioFile{at: at, text: text}
	var edited, given map[string]any
	if err := cmp.Or(decodeYAML(at, text, &edited), decodeYAML(labScenario, d.files[labScenario], &given)); err != nil {
		return nil, err
	}
	if key, err := d.compare("", edited, given); err != nil {
		return nil, &Problem{at, f.lineOf(key[strings.LastIndex(key, ".")+1:] + ":"), key + ": " + err.Error()}
	}
	if f.Scenario, err = scenario.Parse(at, text); err != nil {
		return nil, &Problem{Text: err.Error()}
	}
	return f, nil
}

// compare returns the first key at or below the given one that was changed although it is not editable, or whose value
// is not among its choices.
func (d *definition) compare(key string, edited, given any) (string, error) {
	if choices, ok := d.Editable[key]; ok {
		return key, checkChoice(edited, choices)
	}
	a, aIsMap := edited.(map[string]any)
	b, bIsMap := given.(map[string]any)
	if (aIsMap || edited == nil) && (bIsMap || given == nil) {
		names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			if at, err := d.compare(strings.TrimPrefix(key+"."+name, "."), a[name], b[name]); err != nil {
				return at, err
			}
		}
	} else if !reflect.DeepEqual(edited, given) {
		return key, fmt.Errorf("this must not be changed. Edit only %s",
			cmp.Or(strings.Join(slices.Sorted(maps.Keys(d.Editable)), ", "), answerValues))
	}
	return "", nil
}
