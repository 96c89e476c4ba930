package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// notRun lists the blocks that no walk can run.
var notRun = []struct{ page, part, reason string }{
	{"README.md", "make test", "it would run itself; .ci/run runs it"},
	{kubernetes, "helm install", "needs Kubernetes and a registry; " + rendersHelm},
	{kubernetes, "alias zeph", "needs Kubernetes; make k8s-test uses the toolbox in the same way"},
	{kubernetes, "osd.replicas=5", "needs Kubernetes; " + rendersHelm},
	{kubernetes, "image.tag=v2", "needs Kubernetes; " + rendersHelm},
	{kubernetes, "backup.enabled=true", "needs Kubernetes; make k8s-test runs it from the page"},
	{kubernetes, "backup.restoring=true", "needs Kubernetes; make k8s-test runs it from the page"},
	{kubernetes, "kubectl delete pvc", "needs Kubernetes; make k8s-test deletes the same claim and pod"},
	{kubernetes, "kind: Pod", "needs Kubernetes; make k8s-test runs it from the page"},
}

const (
	kubernetes  = "docs/operate/kubernetes.md"
	rendersHelm = "TestManualsHelmLines in deploy renders it from the page, and make k8s-test runs an equivalent"
)

// maxNotRun keeps notRun an exception.
const maxNotRun = 15

// inGuide matches the pages of the user's guide.
var inGuide = regexp.MustCompile(`^(README\.md$|docs/(start|use|operate|experiment)/)`)

// block is a fenced code block.
type block struct {
	page     string
	line     int // of the opening fence
	language string
	text     string // without the indentation of a surrounding list
}

func (b block) String() string { return fmt.Sprintf("%s:%d", b.page, b.line) }

var (
	fence = regexp.MustCompile("^([ >]*)(```+|~~~+)\\s*(\\S*)")
	// typed matches the start of a line that a reader would take for a command.
	typed = regexp.MustCompile(`(?m)^\s*(\$ |(sudo|zeph(-\w+)?|make|docker(-compose)?|helm|kubectl|systemctl|scripts/\S+) )`)
)

// parseBlocks returns the fenced blocks of a page. It rejects commands in any other form, which would escape the walks.
func parseBlocks(page, text string) ([]block, error) {
	var blocks []block
	var current *block
	var indent, marker, previous string
	for i, line := range strings.Split(text, "\n") {
		m := fence.FindStringSubmatch(line)
		switch {
		case current == nil && m != nil:
			current, indent, marker = &block{page: page, line: i + 1, language: m[3]}, m[1], m[2]
		case current == nil:
			if isIndented := strings.HasPrefix(line, "    ") || strings.HasPrefix(line, "\t"); isIndented && previous == "" {
				return nil, fmt.Errorf("%s:%d: an indented block; put it between fences", page, i+1)
			}
		case m == nil || m[3] != "" || !strings.HasPrefix(m[2], marker):
			current.text += strings.TrimPrefix(line, indent) + "\n"
		case current.language == "":
			return nil, fmt.Errorf("%v: the block names no language; use sh for commands, and text for output", current)
		case current.language == "text" && typed.MatchString(current.text):
			return nil, fmt.Errorf("%v: a text block with commands; use sh", current)
		default:
			blocks, current = append(blocks, *current), nil
		}
		previous = line
	}
	if current != nil {
		return nil, fmt.Errorf("%v: the block does not end", current)
	}
	return blocks, nil
}

// guideBlocks returns all blocks of the user's guide.
func guideBlocks(t *testing.T) []block {
	t.Helper()
	var all []block
	for page, text := range documents(t) {
		if !inGuide.MatchString(page) {
			continue
		}
		blocks, err := parseBlocks(page, text)
		if err != nil {
			t.Error(err)
		}
		all = append(all, blocks...)
	}
	return all
}

// findBlock returns the only block of a page whose text is part, or else the only one that contains part.
func findBlock(blocks []block, page, part string) (block, error) {
	var found []block
	for _, b := range blocks {
		if b.page == page && strings.Contains(b.text, part) {
			found = append(found, b)
		}
	}
	if whole := slices.IndexFunc(found, func(b block) bool { return b.text == part+"\n" }); whole >= 0 {
		return found[whole], nil
	}
	if len(found) != 1 {
		return block{}, fmt.Errorf("%d blocks of %s contain %q, and exactly one must: %v", len(found), page, part, found)
	}
	return found[0], nil
}

// walk is a script in testdata/walks.
type walk struct {
	name   string
	script string
	blocks map[string]block // keyed by "PAGE PART", as the script names them
}

var blockUse = regexp.MustCompile(`\b(?:block|text) (\S+\.md) '([^']+)'`)

func readWalks(t *testing.T, blocks []block) []walk {
	t.Helper()
	files, err := filepath.Glob("testdata/walks/*.sh")
	if err != nil {
		t.Fatal(err)
	}
	var walks []walk
	for _, file := range files {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		w := walk{strings.TrimSuffix(filepath.Base(file), ".sh"), string(script), make(map[string]block)}
		for _, m := range blockUse.FindAllStringSubmatch(w.script, -1) {
			if w.blocks[m[1]+" "+m[2]], err = findBlock(blocks, m[1], m[2]); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
		walks = append(walks, w)
	}
	return walks
}

// TestEveryBlockIsRun checks that each block of the guide is either in a walk or in notRun. TestWalks checks that a walk
// reaches every block that it names.
func TestEveryBlockIsRun(t *testing.T) {
	blocks := guideBlocks(t)
	covered := make(map[block]bool)
	for _, w := range readWalks(t, blocks) {
		for _, b := range w.blocks {
			covered[b] = true
		}
	}
	t.Logf("walks use %d blocks, and %d are listed", len(covered), len(notRun))
	if len(notRun) > maxNotRun {
		t.Errorf("notRun lists %d blocks, and the limit is %d", len(notRun), maxNotRun)
	}
	for _, listed := range notRun {
		b, err := findBlock(blocks, listed.page, listed.part)
		if err != nil || covered[b] || listed.reason == "" {
			t.Errorf("notRun: %q must have a reason and name a block that no walk uses (%v)", listed.part, err)
		}
		covered[b] = true
	}
	for _, b := range blocks {
		if !covered[b] && b.language != "text" && b.language != "console" {
			t.Errorf("%v: no walk runs this block; see internal/test/manual/doc.go", b)
		}
	}
}

func TestParseBlocks(t *testing.T) {
	for page, want := range map[string]string{
		"a\n```sh\nzeph ls\n```\n":           `sh "zeph ls\n"`,
		"1. a\n   ```sh\n   zeph ls\n   ```": `sh "zeph ls\n"`,
		"> ~~~bash\n> zeph ls\n> ~~~":        `bash "zeph ls\n"`,
		"````text\n```\n````":                "text \"```\\n\"",
		"```\nzeph ls\n```":                  "names no language",
		"```text\nzeph ls\n```":              "a text block with commands",
		"a\n\n    zeph ls\n":                 "an indented block",
		"```sh\nzeph ls\n":                   "does not end",
	} {
		blocks, err := parseBlocks("page.md", page)
		got := fmt.Sprint(err)
		if len(blocks) == 1 {
			got = fmt.Sprintf("%s %q", blocks[0].language, blocks[0].text)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", page, got, want)
		}
	}
}
