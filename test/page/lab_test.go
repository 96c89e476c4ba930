package page

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim"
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
	t.Run("failed uploads", func(t *testing.T) { failedUploadsOnLab(t, l) })
	t.Run("uncertain uploads", func(t *testing.T) { uncertainUploadsOnLab(t, l) })
	t.Run("links", func(t *testing.T) { linksOnLab(t, l) })
	t.Run("corruption", func(t *testing.T) { corruptionOnLab(t, l) })
	t.Run("past", func(t *testing.T) { pastOnLab(t, l) })
	t.Run("replay", func(t *testing.T) { replayOfLab(t, l) })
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
		p.exported("do: balancer")
		addHostTwice(p, l)
	})
}

// corruptionOnLab corrupts a block, finds and repairs it, and follows the advice about the warning that remains.
func corruptionOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	p.settles(6, 32)
	p.choose("osd.4")
	p.act(".faults", "Corrupt a block", "is corrupt")
	p.act("#tools", "Deep-scrub all PGs", "are being scrubbed")
	p.act("#tools", "Repair PGs", "^Repairing")
	p.says("#verdict", "osd.4 has read corrupt data[^]*Safe[^]*kill and start osd.4")
	p.picture("repaired")
	if health := l.zeph("--cluster", l.clusterFile(), "health", "detail"); strings.Contains(health, "smartctl") {
		t.Errorf("zeph health detail blames the disk:\n%s", health)
	}
	p.act(".faults", "Kill", "has been killed")
	p.act(".faults", "Start", "has been started")
	p.says("#verdict h1", "^All is well")
}

// pastOnLab checks that no button acts while the view is paused or shows the past.
func pastOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	p.choose("osd.1")
	for _, leave := range []func(){func() { p.push("#player .play") }, func() { p.rewind(0) }} {
		leave()
		p.says("#outcome.past", "^Not live")
		p.says("#player .now", "go live")
		eval[any](p, `matching('[data-do]').forEach(b => b.click())`)
		if eval[bool](p, `!!document.querySelector('dialog[open], [data-do]:not([aria-disabled])')`) {
			t.Error("a button is still on")
		}
		p.pictures("past")
		p.activate(button("#outcome", "Go live"))
		p.wait(`!document.querySelector('[data-do=add][aria-disabled]')`)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.ContainsFunc(p.asked, func(url string) bool { return strings.Contains(url, "api/do") }) {
		t.Error("a step was sent")
	}
}

// replayOfLab kills a primary and starts it again. In the simulator, where the PG has other OSDs, the exported scenario
// must do the same to the same OSD.
func replayOfLab(t *testing.T, l *lab) {
	if err := fault.Dir(filepath.Join(l.dir, "cuts")).Clear(); err != nil { // forgets the earlier steps
		t.Fatal(err)
	}
	at, _ := l.serve(t, "--cluster", l.clusterFile(), "--listen", "127.0.0.1:0")
	p := newTab(t, 1366, 768)
	p.open(at + "/#token=" + l.token)
	p.activate(button("header", "copy as scenario"))
	p.says("dialog[open]", "No steps have been taken")
	p.activate(button("dialog", "close"))
	p.settles(6, 32)
	p.search("1.3")
	p.act(".faults", "Kill primary", "has been killed")
	victim := strings.Fields(p.text("#outcome"))[0]
	p.choose(victim)
	p.act(".faults", "Start", "has been started")
	s := p.exported("do: start")
	run := sim.NewLive(sim.Options{Seed: 1, Scenario: s})
	if err := run.Begin(); err != nil {
		t.Fatal(err)
	}
	for i, want := range [][]string{{victim}, nil} {
		run.Advance(s.Steps[i].At + time.Microsecond)
		var dead []string
		for _, d := range run.Frame(1, "").Daemons {
			if d.State == "dead" {
				dead = append(dead, d.Name)
			}
		}
		if !slices.Equal(dead, want) || s.Steps[i].On.String() != victim {
			t.Errorf("after %v, %q are dead, want %q", &s.Steps[i], dead, want)
		}
	}
	p.settles(6, 32)
}

// exported copies the clicks as a scenario, which must match a pattern and need no editing.
func (p *tab) exported(pattern string) *scenario.Scenario {
	p.t.Helper()
	p.activate(button("header", "copy as scenario"))
	p.says("dialog[open]", pattern)
	text := eval[string](p, `matching('dialog pre').at(-1).textContent`)
	s, err := scenario.Parse("copied", []byte(text))
	if err != nil || strings.Contains(text, "Edit this file") {
		p.t.Fatalf("%v in\n%s", err, text)
	}
	p.activate(button("dialog", "close"))
	return s
}

// addHostTwice sends the steps of two clicks at once, and then those of outdated views.
func addHostTwice(p *tab, l *lab) {
	add := func(host string, osds int) int {
		step := fmt.Sprintf(`{"do":"add","on":"host %s","count":%d,"new_host":true}`, host, osds)
		return l.post(l.token, "/api/do", strings.NewReader(step))
	}
	codes := make(chan int)
	for range 2 {
		go func() { codes <- add("h5", 2) }()
	}
	got := []int{<-codes, <-codes, add("h5", 2), add("h1", 2), add("h6", 1)}
	if slices.Sort(got); !slices.Equal(got, []int{200, 409, 409, 409, 409}) {
		p.t.Errorf("the statuses are %v, want one success", got)
	}
	p.settles(11, 68)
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

func courseOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	followCourse(p)
}

// followCourse follows the link from a cluster's web UI to the course, and takes the first step of a lesson there.
func followCourse(p *tab) {
	p.t.Helper()
	p.says("header a", "^Take the course$")
	p.open(eval[string](p, `document.querySelector('header a').href`) + "#lesson=rack-loss")
	p.says("#lesson h2", "A rack loses power")
	p.atChapter("1 of 6")
	p.wait(`document.querySelector('[data-node="osd.5"]')`)
	p.tap("Continue")
	p.atChapter("2 of 6")
}

// serveAsCluster starts a second web UI, which does not know that the cluster is a lab, and returns its address.
func (l *lab) serveAsCluster(t *testing.T) string {
	t.Helper()
	at, _ := l.serve(t, "--listen", "127.0.0.1:0", "--cluster", l.copyClusterFile(t), "--keyring", l.dir)
	return at
}

// copyClusterFile returns a cluster file outside the lab's directory, which leads to the cluster but not to the lab.
func (l *lab) copyClusterFile(t *testing.T) string {
	t.Helper()
	cluster, err := os.ReadFile(filepath.Join(l.dir, "zeph.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := filepath.Join(t.TempDir(), "zeph.yaml")
	if err := os.WriteFile(elsewhere, cluster, 0o644); err != nil {
		t.Fatal(err)
	}
	return elsewhere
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
