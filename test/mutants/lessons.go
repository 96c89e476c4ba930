package main

import (
	"bytes"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// recordings is the file that holds the lessons of zeph learn why.
const recordings = "internal/web/ui/static/lessons/why.json"

// taught lists the mutants that test/lessons uses. All of them are in internal/core/pg.
var taught = []string{"ack-local", "keep-divergent", "lease-unchecked", "no-dedup", "no-prior", "no-undo-record", "no-up-thru"}

// buildLessons builds test/lessons. To compile the cores only once, it includes all the taught mutants, behind a
// switch that exists only in this build.
func buildLessons(ctx context.Context, root, program string, all []mutant) error {
	files := map[string]string{
		"internal/core/pg/planted.go": "package pg\n\nvar Planted string\n",
		"test/lessons/planted.go": "package main\n\nimport \"zeph/internal/core/pg\"\n\n" +
			"func init() { plant = func(name string) { pg.Planted = name } }\n",
	}
	for _, name := range taught {
		i := slices.IndexFunc(all, func(m mutant) bool { return m.name == name })
		if i < 0 {
			return fmt.Errorf("a lesson needs the mutant %s, but there is none with that name", name)
		}
		if err := all[i].addBehindSwitch(root, files); err != nil {
			return fmt.Errorf("mutant %s: %w", name, err)
		}
	}
	dir, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, root, files)
	if err != nil {
		return err
	}
	args := []string{"build", "-overlay", overlay, "-ldflags=-s -w", "-o", program}
	for _, pkg := range []string{"core/pg", "core/osd", "sim"} { // the lessons run for far less time than the compiler
		args = append(args, "-gcflags=zeph/internal/"+pkg+"=-N -l -dwarf=false")
	}
	cmd := exec.CommandContext(ctx, "go", append(args, "./test/lessons")...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

// recordLessons runs the binary that buildLessons has built, and returns the recordings.
func recordLessons(ctx context.Context, root, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	var errs bytes.Buffer
	cmd.Dir, cmd.Stderr = root, &errs
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &errs)
	}
	return out, nil
}

// writeLessons records the lessons, and leaves the recorder in bin/.
func writeLessons(ctx context.Context, all []mutant) error {
	program := filepath.Join("bin", "lessons")
	if err := buildLessons(ctx, ".", program, all); err != nil {
		return err
	}
	text, err := recordLessons(ctx, ".", program)
	if err != nil {
		return err
	}
	return os.WriteFile(recordings, text, 0o644)
}

// addBehindSwitch adds a mutant to the files of an overlay. Each function that the mutant changes gets a mutated twin,
// which it calls if Planted is the mutant's name.
func (m *mutant) addBehindSwitch(root string, files map[string]string) error {
	edited, err := m.editedFiles(os.DirFS(root))
	if err != nil {
		return err
	}
	for path, mutated := range edited {
		original, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			return err
		}
		if files[path] == "" {
			files[path] = string(original)
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, mutated, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		source := func(from, to token.Pos) string { return mutated[from-file.FileStart : to-file.FileStart] }
		for _, decl := range file.Decls {
			if bytes.Contains(original, []byte(source(decl.Pos(), decl.End()))) {
				continue
			}
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !strings.Contains(files[path], source(f.Pos(), f.Body.Lbrace+1)) {
				return fmt.Errorf("%s: a lesson's mutant may change only the bodies of functions", path)
			}
			twin := f.Name.Name + "_" + strings.ReplaceAll(m.name, "-", "_")
			head := source(f.Pos(), f.Body.Lbrace+1)
			files[path] = strings.Replace(files[path], head, fmt.Sprintf("%s if Planted == %q { %s };", head, m.name, forward(f, twin)), 1) +
				"\n" + source(f.Pos(), f.Name.Pos()) + twin + source(f.Name.End(), f.End()) + "\n"
		}
	}
	return nil
}

// forward returns the statements with which f passes its call on to a function with the same signature.
func forward(f *ast.FuncDecl, to string) string {
	var args []string
	for _, field := range f.Type.Params.List {
		for _, name := range field.Names {
			args = append(args, name.Name)
		}
	}
	if f.Recv != nil {
		to = f.Recv.List[0].Names[0].Name + "." + to
	}
	call := to + "(" + strings.Join(args, ", ") + ")"
	if f.Type.Results == nil {
		return call + "; return"
	}
	return "return " + call
}
