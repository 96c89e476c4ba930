package ui

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/view"
)

// Recording writes the web UI and the frames as one self-contained HTML file, which opens from disk and makes no
// requests.
func Recording(w io.Writer, about About, frames ...view.Frame) error {
	about.Kind = Recorded
	data, err := json.Marshal(struct { // Marshal escapes <, so the data cannot close the script element
		About  About        `json:"about"`
		Frames []view.Frame `json:"frames"`
	}{about, frames})
	if err != nil {
		return fmt.Errorf("write a recording: %w", err)
	}
	html, style, script, err := parts(Files())
	if err != nil {
		return fmt.Errorf("write a recording: %w", err)
	}
	for _, p := range []struct{ old, text string }{
		{charset, charset + "\n" + `<meta http-equiv="Content-Security-Policy" content="` + recordingPolicy(style, script) + `">`},
		{styleLink, "<style>" + style + "</style>"},
		{scriptLink, `<script type="application/json" id="recording">` + string(data) + "</script>\n" + `<script type="module">` + script + "</script>"},
	} {
		before, after, ok := strings.Cut(html, p.old)
		if !ok {
			return fmt.Errorf("write a recording: index.html has no %s", p.old)
		}
		if _, err := io.WriteString(w, before+p.text); err != nil {
			return fmt.Errorf("write a recording: %w", err)
		}
		html = after
	}
	if _, err := io.WriteString(w, html); err != nil {
		return fmt.Errorf("write a recording: %w", err)
	}
	return nil
}

// These lines of index.html are replaced in a recording.
const (
	charset    = `<meta charset="utf-8">`
	styleLink  = `<link rel="stylesheet" href="style.css">`
	scriptLink = `<script type="module" src="main.js"></script>`
)

// recordingPolicy returns a content security policy that allows only the inline style and script.
func recordingPolicy(style, script string) string {
	hash := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	return "default-src 'none'; img-src data:; base-uri 'none'; form-action 'none'; style-src " + hash(style) + "; script-src " + hash(script)
}

// parts returns index.html, the stylesheet, and all JavaScript modules bundled into one script.
func parts(files fs.FS) (html, style, script string, err error) {
	h, err := fs.ReadFile(files, "index.html")
	if err != nil {
		return "", "", "", err
	}
	s, err := fs.ReadFile(files, "style.css")
	if err != nil {
		return "", "", "", err
	}
	b := bundle{files: files}
	if err := b.add("main.js"); err != nil {
		return "", "", "", err
	}
	return string(h), string(s), b.script.String(), nil
}

// bundle joins modules into one script, because browsers do not load modules from file URLs. Each module becomes a
// function that returns its exports. Modules must import with `import { a, b } from './file.js'`, and may export only
// declarations.
type bundle struct {
	files  fs.FS
	done   []string
	open   []string // the modules that wait for their imports
	script bytes.Buffer
}

var (
	importLine = regexp.MustCompile(`(?m)^import \{ ([$\w, ]+) \} from '(\.[\w./]*/\w+\.js)'$`)
	exportLine = regexp.MustCompile(`(?m)^export ((?:async )?function|class|const) ([$\w]+)`)
	otherLine  = regexp.MustCompile(`(?m)^(import|export)\b.*`)
)

// add appends a module, preceded by the modules that it imports.
func (b *bundle) add(name string) error {
	if slices.Contains(b.open, name) {
		return fmt.Errorf("%s imports %s: a bundle cannot have a cycle", strings.Join(b.open, " imports "), name)
	}
	if slices.Contains(b.done, name) {
		return nil
	}
	b.done, b.open = append(b.done, name), append(b.open, name)
	defer func() { b.open = b.open[:len(b.open)-1] }()
	source, err := fs.ReadFile(b.files, name)
	if err != nil {
		return err
	}
	for _, m := range importLine.FindAllSubmatch(source, -1) {
		if err := b.add(path.Join(path.Dir(name), string(m[2]))); err != nil {
			return err
		}
	}
	var exports []string
	for _, m := range exportLine.FindAllSubmatch(source, -1) {
		exports = append(exports, string(m[2]))
	}
	source = importLine.ReplaceAllFunc(source, func(line []byte) []byte {
		m := importLine.FindSubmatch(line)
		return fmt.Appendf(nil, "const { %s } = %s()", m[1], identifier(path.Join(path.Dir(name), string(m[2]))))
	})
	source = exportLine.ReplaceAll(source, []byte("${1} ${2}"))
	if m := otherLine.Find(source); m != nil {
		return fmt.Errorf("%s: %q: expected import { a } from './file.js', or an exported declaration", name, m)
	}
	if bytes.Contains(source, []byte("</script")) || bytes.Contains(source, []byte("<!--")) {
		return fmt.Errorf("%s: it would end the script element", name)
	}
	fmt.Fprintf(&b.script, "const %s = (() => {\n%s\nconst exports = { %s }\nreturn () => exports\n})()\n", identifier(name), source, strings.Join(exports, ", "))
	return nil
}

// identifier returns the name of the function that holds a module, such as from_shared$dom for shared/dom.js.
func identifier(module string) string {
	return "from_" + strings.ReplaceAll(strings.TrimSuffix(module, ".js"), "/", "$")
}
