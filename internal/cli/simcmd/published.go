package simcmd

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
)

// published holds the studies that docs/internals/validation.md compares with their sources. Unlike scenario.Shipped,
// they are not lessons of the web UI.
//
//go:embed published
var published embed.FS

// builtInNames returns the sorted names of the built-in scenarios and studies.
func builtInNames() []string {
	files, err := published.ReadDir("published")
	if err != nil {
		panic("simcmd: builtInNames: " + err.Error())
	}
	names := scenario.Shipped()
	for _, f := range files {
		names = append(names, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	slices.Sort(names)
	return names
}

// builtInText returns the file for one of the builtInNames.
func builtInText(name string) ([]byte, error) {
	if text, err := published.ReadFile("published/" + name + ".yaml"); err == nil {
		return text, nil
	}
	text, err := scenario.Text(name)
	if near := scenario.Nearest(name, builtInNames()); err != nil && near != "" {
		err = fmt.Errorf("scenario %q: did you mean %s?", name, near)
	}
	return text, err
}
