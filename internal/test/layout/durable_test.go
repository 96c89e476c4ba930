package layout

import (
	"go/ast"
	"slices"
	"testing"
)

// writers are the packages that write files which a daemon reads when it restarts. These files must be complete after a
// power failure, so the packages write them through internal/disk/durable.
var writers = []string{"internal/lab", "internal/run/runninglab", "internal/run/daemon", "internal/run/realtime", "pkg/store/disk", "internal/run/consensus", "internal/run/mondaemon", "internal/run/osddaemon"}

// notDurable are the functions of package os that create or rename a file or directory without syncing it.
var notDurable = []string{"WriteFile", "Rename", "Link", "Symlink", "Mkdir", "MkdirAll"}

// syncsItself maps each file that may call the functions in notDurable to the reason for the exception.
var syncsItself = map[string]string{
	"internal/lab/network.go":             "writes to /proc",
	"internal/run/consensus/make.go":      "syncs the folder itself, except in tests",
	"internal/run/consensus/openlog.go":   "syncs the folder itself, except in tests",
	"internal/run/consensus/snapshots.go": "syncs the folder itself, except in tests",
}

// TestWritersUseDurable checks that no package in writers calls a function in notDurable.
func TestWritersUseDurable(t *testing.T) {
	packages := ourPackages(t)
	for _, name := range writers {
		if len(packages[name]) == 0 {
			t.Errorf("%s: there is no such package", name)
		}
		for file, tree := range packages[name] {
			if syncsItself[file] != "" {
				continue
			}
			ast.Inspect(tree, func(n ast.Node) bool {
				call, ok := n.(*ast.SelectorExpr)
				if !ok || !slices.Contains(notDurable, call.Sel.Name) {
					return true
				}
				if from, ok := call.X.(*ast.Ident); ok && from.Name == "os" {
					t.Errorf("%s: os.%s: a power failure could undo it: use internal/disk/durable", file, call.Sel.Name)
				}
				return true
			})
		}
	}
}
