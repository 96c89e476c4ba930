package page

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// holdNextPut delays the tab's next upload until releasePut, after the web UI has checked the name.
func (p *tab) holdNextPut() {
	p.t.Helper()
	eval[any](p, `{
		const send = fetch
		window.releasePut = null
		window.fetch = async (address, how) => {
			if (address.startsWith('api/objects/put')) {
				window.fetch = send
				await new Promise(resolve => { window.releasePut = resolve })
			}
			return send(address, how)
		}
	}`)
}

func (p *tab) awaitHeldPut() {
	p.t.Helper()
	p.wait(`window.releasePut`)
}

// releasePut lets the delayed upload continue, and checks that the web UI then asks about the other object.
func (p *tab) releasePut(question string) {
	p.t.Helper()
	eval[any](p, `releasePut()`)
	p.awaitUploads()
	if !eval[bool](p, `!!document.querySelector('.transfers .replace')`) {
		p.t.Fatalf("the web UI did not ask before it replaced the object: %q", p.text("#objects"))
	}
	p.contains(".transfers .failed", question)
}

func (p *tab) awaitUploads() {
	p.t.Helper()
	p.wait(`document.querySelector('.transfers') && !document.querySelector('.transfers .busy')`)
}

// racingUploadsOnLab lets one upload overtake another of the same name. The slower one must ask, and replace only the
// version that it has asked about.
func racingUploadsOnLab(t *testing.T, l *lab) {
	cluster := "--cluster=" + filepath.Join(l.dir, "zeph.yaml")
	holds := func(name, want string) {
		t.Helper()
		if got := l.zeph(cluster, "cat", "demo/"+name); got != want {
			t.Fatalf("%s has %d bytes, %.20q, want %d, %.20q", name, len(got), got, len(want), want)
		}
	}
	first, second := newTab(t, 1366, 768), newTab(t, 1366, 768)
	first.open(l.link())
	second.open(l.link())

	const striped = 20 << 20
	first.holdNextPut()
	first.drop("thesis.pdf", `new ArrayBuffer(20 << 20)`)
	first.awaitHeldPut()
	first.drop("thesis.pdf", `'later'`)
	first.contains(".transfers .done", "Stored 5 B")
	first.releasePut("already has an object with this name (5 B); this file has 20")
	first.picture("conflict")
	holds("thesis.pdf", "later")

	// Another tab replaces the object while the confirmed upload is in flight.
	replaceInSecondTab := func(content string) {
		t.Helper()
		second.drop("thesis.pdf", quoted(content))
		second.push(".transfers .replace")
		second.awaitUploads()
		holds("thesis.pdf", content)
	}
	first.holdNextPut()
	first.push(".transfers .replace")
	first.awaitHeldPut()
	replaceInSecondTab("second")
	first.releasePut("has changed since you were asked (6 B)")
	holds("thesis.pdf", "second")

	// It does so again before the user confirms.
	replaceInSecondTab("seventh")
	first.push(".transfers .replace")
	first.contains(".transfers .failed", "has changed since you were asked (7 B)")
	holds("thesis.pdf", "seventh")
	first.push(".transfers .replace")
	first.awaitUploads()
	holds("thesis.pdf", string(make([]byte, striped)))

	// If the object is removed while the confirmed upload is in flight, there is nothing to ask about.
	second.drop("thesis.pdf", `'last'`)
	second.holdNextPut()
	second.push(".transfers .replace")
	second.awaitHeldPut()
	l.zeph(cluster, "rm", "demo/thesis.pdf")
	eval[any](second, `releasePut()`)
	second.awaitUploads()
	holds("thesis.pdf", "last")

	// The condition also holds if the other write arrives when some of the chunks have been stored.
	token := l.token
	version := eval[string](first, `fetch('api/objects/stat?pool=demo&object=thesis.pdf',
		{ method: 'POST', headers: { 'Zeph-Token': `+quoted(token)+` } }).then(r => r.json()).then(r => r.object.version)`)
	for name, condition := range map[string]string{"draft": "if_absent=true", "thesis.pdf": "if_version=" + url.QueryEscape(version)} {
		address := "/api/objects/put?pool=demo&object=" + name
		overtake := readerFunc(func([]byte) (int, error) {
			if code := l.post(token, address, strings.NewReader("faster")); code != http.StatusOK {
				t.Errorf("the other put of %s: status %d", name, code)
			}
			return 0, io.EOF
		})
		slow := io.MultiReader(strings.NewReader(strings.Repeat("x", striped)), overtake)
		if code := l.post(token, address+"&"+condition, slow); code != http.StatusPreconditionFailed {
			t.Errorf("a put with %s: status %d", condition, code)
		}
		holds(name, "faster")
	}
}

