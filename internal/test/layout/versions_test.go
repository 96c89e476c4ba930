package layout

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/mod/modfile"
)

// TestModulesAgree checks that the modules that import Zeph require the same version of each dependency. Otherwise,
// every package above that dependency is compiled once for each version.
func TestModulesAgree(t *testing.T) {
	type use struct{ version, file string }
	first, modules := map[string]use{}, 0
	for _, pattern := range []string{"../../../go.mod", "../../../[^.]*/go.mod", "../../../gateway/*/go.mod", "../../../test/*/go.mod"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			m, err := modfile.Parse(file, text, nil)
			if err != nil {
				t.Fatal(err)
			}
			if modules > 0 && len(m.Replace) == 0 {
				continue // it does not import the main module
			}
			modules++
			for _, r := range m.Require {
				isOurs := slices.ContainsFunc(m.Replace, func(p *modfile.Replace) bool { return p.Old.Path == r.Mod.Path })
				switch other, isKnown := first[r.Mod.Path]; {
				case isOurs:
				case !isKnown:
					first[r.Mod.Path] = use{r.Mod.Version, file}
				case other.version != r.Mod.Version:
					t.Errorf("%s requires %v, but %s has %s", file, r.Mod, other.file, other.version)
				}
			}
		}
	}
	if modules < 2 {
		t.Errorf("found %d modules", modules)
	}
}
