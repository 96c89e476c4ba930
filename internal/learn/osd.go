package learn

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"

	"zeph/internal/learn/osdlab"
	"zeph/internal/text/yamlfile"
)

// The Go starter's directory starts with an underscore, so that the go command does not take it for a package.
//
//go:embed starters/protocol.md starters/python/*.py starters/*/osd.yaml starters/_go/*
var starters embed.FS

// languages lists the directories of the starters. The first is the default.
var languages = []string{"python", "_go"}

// osdFile names the lab of an answer, and the commands that build and run it.
const osdFile = "osd.yaml"

// osdClaims holds the claim that each kind of failure refutes.
var osdClaims = []string{
	osdlab.Misbehaved:   "the program follows the protocol, and is deterministic",
	osdlab.Unreplicated: "a write is acknowledged only when every backup has applied it",
	osdlab.WrongRead:    "reads see every acknowledged write, once and in order",
	osdlab.Stuck:        "every request gets a reply once the faults have ended",
}

// buildsOSD reports whether the answer to a lab is the student's own OSD.
func buildsOSD(lab int) bool { return lab >= 8 && lab <= 10 }

// Starter returns the files that students get, by name. Labs 8 to 10 offer the languages "python" and "go". An empty
// language selects the default.
func (l *Lab) Starter(language string) (map[string][]byte, error) {
	if language == "" {
		files := map[string][]byte{}
		for _, name := range l.Files() {
			files[name] = l.Given(name)
		}
		return files, nil
	}
	if !buildsOSD(l.Number) {
		return nil, errors.New("only labs 8 to 10 offer a choice of starter code")
	}
	for _, dir := range languages {
		if strings.EqualFold(language, strings.TrimPrefix(dir, "_")) {
			return l.osdFiles(dir), nil
		}
	}
	return nil, errors.New("expected python or go. For another language, take either one and read protocol.md")
}

// osdFiles returns the files that students get with one of the starters.
func (l *Lab) osdFiles(dir string) map[string][]byte {
	files := map[string][]byte{}
	names, _ := fs.Glob(starters, "starters/"+dir+"/*") // the pattern is valid, and embedded files can be read
	for _, name := range append(names, "starters/protocol.md") {
		// A file named go.mod cannot be embedded, so the starter has go.mod.txt.
		files[strings.TrimSuffix(path.Base(name), ".txt")], _ = starters.ReadFile(name)
	}
	files[TaskFile], _ = embedded.ReadFile(path.Join("labs", fmt.Sprint(l.Number), TaskFile))
	files[osdFile] = fmt.Appendf(nil, "lab: %d\n%s", l.Number, files[osdFile])
	return files
}

// osdConfig is the content of osdFile.
type osdConfig struct {
	Lab   int    `yaml:"lab"`
	Build string `yaml:"build"`
	Run   string `yaml:"run"`

	at string // the file's path, for messages
}

func (a *Answer) osdConfig() (*osdConfig, error) {
	text, at, err := a.text(osdFile)
	if err != nil {
		return nil, err
	}
	c := &osdConfig{at: at}
	body, err := yamlfile.Parse(text)
	if err == nil && body != nil {
		err = yaml.NodeToValue(body, c, yaml.Strict())
	}
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return nil, &Problem{File: at, Text: first + ". Expected the keys lab, run and, optionally, build"}
	}
	if !buildsOSD(c.Lab) {
		return nil, &Problem{File: at, Text: "expected the line lab: 8, lab: 9 or lab: 10"}
	}
	if strings.TrimSpace(c.Run) == "" {
		return nil, &Problem{File: at, Text: "expected the command that runs your program, such as run: python3 osd.py"}
	}
	return c, nil
}