// failedUploadsOnLab cancels uploads that wait, loses the connection of another one, and then retries them.
func failedUploadsOnLab(t *testing.T, l *lab) {
	p := newTab(t, 390, 844)
	p.open(l.link())
	const warns = `!dispatchEvent(new Event('beforeunload', { cancelable: true }))`
	line := func(n int) string { return fmt.Sprintf(".transfers li:nth-child(%d)", n) } // failed ones come first
	// Like requests for a PG that is not active, these wait until they are aborted.
	eval[any](p, `{
		window.send = fetch
		window.fetch = (address, how) => {
			if (address.includes('put?') && address.includes('=lost')) return Promise.reject(new TypeError('Failed to fetch'))
			if (!address.includes('=stuck')) return send(address, how)
			return new Promise((_, reject) => { how.signal.onabort = () => reject(how.signal.reason) })
		}
		const dataTransfer = new DataTransfer()
		for (const name of ['stuck', 'queued', 'lost', 'fine']) dataTransfer.items.add(new File([name], name))
		document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }))
	}`)
	p.contains(line(2), "waiting")
	if !eval[bool](p, warns) {
		t.Error("a reload would drop the uploads without a warning")
	}
	p.push(line(2) + " .cancel")
	p.contains(line(1), "queued Not stored: it was canceled")
	p.pictures("uploads")
	p.push(line(2) + " .cancel")
	p.contains(line(4), "Stored")
	if eval[bool](p, warns) {
		t.Error("a reload warns, although no upload is in progress")
	}

	p.push("#browse")
	p.wait(`document.querySelector('#objects').hidden`)
	p.push("#browse")
	p.wait(`document.querySelectorAll('.transfers li').length === 3`)
	p.contains(line(1), "Not stored: it was canceled")
	p.contains(line(3), "May or may not be stored: the server does not respond")
	p.pictures("failed-uploads")
	p.checkAccessibility("failed uploads")

	eval[any](p, `void (window.fetch = send)`)
	p.push(line(3) + " .retry")
	p.contains(line(3), "Stored")
	p.push(".all-transfers .retry")
	p.wait(`document.querySelectorAll('.transfers .done').length === 3`)
	for _, name := range []string{"stuck", "queued", "lost", "fine"} {
		if got := l.zeph("--cluster", l.clusterFile(), "cat", "demo/"+name); got != name {
			t.Errorf("%s holds %q", name, got)
		}
	}
}

