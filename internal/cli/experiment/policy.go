package experiment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/policyproc"
	"zeph/internal/sim/scenario"
)

// A study varies its policy as it does a scenario key: policyKey has the command lines, and a key with parameterPrefix
// is a parameter. Neither is ever written to a scenario.
const (
	policyKey       = "policy"
	parameterPrefix = policyKey + "."
)

// NoPolicy is the command line of a run without a policy.
const NoPolicy = "none"

// Policies holds the programs of a study. They come only from the command line, never from a study's directory.
type Policies struct {
	programs map[string]*policyproc.Program // by command line
	files    policyproc.Files
}

// AddPolicies adds the policies' command lines to the study's keys, and records their files, which include those in
// more. timeout is for one event. The caller must close the result, even with an error.
func (s *Study) AddPolicies(ctx context.Context, lines, more []string, timeout time.Duration) (*Policies, error) {
	p := &Policies{programs: make(map[string]*policyproc.Program)}
	for i, line := range lines {
		if slices.Contains(lines[:i], line) {
			return p, fmt.Errorf("--policy %s is repeated", line)
		}
		if line == NoPolicy {
			continue
		}
		program, err := policyproc.Open(ctx, line)
		if err == nil {
			program.Timeout, p.programs[line] = timeout, program
			err = p.files.AddCommand(line)
		}
		if err != nil {
			return p, fmt.Errorf("--policy %s: %w", line, err)
		}
	}
	for _, name := range more {
		if err := p.files.Add(name); err != nil {
			return p, fmt.Errorf("--policy-file: %w", err)
		}
	}
	for _, v := range s.Vary {
		if err := p.checkKey(v); err != nil {
			return p, fmt.Errorf("--vary %s: %w", v.Key, err)
		}
	}
	if len(p.programs) > 0 && timeout != policyproc.DefaultTimeout {
		s.PolicyTimeout = timeout
	}
	if len(lines) > 0 {
		at := len(s.Vary)
		if len(lines) > 1 { // the second key selects the line of a figure
			at = min(1, at)
		}
		s.Vary, s.PolicyFiles = slices.Insert(s.Vary, at, Vary{policyKey, lines}), p.files.Hashes
	}
	return p, nil
}

