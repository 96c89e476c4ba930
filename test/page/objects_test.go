package page

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// oddName is an object name that gets mangled if any code treats it as HTML, a URL path or YAML.
const oddName = `<img src=x><b>é</b>/../a%20b?c#d&e="f": {g}`

// quoted returns a JavaScript string literal.
func quoted(text string) string {
	literal, _ := json.Marshal(text)
	return string(literal)
}

// contains waits until the element matched by selector contains text.
func (p *tab) contains(selector, text string) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`document.querySelector(%s)?.innerText.includes(%s)`, quoted(selector), quoted(text)))
}

// push clicks an element as soon as it exists, even if it is scrolled out of view.
func (p *tab) push(selector string) {
	p.t.Helper()
	p.activate(`document.querySelector(` + quoted(selector) + `)`)
}

// search types text into the search box.
func (p *tab) search(text string) {
	p.t.Helper()
	eval[any](p, `{ const field = document.querySelector('#find'); field.focus(); field.select() }`)
	p.press(text + kb.Enter)
}

// drop drops a file onto the page. content is a JavaScript expression.
func (p *tab) drop(name, content string) {
	p.t.Helper()
	eval[any](p, fmt.Sprintf(`{
		const dataTransfer = new DataTransfer()
		dataTransfer.items.add(new File([%s], %s))
		for (const type of ['dragover', 'drop']) document.body.dispatchEvent(new DragEvent(type, { dataTransfer, bubbles: true, cancelable: true }))
	}`, content, quoted(name)))
}

// downloaded downloads the selected object, and returns the name and content that the browser would save.
func (p *tab) downloaded() (name string, content []byte) {
	p.t.Helper()
	got := eval[struct {
		Name    string
		Content []byte
	}](p, `new Promise(resolve => {
		let blob
		URL.createObjectURL = b => (blob = b, 'blob:none')
		HTMLAnchorElement.prototype.click = function () {
			const reader = new FileReader()
			reader.onload = () => resolve({ Name: this.download, Content: reader.result.split(',')[1] })
			reader.readAsDataURL(blob)
		}
		document.querySelector('#objects .title .get').click()
	})`)
	return got.Name, got.Content
}

