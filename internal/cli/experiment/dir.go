package experiment

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/cli/localfile"
	"zeph/internal/disk/durable"
)

const (
	studyFile    = "study.json"
	scenarioFile = "scenario.yaml"
	pointsDir    = "points"
	runsDir      = "runs"
	figuresDir   = "figures"
	resultsFile  = "results.csv"
	reportFile   = "report.html"
)

// Dir is the directory of a study.
type Dir struct {
	Study
	path  string
	asked Study // what this process was asked for, which may have fewer seeds, and another binary
}

// ErrOtherStudy means that a directory holds something other than the study at hand.
var ErrOtherStudy = errors.New("holds another study")

// run identifies a run.
type run struct {
	point int // counted from 0, but from 1 in file names
	seed  uint64
}

func pointFile(point int) string { return filepath.Join(pointsDir, fmt.Sprintf("%d.yaml", point+1)) }

func (r run) file() string {
	return filepath.Join(runsDir, fmt.Sprintf("%d-%d.json", r.point+1, r.seed))
}

// runs returns all runs of the study, ordered by point.
func (s *Study) runs() (all []run) {
	for point := range s.points() {
		for i := range s.seeds() {
			all = append(all, run{point, s.FirstSeed + uint64(i)})
		}
	}
	return all
}

func (d *Dir) join(name string) string { return filepath.Join(d.path, name) }

// open opens an existing study.
func open(path string) (*Dir, error) {
	d := &Dir{path: path}
	err := readJSON(d.join(studyFile), &d.Study)
	switch {
	case err != nil:
		return nil, err
	case d.Format != format:
		return nil, fmt.Errorf("%s: format %d: this release reads only format %d", d.join(studyFile), d.Format, format)
	}
	if err := d.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", d.join(studyFile), err)
	}
	d.asked = d.Study
	return d, nil
}

// extend adds the seeds that this process was asked for to study.json, and takes over those that others have added. Of
// two processes that do so at once, one may undo the other's change, so Publish repeats it.
func (d *Dir) extend() error {
	stored, err := open(d.path)
	if err != nil {
		return err
	}
	if err := stored.sameAs(&d.asked); err != nil {
		return fmt.Errorf("%s %w: %w", d.path, ErrOtherStudy, err)
	}
	if d.Study, err = stored.joined(&d.asked); err != nil || slices.Equal(d.file(), stored.file()) {
		return err
	}
	return durable.WriteFile(d.join(studyFile), d.file(), 0o644)
}

// claim makes path the directory of a study, or adds its seeds to the one that is there. Of several processes that
// claim a directory at once, the first decides which study it holds.
func claim(path string, s *Study) (*Dir, error) {
	if err := durable.MkdirAll(path, 0o777); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	d := &Dir{Study: *s, path: path}
	for _, e := range entries { // other files may stay, as long as the study will not replace them
		switch e.Name() {
		case scenarioFile, pointsDir, runsDir, figuresDir, resultsFile, reportFile:
			if _, err := os.Stat(d.join(studyFile)); err != nil {
				return nil, fmt.Errorf("%s %w: it has %s, but no %s", path, ErrOtherStudy, e.Name(), studyFile)
			}
		}
	}
	if err := d.add(studyFile, s.file()); err != nil {
		return nil, err
	}
	if d, err = open(path); err != nil {
		return nil, err
	}
	if err := d.admits(s); err != nil {
		return nil, fmt.Errorf("%s %w: %w", path, ErrOtherStudy, err)
	}
	d.asked = *s
	if err := d.extend(); err != nil {
		return nil, err
	}
	for _, name := range []string{pointsDir, runsDir} {
		if err := durable.MkdirAll(d.join(name), 0o777); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// has reports whether a file of the study exists.
func (d *Dir) has(name string) bool {
	_, err := os.Stat(d.join(name))
	return err == nil
}

// add creates a file of the study. If the file exists, it is kept.
func (d *Dir) add(name string, content []byte) error {
	if d.has(name) {
		return nil
	}
	if err := durable.Create(d.join(name), content, 0o644); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("write %s: %w", d.join(name), err)
	}
	return nil
}

// result returns the result of a run, or nil if there is none yet.
func (d *Dir) result(r run) (*Result, error) {
	result := new(Result)
	err := readJSON(d.join(r.file()), result)
	if err == nil && !slices.Contains([]string{verdictOK, verdictUnfinished, verdictFailed}, result.Verdict) {
		err = fmt.Errorf("%s: unknown verdict %q", d.join(r.file()), result.Verdict)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%w; remove the file to repeat its run", err)
	case result.Measured != nil: // it may be from release 0.4
		result.Measured.Upgrade()
		result.markUnfinished()
		result.markNotReplayed()
	}
	return result, nil
}

// addResult stores the result of a run. If it names no binary, it is from the one that started the study.
func (d *Dir) addResult(r run, result *Result) error {
	if result.Build == d.build() {
		result.Build = ""
	}
	text, err := json.Marshal(result)
	if err != nil {
		return err
	}
	if err := d.add(r.file(), append(text, '\n')); err != nil {
		return err
	}
	return d.checkRepeated(r, result)
}

func readJSON(path string, into any) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	decoder := json.NewDecoder(f)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// Merge copies the runs of several directories, which must hold the same study but may differ in its seeds, to the
// directory at path. That may be new, or one of them.
// A run that is in several directories is taken from the first.
func Merge(path string, sources []string) (*Dir, error) {
	var dirs []*Dir
	var all Study
	for _, source := range sources {
		d, err := open(source)
		if err != nil {
			return nil, fmt.Errorf("%s is not the directory of a study: %w", source, err)
		}
		if dirs = append(dirs, d); len(dirs) == 1 {
			all = d.Study
		}
		if err = d.sameAs(&all); err == nil && d.build() != all.build() {
			err = fmt.Errorf("it was started by zeph %s", d.build())
		}
		if err == nil {
			all, err = all.joined(&d.Study)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %w than %s: %w", source, ErrOtherStudy, sources[0], err)
		}
	}
	to, err := claim(path, &all)
	if err != nil {
		return nil, err
	}
	for _, from := range dirs {
		if err := to.copyFrom(from); err != nil {
			return nil, err
		}
	}
	return to, nil
}

// copyFrom adds the inputs and the results that d is missing.
func (d *Dir) copyFrom(from *Dir) error {
	inputs, err := os.ReadDir(from.join(pointsDir))
	if err != nil {
		return err
	}
	names := []string{scenarioFile}
	for _, e := range inputs {
		if !strings.HasPrefix(e.Name(), ".") { // not the temporary file of a killed process
			names = append(names, filepath.Join(pointsDir, e.Name()))
		}
	}
	for _, name := range names {
		if err := d.addCopy(name, from.join(name)); err != nil {
			return err
		}
	}
	for _, r := range d.runs() {
		result, err := from.result(r)
		if result != nil {
			result.Build = cmp.Or(result.Build, from.build())
			err = d.addResult(r, result)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addCopy is like add, but streams the content from a file, which may be large.
func (d *Dir) addCopy(name, source string) error {
	if d.has(name) {
		return nil
	}
	from, err := os.Open(source)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := localfile.Create(d.join(name))
	if err != nil {
		return err
	}
	defer to.Discard()
	if _, err := io.Copy(to, from); err != nil {
		return err
	}
	if err := to.Sync(); err != nil {
		return err
	}
	return to.Finish()
}
