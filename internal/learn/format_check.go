package learn

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

// nearFactor is how far a prediction may be from the measured value, in either direction.
const nearFactor = 1.25

// checkDefinition checks an answer to a lab that is written as a directory.
func checkDefinition(j *grading) error {
	d := j.lab.definition()
	answers, problems, err := j.readAnswers(d)
	if err != nil {
		return err
	}
	claims := make([]*demanded, len(d.Claims)) // nil for a claim that has been rejected
	for i, c := range d.Claims {
		if err := j.fillIn(d, &c, answers, problems); err == nil {
			claims[i] = &c
		} else if err := j.reject(d.groupOf(i), answerValues, err); err != nil {
			return err
		}
	}
	estimates := make(map[string][]map[string]any) // by the arguments of zeph durability
	for i, c := range claims {
		if c == nil || c.Durability == "" {
			continue
		}
		if estimates[c.Durability] == nil {
			if estimates[c.Durability], err = j.estimate(c.Durability); err != nil {
				if err := j.reject(d.groupOf(i), answerValues, err); err != nil {
					return err
				}
				continue
			}
		}
		values, err := numbersAt(estimates[c.Durability], c.Measure)
		if err != nil {
			return &Problem{File: d.at, Text: fmt.Sprintf("claim %d: %v", i+1, err)}
		}
		result, _ := c.checkValues(values)
		result.File = answerValues
		j.addTo(d.groupOf(i), result)
	}
	if _, ok := d.files[labScenario]; !ok {
		return nil
	}
	if err = j.checkScenario(d, claims); err == nil {
		return nil
	}
	for i, c := range claims {
		if c != nil && c.Durability == "" {
			_ = j.reject(d.groupOf(i), labScenario, err) // returns the same as the call below
		}
	}
	return j.reject(guaranteesGroup, labScenario, err)
}

// fillIn puts the student's answers into a claim. It returns a *Problem if the claim needs one that is not valid.
func (j *grading) fillIn(d *definition, c *demanded, answers *strings.Replacer, problems map[string]error) error {
	for _, text := range []*string{&c.Text, &c.Hint, &c.Expect, &c.Durability, &c.AtLeast, &c.AtMost, &c.Near} {
		for _, key := range slices.Sorted(maps.Keys(problems)) {
			if problems[key] != nil && strings.Contains(*text, "${"+key+"}") {
				return problems[key]
			}
		}
		*text = answers.Replace(*text)
	}
	if err := d.validateClaim(c, true); err != nil {
		return j.answer.problemf(answerValues, 0, "%v", err)
	}
	return nil
}

// checkScenario runs the student's scenario with every seed, and checks the claims about it, except for nil ones.
func (j *grading) checkScenario(d *definition, claims []*demanded) error {
	f, err := j.readEdited(d)
	if err != nil {
		return err
	}
	_, predicts := d.Editable["expect"]
	if predicts && len(f.Expect) == 0 {
		problem := &Problem{f.at, f.lineOf("expect:"), "expected at least one claim under expect:. " + TaskFile + " explains what you can claim"}
		if err := j.reject(expectGroup, labScenario, problem); err != nil {
			return err
		}
	}
	s := *f.Scenario
	s.Expect = slices.Clone(s.Expect)
	for _, c := range claims {
		var e scenario.Claim
		if c != nil && c.Expect != "" && e.UnmarshalText([]byte(c.Expect)) == nil { // validateClaim has parsed it before
			s.Expect = append(s.Expect, e)
		}
	}
	if err := (&sim.Options{Scenario: &s}).Validate(); err != nil {
		return &Problem{File: f.at, Text: err.Error()}
	}
	runs, actions, err := j.measure(d, &s)
	if err != nil {
		return err
	}
	j.addTo(guaranteesGroup, checkGuarantees(&s, runs))
	next := 0 // index in s.Expect
	expectation := func(mustBeTight bool) Claim {
		c := checkLossClaim(labScenario, &s, &s.Expect[next], runs)
		next++
		if c.Result == TooLoose && !mustBeTight {
			c.Result, c.Why = Holds, ""
		}
		c.Try = "" // those hints are about lab 1
		return c
	}
	for range f.Expect {
		j.addTo(expectGroup, expectation(predicts))
	}
	for i, c := range claims {
		switch {
		case c == nil:
		case c.Expect != "":
			result := expectation(d.Claims[i].Expect != c.Expect) // a bound that the student chose must be tight
			result.Text = cmp.Or(c.Text, result.Text)
			if result.Result != Holds {
				result.Try = c.Hint
			}
			j.addTo(d.groupOf(i), result)
		case c.Durability == "":
			j.addTo(d.groupOf(i), c.checkMeasure(runs, actions))
		}
	}
	return nil
}

