package manual

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"

	"zeph/internal/cli"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

const root = "../../.."

// documents returns the contents of all Markdown files in the repository, keyed by path relative to the root.
func documents(t *testing.T) map[string]string {
	t.Helper()
	texts := make(map[string]string)
	err := fs.WalkDir(testenv.SourceTree(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isGenerated := entry.Name() == "node_modules" || name == "dist" || name == "bin"
		if entry.IsDir() && name != "." && (strings.HasPrefix(entry.Name(), ".") || isGenerated) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".md") {
			return nil
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		texts[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

var link = regexp.MustCompile(`\]\(([^)\s]+)\)`)

func TestLinksResolve(t *testing.T) {
	for name, text := range documents(t) {
		for _, target := range matches(link, text) {
			file, section, _ := strings.Cut(target, "#")
			if strings.Contains(file, "://") {
				continue
			}
			path := filepath.Join(root, filepath.Dir(name), file)
			if file == "" {
				path = filepath.Join(root, name)
			}
			if _, err := os.Stat(path); err != nil {
				t.Errorf("%s: link to %s: %v", name, target, err)
			} else if section != "" && !hasSection(t, path, section) {
				t.Errorf("%s: link to %s: no such section", name, target)
			}
		}
	}
}

// TestIndexIsComplete checks that every page can be reached from the manual's index, directly or through the README of
// its own directory.
func TestIndexIsComplete(t *testing.T) {
	t.Parallel()
	texts := documents(t)
	const index = "docs/README.md"
	listed := map[string]bool{index: true}
	for indexes := []string{index}; len(indexes) > 0; indexes = indexes[1:] {
		for _, target := range matches(link, texts[indexes[0]]) {
			file, _, _ := strings.Cut(target, "#")
			page := filepath.Join(filepath.Dir(indexes[0]), file)
			if !listed[page] && strings.HasPrefix(page, "docs/") && filepath.Base(page) == "README.md" {
				indexes = append(indexes, page)
			}
			listed[page] = true
		}
	}
	for page := range texts {
		if strings.HasPrefix(page, "docs/") && !listed[page] {
			t.Errorf("%s is not listed in %s, or in an index that it leads to", page, index)
		}
	}
}

var heading = regexp.MustCompile(`(?m)^#+ (.+)$`)

func hasSection(t *testing.T, path, section string) bool {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, title := range matches(heading, string(text)) {
		if anchor(title) == section {
			return true
		}
	}
	return false
}

var notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_-]`)

// anchor returns the link target that GitHub generates for a heading.
func anchor(title string) string {
	title = strings.ReplaceAll(strings.ToLower(title), " ", "-")
	return notInAnchor.ReplaceAllString(title, "")
}

// treePath matches repository paths in backquotes, such as `pkg/crush/straw2.go` or `internal/core/pg/testdata`.
var treePath = regexp.MustCompile("`((?:pkg|cmd|internal|scripts|test|zephtest|bench|gateway|python)(?:/[A-Za-z0-9_.*-]+)+)`")

func TestNamedFilesExist(t *testing.T) {
	for name, text := range documents(t) {
		for _, file := range matches(treePath, text) {
			if found, err := filepath.Glob(filepath.Join(root, file)); err != nil || len(found) == 0 {
				t.Errorf("%s names %s, which does not exist (%v)", name, file, err)
			}
		}
	}
}

var makeTarget = regexp.MustCompile("(?m)(?:^|`)make ([a-z0-9-]+)")

func TestMakeTargetsExist(t *testing.T) {
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range documents(t) {
		for _, target := range matches(makeTarget, text) {
			if !strings.Contains(string(makefile), "\n"+target+":") {
				t.Errorf("%s names make %s: no such target", name, target)
			}
		}
	}
}

// declared matches a declaration with its file, such as `chooser.place` in `pkg/crush/choose.go`.
var declared = regexp.MustCompile("`([A-Za-z0-9_.]+)` in\\s+`([a-z0-9_/]+\\.go)`")

func TestNamedCodeExists(t *testing.T) {
	for name, text := range documents(t) {
		for _, m := range declared.FindAllStringSubmatch(text, -1) {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, m[2]), nil, 0)
			if err != nil {
				t.Errorf("%s: %v", name, err)
			} else if !declares(file, m[1]) {
				t.Errorf("%s names %s in %s, which does not declare it", name, m[1], m[2])
			}
		}
	}
}

