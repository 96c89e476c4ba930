package page

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// lab is a cluster of processes on this machine.
type lab struct {
	t    *testing.T
	bin  string // directory with the binaries
	dir  string
	page string // address of the web UI

	token string // of the owner's link
}

// startLab builds the binaries, and starts a lab with settings such as mon/mon_osd_down_out_interval=1m.
func startLab(t *testing.T, settings ...string) *lab {
	t.Helper()
	l := &lab{t: t, bin: t.TempDir(), dir: filepath.Join(t.TempDir(), "lab")}
	for source, program := range map[string]string{"client": "zeph", "mon": "zeph-mon", "osd": "zeph-osd"} {
		if err := programs.Put(source, filepath.Join(l.bin, program)); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { l.zeph("lab", "down", "--rm", "--dir", l.dir) })
	up := []string{"lab", "up", "--dir", l.dir}
	for _, s := range settings {
		up = append(up, "--set", s)
	}
	l.page = address.FindString(l.zeph(up...))
	_, l.token, _ = strings.Cut(strings.TrimSpace(l.zeph("serve", "link", "--cluster", l.clusterFile())), "#token=")
	return l
}

func (l *lab) clusterFile() string { return filepath.Join(l.dir, "zeph.yaml") }

// link returns the owner's link.
func (l *lab) link() string { return l.page + "/#token=" + l.token }