// buildOSD copies the answer to a directory and builds it there.
func (a *Answer) buildOSD(ctx context.Context) (*program, error) {
	c, err := a.osdConfig()
	if err != nil {
		return nil, err
	}
	p := &program{answer: a, at: c.at, words: strings.Fields(c.Run)}
	if err := p.install(); err != nil {
		return nil, err
	}
	once := *p
	if c.Build != "" {
		once.words = []string{"sh", "-c", c.Build}
		if _, err := once.run(ctx, ""); err != nil {
			p.close()
			if problem := new(Problem); errors.As(err, &problem) {
				problem.Text = strings.Replace(problem.Text, "the program", "the build", 1)
			}
			return nil, err
		}
	}
	// A check starts hundreds of processes, and a launcher such as pyenv's takes longer than Python itself. The
	// processes keep no files, so their modules are compiled here.
	if name := p.words[0]; path.Base(name) == "python" || path.Base(name) == "python3" {
		once.words = []string{name, "-c", "import compileall, sys; compileall.compile_dir('.', 2, quiet=2); print(sys.executable)"}
		if out, err := once.run(ctx, ""); err == nil {
			p.words[0] = cmp.Or(strings.TrimSpace(out), name)
		}
	}
	return p, nil
}

// osdCommand returns the command for a new process of the program.
func (p *program) osdCommand() *exec.Cmd {
	cmd := p.command(context.Background()) // the run stops its processes itself
	// Give a set of strings the same order in every process, and keep the user's settings from slowing Python down.
	cmd.Env = append(os.Environ(), "PYTHONHASHSEED=0", "PYTHONUNBUFFERED=", "PYTHONDONTWRITEBYTECODE=1")
	return cmd
}

// checkOSD checks labs 8 to 10, whose answer is the replication logic of an OSD.
func checkOSD(j *grading) error {
	p, err := j.answer.buildOSD(j)
	if err != nil {
		return err
	}
	defer p.close()
	report, err := osdlab.Check(j, osdlab.Suite{Lab: j.lab.Number, Seeds: j.Seeds, Command: p.osdCommand, Jobs: j.Jobs, Progress: j.Progress})
	if err != nil {
		return err
	}
	var failures []*osdlab.Result
	runs, passed := 0, 0
	for _, g := range report.Groups {
		runs, passed = runs+g.Runs, passed+g.Passed
		failures = append(failures, g.Failed...)
	}
	// While a step of the task is unfinished, the examples come from its group, because the others need later steps too.
	failed := byKind(failures)
	examples := byKind(failures)
	step, group := report.NextStep()
	if group != nil {
		examples = byKind(group.Failed)
	}
	j.provisional = len(failed[osdlab.Misbehaved]) > 0
	// Shrinking can take as long as all seeds together, so only the first claim that has an example gets a diagram.
	var shrunk *osdlab.Result
	if first := slices.IndexFunc(examples, func(results []*osdlab.Result) bool { return len(results) > 0 }); first >= 0 {
		switch r, err := j.shrink(slices.MinFunc(examples[first], osdlab.Simpler), runs); {
		case err == nil:
			shrunk = r
			if len(failed[r.Failure.Kind]) == 0 { // the repeated run has failed in another way
				failed[r.Failure.Kind], j.provisional = []*osdlab.Result{r}, true
			}
			examples[r.Failure.Kind] = []*osdlab.Result{r}
			if r.IsCostly() {
				j.aborted = r.Failure.WithCause()
			}
		case errors.Is(j.Err(), context.DeadlineExceeded): // the groups are decided, so only the diagram is lost
			j.provisional = true
		default:
			return err
		}
	}
	for kind, text := range osdClaims {
		c := Claim{File: osdFile, Text: text, Result: Holds, Runs: runs}
		if len(failed[kind]) == 0 {
			// A run stops at its first failure, so only the runs that passed are evidence for the other claims.
			if passed < runs {
				c.Value = fmt.Sprintf("but only %d of %d runs tested it, because the others stopped at a failure", passed, runs)
			}
			if passed > 0 && (osdlab.Kind(kind) != osdlab.Unreplicated || j.lab.Number == 8) {
				j.add(c)
			}
			continue
		}
		example := slices.MinFunc(failed[kind], osdlab.Simpler)
		switch {
		case len(examples[kind]) > 0:
			example = slices.MinFunc(examples[kind], osdlab.Simpler)
			c = j.answer.refutedBy(example)
			c.Step = step
		case osdlab.Kind(kind) == osdlab.Misbehaved: // a crash is worth knowing about at any step
			c = j.answer.refutedBy(example)
		default:
			c.Result, c.Why = DoesNotHold, fmt.Sprintf("Those runs belong to other groups, so finish step %d first.", step)
		}
		if example == shrunk {
			c.Diagram = shrunk.ShortDiagram()
		}
		if osdlab.Kind(kind) == osdlab.Misbehaved {
			j.cause = example.Failure.WithCause()
		}
		c.Runs, c.Seeds = runs, []uint64{example.Seed}
		for _, r := range failed[kind] {
			if r.Seed != example.Seed {
				c.Seeds = append(c.Seeds, r.Seed)
			}
		}
		j.add(c)
	}
	j.addGroups(report)
	return nil
}

