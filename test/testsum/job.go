package main

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// job is one run of "go test" or "make".
type job struct {
	name   string
	module string   // the module's directory, unless it is the main one
	args   []string // the arguments of "go test", or a command that starts with "make"
	env    []string // further environment variables, as NAME=VALUE
	nice   bool     // it runs beside the others, at low priority
	alone  bool     // it runs only beside the nice jobs
	rest   bool     // it runs only the tests that an earlier run with -short skipped or shortened

	// wall and cpu are what the job took. The CPU time includes the child processes that the job waited for.
	wall, cpu time.Duration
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
	cmd.Env = append(os.Environ(), j.env...)
	if slices.Contains(j.args, "-race") { // the race detector needs cgo, which CI disables for the other jobs
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	start := time.Now()
	if j.isMake() {
		out, err := cmd.CombinedOutput()
		s.check(strings.Join(j.args, " "), string(out), err, time.Since(start))
	} else if err := s.goTest(cmd); err != nil {
		s.check("go test "+j.name, "", err, 0)
	}
	if s.failed > 0 && j.isMissingModules() {
		s.notes = append(s.notes, j.module+" has dependencies of its own, which are not all downloaded; "+
			"to work offline, first run: go mod download -C "+j.module)
	}
	j.wall = time.Since(start)
	if state := cmd.ProcessState; state != nil {
		j.cpu = state.UserTime() + state.SystemTime()
	}
}

// isMissingModules reports whether the job is in a separate module that cannot be built without a network.
func (j *job) isMissingModules() bool {
	if j.module == "" {
		return false
	}
	list := exec.Command("go", "list", "-C", j.module, "-deps", "-test", "./...")
	list.Env = append(os.Environ(), "GOPROXY=off")
	out, _ := list.CombinedOutput()
	return strings.Contains(string(out), "GOPROXY=off")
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
