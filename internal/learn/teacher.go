package learn

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/text/shell"
	"zeph/internal/text/textfile"
)

// NewLab writes a small, complete lab to a directory that is empty or does not exist, for a teacher to edit. The lab is
// named after the directory.
func NewLab(dir string) error {
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return &Problem{File: dir, Text: "the directory is not empty"}
	}
	d := mustOpen("template").definition()
	abs, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	words := strings.FieldsFunc(strings.ToLower(filepath.Base(abs)), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	if name := strings.Join(words, "-"); name != "" && len(name) < 60 {
		if name[0] <= '9' {
			name = "lab-" + name
		}
		d.files[labFile] = []byte(strings.Replace(string(d.files[labFile]), "name: "+d.Name, fmt.Sprintf("name: %q", name), 1))
	}
	return writeFiles(dir, d.files)
}

func writeFiles(dir string, files map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		to := filepath.Join(dir, filepath.FromSlash(name))
		err := os.MkdirAll(filepath.Dir(to), 0o777)
		if err == nil {
			err = os.WriteFile(to, files[name], 0o666)
		}
		if err != nil {
			return fmt.Errorf("%s: %s", to, cause(err))
		}
	}
	return nil
}

// isTeachers reports whether the lab is a teacher's rather than one of Zeph's own.
func (l *Lab) isTeachers() bool { return l.Number == 0 }

// ID returns the number of one of Zeph's labs, or the name of a teacher's.
func (l *Lab) ID() string {
	if l.isTeachers() {
		return l.Name
	}
	return fmt.Sprint(l.Number)
}

// answerSuffix keeps an answer's directory apart from that of the teacher's lab.
const answerSuffix = "-answer"

// Dir returns the default name for the directory of an answer.
func (l *Lab) Dir() string {
	if l.isTeachers() {
		return l.Name + answerSuffix
	}
	return "lab" + l.ID()
}

// Pack writes a teacher's lab as a single zip file to hand out. The solution is left out.
func (l *Lab) Pack(w io.Writer) error {
	if !l.isTeachers() {
		return fmt.Errorf("lab %d is part of Zeph, so students already have it", l.Number)
	}
	return writeZip(w, l.definition().public())
}

// OpenFor reads an answer to the given lab, ignoring any copy of the lab that the answer contains.
func OpenFor(l *Lab, name string) (*Answer, error) {
	a, err := readFiles(name)
	if err != nil {
		return nil, err
	}
	if a.labName() != l.Name || l.definition == nil {
		return nil, &Problem{File: name, Text: "this is not an answer to the teacher's lab " + l.ID()}
	}
	a.Lab, a.Group = l, a.groupName()
	return a, nil
}

// labName returns the name of the lab that the answer is for, or "" unless that lab is written as a directory.
func (a *Answer) labName() string { return textfile.Value(a.files[nameFile]) }

// namedLab returns the lab that an answer names: the teacher's lab that came with it, or one of Zeph's.
func (a *Answer) namedLab() (*Lab, error) {
	own := filepath.Join(a.Path, labCopy)
	if _, err := os.Stat(filepath.Join(own, labFile)); err == nil {
		return OpenLab(own)
	}
	if i := slices.IndexFunc(labs, func(l *Lab) bool { return l.Name == a.labName() }); i >= 0 {
		return labs[i], nil
	}
	return nil, &Problem{File: a.Path, Text: fmt.Sprintf("this is an answer to a teacher's lab, %q. Name that lab's directory with --lab", a.labName())}
}

// Solution returns the teacher's own answer: the starter files, replaced by those in the directory solution. dir is the
// lab's directory.
func (l *Lab) Solution(dir string) (*Answer, error) {
	if l.definition == nil {
		return nil, errors.New("this lab has no solution")
	}
	d := l.definition()
	own := d.under(solutionDir)
	if len(own) == 0 {
		return nil, &Problem{File: dir, Text: "this is a lab without a solution, not an answer. To answer it: zeph learn start " + shell.Quote(dir)}
	}
	a := &Answer{Lab: l, Path: filepath.Join(dir, solutionDir), files: d.handout()}
	maps.Copy(a.files, own)
	return a, nil
}