// member matches a method, field or declaration without a file: `PG.push`, `core.Submit`.
var member = regexp.MustCompile("`([A-Za-z]+\\.[A-Za-z]+)`")

var fileName = regexp.MustCompile(`\.(md|go|jpg|db|yaml|json)$`)

// TestToursNameExistingCode checks that each method, field or declaration that the documentation's code tours mention
// without a file name exists.
func TestToursNameExistingCode(t *testing.T) {
	known := make(map[string]bool)
	for _, dir := range []string{"cmd", "internal", "pkg", "zephtest"} {
		err := fs.WalkDir(testenv.SourceTree(root), dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, path), nil, parser.SkipObjectResolution)
			if err == nil {
				addMembers(known, file)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	texts := documents(t)
	for _, name := range []string{"docs/internals/tour.md", "docs/internals/tour-placement.md", "docs/internals/architecture.md", "docs/internals/invariants.md"} {
		for _, what := range matches(member, texts[name]) {
			if !known[what] && !fileName.MatchString(what) {
				t.Errorf("%s names %s, which does not exist", name, what)
			}
		}
	}
}

// addMembers adds the declarations of a file to known, as package.Name, Type.Method and Type.Field.
func addMembers(known map[string]bool, file *ast.File) {
	for _, decl := range file.Decls {
		switch d := decl.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil {
				known[file.Name.Name+"."+d.Name.Name] = true
			} else {
				known[receiver(d)+"."+d.Name.Name] = true
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				ts, ok := spec.(*ast.TypeSpec)
				if !ok {
					continue
				}
				known[file.Name.Name+"."+ts.Name.Name] = true
				if st, ok := ts.Type.(*ast.StructType); ok {
					for _, field := range st.Fields.List {
						for _, id := range field.Names {
							known[ts.Name.Name+"."+id.Name] = true
						}
					}
				}
			}
		}
	}
}

// declares reports whether a file has a type, a function, or a method named Type.Method.
func declares(file *ast.File, name string) bool {
	typ, method, isMethod := strings.Cut(name, ".")
	return slices.ContainsFunc(file.Decls, func(decl ast.Decl) bool {
		switch d := decl.(type) {
		case *ast.FuncDecl:
			if !isMethod {
				return d.Recv == nil && d.Name.Name == name
			}
			return d.Recv != nil && d.Name.Name == method && receiver(d) == typ
		case *ast.GenDecl:
			return slices.ContainsFunc(d.Specs, func(spec ast.Spec) bool {
				ts, ok := spec.(*ast.TypeSpec)
				return ok && ts.Name.Name == name
			})
		}
		return false
	})
}

func receiver(method *ast.FuncDecl) string {
	typ := method.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if generic, ok := typ.(*ast.IndexExpr); ok {
		typ = generic.X
	}
	if id, ok := typ.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}

// TestDependenciesAreDecided checks that the design page on the code lists every direct dependency of the
// modules that ship to users.
func TestDependenciesAreDecided(t *testing.T) {
	var mods string
	for _, name := range []string{"go.mod", "gateway/s3/go.mod"} {
		mod, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		mods += string(mod)
	}
	page := documents(t)["DEPENDENCIES.md"]
	for _, m := range regexp.MustCompile(`(?m)^(?:require )?\s*(\S+\.\S+/\S+) (v\S+)$`).FindAllStringSubmatch(mods, -1) {
		if row := "| `" + m[1] + "` | " + m[2] + " |"; !strings.Contains(page, row) {
			t.Errorf("DEPENDENCIES.md has no row %q", row)
		}
	}
}

