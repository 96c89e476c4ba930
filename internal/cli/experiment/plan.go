package experiment

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
)

// Plan is a study whose points have all been checked.
type Plan struct {
	Study
	Scenarios []*scenario.Scenario // of each point

	memory, need uint64 // bytes that are available, or 0 if that is unknown, and that the largest run needs

	source []byte            // the scenario as it is stored
	texts  [][]byte          // of each point
	copies map[string]string // maps each file that a scenario names to the name of its copy in pointsDir
}

// NewPlan applies the study's values to the scenario with the given file name and text, and completes the study. It
// returns an error if the study's target cannot run some point. memory is the number of bytes available, or 0.
func NewPlan(s Study, name string, text []byte, memory uint64) (*Plan, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	if err := s.addEnvironment(); err != nil {
		return nil, err
	}
	// The file alone may be invalid, if it relies on a varied key.
	_, invalid := scenario.Parse(name, text)
	base, err := parseNode(text)
	if err != nil || base == nil || base.kind != mapping {
		return nil, invalid
	}
	p := &Plan{Study: s, memory: memory, source: text, copies: make(map[string]string)}
	// A file is relative to the scenario if the scenario names it, but to the working directory if --vary does.
	base, _ = base.withFiles(func(file string) (string, error) {
		if filepath.IsAbs(file) {
			return file, nil
		}
		return filepath.Join(filepath.Dir(name), file), nil
	})
	for point := range s.points() {
		if err := p.addPoint(base, point); err != nil {
			return nil, p.explain(point, err, invalid)
		}
	}
	if s.Target == scenario.Sim {
		if err := CheckCPU(p.Scenarios...); err != nil {
			return nil, err
		}
	}
	// Make the stored scenario name the copies, so that it still runs after the directory has moved.
	if stored, _ := base.withFiles(func(file string) (string, error) {
		if copied, err := p.copyName(file); err == nil {
			return pointsDir + "/" + copied, nil
		}
		return file, nil // no point uses the file
	}); stored != base {
		p.source = stored.file()
	}
	first := p.Scenarios[0]
	p.Format, p.Revision, p.Name, p.About = format, revision, first.Name, first.About
	if p.Name == "" {
		p.Name = strings.TrimSuffix(filepath.Base(name), filepath.Ext(name))
	}
	p.Inputs = fmt.Sprintf("%x", sha256.Sum256(slices.Concat(p.texts...)))
	return p, nil
}

func (p *Plan) addPoint(doc *node, point int) error {
	for i, text := range p.values(point) {
		if p.Vary[i].isAboutPolicy() {
			continue
		}
		// Parse the value in its place, because some values, such as "-", mean something else at the start of a file.
		value, err := parseNode([]byte("value: " + text))
		if err == nil && len(value.keys) != 1 {
			err = errors.New("expected one value")
		}
		if err != nil {
			return fmt.Errorf("value %s: %w", text, err)
		}
		if doc, err = doc.with("", pathOf(p.Vary[i].Key), value.values[0]); err != nil {
			return err
		}
	}
	s, err := load(scenario.Parse, "", doc.file())
	if err == nil && p.Target == scenario.Lab {
		err = checkLab(s, doc, p.memory)
	} else if err == nil {
		var need uint64
		need, err = checkSim(s, p.FirstSeed, p.memory)
		p.need = max(p.need, need)
	}
	if err == nil {
		doc, err = doc.withFiles(p.copyName)
	}
	if err != nil {
		return err
	}
	p.Scenarios, p.texts = append(p.Scenarios, s), append(p.texts, doc.file())
	return nil
}

// Jobs returns how many runs can be executed at once: one per core as far as they fit into memory, but only one lab.
func (p *Plan) Jobs() int {
	cores := runtime.GOMAXPROCS(0)
	switch {
	case p.Target == scenario.Lab:
		return 1
	case p.memory == 0 || p.need == 0:
		return cores
	default:
		return int(min(uint64(cores), max(1, p.memory/p.need)))
	}
}

// explain returns the error for a point that cannot run. invalid is the error of the scenario file alone, if any, which
// is preferred because it has the lines that the user wrote.
func (p *Plan) explain(point int, err, invalid error) error {
	if problems, ok := errors.AsType[*scenario.Problems](err); ok && problems.File == "" {
		var texts []string
		for _, problem := range problems.List {
			if invalid != nil && strings.Contains(invalid.Error(), problem.Text) {
				return invalid
			}
			texts = append(texts, problem.Text)
		}
		err = errors.New(strings.Join(texts, "; "))
	}
	if len(p.Vary) == 0 {
		return err
	}
	return fmt.Errorf("with %s: %w", p.label(point), err)
}

// Open returns the study's directory, which it creates if necessary. The error is ErrOtherStudy if the directory holds
// a study with other inputs.
func (p *Plan) Open(path string) (*Dir, error) {
	d, err := claim(path, &p.Study)
	if err != nil {
		return nil, err
	}
	for file, name := range p.copies {
		if err := d.addCopy(filepath.Join(pointsDir, name), file); err != nil {
			return nil, err
		}
	}
	for point, text := range p.texts {
		if err := d.add(pointFile(point), text); err != nil {
			return nil, err
		}
		if stored, err := os.ReadFile(d.join(pointFile(point))); err != nil || !slices.Equal(stored, text) {
			return nil, fmt.Errorf("%s %w: %s has been changed", path, ErrOtherStudy, pointFile(point))
		}
	}
	return d, d.add(scenarioFile, p.source)
}
