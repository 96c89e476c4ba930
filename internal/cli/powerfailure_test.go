package cli

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
)

// testPowerFailure runs each command that creates files under strace. Once the command has reported success, all files
// and directories needed for the next start must be durable.
func testPowerFailure(t *testing.T, x *terminal) {
	testenv.Program(t, "strace", "strace")
	dir := t.TempDir()
	for _, command := range []string{
		"zeph-mon new-cluster --cluster DIR/zeph.yaml a=127.0.0.1",
		"zeph-mon mkfs --cluster DIR/zeph.yaml --name a --data DIR/mons/a",
		"zeph-osd mkfs --cluster DIR/zeph.yaml --id 0 --data DIR/osds/0",
		"zeph lab up --mons 1 --osds 1 --dir DIR/labs/one",
	} {
		for _, lost := range x.lostAfter(dir, strings.Fields(strings.ReplaceAll(command, "DIR", dir))) {
			t.Errorf("%s\n\ta power failure right afterwards would destroy %s", command, strings.ReplaceAll(lost, dir, "DIR"))
		}
	}
}

// lostAfter runs a command under strace, and returns what would be lost if power failed right after the command exited.
func (x *terminal) lostAfter(dir string, words []string) []string {
	x.t.Helper()
	traces := x.t.TempDir()
	cmd := x.command()
	cmd.Path, cmd.Err = exec.LookPath("strace")
	cmd.Args = append([]string{"strace", "-f", "--seccomp-bpf", "-ff", "-ttt", "-y", "-q", "-e", "signal=none",
		"-e", "trace=openat,mkdirat,renameat,renameat2,linkat,unlinkat,fsync,fdatasync", "-o", filepath.Join(traces, "thread"),
		filepath.Join(x.dir, words[0])}, words[1:]...)
	out, err := os.Create(filepath.Join(traces, "output"))
	if err != nil {
		x.t.Fatal(err)
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		x.t.Fatal(err)
	}
	if words[1] == "lab" { // strace follows the lab's daemons, so it runs until all of them have exited
		for text := ""; !strings.Contains(text, "ready in"); time.Sleep(10 * time.Millisecond) {
			b, err := os.ReadFile(out.Name())
			if text = string(b); err != nil || strings.Contains(text, "zeph: ") {
				x.t.Fatalf("%v: %s", err, text)
			}
		}
		x.run(cmdline.ExitDone, "lab", "down", "--dir", words[len(words)-1]) // lab down waits for lab up to finish
	}
	if err := cmd.Wait(); err != nil {
		text, _ := os.ReadFile(out.Name())
		x.t.Fatalf("%s: %v: %s", strings.Join(words, " "), err, text)
	}
	return lost(x.t, traces, dir)
}

// call is one system call in strace's output.
type call struct {
	at    string // seconds since 1970, as strace prints them
	name  string
	flags string
	paths []string
}

var (
	callLine = regexp.MustCompile(`^([\d.]+) (\w+)\((.*)\) = \d+`)
	callPath = regexp.MustCompile(`<([^>]*)>(?:, "([^"]*)")?`)
)

// readTrace returns the calls of all threads in chronological order, and the time when the first thread exited.
func readTrace(t *testing.T, dir string) (calls []call, end string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "thread.*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no trace: %v", err)
	}
	first := ""
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		if at, _, _ := strings.Cut(lines[0], " "); first == "" || at < first {
			first = at
			end, _, _ = strings.Cut(lines[len(lines)-1], " ")
		}
		for _, line := range lines {
			m := callLine.FindStringSubmatch(line)
			if m == nil {
				continue // the system call failed, or the line is not a system call
			}
			c := call{at: m[1], name: m[2], flags: m[3]}
			for _, p := range callPath.FindAllStringSubmatch(m[3], -1) {
				if filepath.IsAbs(p[2]) {
					p[1] = ""
				}
				c.paths = append(c.paths, filepath.Join(p[1], p[2]))
			}
			calls = append(calls, c)
		}
	}
	slices.SortStableFunc(calls, func(a, b call) int { return cmp.Compare(a.at, b.at) })
	return calls, end
}

// entry records which parts of a file or directory are durable.
type entry struct {
	directory bool
	named     bool // its parent directory was synced after it was created or renamed
	whole     bool // its contents were synced
}

// lost returns the files and directories under the path "below" that would be lost if power failed when the traced
// command exited. Another thread or process may be in the middle of replacing a file at that moment, so a directory
// sync after the exit still counts, provided that no other call touched that directory in between.
func lost(t *testing.T, traces, below string) []string {
	t.Helper()
	calls, end := readTrace(t, traces)
	disk := map[string]*entry{below: {directory: true, named: true, whole: true}}
	// The "over" set holds the directories touched by a system call other than a sync after the command exited. Later
	// syncs of these directories are ignored.
	over := make(map[string]bool)
	var faults []string
	for _, c := range calls {
		path := c.paths[len(c.paths)-1]
		e := disk[path]
		if !strings.HasPrefix(path, below) || c.at > end && over[path] {
			continue
		}
		if sync := strings.HasSuffix(c.name, "sync"); c.at > end && !(sync && e != nil && e.directory) {
			over[filepath.Dir(path)] = over[filepath.Dir(path)] || !sync
			continue
		}
		switch {
		case strings.HasSuffix(c.name, "sync"):
			for name, e := range disk {
				e.whole = e.whole || name == path
				e.named = e.named || filepath.Dir(name) == path
			}
		case c.name == "openat" && strings.Contains(c.flags, "O_CREAT"):
			if e == nil {
				disk[path] = &entry{}
			} else if strings.Contains(c.flags, "O_TRUNC") {
				e.whole = false
			}
		case c.name == "mkdirat":
			disk[path] = &entry{directory: true, whole: true}
		case c.name == "unlinkat":
			delete(disk, path)
		case strings.HasPrefix(c.name, "rename"), c.name == "linkat":
			from := disk[c.paths[0]]
			if from == nil || !from.whole {
				faults = append(faults, "the bytes of "+path+": they were not synced before the file got this name")
			}
			disk[path] = &entry{whole: true}
			if c.name != "linkat" {
				delete(disk, c.paths[0])
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(disk)) {
		switch e := disk[path]; {
		case needless.MatchString(path):
		case !e.named:
			faults = append(faults, path+": its folder was not synced")
		case !e.whole:
			faults = append(faults, "the bytes of "+path)
		}
	}
	return faults
}

// needless matches files that a restart does not need: locks, logs, and temporary files of unfinished replacements.
var needless = regexp.MustCompile(`/(lock|lab\.lock|log|stdout|pid)$|\.(new|tmp|pid)$|/making-`)
