//go:build !windows

package sandbox

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Languages lists the commands that are followed to their installations, if they are links.
var Languages = strings.Fields("python python3 pypy3 go node deno ruby perl java javac cc c++ gcc g++ clang rustc cargo ghc ocaml julia")

// keptVariables are the variables of the user's environment that select a locale, a version of a language, or its
// libraries. They make nothing readable.
var keptVariables = strings.Fields(`LANG LC_ALL LC_CTYPE TZ GOROOT JAVA_HOME PYENV_VERSION RBENV_VERSION RUSTUP_TOOLCHAIN
	CONDA_PREFIX VIRTUAL_ENV LD_LIBRARY_PATH PYTHONPATH NODE_PATH DEVELOPER_DIR SDKROOT`)

// installationMarks identify a directory that holds nothing but software: that of conda, of pyenv or rbenv, of Go, of a
// JDK, or of Homebrew.
var installationMarks = []string{"conda-meta", "shims", "pkg/tool", "lib/jvm.cfg", "Cellar"}

// installationParts are the entries beside any other directory of commands that those commands need. The rest may be
// anything, as in ~/.local or in a project that has a bin directory.
var installationParts = []string{"lib", "lib64", "libexec", "include", "pyvenv.cfg"}

// findTools returns the trees that programs can read, and their environment.
func findTools() (trees, env []string) {
	home, _ := os.UserHomeDir() // "" is in no tree
	holdsHome := func(dir string) bool { return home != "" && contains(dir, home) }
	add := func(tree string) {
		tree, err := resolve(tree)
		isCovered := slices.ContainsFunc(trees, func(other string) bool { return within(other, tree) })
		if err == nil && !isCovered && !holdsHome(tree) {
			trees = append(trees, tree)
		}
	}
	addCommands := func(dir string) {
		prefix := filepath.Dir(dir)
		isMarked := slices.ContainsFunc(installationMarks, func(mark string) bool { return exists(filepath.Join(prefix, mark)) })
		if isMarked {
			add(prefix)
		}
		add(dir)
		if filepath.Base(dir) == "bin" && !holdsHome(prefix) {
			for _, part := range installationParts {
				add(filepath.Join(prefix, part))
			}
		}
	}
	for _, pattern := range systemTrees {
		matches, _ := filepath.Glob(pattern) // the patterns are valid
		for _, tree := range matches {
			add(tree)
		}
	}
	var path []string
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if filepath.IsAbs(dir) && !holdsHome(dir) {
			path = append(path, dir)
			addCommands(filepath.Clean(dir))
		}
	}
	for _, name := range Languages {
		if file, err := exec.LookPath(name); err == nil {
			if file, err = resolve(file); err == nil {
				addCommands(filepath.Dir(file))
			}
		}
	}
	env = []string{"PATH=" + strings.Join(path, ":"), "USER=student", "LOGNAME=student"}
	for _, name := range keptVariables {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	// These are found through $HOME, which is another directory in a box.
	for _, v := range []struct{ name, dir, part string }{{"RUSTUP_HOME", ".rustup", "."}, {"PYTHONUSERBASE", ".local", "lib"}} {
		dir := os.Getenv(v.name)
		if dir == "" {
			dir = filepath.Join(home, v.dir)
		}
		if tree := filepath.Join(dir, v.part); filepath.IsAbs(tree) && exists(tree) {
			add(tree)
			env = append(env, v.name+"="+dir)
		}
	}
	return trees, env
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// within reports whether a path is a tree or lies in it. Both must be resolved.
func within(tree, path string) bool { return path == tree || strings.HasPrefix(path, tree+"/") }
