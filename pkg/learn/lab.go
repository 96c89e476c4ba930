package learn

import (
	"context"
	"embed"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"

	"zeph/pkg/lab"
)

//go:embed labs
var embedded embed.FS

// Lab is a lab exercise for students, not to be confused with the local cluster of package lab.
type Lab struct {
	Number int    `json:"lab"`
	Title  string `json:"title"`
	About  string `json:"about"` // what students learn, in one line
	judge  func(*judging) error
}

// labs lists all labs, by number.
var labs = []*Lab{
	{1, "Lose an OSD", "replication: what clients notice when disks, hosts and racks die", judgeLoss},
	{2, "The write you must refuse", "quorum: how an acknowledged write gets lost", judgeLostWrite},
	{3, "The flapping OSD", "failure detection: dead, or only slow?", judgeFlapping},
	{4, "Where is my object?", "placement: locate objects without a lookup table", judgePlacement},
	{5, "Grow and drain", "rebalancing: add new hosts and retire an old one", judgeGrowth},
	{6, "On call", "operations: repair a cluster without losing data", judgeOnCall},
	{7, "The cheapest pool", "erasure coding: survive failures with the least space", judgePool},
	{8, "Build an OSD: replicate", "your code: primary-backup writes and request ids", judgeOSD},
	{9, "Build an OSD: fail over", "your code: epochs, failover and fencing", judgeOSD},
	{10, "Build an OSD: recover", "your code: a log, peering and recovery", judgeOSD},
}

// Labs returns all labs, in order.
func Labs() []*Lab { return labs }

// Find returns a lab by its number.
func Find(number int) (*Lab, error) {
	for _, l := range labs {
		if l.Number == number {
			return l, nil
		}
	}
	return nil, fmt.Errorf("lab %d: expected a number from 1 to %d", number, labs[len(labs)-1].Number)
}

// Prepare performs any setup that the lab needs beyond its files, such as starting the cluster for lab 6. dir is the
// answer's directory, and status messages are written to progress.
func (l *Lab) Prepare(ctx context.Context, dir string, progress io.Writer) error {
	if l.Number == 6 {
		return startOnCall(ctx, dir, lab.Options{Page: true, Progress: progress})
	}
	return nil
}

// TaskFile is the name of the file that describes the assignment.
const TaskFile = "task.md"

// Files returns the names of the files that students get: the task, and the files in which they write the answer.
func (l *Lab) Files() []string {
	if buildsOSD(l.Number) {
		return slices.Sorted(maps.Keys(l.osdFiles(languages[0])))
	}
	entries, err := fs.ReadDir(embedded, path.Join("labs", fmt.Sprint(l.Number)))
	if err != nil {
		panic("learn: " + err.Error())
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// Given returns the initial contents of one of the files listed by Files.
func (l *Lab) Given(name string) []byte {
	if buildsOSD(l.Number) {
		return l.osdFiles(languages[0])[name]
	}
	text, err := embedded.ReadFile(path.Join("labs", fmt.Sprint(l.Number), name))
	if err != nil {
		panic("learn: " + err.Error()) // callers only pass names of embedded files
	}
	return text
}

// answerFiles returns the names of the files in which students write the answer.
func (l *Lab) answerFiles() []string {
	if buildsOSD(l.Number) {
		return []string{osdFile} // the program's own files can have any name
	}
	return slices.DeleteFunc(l.Files(), func(name string) bool { return name == TaskFile })
}

// Options control how an answer is checked.
type Options struct {
	Seeds    []uint64              // nil means the public seeds
	Jobs     int                   // concurrent simulations; 0 means one per CPU
	Progress func(done, total int) // called after each simulation; may be nil
}

// Check grades an answer. The error is a *Problem if the answer is not valid.
func (a *Answer) Check(ctx context.Context, o Options) (*Grade, error) {
	if o.Seeds == nil {
		o.Seeds = Seeds()
	}
	j := &judging{Context: ctx, Options: o, lab: a.Lab, answer: a}
	if err := a.Lab.judge(j); err != nil {
		return nil, err
	}
	for i := range j.claims {
		j.claims[i].Lab = a.Lab.Number
	}
	return &Grade{Lab: a.Lab, Group: a.Group, Claims: j.claims}, nil
}

// judging holds the checker's state while it grades one answer.
type judging struct {
	context.Context
	Options
	lab    *Lab
	answer *Answer
	claims []Claim
}

// add adds a claim to the result.
func (j *judging) add(c Claim) { j.claims = append(j.claims, c) }
