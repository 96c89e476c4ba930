package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/web/ui"
)

// TestUnloaded withholds one of the web UI's files at a time, as a broken proxy might. The UI must say so.
func TestUnloaded(t *testing.T) {
	for file, want := range map[string]string{
		"/dashboard/map.js": "The web UI has not loaded",
		"/about.json":       "The web UI cannot load: about.json: 404",
		"/worker.js":        "the simulator cannot load",
	} {
		t.Run(path.Base(file), func(t *testing.T) {
			mux := http.NewServeMux()
			mux.Handle("/", ui.Handler(ui.About{Kind: ui.Simulator, Engine: "worker"}))
			mux.Handle(file, http.NotFoundHandler())
			server := httptest.NewServer(mux)
			defer server.Close()
			p := newTab(t, 1440, 900)
			p.do(chromedp.Navigate(server.URL))
			p.wait(fmt.Sprintf(`document.querySelector('#verdict').innerText.includes(%q)`, want))
		})
	}
}
