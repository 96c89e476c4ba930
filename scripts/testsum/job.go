package main

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// job is one run of "go test" or "make".
type job struct {
	name              string
	nice, alone, rest bool     // see the command's documentation
	args              []string // the arguments of "go test", or a command that starts with "make"

	// wall and cpu are what the job took. The CPU time includes the child processes that the job waited for.
	wall, cpu time.Duration
}

// parseJobs splits the arguments at each "--". It returns nil if the first argument is not "--", or a job is empty.
func parseJobs(args []string) (all []*job) {
	for len(args) > 0 {
		if args[0] != "--" {
			return nil
		}
		args = args[1:]
		end := slices.Index(args, "--")
		if end < 0 {
			end = len(args)
		}
		j := parseJob(args[:end])
		if j == nil {
			return nil
		}
		all, args = append(all, j), args[end:]
	}
	return all
}

// parseJob returns the job that the words describe, or nil if they include no command.
func parseJob(words []string) *job {
	var j job
	for i, word := range words {
		switch {
		case strings.HasSuffix(word, ":"):
			j.name = strings.TrimSuffix(word, ":")
		case word == "nice":
			j.nice = true
		case word == "alone":
			j.alone = true
		case word == "rest":
			j.rest = true
		default:
			j.args = slices.Clone(words[i:])
			j.name = cmp.Or(j.name, strings.Join(j.args, " "))
			return &j
		}
	}
	return nil
}

// slots returns how many of the workers the job occupies.
func (j *job) slots(workers int) int {
	switch {
	case j.nice:
		return 0
	case j.alone:
		return workers
	}
	return 1
}

func (j *job) isMake() bool { return j.args[0] == "make" }

// command returns the job's command line.
func (j *job) command() []string {
	var line []string
	if j.nice {
		line = []string{"nice", "-n", "10"}
	}
	switch {
	case j.isMake():
		return slices.Concat(line, []string{"make", "--silent", "--no-print-directory"}, j.args[1:])
	case len(j.args) > 1 && j.args[0] == "-C": // the go command requires this flag to be the first
		return slices.Concat(line, []string{"go", "test"}, j.args[:2], []string{"-json"}, j.args[2:])
	}
	return slices.Concat(line, []string{"go", "test", "-json"}, j.args)
}

// run runs the job and counts its tests in s.
func (j *job) run(s *summary) {
	line := j.command()
	cmd := exec.Command(line[0], line[1:]...)
	if slices.Contains(j.args, "-race") { // the race detector needs cgo, which CI disables for the other jobs
		cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
	}
	start := time.Now()
	if j.isMake() {
		out, err := cmd.CombinedOutput()
		s.check(strings.Join(j.args, " "), string(out), err, time.Since(start))
	} else if err := s.goTest(cmd); err != nil {
		s.check("go test "+j.name, "", err, 0)
	}
	j.wall = time.Since(start)
	if state := cmd.ProcessState; state != nil {
		j.cpu = state.UserTime() + state.SystemTime()
	}
}

// goTest runs go test. It returns an error only if go test fails without reporting a failed test.
func (s *summary) goTest(cmd *exec.Cmd) error {
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	readErr := s.read(events)
	err = cmd.Wait()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && s.failed > 0 {
		err = nil
	}
	return errors.Join(readErr, err)
}
