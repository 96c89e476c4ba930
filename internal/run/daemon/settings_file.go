package daemon

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/spf13/pflag"

	"zeph/internal/run/realtime"
	"zeph/internal/text/yamlfile"
)

// Words is the annotation for a flag whose value consists of several words, which a --config file may give as a list.
const Words = "words"

// notInFile lists the flags that have no effect in a --config file.
var notInFile = []string{"config", "help", "version"}

// fromFile sets flags from a YAML file. The keys are the names of the flags, where _ may stand for -, as in ceph.conf.
func fromFile(flags *pflag.FlagSet, path string) []error {
	pairs, err := readPairs(path)
	if err != nil {
		return []error{err}
	}
	var errs []error
	file := make(map[string][]string)
	for _, p := range pairs {
		key := realtime.ScalarText(p.Key)
		name := strings.ReplaceAll(key, "_", "-")
		_, repeated := file[name]
		switch f := flags.Lookup(name); {
		case f == nil || slices.Contains(notInFile, name):
			err = yamlfile.Errorf(p.Key, "unknown setting %q", key)
		case repeated:
			err = yamlfile.Errorf(p.Key, "the setting %q is repeated", name)
		default:
			file[name], err = valuesOf(f, p.Value)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
	}
	return append(errs, fill(flags, path, func(name string) ([]string, bool) { return file[name], file[name] != nil })...)
}

// readPairs returns the keys and values of a --config file.
func readPairs(path string) ([]*ast.MappingValueNode, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--config: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, yamlfile.MaxSize+1))
	if err != nil {
		return nil, fmt.Errorf("--config: %w", err)
	}
	body, err := yamlfile.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	switch body := body.(type) {
	case nil, *ast.NullNode:
		return nil, nil
	case *ast.MappingNode:
		return body.Values, nil
	}
	return nil, fmt.Errorf("%s: expected YAML, with lines such as log-level: debug", path)
}

// valuesOf returns a flag's values from the file, or nil if the file leaves it empty. Values are kept as written, so a
// name such as 007 does not become a number.
func valuesOf(f *pflag.Flag, n ast.Node) ([]string, error) {
	if n.Type() == ast.NullType {
		return nil, nil
	}
	items := []ast.Node{n}
	if list, ok := n.(*ast.SequenceNode); ok {
		items = list.Values
	}
	var values []string
	for _, item := range items {
		if _, ok := item.(ast.ScalarNode); !ok || item.Type() == ast.NullType {
			return nil, yamlfile.Errorf(item, "%s: expected a string or a number, not a %s", f.Name, strings.ToLower(item.Type().String()))
		}
		values = append(values, realtime.ScalarText(item))
	}
	switch _, repeatable := f.Value.(pflag.SliceValue); {
	case repeatable || len(values) <= 1:
		return values, nil
	case f.Annotations[Words] != nil:
		return []string{strings.Join(values, " ")}, nil
	}
	return nil, yamlfile.Errorf(n, "%s: expected one value, not a list of %d", f.Name, len(values))
}
