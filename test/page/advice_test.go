package page

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/web/ui"
)

// copied clicks the first button with a command that starts with a prefix, and returns what the button copies.
func (p *tab) copied(prefix string) string {
	p.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('button.command')].find(b => b.textContent.startsWith(%q))`, prefix)
	eval[any](p, `window.copied = ''; navigator.clipboard.writeText = async text => { window.copied = text }; null`)
	p.wait(`(` + find + `?.click(), window.copied)`)
	return eval[string](p, `window.copied`)
}

// copiedAdviceOnLab corrupts objects whose names start like the name of an intact one, and runs the commands that the
// web UI copies for removing them.
func copiedAdviceOnLab(t *testing.T, l *lab) {
	cluster := filepath.Join(l.dir, "zeph.yaml")
	zeph := func(args ...string) string { return l.zeph(append([]string{"--cluster=" + cluster}, args...)...) }
	intact, corrupt := "advised/model", []string{"advised/model:v2", `advised/model or  "it's" PG`, "advised/modelé"}
	zeph("pool", "create", "advised", "--pg-num", "1")
	defer zeph("pool", "rm", "advised", "advised", "--yes")
	file := filepath.Join(t.TempDir(), "data")
	zeph("put", intact, cluster)
	p := newTab(t, 1366, 768)
	p.open(l.link())
	for _, name := range corrupt {
		mark := rand.Text()
		if err := os.WriteFile(file, append([]byte(mark), bytes.Repeat([]byte("x"), 300_000)...), 0o600); err != nil {
			t.Fatal(err)
		}
		zeph("put", name, file)
		l.corrupt(mark)
		if exec.Command(filepath.Join(l.bin, "zeph"), "--cluster="+cluster, "get", name, "-").Run() == nil {
			t.Fatalf("%s is still readable", name)
		}
		command := p.copied("zeph rm ")
		p.picture("advice")
		shell := exec.Command("sh", "-c", command)
		shell.Env = append(os.Environ(), "PATH="+l.bin, "ZEPH_CLUSTER="+cluster)
		if out, err := shell.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		if left := strings.Fields(zeph("ls", "advised")); !slices.Equal(left, []string{"model"}) {
			t.Fatalf("%s leaves %q", command, left)
		}
		p.wait(`!document.querySelector('#selection').textContent.includes('zeph rm ')`) // also while it is folded
	}
}

// corrupt overwrites a mark in every OSD's block file.
func (l *lab) corrupt(mark string) {
	l.t.Helper()
	const searched = 64 << 20 // the files are sparse, and fill from the start
	files, _ := filepath.Glob(filepath.Join(l.dir, "osd.*", "block"))
	for _, name := range files {
		f, err := os.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			l.t.Fatal(err)
		}
		defer f.Close()
		data, err := io.ReadAll(io.LimitReader(f, searched))
		if at := bytes.Index(data, []byte(mark)); err == nil && at >= 0 {
			_, err = f.WriteAt([]byte("corrupt"), int64(at))
		}
		if err != nil {
			l.t.Fatal(err)
		}
	}
}

// The web UI does not guess where a command in a sentence ends.
func TestUnknownCommandsHaveNoButton(t *testing.T) {
	frame := sick.frame(1000)
	frame.Status.Health.Checks[0].Next = []string{"or remove it: zeph rm demo/model:v2"}
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, frame))
	p.push("#selection summary")
	p.says("#selection", "or remove it: zeph rm demo.model:v2")
	if n := eval[int](p, `document.querySelectorAll('button.command').length`); n != 0 {
		t.Errorf("%d buttons copy a guess", n)
	}
}
