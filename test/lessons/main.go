// Command lessons records the lessons of zeph learn why. It plays each script in lessons.yaml twice on the real monitor,
// OSD and client cores, without and with one rule, and prints the diagrams as JSON. It fails unless the clients' history
// is linearizable with the rule, and is not without it.
//
// The rules are removed by planted bugs, so test/mutants has to build this command:
//
//	make lessons                  record all of them into internal/web/ui/static/lessons/why.json
//	bin/lessons -show NAME        afterwards: print every step of one lesson, to write or repair its script
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"zeph/internal/learn/lessons"
	"zeph/internal/sim/history"
	"zeph/internal/view/sequence"
)

// plant switches on the planted bug with the given name, or none for "". It is set by a file that test/mutants adds.
var plant func(name string)

// script describes a lesson.
type script struct {
	Name, Rule, Setup, Moral string
	Without, With            variant
	OSDs                     int `yaml:"osds"`
	Size, K                  int
	UpThru                   bool     `yaml:"up_thru"` // draw the changes to up_thru
	Before                   []string // actions that are not drawn; see stage.act
	Scenes                   []scene
}

// variant is what distinguishes a lesson's two runs.
type variant struct {
	Title   string
	Bug     string
	MinSize int `yaml:"min_size"`
}

// scene is a list of actions, and the captions for the steps that they cause.
type scene struct {
	Do                  []string
	Both, Without, With []caption
}

// caption explains the first step of its scene that has no caption yet, and whose description contains At.
type caption struct{ At, Say, Mark string }

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "lessons:", err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("lessons", flag.ContinueOnError)
	show := flags.String("show", "", "print every step of the lesson with this `name`")
	seed := flags.Uint64("seed", 1, "`seed` for clocks and timers, which should not affect the recordings")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if plant == nil {
		return errors.New("this binary has no planted bugs: run make lessons")
	}
	text, err := os.ReadFile("test/lessons/lessons.yaml")
	if err != nil {
		return err
	}
	var scripts []script
	if err := yaml.UnmarshalWithOptions(text, &scripts, yaml.Strict()); err != nil {
		return err
	}
	if *show != "" {
		i := slices.IndexFunc(scripts, func(s script) bool { return s.Name == *show })
		if i < 0 {
			return fmt.Errorf("there is no lesson %s", *show)
		}
		return scripts[i].show(out, *seed)
	}
	var all []lessons.Lesson
	for _, s := range scripts {
		l := lessons.Lesson{Name: s.Name, Rule: s.Rule, Setup: s.Setup, Moral: s.Moral}
		var errWithout, errWith error
		l.Without, errWithout = s.record(&s.Without, *seed)
		l.With, errWith = s.record(&s.With, *seed)
		if err := errors.Join(errWithout, errWith); err != nil {
			return fmt.Errorf("%s: %w\nto see its steps: bin/lessons -show %[1]s", s.Name, err)
		}
		l.Lanes = sequence.Lanes(append(l.Without.Steps(), l.With.Steps()...))
		all = append(all, l)
	}
	return writeJSON(out, all)
}

// show prints both runs, without captions or omissions.
func (s *script) show(out io.Writer, seed uint64) error {
	for _, v := range []*variant{&s.Without, &s.With} {
		st, err := s.play(v, seed)
		if err != nil {
			return err
		}
		for i, steps := range st.inScenes(st.filter.Steps()) {
			fmt.Fprintf(out, "%s: %s\n", v.Title, strings.Join(s.Scenes[i].Do, "; "))
			for _, step := range steps {
				fmt.Fprintf(out, "  %s\n", describe(&step))
			}
		}
	}
	return nil
}

// describe returns the text that captions are matched against.
func describe(s *sequence.Step) string {
	text := s.Node + ": " + s.Text
	switch {
	case s.Kind == sequence.Blocked:
		text = s.From + " x " + text
	case s.IsMessage():
		text = s.From + " > " + text
	}
	return strings.ReplaceAll(text, "client.", "")
}

// record plays one run, adds the captions, and checks that the run shows what the lesson claims.
func (s *script) record(v *variant, seed uint64) (lessons.Run, error) {
	st, err := s.play(v, seed)
	if err != nil {
		return lessons.Run{}, err
	}
	steps := st.filter.Steps()
	for i, steps := range st.inScenes(steps) {
		own := s.Scenes[i].With
		if v == &s.Without {
			own = s.Scenes[i].Without
		}
		for _, c := range slices.Concat(s.Scenes[i].Both, own) {
			at := slices.IndexFunc(steps, func(s sequence.Step) bool { return s.Caption == "" && strings.Contains(describe(&s), c.At) })
			if at < 0 {
				return lessons.Run{}, fmt.Errorf("%s: scene %d has no step %q", v.Title, i+1, c.At)
			}
			steps[at].Caption, steps[at].Mark = c.Say, c.Mark
		}
	}
	if err := st.check(steps, v == &s.Without); err != nil {
		return lessons.Run{}, fmt.Errorf("%s: %w", v.Title, err)
	}
	for len(steps) > 0 && steps[len(steps)-1].Caption == "" { // the lesson ends with its last caption
		steps = steps[:len(steps)-1]
	}
	return lessons.Run{Title: v.Title, Scenes: st.inScenes(sequence.Condense(steps))}, nil
}

// check verifies the clients' history. If the run is meant to go wrong, the step that is marked as the wrong result
// must be the reply that the linearizability checker objects to.
func (st *stage) check(steps []sequence.Step, goesWrong bool) error {
	if st.waiting > 0 {
		return errors.New("a client is still waiting at the end")
	}
	found := history.Check(st.history, 0).Violations
	switch {
	case len(found) > 0 && !goesWrong:
		return errors.New(found[0].String())
	case !goesWrong:
		return nil
	case len(found) == 0:
		return errors.New("no client sees a wrong result")
	}
	wrong := found[0].First
	for _, s := range slices.Backward(steps) {
		if s.Node == wrong.Client && s.AtUS <= wrong.End.Microseconds() {
			if s.Mark == lessons.Wrong {
				return nil
			}
			break
		}
	}
	return fmt.Errorf("the mark %q is not on the reply to %s", lessons.Wrong, &wrong)
}

// writeJSON writes one step per line, which keeps the file small and its diffs readable.
func writeJSON(out io.Writer, all []lessons.Lesson) error {
	var b bytes.Buffer
	if err := json.NewEncoder(&b).Encode(all); err != nil {
		return err
	}
	_, err := out.Write(regexp.MustCompile(`\[?\{"(kind|name)"|"(setup|moral|lanes|without|with)":`).ReplaceAll(b.Bytes(), []byte("\n$0"))[1:])
	return err
}
