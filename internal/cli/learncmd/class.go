//go:build !windows

package learncmd

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"zeph/internal/cli/localfile"
	"zeph/internal/learn"
	"zeph/internal/run/proctime"
	"zeph/internal/run/sandbox"
)

// submission is what a student has handed in.
type submission struct {
	name  string
	group string // the students, if they used zeph learn pack
	*job
}

// job is the check of an answer, which identical submissions share.
type job struct {
	answer      *learn.Answer // nil if the submission has none
	fingerprint string
	saved       string // the path in checkedDir
	verdict
}

// verdict is the outcome of checking an answer.
type verdict struct {
	grade  *learn.Grade // nil if err is set
	err    error        // a *learn.Problem if the answer is at fault
	isLate bool         // the time limit expired
}

// read reads all submissions before any program runs, so that none can affect another.
func (g *grader) read(ctx context.Context, paths []string) (class []submission, jobs []*job, err error) {
	build, err := hashExecutable()
	if err != nil {
		return nil, nil, err
	}
	known := make(map[[sha256.Size]byte]*job)
	for _, path := range paths {
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		s := submission{name: filepath.Base(path), job: new(job)}
		if s.answer, s.err = g.lab.OpenSubmission(path); s.err != nil {
			s.answer = nil
			class, jobs = append(class, s), append(jobs, s.job)
			continue
		}
		s.group = s.answer.Group
		// A result from outside the sandbox may have been obtained with the reference solution.
		key := sha256.Sum256(fmt.Append(nil, build, g.seeds, s.answer.Digest(), g.isolation != nil, g.readable))
		if known[key] == nil {
			s.fingerprint, s.saved = s.answer.Fingerprint(), filepath.Join(g.out, checkedDir, fmt.Sprintf("%x.json", key))
			known[key], jobs = s.job, append(jobs, s.job)
		}
		s.job = known[key]
		class = append(class, s)
	}
	return class, jobs, nil
}

// hashExecutable identifies this build of Zeph. The version would not, because all development builds may share one.
var hashExecutable = sync.OnceValues(func() ([]byte, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), err
})

// decide gives each job its verdict, and calls done for one job at a time. It stops if ctx is done.
//
// Several answers are checked at once, each on its share of the cores. One that may have failed because of that is checked
// again at the end, alone, so the grades are the same as with --jobs 1.
func (g *grader) decide(ctx context.Context, jobs []*job, done func(*job)) {
	var open []*job
	for _, j := range jobs {
		if ctx.Err() != nil {
			return
		}
		if j.answer == nil || g.load(j) {
			done(j)
		} else {
			open = append(open, j)
		}
	}
	queue := make(chan *job, len(open))
	for _, j := range open {
		queue <- j
	}
	close(queue)
	var mu sync.Mutex
	var wg sync.WaitGroup
	var again []*job
	workers := min(g.jobs, len(open))
	for range workers {
		wg.Go(func() {
			for j := range queue {
				j.verdict = g.check(ctx, j.answer, (g.jobs+workers-1)/workers)
				if ctx.Err() != nil {
					return
				}
				mu.Lock()
				if workers > 1 && (j.isLate || errors.Is(j.err, sandbox.ErrDisturbed)) {
					again = append(again, j)
				} else {
					g.save(j)
					done(j)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	for _, j := range again {
		g.decide(ctx, []*job{j}, done)
	}
}

// load takes a job's verdict from an earlier run, and reports whether there is one.
func (g *grader) load(j *job) bool {
	grade := &learn.Grade{Lab: g.lab}
	text, err := os.ReadFile(j.saved)
	if err != nil || json.Unmarshal(text, &grade.Claims) != nil || len(grade.Claims) == 0 {
		return false
	}
	j.verdict = verdict{grade: grade}
	return true
}

// save keeps a verdict for later runs. Only complete ones are saved, because an old interpreter can cause the others.
func (g *grader) save(j *job) {
	if j.err != nil || j.grade.Aborted != "" || j.grade.Provisional {
		return
	}
	text, _ := json.Marshal(j.grade.Claims) // they consist of strings and integers
	if err := localfile.Write(j.saved, text); err != nil {
		g.app.Warn("the result was not saved for the next run: %v", err)
	}
}

// cleanupWait is how long a canceled check may take to stop its processes and remove its files. A simulation cannot be
// interrupted, so one that takes longer is left behind.
const cleanupWait = 30 * time.Second

// check checks an answer within the time limit, with a number of concurrent runs.
func (g *grader) check(ctx context.Context, answer *learn.Answer, runs int) verdict {
	if ctx.Err() != nil {
		return verdict{err: ctx.Err()}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		if clock := proctime.Start(g.limit, proctime.Family); clock.Wait(ctx, clock.HasExpired) {
			cancel(context.DeadlineExceeded)
		}
	}()
	done := make(chan verdict, 1)
	go func() {
		var v verdict
		o := learn.Options{Seeds: g.seeds, Jobs: runs, Durability: estimateDurability, Progress: g.showRuns}
		if g.isolation != nil {
			v.grade, v.err = g.isolation.Check(ctx, answer, o)
		} else {
			v.grade, v.err = answer.Check(ctx, o)
		}
		done <- v
	}()
	var v verdict
	select {
	case v = <-done:
	case <-ctx.Done():
		select {
		case v = <-done:
		case <-time.After(cleanupWait):
		}
	}
	if v.grade != nil || ctx.Err() == nil { // a check that is out of time returns a grade only if all groups are decided
		return v
	}
	aborted := fmt.Sprintf("The check did not finish within the time limit of %v.", g.limit)
	return verdict{grade: &learn.Grade{Lab: g.lab, Aborted: aborted}, isLate: true}
}

// markIdentical sets gradeRow.Identical. The rows are in the order of the class.
func markIdentical(class []submission, book gradeBook) {
	counts, names := make(map[string]int), make(map[string]string)
	for _, s := range class {
		counts[s.fingerprint]++
	}
	for i, s := range class {
		switch {
		case s.fingerprint == "":
		case learn.HasModel(s.fingerprint):
			book[i].Identical = "model solution"
		case counts[s.fingerprint] > 1:
			if names[s.fingerprint] == "" {
				names[s.fingerprint] = fmt.Sprint("set ", len(names)+1)
			}
			book[i].Identical = names[s.fingerprint]
		}
	}
}