// checkGuarantees checks what holds for any lab: each run takes all its steps, and loses no data.
func checkGuarantees(s *scenario.Scenario, runs []*sim.Report) Claim {
	c := Claim{File: labScenario, Text: "every run completes, and loses no acknowledged write", Result: Holds, Runs: len(runs)}
	for _, r := range runs {
		why := ""
		for _, v := range r.Violations {
			if !slices.ContainsFunc(s.Expect, func(e scenario.Claim) bool { return strings.HasPrefix(v.Text, e.String()+": ") }) {
				why = cmp.Or(why, v.What+": "+v.Text)
			}
		}
		if len(r.Unchecked) > 0 {
			why = fmt.Sprintf("pg %s never became clean again.", r.Unchecked[0])
		}
		if len(r.Lost) > 0 {
			why = fmt.Sprintf("%s lost a write that was acknowledged to %s.", r.Lost[0].Object, r.Lost[0].Client)
		}
		if why == "" {
			continue
		}
		if c.Seeds = append(c.Seeds, r.Seed); len(c.Seeds) == 1 {
			c.Result, c.Why = DoesNotHold, why
			c.tell(r, s, retell(r))
		}
	}
	return c
}

// columnsOf returns the columns that every study of zeph experiment has.
func columnsOf(r *measure.Result) []measure.Column {
	return append(r.Columns(), r.Detection.Columns()...)
}

// measureNames returns the columns of zeph experiment that are numbers.
func measureNames() (names []string) {
	for _, c := range columnsOf(new(measure.Result)) {
		if c.Name != "bottleneck" {
			names = append(names, c.Name)
		}
	}
	return names
}

// checkMeasure checks a claim about one of zeph experiment's columns. A lower bound counts as it is, because a lab's
// author has chosen the limits for what its runs measure.
func (d *demanded) checkMeasure(runs []*sim.Report, actions []float64) Claim {
	var values []float64
	for i, r := range runs {
		value := math.NaN()
		if d.Measure == policyActions {
			value = actions[i]
		}
		for _, c := range columnsOf(r.Measured) {
			if n, err := parseNumber(c.Value); c.Name == d.Measure && err == nil {
				value = n
			}
		}
		values = append(values, value)
	}
	c, outside := d.checkValues(values)
	c.File, c.Runs = labScenario, len(runs)
	for _, i := range outside {
		c.Seeds = append(c.Seeds, runs[i].Seed)
	}
	return c
}

// checkValues checks that every value is within the claim's bounds, and that their mean is near the prediction. It also
// returns the indexes of the values that are out of bounds. NaN stands for a value that a run did not produce.
func (d *demanded) checkValues(values []float64) (c Claim, outside []int) {
	c = Claim{Result: Holds, Text: d.Measure + " is"}
	number := func(text, words string, otherwise float64) float64 {
		n, err := parseNumber(text) // validateClaim has rejected anything but a number or ""
		if err != nil {
			return otherwise
		}
		c.Text += " " + words + " " + text
		return n
	}
	least, most := number(d.AtLeast, "at least", math.Inf(-1)), number(d.AtMost, "at most", math.Inf(1))
	mean := 0.0
	for i, v := range values {
		mean += v / float64(len(values))
		if !(least <= v && v <= most) {
			outside = append(outside, i)
		}
	}
	predicted := number(d.Near, "near", mean)
	c.Text = cmp.Or(d.Text, c.Text)
	switch low, high := slices.Min(values), slices.Max(values); {
	case math.IsNaN(mean):
		c.Value = d.Measure + " has no value in some runs"
	case d.Near != "": // the value would give the answer away
	case low == high:
		c.Value = fmt.Sprintf("%s is %.3g", d.Measure, low)
	default:
		c.Value = fmt.Sprintf("%s is between %.4g and %.4g", d.Measure, low, high)
	}
	switch {
	case predicted > mean*nearFactor:
		c.Why = "Your value is too high."
	case predicted < mean/nearFactor:
		c.Why = "Your value is too low."
	}
	if c.Why != "" || len(outside) > 0 {
		c.Result, c.Try = DoesNotHold, d.Hint
	}
	return c, outside
}

func parseNumber(text string) (float64, error) {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, fmt.Errorf("%q: expected a number without a unit", text)
	}
	return n, nil
}

// estimate runs zeph durability, and returns the pools of its JSON output.
func (j *grading) estimate(args string) ([]map[string]any, error) {
	if j.Durability == nil {
		return nil, errors.New("this lab needs Options.Durability")
	}
	out, err := j.Durability(j, strings.Fields(args))
	if j.Err() != nil {
		return nil, j.Err()
	}
	var result struct{ Pools []map[string]any }
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	if err == nil && len(result.Pools) == 0 {
		err = errors.New("there is no pool")
	}
	if err != nil {
		return nil, &Problem{Text: fmt.Sprintf("zeph durability %s: %v", args, err)}
	}
	return result.Pools, nil
}

// numbersAt returns each pool's number with the given key.
func numbersAt(pools []map[string]any, key string) (values []float64, err error) {
	for _, pool := range pools {
		n, ok := pool[key].(float64)
		if !ok {
			keys := slices.DeleteFunc(slices.Sorted(maps.Keys(pool)), func(k string) bool { _, ok := pool[k].(float64); return !ok })
			return nil, fmt.Errorf("measure %s: expected one of %s", key, strings.Join(keys, ", "))
		}
		values = append(values, n)
	}
	return values, nil
}