// uncertainUploadsOnLab loses the replies to two uploads that replace an object. Their retries must find out what the
// object is, and say nothing else before that.
func uncertainUploadsOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	put := func(content string) {
		t.Helper()
		if code := l.post(l.token, "/api/objects/put?pool=demo&object=report", strings.NewReader(content)); code != http.StatusOK {
			t.Fatalf("put: status %d", code)
		}
	}
	eval[any](p, `{
		const send = fetch
		window.fetch = async (address, how) => {
			const response = await send(address, how)
			if (window.lost?.test(address)) throw new TypeError('Failed to fetch')
			return response
		}
	} null`)
	replaceWith := func(content string) {
		t.Helper()
		p.drop("report", quoted(content))
		eval[any](p, `void (window.lost = /put/)`)
		p.push(".transfers .replace")
		p.contains(".transfers .failed", "May or may not be stored")
	}
	retry := func(lost, want string) {
		t.Helper()
		eval[any](p, `void (window.lost = `+lost+`)`)
		p.push(".transfers .retry")
		p.wait(`!document.querySelector('.transfers .busy')`)
		if got := p.text("#objects"); !regexp.MustCompile(want).MatchString(got) {
			t.Fatalf("after a retry without replies to %s, the web UI says %q, want %s", lost, got, want)
		}
	}
	put("old")
	replaceWith("new one")
	retry("/stat/", "May or may not be stored")
	retry("/get/", "May or may not be stored")
	retry("null", `‹ pool demo\s+report`) // an upload that is stored opens its object
	p.contains("#objects .exists", "7 B")

	replaceWith("ours")
	put("else")
	retry("null", `Not stored: the object has changed since you were asked \(4 B\)`)
	p.push(".transfers .dismiss")

	// The list follows a write that changes neither the number of objects nor the state of a PG.
	p.contains("#objects .rows", "report\n4 B")
	for _, content := range []string{"123456", "12345678"} {
		put(content)
		p.contains("#objects .rows", fmt.Sprintf("report\n%d B", len(content)))
	}
	l.zeph("--cluster", l.clusterFile(), "rm", "demo/report")
}

// TestUploadThatNeedsTheUser chooses six files, of which the last has a name that is taken, and is then edited.
func TestUploadThatNeedsTheUser(t *testing.T) {
	p := openScenario(t, "cluster: {osds: 3, pg_num: 2}\nworkload: {writers: 0, readers: 0}", "t=1")
	p.drop("f", `'old'`)
	p.contains("#objects .exists", "3 B")
	p.push("#objects .back")
	p.wait(`document.querySelector('#objects .drop')`)
	dir := t.TempDir()
	var files []string
	for _, name := range strings.Fields("a b c d e f") {
		files = append(files, filepath.Join(dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), []byte("chosen"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	p.do(chromedp.SetUploadFiles("#objects .drop input", files))
	p.awaitUploads()
	p.picture("six-files")
	if got := p.text(".all-transfers"); got != "5 stored, 1 to confirm" {
		t.Errorf("the count is %q", got)
	}
	if !eval[bool](p, inSight(`document.querySelector('.transfers .replace')`)) {
		t.Error("the question is out of sight")
	}

	later := time.Now().Add(time.Hour) // the browser compares modification times, which may be coarse
	if err := errors.Join(os.WriteFile(files[5], []byte("edited"), 0o644), os.Chtimes(files[5], later, later)); err != nil {
		t.Fatal(err)
	}
	p.push(".transfers .replace")
	p.awaitUploads()
	if got := p.text(".transfers .failed"); !regexp.MustCompile(`Not stored: .* choose it again\.\s+×$`).MatchString(got) {
		t.Errorf("the edited file has the line %q", got)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// post sends a request as the web UI does, and returns its status, or 0 if it fails.
func (l *lab) post(token, path string, body io.Reader) int {
	origin := strings.TrimSuffix(l.page, "/")
	request, err := http.NewRequestWithContext(l.t.Context(), "POST", origin+path, body)
	if err != nil {
		l.t.Error(err)
		return 0
	}
	request.Header.Set("Zeph-Token", token)
	request.Header.Set("Origin", origin)
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		l.t.Error(err)
		return 0
	}
	_ = reply.Body.Close()
	return reply.StatusCode
}

// racingUploadsInSimulator drops two files of one name at the same moment, so that both find the name free.
func racingUploadsInSimulator(p *tab) {
	p.t.Helper()
	eval[any](p, `for (const content of ['one', 'two']) {
		const dataTransfer = new DataTransfer()
		dataTransfer.items.add(new File([content], 'twice'))
		document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }))
	}`)
	p.awaitUploads()
	if n := eval[int](p, `document.querySelectorAll('.transfers .replace').length`); n != 1 {
		p.t.Fatalf("%d uploads ask before they replace the object, want 1: %q", n, p.text(".transfers"))
	}
	p.push(".transfers .replace")
	p.wait(`document.querySelectorAll('.transfers .done').length === 2`)
}
