package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"zeph/internal/view"
	"zeph/internal/web/ui"
)

// TestOpeningShowsThePastAsThePast opens the web UI of a server that last polled the cluster a minute ago, when an OSD
// was down. Until the cluster responds, the UI must not present that state as current. Afterwards the timeline is
// hatched where nothing is known.
func TestOpeningShowsThePastAsThePast(t *testing.T) {
	answered := make(chan struct{})
	mux := http.NewServeMux()
	mux.Handle("/", ui.Handler(ui.About{Kind: ui.Cluster, Name: "tried"}))
	mux.HandleFunc("GET /api/events", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		now := time.Now().Add(-time.Hour).UnixMilli() // the server's clock may differ from the browser's
		send := func(f view.Frame) {
			text, _ := json.Marshal(f)
			fmt.Fprintf(w, "data: %s\n\n", text)
			_ = http.NewResponseController(w).Flush()
		}
		fmt.Fprintf(w, "event: opened\ndata: {\"time_ms\":%d}\n\n", now)
		send(sick.frame(now - 63_000))
		send(sick.frame(now - 60_000))
		select {
		case <-answered:
		case <-r.Context().Done():
			return
		}
		well := model{osds: 6, pgs: 32}.frame(now + 500)
		well.Gap = true
		send(well)
		<-r.Context().Done()
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	defer server.CloseClientConnections() // otherwise Close waits for the page's stream
	p := newTab(t, 1440, 900)
	p.do(chromedp.Navigate(server.URL))
	p.wait(`document.querySelector('.now')`)
	p.picture("asking")
	if got := p.text("#verdict"); !strings.HasPrefix(got, "Connecting to the cluster") || !strings.Contains(got, "60 s ago") {
		t.Errorf("before the cluster answers, the page says %q", got)
	}
	if got := p.text(".now"); got != "not live" {
		t.Errorf("before the cluster answers, the page is %q", got)
	}

	close(answered)
	p.wait(`document.querySelector('.now').innerText === 'live' && document.querySelector('h1').innerText === 'All is well'`)
	p.picture("gap")
	// painted is a JavaScript expression for the fraction of a timeline column that is filled in. It is 1 where the
	// cluster's state is known, and lower where the column is hatched.
	const painted = `(() => {
		const canvas = document.querySelector('#strip canvas'), ratio = devicePixelRatio
		const { data } = canvas.getContext('2d').getImageData(canvas.width * %v, 22 * ratio, 1, 16 * ratio)
		return data.filter((alpha, i) => i %% 4 === 3 && alpha > 0).length * 4 / data.length
	})()`
	if known, unknown := eval[float64](p, fmt.Sprintf(painted, 0.02)), eval[float64](p, fmt.Sprintf(painted, 0.5)); known != 1 || unknown > 0.6 {
		t.Errorf("painted: %v of the strip where the state is known, and %v in the gap", known, unknown)
	}
}

// TestPausedMomentStays pauses at each of a few moments in turn, until they have been thinned out and have expired.
func TestPausedMomentStays(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.do(chromedp.Navigate(serveSimulator(t).URL + "/why.html")) // any page from which the modules can be imported
	frame, err := json.Marshal(model{osds: 3, pgs: 1}.frame(0))
	if err != nil {
		t.Fatal(err)
	}
	flaws := eval[[]string](p, `import('./shared/page.js').then(({ Page }) => [5, 6, 7, 8].flatMap(paused => {
		const page = new Page({ kind: 'lab' }, {}, () => {})
		page.history.keep = 100_000
		for (let second = 0; second < 300; second++) {
			page.playing = second <= paused
			page.add({ ...`+string(frame)+`, time_ms: 1000 * second })
			if (second > paused && page.moment.time !== 1000 * paused) return 'second ' + paused + ' is left at second ' + second
		}
		const { moments } = page.history
		return moments[1].time >= 199_000 && moments[1].frame.gap ? [] : 'the expired moments are not a gap'
	}))`)
	if len(flaws) > 0 {
		t.Errorf("%q", flaws)
	}
}
