package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Compiling takes far longer than testing, so all mutants that change only function bodies are compiled together. Each
// changed body is put in front of the original, and an environment variable selects the one that runs:
//
//	func (pg *PG) leaseHeld() bool {
//		if plantedBug == "no-lease" { return func() bool { return true }() }
//		return pg.now.Mono < pg.pri.leases.until
//	}

// selector is the environment variable that names the active mutant. internal/test/testenv keeps only this prefix.
const selector = "ZEPH_TEST_MUTANT"

// merge returns the files that contain the mutants, keyed by path, and the names of the mutants that they contain.
func merge(root fs.FS, all []mutant) (files map[string]string, merged map[string]bool) {
	merged = map[string]bool{}
	originals, branches := map[string]source{}, map[string]map[int]string{} // by path; branches also by function
	for _, m := range all {
		edited, err := m.editedFiles(root)
		sources, fits := map[string]source{}, err == nil
		for file, text := range edited {
			if _, known := originals[file]; !known {
				b, _ := fs.ReadFile(root, file) // editedFiles has read it
				originals[file], branches[file] = parseSource(string(b)), map[int]string{}
			}
			sources[file] = parseSource(text)
			fits = fits && sources[file].file != nil && slices.Equal(sources[file].between, originals[file].between)
		}
		if !fits {
			continue
		}
		merged[m.name] = true
		for file, s := range sources {
			for i, f := range s.funcs {
				if o := originals[file]; s.of(f.Body) != o.of(o.funcs[i].Body) {
					branches[file][i] += s.branch(m.name, f)
				}
			}
		}
	}
	files = map[string]string{}
	for file, o := range originals {
		if len(branches[file]) == 0 {
			continue
		}
		var b strings.Builder
		for i, f := range o.funcs {
			b.WriteString(o.between[i] + "{" + branches[file][i] + o.of(f.Body)[1:])
		}
		files[file] = b.String() + o.between[len(o.funcs)]
		files[path.Join(path.Dir(file), "planted_bug.go")] = fmt.Sprintf(
			"package %s\n\nimport \"os\"\n\nvar plantedBug = os.Getenv(%q)\n", o.file.Name, selector)
	}
	return files, merged
}

// source is a Go file, cut at the braces of its function bodies.
type source struct {
	text    string
	file    *ast.File // nil if the text is not valid Go
	funcs   []*ast.FuncDecl
	between []string // the text before each body, and after the last
}

func parseSource(text string) source {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return source{}
	}
	s, from := source{text: text, file: file}, file.FileStart
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
			s.funcs, s.between = append(s.funcs, f), append(s.between, s.slice(from, f.Body.Pos()))
			from = f.Body.End()
		}
	}
	s.between = append(s.between, s.slice(from, file.FileEnd))
	return s
}

func (s source) slice(from, to token.Pos) string {
	return s.text[from-s.file.FileStart : to-s.file.FileStart]
}

func (s source) of(n ast.Node) string { return s.slice(n.Pos(), n.End()) }

// branch returns a statement that runs the body of f and returns, if the named mutant is active. The body is a function
// literal, because labels must be unique within a function.
func (s source) branch(name string, f *ast.FuncDecl) string {
	if f.Type.Results == nil {
		return fmt.Sprintf("if plantedBug == %q { func() %s(); return }\n", name, s.of(f.Body))
	}
	return fmt.Sprintf("if plantedBug == %q { return func() %s %s() }\n", name, s.of(f.Type.Results), s.of(f.Body))
}