// zeph runs a command, and returns its output.
func (l *lab) zeph(args ...string) string {
	l.t.Helper()
	out, err := exec.Command(filepath.Join(l.bin, "zeph"), args...).CombinedOutput()
	if err != nil {
		l.t.Fatalf("zeph %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

var address = regexp.MustCompile(`http://\S+`)

// TestLab runs the subtests that need a lab. They share one lab, so every subtest except the last must leave it
// healthy.
func TestLab(t *testing.T) {
	findBrowser(t) // skip before building anything
	l := startLab(t, "mon/balancer_interval=1s", "mon/target_max_misplaced_ratio=1")
	t.Run("five seconds", func(t *testing.T) { fiveSeconds(t, l) })
	t.Run("visitor and owner", func(t *testing.T) { visitorAndOwner(t, l) })
	t.Run("restart", func(t *testing.T) { restartWithOpenTab(t, l) })
	t.Run("objects", func(t *testing.T) { objectsOnLab(t, l) })
	t.Run("racing uploads", func(t *testing.T) { racingUploadsOnLab(t, l) })
	t.Run("copied advice", func(t *testing.T) { copiedAdviceOnLab(t, l) })
	t.Run("raft", func(t *testing.T) { raftOnLab(t, l) })
	t.Run("course", func(t *testing.T) { courseOnLab(t, l) })
	t.Run("fault of a command", func(t *testing.T) {
		cluster := "--cluster=" + filepath.Join(l.dir, "zeph.yaml")
		p := newTab(t, 1366, 768)
		p.open(l.link())
		l.zeph(cluster, "chaos", "cut", "mon.c")
		p.says(".mons", "mon.c cut off")
		p.says("#ongoing", "mon.c partitioned, .* left")
		p.says(".injected", "mon.c partitioned from .* zeph chaos heal")
		p.act("#ongoing", "Heal partition", "is healed")
		p.wait(`!document.querySelector('.partition, .mon.cut, .mon.gone') && /leads/.test(document.querySelector('.mons').innerText)`)
	})
	t.Run("confirmation", func(t *testing.T) {
		cluster := "--cluster=" + filepath.Join(l.dir, "zeph.yaml")
		l.zeph(cluster, "osd", "out", "h1")
		p := newTab(t, 1366, 768)
		p.open(l.link())
		p.choose("host h2")
		p.act(".faults", "Mark out", "room for only 1 of its 3 replicas")
		p.wait(button("dialog", "Mark out anyway"))
		eval[any](p, button("dialog", "Mark out anyway")+".click()")
		p.says("#outcome.good", "marked out")
		l.zeph(cluster, "osd", "in", "h1", "h2")
		p.settles(6, 32)
	})
	t.Run("actions", func(t *testing.T) {
		p := newTab(t, 1366, 768)
		p.open(l.link())
		// Set noout, because on a busy machine a partition may last long enough for OSDs to be marked out.
		l.zeph("--cluster", filepath.Join(l.dir, "zeph.yaml"), "flag", "set", "noout")
		useEveryAction(p, "h2", "demo")
		eval[any](p, button("header", "copy as scenario")+".click()")
		p.says("dialog[open]", "do: balancer")
		if _, err := scenario.Parse("copied", []byte(eval[string](p, `[...document.querySelectorAll('dialog pre')].at(-1).textContent`))); err != nil {
			t.Error(err)
		}
	})
}

// fiveSeconds kills an OSD of a real lab with a click. Within five seconds the web UI must show what is wrong. When
// the same cluster is served without its lab directory, the UI has no fault buttons and rejects fault injection.
func fiveSeconds(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	p.wait(`document.querySelector('h1').innerText === 'All is well'`)
	p.picture("well")
	p.choose("osd.3")
	p.wait(`document.querySelector('.faults button')?.innerText === 'Kill'`)
	began := time.Now()
	p.push(".faults button")
	p.wait(`document.querySelector('h1').innerText === 'osd.3 is down' && document.querySelector('[data-osd="3"].down') &&
		/^Recovery starts in \d+ s$/.test(document.querySelector('.answers div:last-child strong').innerText)`)
	took := time.Since(began)
	testenv.Deadline(t, took <= 5*time.Second, "the web UI needed %v to show that osd.3 is down", took)
	p.picture("down")
	p.fits()
	p.act(".faults", "Start", "has been started")

	p.click("header button.plain")
	p.wait(`document.querySelector('dialog[open]')?.innerText.includes('do: kill')`)
	steps := filepath.Join(t.TempDir(), "steps.yaml")
	if err := os.WriteFile(steps, []byte(eval[string](p, `[...document.querySelectorAll('dialog pre')].at(-1).textContent`)), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(filepath.Join(l.bin, "zeph"), "sim", "run", "--seed", "1", "--scenario", steps).CombinedOutput(); err != nil {
		t.Errorf("the clicks in the simulator: %v\n%s", err, out)
	}

	other := l.serveAsCluster(t)
	p.open(other + "/#token=" + l.token)
	p.choose("osd.1")
	if n := eval[int](p, `document.querySelectorAll('.faults button, #tools button').length`); n != 0 {
		t.Errorf("%d buttons break a cluster that is not a lab", n)
	}
	if link := p.text("header a"); link != "" {
		t.Errorf("a cluster that is not a lab offers %q unasked", link)
	}
	p.search("demo/nothing")
	p.contains("#objects .absent", "may not exist")
	p.wait(`document.querySelector('.attempt')`)
	for _, route := range []string{other + "/api/do", other + "/api/preview", l.page + "/api/do", l.page + "/api/preview"} {
		reply, err := http.Post(route, "application/json", strings.NewReader(`{"do":"drain","on":"osd.1"}`))
		if err != nil {
			t.Fatal(err)
		}
		_ = reply.Body.Close()
		if reply.StatusCode != http.StatusForbidden {
			t.Errorf("POST %s without a token: %s, want 403", route, reply.Status)
		}
	}
}

// courseOnLab follows the link from a lab's web UI to the course, and starts a lesson there.
func courseOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	p.says("header a", "^Take the course$")
	p.open(eval[string](p, `document.querySelector('header a').href`) + "#lesson=rack-loss")
	p.says("#lesson h2", "A rack loses power")
	p.atChapter("1 of 6")
	p.wait(`document.querySelector('[data-node="osd.5"]')`)
}

// serveAsCluster starts a second web UI, which does not know that the cluster is a lab, and returns its address.
func (l *lab) serveAsCluster(t *testing.T) string {
	t.Helper()
	cluster, err := os.ReadFile(filepath.Join(l.dir, "zeph.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := filepath.Join(t.TempDir(), "zeph.yaml")
	if err := os.WriteFile(elsewhere, cluster, 0o644); err != nil {
		t.Fatal(err)
	}
	at, _ := l.serve(t, "--listen", "127.0.0.1:0", "--cluster", elsewhere, "--keyring", l.dir)
	return at
}

// serve starts zeph serve, and returns its address and a function that kills it.
func (l *lab) serve(t *testing.T, flags ...string) (at string, kill func()) {
	t.Helper()
	s := exec.Command(filepath.Join(l.bin, "zeph"), append([]string{"serve"}, flags...)...)
	out, err := s.StdoutPipe()
	if err == nil {
		err = s.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	kill = func() {
		_ = s.Process.Kill()
		_ = s.Wait()
	}
	t.Cleanup(kill)
	var text strings.Builder
	for buf := make([]byte, 256); ; {
		n, err := out.Read(buf)
		text.Write(buf[:n])
		if found := address.FindString(text.String()); found != "" && strings.HasSuffix(text.String(), "\n") {
			return strings.TrimSuffix(found, "/"), kill
		}
		if err != nil {
			t.Fatalf("zeph serve ended: %s", text.String())
		}
	}
}
