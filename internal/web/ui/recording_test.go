package ui

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"zeph/internal/view"
	"zeph/pkg/status"
)

func TestRecordingKeepsTextsInsideItsData(t *testing.T) {
	t.Parallel()
	hostile := `</script><script>alert(1)</script><!-- & ` + "\u2028"
	var b strings.Builder
	if err := Recording(&b, About{Name: hostile}, view.Frame{Log: []status.LogLine{{Text: hostile}}}); err != nil {
		t.Fatal(err)
	}
	html := b.String()
	if n := strings.Count(html, "<script"); n != 2 {
		t.Errorf("%d script elements, want 2: the data and the page", n)
	}
	_, data, _ := strings.Cut(html, `id="recording">`)
	data, _, _ = strings.Cut(data, "</script>")
	var back struct {
		About  About
		Frames []view.Frame
	}
	if err := json.Unmarshal([]byte(data), &back); err != nil {
		t.Fatal(err)
	}
	if back.About.Name != hostile || back.About.Kind != Recorded || back.Frames[0].Log[0].Text != hostile {
		t.Errorf("read back %+v", back)
	}
}

func TestRecordingRequestsNothing(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	if err := Recording(&b, About{}); err != nil {
		t.Fatal(err)
	}
	if m := regexp.MustCompile(`(src|href)="([^"#]*)"`).FindAllStringSubmatch(b.String(), -1); len(m) != 1 || m[0][2] != "data:," {
		t.Errorf("addresses %q, want only the empty icon", m)
	}
	if m := regexp.MustCompile(`(?m)^(import|export)\b.*`).FindString(b.String()); m != "" {
		t.Errorf("%q remains: a browser loads no modules from disk", m)
	}
}

func TestBundleRefusesWhatItWouldBreak(t *testing.T) {
	t.Parallel()
	for _, source := range []string{
		"import * as all from './other.js'",
		"export default 1",
		"export { a }",
		"const end = '</script>'",
		"import { a } from './absent.js'",
		"import { a } from './no-identifier.js'",
		"import { a } from './main.js'",
	} {
		b := bundle{files: fstest.MapFS{"main.js": {Data: []byte(source)}, "no-identifier.js": {}}}
		if err := b.add("main.js"); err == nil {
			t.Errorf("%s: no error, but %q", source, b.script.String())
		}
	}
}