// storeAndFollow tries every action on objects. It works the same on a lab and in the simulator.
func storeAndFollow(p *tab, limit int) {
	t := p.t
	t.Helper()
	content := make([]byte, 300_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	file := filepath.Join(t.TempDir(), "holiday photo.jpg")
	if err := os.WriteFile(file, content, 0o644); err != nil {
		t.Fatal(err)
	}
	p.push("#browse")
	p.wait(`document.querySelector('#objects .drop')`)
	pool := eval[string](p, `document.querySelector('#objects select').value`)
	p.do(chromedp.SetUploadFiles("#objects .drop input", []string{file}))
	p.contains("#objects .exists", "293 KiB")
	p.wait(`document.querySelectorAll('.attempt.accepted').length === 3 && document.querySelectorAll('.write .disk').length > 3`)
	p.picture("object")
	drawn := eval[[]string](p, `['.chain li:last-child button', '.accepted .outcome b', '.write svg text'].map(selector =>
		matching(selector).flatMap(e => e.textContent.match(/osd\.\d+/) ?? []).sort().join())`)
	if drawn[0] == "" || drawn[0] != drawn[1] || drawn[0] != drawn[2] {
		t.Errorf("the path, the draws and the timeline show different OSDs: %q", drawn)
	}
	if name, got := p.downloaded(); name != "holiday photo.jpg" || !bytes.Equal(got, content) {
		t.Errorf("downloaded %q with %d bytes, which differs from the upload", name, len(got))
	}

	p.drop(oddName, `'first'`)
	p.contains("#objects h2", oddName)
	p.drop(oddName, `''`)
	p.contains(".transfers .failed", "already has an object with this name (5 B)")
	p.push(".transfers .replace")
	p.contains("#objects .exists", "0 B")
	if name, got := p.downloaded(); name != oddName || len(got) != 0 {
		t.Errorf("downloaded %q with the content %q", name, got)
	}
	p.drop("huge", fmt.Sprintf(`new ArrayBuffer(%d)`, limit+1))
	p.contains(".transfers .failed", fmt.Sprintf("the limit is %d MiB", limit>>20))
	p.contains("#objects .rows", oddName)
	p.picture("list")
	p.push(".transfers .failed .dismiss")
	if n := eval[int](p, `document.querySelectorAll('img, bdi *').length`); n != 0 {
		t.Errorf("%d elements were made from a name", n)
	}

	p.search(pool + "/huge")
	p.contains("#objects .absent", "does not exist")
	p.search("nowhere")
	p.contains("#found", "no such object exists")
	p.search("PHOTO")
	p.wait(`document.querySelectorAll('#objects .rows li').length === 1`)
	p.push("#objects .rows .open")
	p.contains("#objects h2", "holiday photo.jpg")
	p.search("h1")
	p.contains("#selection h2", "h1")
	p.search(pool)
	p.contains("#objects .rows", "holiday photo.jpg")

	p.do(chromedp.EmulateViewport(390, 844))
	p.search("holiday photo.jpg")
	p.wait(`document.querySelector('.write svg') && document.querySelector('.attempt')`)
	p.wait(`Math.abs(document.querySelector('#objects').getBoundingClientRect().top) < 100`)
	p.picture("phone")
	if !eval[bool](p, `[document.documentElement, document.querySelector('#objects')].every(e => e.scrollWidth <= e.clientWidth)`) {
		t.Error("on a phone, the object is wider than the screen")
	}
	p.do(chromedp.EmulateViewport(1366, 768))
	p.press(kb.Escape)
	p.wait(`document.querySelector('#objects').hidden`)
}

// TestObjectsInSimulator exercises the object actions on a simulated cluster, and checks that a run with uploads can be
// reproduced from its scenario.
func TestObjectsInSimulator(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#t=2")
	storeAndFollow(p, 4<<20)
	racingUploadsInSimulator(p)
	p.drop("reg.1000", `'x'`)
	p.contains(".transfers .failed", "choose another name")

	hash := finalVerdict(p)
	eval[any](p, `document.querySelector('dialog').close()`)
	eval[any](p, `[...document.querySelectorAll('header button')].find(b => b.innerText === 'copy as scenario').click()`)
	p.wait(`document.querySelectorAll('dialog pre').length === 2`)
	text := eval[string](p, `document.querySelectorAll('dialog pre')[1].textContent`)
	s, err := scenario.Parse("copied", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if report := sim.Run(sim.Options{Seed: 1, Scenario: s}); report.TraceHash != hash || !report.OK {
		t.Errorf("the copied file has the hash %s and the violations %v, and the web UI %s:\n%s", report.TraceHash, report.Violations, hash, text)
	}
}

// objectsOnLab exercises the object actions on a lab, and then tests the server's validation of object requests.
func objectsOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	storeAndFollow(p, 64<<20)

	// Create more objects than fit on one page of the listing. Only two are uploaded by drag and drop, because
	// rendering each upload's progress is slow; the rest go through the API.
	token := l.token
	eval[any](p, `Promise.all([...Array(99).keys()].map(i => fetch('api/objects/put?pool=demo&object=many' + i,
		{ method: 'POST', headers: { 'Zeph-Token': `+quoted(token)+` }, body: 'x' }))).then(() => {
		const dataTransfer = new DataTransfer()
		for (const name of ['many a', 'many b']) dataTransfer.items.add(new File(['x'], name))
		document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }))
	})`)
	p.wait(`document.querySelectorAll('.transfers .done').length === 2`)
	p.search("many")
	p.contains("#objects .pages:has(.next-page)", "Page 1, in hash order: 100 matches")
	p.push("#objects .next-page")
	p.contains("#objects .pages:has(.next-page)", "Page 2, in hash order: 1 match")
	p.push("#objects .rows .open")
	p.push(".write h3 button") // measures the write's latency again
	p.wait(`document.querySelector('.write svg')`)

	own := strings.TrimSuffix(l.page, "/")
	odd := "?pool=demo&object=" + url.QueryEscape(oddName)
	for _, r := range []struct {
		path, token, origin string
		length              int64 // declared content length; the body is never sent
		code                int
	}{
		{"get" + odd, token, own, 0, http.StatusOK},
		{"get" + odd, "", own, 0, http.StatusForbidden},
		{"put" + odd, token, "", 0, http.StatusForbidden},
		{"list?pool=demo", token, "http://page.example", 0, http.StatusForbidden},
		{"put" + odd, token, own, 1 << 40, http.StatusRequestEntityTooLarge},
		{"put" + odd + "&append=1", token, own, 0, http.StatusBadRequest},
		{"put" + odd + "&if_absent=true", token, own, 0, http.StatusPreconditionFailed},
		{"put" + odd + "&if_version=1'1", token, own, 0, http.StatusPreconditionFailed},
		{"put?pool=demo&object=huge&if_version=1'1", token, own, 0, http.StatusPreconditionFailed},
		{"put" + odd + "&if_version=", token, own, 0, http.StatusBadRequest},
		{"put" + odd + "&if_absent=no", token, own, 0, http.StatusBadRequest},
		{"put" + odd + "&if_absent=true&if_version=1'1", token, own, 0, http.StatusBadRequest},
		{"get?pool=demo&object=huge", token, own, 0, http.StatusNotFound},
		{"list?pool=none", token, own, 0, http.StatusNotFound},
	} {
		request, err := http.NewRequestWithContext(t.Context(), "POST", own+"/api/objects/"+r.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.length > 0 {
			silent, w := io.Pipe()
			defer w.Close()
			request.Body, request.ContentLength = silent, r.length
		}
		request.Header.Set("Zeph-Token", r.token)
		request.Header.Set("Origin", r.origin)
		reply, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = reply.Body.Close()
		how := reply.Header.Get("Content-Disposition")
		if reply.StatusCode != r.code || strings.HasPrefix(how, "attachment") != (r.code == http.StatusOK) {
			t.Errorf("%s from %q: %s with the disposition %q, want %d", r.path, r.origin, reply.Status, how, r.code)
		}
	}
}
