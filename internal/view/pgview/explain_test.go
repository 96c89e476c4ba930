package pgview

import (
	"flag"
	"fmt"
	"html"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var update = flag.Bool("update", false, "write the web UI's rules.html")

// TestEveryPGMessageIsExplained fails when a type of message is added to a PG's protocol without an explanation.
func TestEveryPGMessageIsExplained(t *testing.T) {
	for _, typ := range wire.Types() {
		body := typ.NewBody(0)
		_, hasHead := body.(interface{ Head() *wire.PGHead })
		if !hasHead && wire.WatchTarget(body) == nil && requests[typ].label == "" {
			continue
		}
		for _, flags := range []wire.Flags{0, wire.Reply} {
			if body = typ.NewBody(flags); body == nil {
				continue
			}
			e := Envelope{Reply: flags != 0}
			e.Explain(&Content{Type: typ, Body: body}, osdmap.PGID{Pool: 1}, false)
			if e.Label == "" || e.Rule == "" || !strings.HasSuffix(e.Purpose, ".") {
				t.Errorf("%v: %+v", typ, e)
			}
		}
	}
}

func TestRoutine(t *testing.T) {
	for _, c := range []struct {
		typ   wire.Type
		flags wire.Flags
		want  string
	}{
		{wire.TypeGetMaps, 0, mapSpreads},
		{wire.TypeGetMaps, wire.Reply, mapSpreads},
		{wire.TypeFailure, 0, ""},
		{wire.TypeFailure, wire.Reply, monsRelay},
		{wire.TypePGHistory, 0, bookkeeping},
		{wire.TypePGActivate, 0, ""},
		{wire.TypeSubWrite, wire.Reply, ""},
	} {
		e := Envelope{Reply: c.flags != 0}
		e.Explain(&Content{Type: c.typ, Body: c.typ.NewBody(c.flags)}, osdmap.PGID{Pool: 1}, false)
		if e.Routine != c.want {
			t.Errorf("%q is folded into %q, want %q", e.Label, e.Routine, c.want)
		}
	}
}

func TestText(t *testing.T) {
	for payload, want := range map[string]string{"A": "A", "Zoë": "Zoë", "\x00": "", "\xff": "", strings.Repeat("a", 65): ""} {
		if got := Text([]byte(payload)); got != want {
			t.Errorf("Text(%q) = %q, want %q", payload, got, want)
		}
	}
}

const rulesHead = `<!doctype html>
<!-- Written from docs/internals/protocol.md by: go test ./internal/view/pgview -run Rules -update -->
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Rules of Zeph's protocol</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="rules.css">

<main>
<h1>Rules of Zeph's protocol</h1>
<p>These rules govern the messages of a PG. The manual has all of them, in docs/internals/protocol.md.</p>
`

// TestRules checks that the page to which messages link has the current text of each rule that they cite. The static
// site does not include the manual.
func TestRules(t *testing.T) {
	const page = "../../web/ui/static/rules.html"
	protocol, err := os.ReadFile("../../../docs/internals/protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	var cited []string
	special := []purpose{resentWrite, failedWrite, shardWrite, unappliedSubWrite, shardInfo, leaseGrant, withdrawal, rejection}
	for _, p := range slices.AppendSeq(slices.AppendSeq(special, maps.Values(requests)), maps.Values(replies)) {
		cited = append(cited, p.rule)
	}
	want, found := rulesHead, make(map[string]bool)
	for _, m := range regexp.MustCompile(`(?m)^- \*\*(\d+\.\d+)\*\* (.*(?:\n+  .*)*)`).FindAllStringSubmatch(string(protocol), -1) {
		if number := m[1]; slices.Contains(cited, number) {
			found[number] = true
			want += fmt.Sprintf("<section id=%q>\n<h2>%s</h2>\n%s</section>\n", number, number, paragraphs(m[2]))
		}
	}
	want += "</main>\n</html>\n"
	for _, number := range cited {
		if !found[number] {
			t.Errorf("protocol.md has no rule %s", number)
		}
	}
	if *update {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v): go test ./internal/view/pgview -run Rules -update", page, err)
	}
}

// paragraphs converts a rule from Markdown to HTML. Each item of a list becomes a paragraph.
func paragraphs(rule string) string {
	rule = html.EscapeString(rule)
	for _, r := range [][2]string{
		{`\[([^]]+)\]\([^)]+\)`, "$1"}, {`\*\*([^*]+)\*\*`, "<b>$1</b>"}, {`\*([^*]+)\*`, "<i>$1</i>"},
		{"`([^`]+)`", "<code>$1</code>"}, {`\n +(-|\d\.) `, "</p>\n<p class=\"item\">$1 "}, {`\n\n +`, "</p>\n<p>"}, {`\n +`, "\n"},
	} {
		rule = regexp.MustCompile(r[0]).ReplaceAllString(rule, r[1])
	}
	return "<p>" + rule + "</p>\n"
}

// TestBundleOfOne checks that the lessons, which speak of pulls and pushes, also find those that travel in a bundle.
func TestBundleOfOne(t *testing.T) {
	for _, tt := range []struct {
		step    wire.Bundling
		objects int
		want    string
	}{
		{wire.BundlePull, 1, "pull"},
		{wire.BundlePulled, 1, "push"},
		{wire.BundlePush, 1, "push"},
		{wire.BundlePushed, 1, "pushed"},
		{wire.BundlePush, 2, "bundle"},
	} {
		var e Envelope
		body := &wire.PGBundle{Step: tt.step, Objects: make([]wire.PGBundled, tt.objects)}
		e.Explain(&Content{Type: wire.TypePGBundle, Body: body}, osdmap.PGID{Pool: 1}, false)
		if e.Label != tt.want {
			t.Errorf("step %d with %d objects is labeled %q, want %q", tt.step, tt.objects, e.Label, tt.want)
		}
	}
}
