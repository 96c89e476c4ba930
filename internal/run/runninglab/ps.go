package runninglab

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// Outside Linux, a process's start time is the text of "ps -o lstart", which depends on the time zone and the locale of
// whoever ran ps. lab.json keeps that text, because every release reads and writes it.

// askPS returns one line of ps output for a process. The error is os.ErrProcessDone if there is no such process.
func askPS(pid int, columns []string, env ...string) (string, error) {
	cmd := exec.Command(psProgram, "-ww", "-p", strconv.Itoa(pid))
	for _, c := range columns {
		cmd.Args = append(cmd.Args, "-o", c+"=")
	}
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.Output()
	if err == nil {
		return strings.TrimSpace(string(out)), nil
	}
	// A failure of ps does not show that the process has exited, so ask the kernel.
	p, missing := os.FindProcess(pid)
	if missing != nil {
		return "", os.ErrProcessDone
	}
	defer p.Release()
	if errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone) {
		return "", os.ErrProcessDone
	}
	return "", fmt.Errorf("ps: %w", err)
}

// findWithPS looks up a process by pid.
func findWithPS(pid int) (Process, error) {
	line, err := askPS(pid, []string{"state", "lstart"})
	if err != nil {
		return Process{}, err
	}
	state, began, ok := strings.Cut(line, " ")
	if !ok {
		return Process{}, fmt.Errorf("ps: unexpected output %q", line)
	}
	return Process{Began: strings.TrimSpace(began), Stopped: state[0] == 'T', Exited: state[0] == 'Z'}, nil
}

// identifyWithPS implements IdentifyDaemon. If the start time reads differently now, the process is the daemon only if
// the two texts can mean the same time, and it also runs with the lab's cluster file.
func identifyWithPS(pid int, began, dir string) (Process, error) {
	p, err := findWithPS(pid)
	if err != nil || p.Exited || p.Began == began {
		return p, err
	}
	line, err := askPS(pid, []string{"lstart", "command"}, "LC_ALL=C")
	if err != nil {
		return p, err
	}
	found := labProcess.FindStringSubmatch(line)
	if found == nil {
		return p, os.ErrProcessDone
	}
	sameTime, sameLab := hasClock(began, found[1], found[2]), isPathOf(found[3], filepath.Dir(dir))
	switch {
	case sameTime && sameLab:
		return p, nil
	case sameLab:
		return p, fmt.Errorf("it started at %q, not at %q", p.Began, began)
	case sameTime:
		return p, fmt.Errorf("it was started for the lab in %s", found[3])
	}
	return p, os.ErrProcessDone
}

var (
	// labProcess matches the start time and command line of a lab's process. It captures the minute, the second and the
	// lab's directory.
	labProcess = regexp.MustCompile(`^[^:]*:(\d\d):(\d\d) .*? --cluster (.+?)/zeph\.yaml(?: |$)`)
	digits     = regexp.MustCompile(`\d+`)
	nonASCII   = regexp.MustCompile(`[^ -~]+`)
)

// hasClock reports whether a time in an unknown zone and locale can have the given minute and second. Time zones differ
// by multiples of 15 minutes, and every locale writes the second after the minute.
func hasClock(text, minute, second string) bool {
	number := func(s string) int { n, _ := strconv.Atoi(s); return n }
	all := digits.FindAllString(text, -1)
	for i := 1; i < len(all); i++ {
		if number(all[i-1])%15 == number(minute)%15 && number(all[i]) == number(second) {
			return true
		}
	}
	return false
}

// isPathOf reports whether a path that ps has printed leads to dir. Each ps has its own way to escape characters that
// are not ASCII, so any text is accepted in their place.
func isPathOf(printed, dir string) bool {
	if at, err := os.Stat(printed); err == nil {
		is, err := os.Stat(dir)
		return err == nil && os.SameFile(at, is)
	}
	return regexp.MustCompile("^" + nonASCII.ReplaceAllString(regexp.QuoteMeta(dir), "[^/]+") + "$").MatchString(printed)
}
