package v1

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/test/testenv"
)

var record = flag.Bool("record", false, "create the recordings that are missing (make record-releases)")

// A recording is an archive of files that a release wrote; testdata/recordings/README.md lists the kinds.
const (
	maxRecording = 1_000_000 // bytes
	factsName    = "recording.json"
	labName      = "lab" // the directory of the lab, in a recording that also has other files
)

// recorder has a release's binaries write files into an empty directory.
type recorder func(t *testing.T, r release, dir string)

// archive returns the path of one of the release's recordings. The kind is empty for the recording of a whole cluster.
func (r release) archive(kind string) string {
	return filepath.Join("testdata", "recordings", strings.TrimSuffix(r.name+"-"+kind, "-")+".tar.xz")
}

// forEachRecorded runs a parallel subtest for each release from first on that has a recording of a kind. The first
// release and the previous one must have one.
func forEachRecorded(t *testing.T, kind string, first release, test func(*testing.T, release)) {
	begin(t)
	for _, r := range since(first) {
		if _, err := os.Stat(r.archive(kind)); err == nil || r == first || r == previous {
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				test(t, r)
			})
		}
	}
}

// recording extracts one of the release's recordings into a new directory. With -record, it first has write create
// the recording, if that is missing and the release is the previous one.
func (r release) recording(t *testing.T, kind string, write recorder) (dir string) {
	t.Helper()
	testenv.Program(t, "xz", "xz-utils")
	archive := r.archive(kind)
	if *record && r == previous {
		r.recordIfMissing(t, archive, write)
	}
	switch info, err := os.Stat(archive); {
	case err != nil:
		t.Fatalf("%v; run make record-releases", err)
	case info.Size() > maxRecording:
		t.Errorf("%s has %d bytes, more than %d", archive, info.Size(), maxRecording)
	}
	dir = t.TempDir()
	must(t, command(".", "tar", "-xJf", archive, "-C", dir))
	return dir
}

// recordingLocks maps an archive to its mutex, because several tests may need it at once.
var recordingLocks sync.Map

func (r release) recordIfMissing(t *testing.T, archive string, write recorder) {
	lock, _ := recordingLocks.LoadOrStore(archive, new(sync.Mutex))
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	if _, err := os.Stat(archive); err != nil {
		dir := t.TempDir()
		write(t, r, dir)
		pack(t, dir, archive)
	}
}

// pack archives a directory, unless the recorder has failed or a file names a path of this machine.
func pack(t *testing.T, dir, archive string) {
	t.Helper()
	if t.Failed() {
		t.FailNow()
	}
	home, err := os.UserHomeDir()
	must(t, err)
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		for _, private := range []string{os.TempDir(), home} {
			if bytes.Contains(content, []byte(private+"/")) {
				return fmt.Errorf("%s names a path in %s", path, private)
			}
		}
		return err
	}))
	partial := filepath.Join(t.TempDir(), "partial")
	tar := exec.Command("tar", "--owner=0", "--group=0", "--numeric-owner", "--sparse", "-cJf", partial, "-C", dir, ".")
	tar.Env = append(os.Environ(), "XZ_OPT=--lzma2=preset=2,dict=96MiB") // a window that spans the replicas
	run(t, tar)
	must(t, command(".", "mv", partial, archive))
}

// saveLab copies a lab whose daemons have exited, without the logs, paths and ids of this machine.
func (c *cluster) saveLab(dir string) {
	t := c.t
	must(t, command(c.Dir(), "cp", "-a", "--sparse=always", ".", dir))
	var state map[string]any
	readJSON(t, filepath.Join(dir, "lab.json"), &state)
	delete(state, "home")
	state["binaries"] = map[string]string{"mon": "/zeph-mon", "osd": "/zeph-osd"}
	for _, d := range state["daemons"].([]any) {
		daemon := d.(map[string]any)
		daemon["folder"] = "/recorded/" + daemon["name"].(string)
	}
	writeJSON(t, filepath.Join(dir, "lab.json"), state)
	must(t, os.RemoveAll(filepath.Join(dir, "cuts")))
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && slices.Contains([]string{"log", "stdout", "pid", "place"}, entry.Name()) {
			return os.Remove(path)
		}
		return err
	}))
}

// startRecorded starts the current daemons on a recorded lab, which notices that it is a copy and picks new ports.
func startRecorded(t *testing.T, dir string) *cluster {
	t.Helper()
	c := &cluster{t: t, bin: t.TempDir()}
	c.use(current.programs(t))
	var err error
	c.Lab, err = lab.Up(t.Context(), lab.Options{Dir: dir, Bin: programs(c.bin).daemons(), Progress: t.Output()})
	must(t, err)
	c.endWithTest()
	return c
}

func readJSON(t *testing.T, path string, v any) {
	t.Helper()
	must(t, json.Unmarshal(readFile(t, path), v))
}

func writeJSON(t *testing.T, path string, v any) {
	t.Helper()
	text, err := json.MarshalIndent(v, "", "  ")
	must(t, err)
	must(t, os.WriteFile(path, text, 0o600))
}

func readFile(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return content
}