// command matches a zeph command in the documentation, at the start of a line or in backquotes.
var command = regexp.MustCompile("(?m)(?:^|`|\\$ )(?:bin/)?zeph ([a-z][a-z0-9]*(?: [a-z][a-z-]*)?)")

func TestCommandsExist(t *testing.T) {
	zeph := cli.Command()
	zeph.InitDefaultHelpCmd()
	zeph.InitDefaultCompletionCmd()
	for name, text := range documents(t) {
		for _, words := range matches(command, text) {
			noun, verb, _ := strings.Cut(words, " ")
			c := subcommand(zeph, noun)
			if c == nil || verb != "" && c.HasAvailableSubCommands() && subcommand(c, verb) == nil {
				t.Errorf("%s names zeph %s: no such command", name, words)
			}
		}
	}
}

// subcommand returns the subcommand that the parent's help lists under a name, or nil.
func subcommand(parent *cobra.Command, name string) *cobra.Command {
	for _, c := range parent.Commands() {
		if c.Name() == name && !c.Hidden {
			return c
		}
	}
	return nil
}

// TestCommandsAreDocumented checks that the manual introduces every command that has subcommands. Listing all commands
// is left to --help.
func TestCommandsAreDocumented(t *testing.T) {
	var named []string
	for name, text := range documents(t) {
		if !strings.HasPrefix(name, "docs/") {
			continue
		}
		for _, words := range matches(command, text) {
			noun, _, _ := strings.Cut(words, " ")
			named = append(named, noun)
		}
	}
	for _, c := range cli.Command().Commands() {
		if c.IsAvailableCommand() && c.HasAvailableSubCommands() && !slices.Contains(named, c.Name()) {
			t.Errorf("the manual never mentions %s", c.CommandPath())
		}
	}
}

// TestTranscripts runs the commands in the documents' console blocks from the repository root, and compares their
// output with the documented output. In a block, each command follows a "$" prompt and precedes its output.
func TestTranscripts(t *testing.T) {
	t.Parallel()
	zeph := buildZeph(t)
	for name, text := range documents(t) {
		for _, block := range matches(regexp.MustCompile("(?s)```console\n(.*?)```"), text) {
			for _, transcript := range strings.Split("\n"+block, "\n$ ")[1:] {
				command, want, _ := strings.Cut(transcript, "\n")
				got, err := runLine(zeph, command)
				if strings.TrimSpace(got) != strings.TrimSpace(want) || err != nil {
					t.Errorf("%s: %s: %v\ngot\n%s\nwant\n%s", name, command, err, got, want)
				}
			}
		}
	}
}

func TestDemo(t *testing.T) {
	t.Parallel()
	zeph := buildZeph(t)
	if out, err := runLine(zeph, "ZEPH="+zeph+" sh scripts/demo-placement.sh"); err != nil {
		t.Errorf("demo: %v\n%s", err, out)
	}
}

// runLine runs a shell command line in the repository root, using the given binary for "zeph".
func runLine(zeph, line string) (string, error) {
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(zeph)+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// bin is the temporary directory that holds the zeph binary compiled by the function "built". It is empty if no test
// needed the binary.
var bin string

func TestMain(m *testing.M) {
	code := m.Run()
	if bin != "" {
		os.RemoveAll(bin)
	}
	os.Exit(code)
}

var built = sync.OnceValues(func() (zeph string, err error) {
	if bin, err = os.MkdirTemp("", "zeph-docs-"); err != nil {
		return "", err
	}
	zeph = filepath.Join(bin, "zeph")
	return zeph, programs.Put("client", zeph)
})

func buildZeph(t *testing.T) string {
	t.Helper()
	zeph, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return zeph
}

// matches returns the first capture group of each match of pattern in text.
func matches(pattern *regexp.Regexp, text string) []string {
	var found []string
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	return found
}
