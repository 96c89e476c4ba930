package page

import (
	"errors"
	"flag"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// compose is the cluster of docker-compose.yml, with the profile demo.
type compose struct {
	t    *testing.T
	dir  string
	env  []string
	page string // address of the web UI, in the test's own network
}

// startCompose builds the image, and starts the cluster.
func startCompose(t *testing.T) *compose {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err == nil {
		err = programs.BuildImage(root)
	}
	if err != nil {
		t.Fatal(err)
	}
	c := &compose{t: t, dir: root, page: "http://localhost:9283", env: []string{
		"COMPOSE_PROJECT_NAME=page", "COMPOSE_PROFILES=demo", "ZEPH_BUILD_TARGET=local", "ZEPH_VERSION=page",
		"DOCKER_BUILDKIT=0",
	}}
	bin := t.TempDir() // for the commands that the web UI shows, which find the cluster through its relay
	if err := programs.Put("client", filepath.Join(bin, "zeph")); err != nil {
		t.Fatal(err)
	}
	c.env = append(c.env, "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	omitLinkLocalAddresses(t)
	t.Cleanup(func() { c.run("docker compose down -v -t 1") })
	c.run("docker compose up -d --build")
	c.zeph("pool create demo --pg-num 32")
	return c
}

// omitLinkLocalAddresses keeps new interfaces in the test's own network from getting an IPv6 address. A container's
// interface would get one a second or two after its start, and Chromium aborts its requests whenever an address changes.
func omitLinkLocalAddresses(t *testing.T) {
	t.Helper()
	const setting, none = "/proc/sys/net/ipv6/conf/default/addr_gen_mode", "1"
	was, err := os.ReadFile(setting)
	if errors.Is(err, os.ErrNotExist) { // the kernel has no IPv6
		return
	}
	if err == nil {
		err = os.WriteFile(setting, []byte(none), 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.WriteFile(setting, was, 0) })
}

// repeatWithoutUplink runs the test again, with a network and a container engine of its own.
func repeatWithoutUplink(t *testing.T) {
	t.Helper()
	if os.Getuid() != 0 {
		testenv.Needs(t, errors.New("scripts/no-uplink.sh needs root"))
	}
	cmd := exec.Command("../../scripts/no-uplink.sh", os.Args[0], "-test.run=^"+t.Name()+"$", "-test.short=false")
	cmd.Env = append(os.Environ(), "XDG_RUNTIME_DIR="+t.TempDir()) // the engine needs one, and testenv has removed it
	for _, name := range []string{"test.artifacts", "test.outputdir"} {
		cmd.Args = append(cmd.Args, "-"+name+"="+flag.Lookup(name).Value.String())
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// run runs a command as a user would type it, and returns its output.
func (c *compose) run(command string) string {
	c.t.Helper()
	cmd := exec.Command("sh", "-c", strings.Replace(command, "docker compose", "docker-compose", 1))
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), c.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

func (c *compose) zeph(args string) string {
	c.t.Helper()
	return c.run("docker compose exec -T client zeph --timeout 2m " + args)
}

// awaitServer waits until the web UI's server responds.
func (c *compose) awaitServer() {
	c.t.Helper()
	deadline := time.Now().Add(patience)
	for now := range time.Tick(100 * time.Millisecond) {
		response, err := http.Get(c.page + "/livez")
		if err == nil {
			response.Body.Close()
			break
		}
		if now.After(deadline) {
			c.t.Fatal(err)
		}
	}
}

// open opens the web UI as a visitor, and then the link that its command prints.
func (c *compose) open(p *tab) {
	c.t.Helper()
	c.awaitServer()
	p.open(c.page)
	p.wait(`!document.querySelector('#tools button')`)
	p.picture("visitor")
	link := c.run(strings.Replace(p.text("#visitor code"), "exec", "exec -T", 1))
	p.paste(strings.TrimSpace(link))
	_, token, _ := strings.Cut(strings.TrimSpace(link), "#token=")
	if strings.Contains(c.run("docker compose logs"), token) {
		c.t.Error("the token is in a log")
	}
}

// post sends a step as a visitor.
func (c *compose) post(step string) (code int, body string) {
	c.t.Helper()
	r, err := http.NewRequest("POST", c.page+"/api/do", strings.NewReader(step))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Origin", c.page)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// setMenu selects an entry of a menu.
func (p *tab) setMenu(selector, label string) {
	p.t.Helper()
	eval[any](p, `{ const menu = document.querySelector('`+selector+`'); menu.value = '`+label+`'
		menu.dispatchEvent(new Event('change')) }`)
}

// chooseMon selects a monitor, such as mon.a.
func (p *tab) chooseMon(name string) {
	p.t.Helper()
	p.activate(`matching('.mon').find(b => b.innerText.startsWith('` + name + `'))`)
	p.says("#selection h2", "^"+name)
}

// TestCompose uses every kind of button on real containers. Each step leaves the cluster healthy.
func TestCompose(t *testing.T) {
	testenv.Long(t, "starts containers")
	findBrowser(t) // skip before building anything
	if os.Getenv("ZEPH_NO_UPLINK") == "" {
		testenv.Program(t, "dockerd", "docker.io")
		testenv.Program(t, "docker-compose", "docker-compose")
		repeatWithoutUplink(t)
		return
	}
	c := startCompose(t)
	p := newTab(t, 1366, 768)
	c.open(p)
	for _, step := range []func(*compose, *tab){
		loadAndScrub, partitionHost, delayOSD, partitionMonitors, outAndIn, killByCommand, exportClicks,
		raftUnderCompose, courseUnderCompose, withoutTheRelay,
	} {
		p.settles(6, 32)
		p.wait(`!document.querySelector('.partition') && !document.querySelector('.mon.gone')`)
		step(c, p)
	}
}

func loadAndScrub(_ *compose, p *tab) {
	p.act("#tools", "Start client load", "^Clients are reading")
	p.says("#verdict", "operations per second")
	p.picture("load")
	p.checkAccessibility("compose")
	p.act("#tools", "Stop client load", "^The load has stopped")
	p.act("#tools", "Deep-scrub all PGs", "^All PGs are being scrubbed")
}

func partitionHost(c *compose, p *tab) {
	p.choose("host h2")
	p.act(".faults", "Cut its links", "partitioned from all other daemons, for 10 min")
	p.says("h1", "^Host h2 is partitioned")
	p.says("#ongoing", `host h2 partitioned, (9|10) min`)
	p.wait(`document.querySelectorAll('.host.cut').length === 1`)
	p.picture("partition")
	c.run("docker compose restart serve") // the fault outlasts the server, and so does the tab
	c.awaitServer()
	p.act("#ongoing", "Heal partition", "is healed")
}

// delayOSD leaves the second delay to expire.
func delayOSD(_ *compose, p *tab) {
	p.setMenu("#fault-delay", "500 ms")
	p.choose("osd.4")
	p.act(".faults", "Delay its links", "takes 500 ms longer, for 10 min")
	p.says(`[data-osd="4"] .tag`, "slow network")
	p.says("#verdict", "Some reads are blocked[^]*zeph chaos heal[^]*heal the links of osd.4")
	p.picture("delay")
	p.act(".faults", "Heal its links", "are healed")
	p.setMenu("#fault-duration", "10 s")
	p.act(".faults", "Delay its links", "for 10 s")
	p.wait(`!document.querySelector('.partition') && !document.querySelector('.osd.slow')`)
	p.setMenu("#fault-duration", "10 min")
}

// partitionMonitors takes the quorum away, and heals without it.
func partitionMonitors(c *compose, p *tab) {
	p.chooseMon("mon.c")
	p.act(".faults", "Cut its links", "^mon.c is partitioned")
	p.wait(`document.querySelector('#selection').textContent.includes('heal the partition that cuts off mon.c')`) // folded
	p.picture("monitor")
	if said := c.zeph("status"); !strings.Contains(said, "heal the partition that cuts off mon.c") {
		p.t.Errorf("zeph status says:\n%s", said)
	}
	p.chooseMon("mon.b")
	p.act(".faults", "Cut its links", "^mon.b is partitioned")
	p.says("h1", "No monitor quorum")
	p.picture("no-quorum")
	p.act(".faults", "Heal partition", "mon.b is healed")
	p.says(".mons", "leads")
	p.chooseMon("mon.c")
	c.run(strings.Replace(p.copied("docker compose exec client"), "exec", "exec -T", 1))
}

func outAndIn(_ *compose, p *tab) {
	p.choose("osd.1")
	for _, to := range []string{"out", "in"} {
		p.activate(isCurrent + " && " + button(".faults", "Mark "+to))
		p.activate(button("dialog[open]", "Mark "+to))
		p.says("#outcome.good", "is marked "+to)
	}
}

// killByCommand runs the commands that the web UI shows instead of killing and starting an OSD.
func killByCommand(c *compose, p *tab) {
	p.choose("osd.3")
	p.activate(button(".faults", "Kill…"))
	p.says("dialog[open]", "zeph chaos kill osd.3")
	p.picture("kill")
	commands := eval[[]string](p, `matching('dialog pre').map(pre => pre.textContent)`)
	p.activate(button("dialog", "close"))
	c.run(commands[0])
	p.says("h1", "^osd.3 is down")
	p.says(".injected", "osd.3 killed")
	p.picture("killed")
	c.run(commands[1])
}

func exportClicks(_ *compose, p *tab) {
	p.exported("do: delay")
}

// raftUnderCompose partitions the leader with the Raft view's button, and pauses its successor by command.
func raftUnderCompose(c *compose, p *tab) {
	openRaft(p)
	first := p.leaderOtherThan("none")
	p.activate(isCurrent + " && " + button(monCard(first), "Cut its links"))
	p.leaderOtherThan(first)
	p.hasRole(first, "candidate")
	p.pictures("raft")
	p.activate(isCurrent + " && " + button(monCard(first), "Heal partition"))
	p.hasRole(first, "follower")

	second := p.leaderOtherThan("none")
	c.run("zeph chaos pause mon." + second)
	p.hasRole(second, "no reply")
	p.leaderOtherThan(second)
	c.run("zeph chaos heal mon." + second)
	p.hasRole(second, "follower")
	showsTwoLeaders(p, second)
	unfixRaft(p)
	p.activate(button("#raftview", "Back to the map"))
}

// courseUnderCompose takes a lesson as a visitor, for which the container starts another process.
func courseUnderCompose(c *compose, owner *tab) {
	p := newTab(owner.t, 1366, 768)
	p.open(c.page)
	followCourse(p)
	p.pick("first-object")
	takeFirstLesson(p)
	p.untilReloaded(`location.reload()`)
	p.wait(`document.querySelector('.pg-story.closing')`)
}

// withoutTheRelay checks that the buttons depend only on the owner's link.
func withoutTheRelay(c *compose, p *tab) {
	if code, body := c.post(`{"do":"cut","on":"osd.0"}`); code != http.StatusForbidden || !strings.Contains(body, "serve link") {
		p.t.Errorf("a visitor gets %d %s", code, body)
	}
	c.run("docker compose stop relay")
	p.act("#tools", "Deep-scrub all PGs", "^All PGs are being scrubbed")
}
