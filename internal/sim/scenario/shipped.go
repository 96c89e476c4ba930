package scenario

import (
	"embed"
	"fmt"
	"strings"
)

//go:embed shipped
var shipped embed.FS

// Shipped returns the sorted names of the built-in scenarios.
func Shipped() []string {
	files, err := shipped.ReadDir("shipped")
	if err != nil {
		panic("scenario: Shipped: " + err.Error())
	}
	var names []string
	for _, f := range files {
		names = append(names, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	return names
}

// Text returns the YAML source of a built-in scenario.
func Text(name string) ([]byte, error) {
	text, err := shipped.ReadFile("shipped/" + name + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("%w", unknownWord("scenario", name, Shipped()))
	}
	return text, nil
}