// byKind returns failed runs, indexed like osdClaims.
func byKind(failures []*osdlab.Result) [][]*osdlab.Result {
	kinds := make([][]*osdlab.Result, len(osdClaims))
	for _, r := range failures {
		kinds[r.Failure.Kind] = append(kinds[r.Failure.Kind], r)
	}
	return kinds
}

// shrink returns a small version of a failing run, and reports its progress as a continuation of earlier runs.
func (j *grading) shrink(r *osdlab.Result, earlier int) (*osdlab.Result, error) {
	return osdlab.Shrink(j, r, func(done, total int) {
		if j.Progress != nil {
			j.Progress(earlier+done, earlier+total)
		}
	})
}

// refutedBy returns the claim that a failed run refutes.
func (a *Answer) refutedBy(r *osdlab.Result) Claim {
	f := r.Failure
	replay := ""
	if r.CanReplay() {
		replay = fmt.Sprint("zeph learn replay --seed ", r.Seed)
	}
	if r.Steps != nil && replay != "" {
		var steps []string
		for _, n := range r.Steps {
			steps = append(steps, strconv.Itoa(n))
		}
		replay += " --steps " + cmp.Or(strings.Join(steps, ","), "none")
	}
	return Claim{Lab: a.Lab.Number, File: osdFile, Text: osdClaims[f.Kind], Result: DoesNotHold, Why: f.Why, Try: f.Try, Output: f.Output, Replay: replay}
}

// Replay is the complete account of one run of a student's OSD.
type Replay struct {
	Events  []osdlab.Line `json:"events"`
	Diagram string        `json:"-"`                // the events as a sequence diagram
	Failed  *Claim        `json:"failed,omitempty"` // nil if the run passed
}

// Replay repeats one run of an answer to lab 8, 9 or 10. steps lists the numbers of the requests and faults to include;
// nil means all.
func (a *Answer) Replay(ctx context.Context, seed uint64, steps []int) (*Replay, error) {
	if !buildsOSD(a.Lab.Number) {
		return nil, &Problem{File: a.Path, Text: "only labs 8 to 10 can be replayed. To watch a run of a scenario: zeph sim run --seed N --scenario FILE"}
	}
	p, err := a.buildOSD(ctx)
	if err != nil {
		return nil, err
	}
	defer p.close()
	r, err := osdlab.Run(ctx, osdlab.Options{Lab: a.Lab.Number, Seed: seed, Steps: steps, Command: p.osdCommand})
	if errors.As(err, new(osdlab.StepError)) {
		return nil, &Problem{Text: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	replay := &Replay{Events: r.Lines, Diagram: r.Diagram()}
	if r.Failure != nil {
		c := a.refutedBy(r)
		c.Replay, replay.Failed = "", &c
	}
	return replay, nil
}