// checkKey checks a key of --vary, if it concerns the policy.
func (p *Policies) checkKey(v Vary) error {
	name, isParameter := strings.CutPrefix(v.Key, parameterPrefix)
	switch {
	case !v.isAboutPolicy():
		return nil
	case !isParameter:
		return errors.New("give each program with --policy, and vary its parameters as policy.NAME")
	case len(p.programs) == 0:
		return errors.New("there is no program for this parameter; add --policy COMMAND")
	}
	for _, value := range v.Values {
		if err := (policyproc.Parameters{}).Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

func (v Vary) isAboutPolicy() bool { return pathOf(v.Key)[0] == policyKey }

// Close removes the programs' temporary files.
func (p *Policies) Close() {
	for _, program := range p.programs {
		program.Close()
	}
}

// policyAt returns the command line of a point's policy, or NoPolicy, and its parameters.
func (s *Study) policyAt(point int) (line string, parameters [][2]string) {
	line = NoPolicy
	for i, value := range s.values(point) {
		if name, ok := strings.CutPrefix(s.Vary[i].Key, parameterPrefix); ok {
			parameters = append(parameters, [2]string{name, value})
		} else if s.Vary[i].Key == policyKey {
			line = value
		}
	}
	return line, parameters
}

// policyFlags returns the flags that repeat a point's policy. parameterFlag precedes each NAME=VALUE.
func (s *Study) policyFlags(point int, parameterFlag string, quote func(string) string) string {
	line, parameters := s.policyAt(point)
	if line == NoPolicy {
		return ""
	}
	text := " --policy " + quote(line)
	for _, p := range parameters {
		text += " " + parameterFlag + quote(p[0]+"="+p[1])
	}
	return text
}

// samePolicyFiles returns an error that names the first file in which the programs of two studies differ.
func (s *Study) samePolicyFiles(other *Study) error {
	for _, name := range slices.Sorted(maps.Keys(s.PolicyFiles)) {
		if hash := other.PolicyFiles[name]; hash == "" {
			return fmt.Errorf("its policy also had the file %s", name)
		} else if hash != s.PolicyFiles[name] {
			return fmt.Errorf("its policy had another version of %s", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(other.PolicyFiles)) {
		if s.PolicyFiles[name] == "" {
			return fmt.Errorf("its policy did not have the file %s", name)
		}
	}
	return nil
}

// execute executes a run with the policy of its point.
func (p *Policies) execute(ctx context.Context, d *Dir, r run, j *job, execute runner) (*Result, error) {
	line, given := d.policyAt(r.point)
	if line == NoPolicy {
		if same, err := d.sameRun(r); same != nil || err != nil {
			return same, err
		}
		return execute(ctx, j)
	}
	if p == nil || p.programs[line] == nil {
		return nil, fmt.Errorf("the study needs --policy %s", line)
	}
	parameters := policyproc.Parameters{}
	for _, g := range given {
		if err := parameters.Set(g[0], g[1]); err != nil {
			return nil, err
		}
	}
	j.policy = p.programs[line].NewRun(ctx, r.seed, parameters)
	defer j.policy.Close()
	j.policy.WillRepeat = r.seed == d.FirstSeed && d.Target == scenario.Sim
	result, err := execute(ctx, j)
	if err != nil {
		return nil, err
	}
	differs := j.policy.Repeat()
	inputs, others := p.files.Changed()
	if len(inputs) > 0 {
		return nil, fmt.Errorf("%s has changed during the study; restore it to continue, or start a new study with another --out", inputs[0])
	}
	result.addPolicy(j.policy.Outcome(), differs)
	if len(others) > 0 && result.Measured != nil {
		result.Measured.Notes = append(result.Measured.Notes,
			others[0]+" has changed during the study; if the policy reads it, the results mix two versions")
	}
	if o := result.Policy; o != nil && r.seed != d.FirstSeed {
		o.Samples, o.Actions, o.Log = nil, nil, nil
	}
	return result, ctx.Err()
}

// sameRun returns the result of a run that differs from one without a policy only in the policy's parameters, or nil.
func (d *Dir) sameRun(r run) (*Result, error) {
	first := r
	for key, v := range d.Vary {
		if strings.HasPrefix(v.Key, parameterPrefix) {
			first.point = d.withFirstValue(first.point, key)
		}
	}
	if first == r {
		return nil, nil
	}
	return d.result(first)
}

// withFirstValue returns the point that differs from another only in that a key has its first value.
func (s *Study) withFirstValue(point, key int) int {
	stride := 1
	for _, v := range s.Vary[key+1:] {
		stride *= len(v.Values)
	}
	return point - s.choices(point)[key]*stride
}

// addPolicy adds what a policy has done, if it has started. differs is the error of its repetition.
func (r *Result) addPolicy(o *policyproc.Outcome, differs error) {
	switch {
	case o == nil:
		return
	case o.Failure != "":
		*r = *newResult(nil, o.Failure)
	case differs != nil:
		*r = *newResult(r.Measured, differs.Error())
	}
	if r.Measured != nil {
		r.Measured.Notes = append(r.Measured.Notes, o.Notes...)
	}
	r.Policy = o
}

// hasPolicyFailed reports whether the job's policy has aborted the run.
func (j *job) hasPolicyFailed() bool {
	o := j.policy.Outcome()
	return o != nil && o.Failure != ""
}

// checkRepeated returns an error if a simulated run that has been executed twice has had two results.
func (d *Dir) checkRepeated(r run, result *Result) error {
	isComplete := func(r *Result) bool { return r != nil && r.Policy != nil && r.Policy.Failure == "" }
	if d.Target != scenario.Sim || !isComplete(result) {
		return nil
	}
	stored, err := d.result(r)
	if isComplete(stored) && stored.Build == result.Build && stored.Policy.Digest != result.Policy.Digest {
		return fmt.Errorf("%s, seed %d has been run twice, and its policy acted differently: it is not deterministic, "+
			"or depends on a file that the study has not recorded", d.label(r.point), r.seed)
	}
	return err
}
