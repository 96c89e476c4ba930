package page

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/web/play"
	"zeph/internal/web/ui"
)

// serveStaticSite builds and serves the simulator as WebAssembly, with its web UI.
func serveStaticSite(t *testing.T) *httptest.Server {
	t.Helper()
	program := filepath.Join(t.TempDir(), "play.wasm")
	build := exec.Command("go", "-C", "../..", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-l", "-gcflags=runtime=", "-gcflags=internal/...=", "-ldflags=-s -w", "-o", program, "./cmd/play")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm", "GOFLAGS=") // same settings as "make page"
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	shrink := exec.Command("go", "-C", "../..", "run", "./scripts/wasm-shrink", program)
	if out, err := shrink.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", ui.Handler(play.About("worker")))
	for name, file := range map[string]string{"/play.wasm": program, "/wasm_exec.js": filepath.Join(strings.TrimSpace(string(goroot)), "lib/wasm/wasm_exec.js")} {
		mux.HandleFunc(name, func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, file) })
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server
}

// TestOffline runs the simulator in the browser as WebAssembly. The web UI must make no external requests, and must
// keep working after its server has stopped, for the whole first lesson, which is taken on a phone, and beyond.
func TestOffline(t *testing.T) {
	p := newTab(t, 390, 740)
	server := serveStaticSite(t)
	p.open(server.URL)
	server.CloseClientConnections()
	server.Close()

	takeFirstLesson(p)
	p.do(chromedp.EmulateViewport(1440, 900))
	p.pick("lose-an-osd")
	p.says("#lesson h2", "^Lose an OSD$")
	eval[any](p, `history.back()`)
	p.says(".pg-story.closing", "decides its PG")
	eval[any](p, `history.forward()`)
	p.says("#lesson h2", "^Lose an OSD$")
	p.atChapter("1 of 6")
	p.tap("Skip story")
	p.drop("note", `'hello'`)
	p.contains("#objects .exists", "5 B")
	p.choose("osd.3")
	p.wait(`document.querySelector('.faults button')?.innerText === 'Kill'`)
	p.push(".faults button")
	p.wait(`document.querySelector('h1').innerText === 'osd.3 is down'`)
	p.pick("elect-a-leader")
	p.says(".pg-board", "leader[^]*hashicorp.raft")
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, asked := range nonEmpty(t, p.asked) {
		if !strings.HasPrefix(asked, server.URL) && !strings.HasPrefix(asked, "data:") {
			t.Errorf("the page requested %s", asked)
		}
	}
}
