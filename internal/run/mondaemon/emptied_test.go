package mondaemon

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// trio is a group of three monitors that start as in docker-compose.yml, with --mkfs and a cluster file that never
// changes.
type trio struct {
	t    *testing.T
	dir  string
	file string
	runs map[string]*process
}

// process is one incarnation of a monitor.
type process struct {
	cmd *exec.Cmd
	mu  sync.Mutex
	log bytes.Buffer
}

func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(b)
}

func (p *process) logged() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

func newTrio(t *testing.T) *trio {
	dir := testenv.SocketDir(t)
	m := &trio{t: t, dir: dir, file: filepath.Join(dir, "zeph.yaml"), runs: make(map[string]*process)}
	text := "fsid: " + fsid + "\nmons:\n"
	for i, name := range []string{"a", "b", "c"} {
		text += fmt.Sprintf("  %s: {control: \"ipc://%s/%[1]sc\", bulk: \"ipc://%[2]s/%[1]sb\", hints: \"ipc://%[2]s/%[1]sh\", store: 0a000000-0000-4000-8000-00000000000%[3]d}\n", name, dir, i)
	}
	if err := os.WriteFile(m.file, []byte(text), 0o444); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for name := range m.runs {
			m.kill(name)
		}
	})
	return m
}

func (m *trio) directory(name string) string { return filepath.Join(m.dir, "mon."+name) }

func (m *trio) start(names ...string) {
	m.t.Helper()
	for _, name := range names {
		p := &process{cmd: exec.Command(built(), "run", "--mkfs", "--name", name, "--data", m.directory(name), "--cluster", m.file)}
		p.cmd.Env, p.cmd.Stderr = []string{}, p
		if err := p.cmd.Start(); err != nil {
			m.t.Fatal(err)
		}
		m.runs[name] = p
	}
}

func (m *trio) kill(names ...string) {
	for _, name := range names {
		if p := m.runs[name]; p != nil {
			p.cmd.Process.Signal(syscall.SIGKILL)
			p.cmd.Wait()
			delete(m.runs, name)
		}
	}
}

func (m *trio) empty(names ...string) {
	m.t.Helper()
	for _, name := range names {
		if err := os.RemoveAll(m.directory(name)); err != nil {
			m.t.Fatal(err)
		}
	}
}

// until waits until one of the named monitors has logged all texts, and returns its name.
func (m *trio) until(names string, texts ...string) string {
	m.t.Helper()
	for range 3000 {
		for _, name := range strings.Fields(names) {
			log, all := m.runs[name].logged(), true
			for _, text := range texts {
				all = all && strings.Contains(log, text)
			}
			if all {
				return name
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
	for _, name := range strings.Fields(names) {
		m.t.Logf("mon.%s:\n%s", name, m.runs[name].logged())
	}
	m.t.Fatalf("after a minute none of %s has logged %q", names, texts)
	return ""
}

// never checks that none of the named monitors has logged a text.
func (m *trio) never(names, text string) {
	m.t.Helper()
	for _, name := range strings.Fields(names) {
		if log := m.runs[name].logged(); strings.Contains(log, text) {
			m.t.Errorf("mon.%s logged %q:\n%s", name, text, log)
		}
	}
}

const (
	leads  = `msg="this monitor is now the leader"`
	joined = `msg="joined the cluster"`
)

// TestEmptiedMonitor checks that a new cluster waits for all its monitors. One monitor then loses its data directory.
// It must rejoin as a new member, and be able to restart with the same cluster file.
func TestEmptiedMonitor(t *testing.T) {
	t.Parallel()
	m := newTrio(t)
	m.start("b", "a")
	m.until("a", "waiting for the other monitors", "mon.c")
	m.never("a b", leads)
	m.start("c")
	m.until("a b c", leads)

	m.kill("b")
	m.empty("b")
	m.start("b")
	m.until("b", "as a new member", joined)
	id, err := os.ReadFile(filepath.Join(m.directory("b"), identityName))
	if err != nil || !strings.Contains(string(id), "replaces 0a000000-0000-4000-8000-000000000001\n") {
		t.Errorf("identity: %s, %v", id, err)
	}
	m.kill("a", "b", "c") // only b and c are restarted, so a quorum forms only if b is a full member
	m.start("b", "c")
	m.until("b c", leads)
	m.never("b", joined)

	m.kill("c")
	m.empty("c")
	out, err := exec.Command(built(), "mkfs", "--name", "c", "--data", m.directory("c"), "--cluster", m.file).CombinedOutput()
	if err != nil {
		t.Fatalf("mkfs by hand: %v: %s", err, out)
	}
	m.start("a", "c")
	m.until("c", "as a new member", joined)
}

// TestTwoEmptiedMonitors checks that two monitors that have lost their data directories do not form a new cluster. They
// must log advice to run zeph-mon recover, and then join the recovered cluster.
func TestTwoEmptiedMonitors(t *testing.T) {
	t.Parallel()
	m := newTrio(t)
	m.start("a", "b", "c")
	m.until("a b c", leads)
	// If mon.a and mon.b elected the leader before mon.c voted, mon.c still counts as new. Force an election that needs
	// its vote.
	m.kill("a", "b", "c")
	m.start("b", "c")
	m.until("b c", leads)
	m.kill("b", "c")
	m.empty("a", "b")
	m.start("a", "b", "c")
	for _, name := range []string{"a", "b"} {
		m.until(name, "as a new member", "run zeph-mon recover")
	}
	m.never("a b c", leads)
	m.kill("a", "b", "c")
	if out, code := zephMon(t, "recover", "--name", "c", "--data", m.directory("c"), "--cluster", m.file, "--yes"); code != 0 {
		t.Fatal(out)
	}
	m.start("a", "b", "c")
	m.until("a", joined)
	m.until("b", joined)
}
