package v1

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// looks lists the read-only commands whose JSON output users' scripts rely on.
var looks = []string{
	"status", "health", "health detail", "df", "osd df", "osd tree", "osd ls", "osd dump", "osd ok-to-stop 1", "osd safe-to-destroy 1",
	"pg ls", "pg dump", "pg map demo/x", "pg query 1.0", "pg list-inconsistent 1.0", "pg unfound list 1.0", "pool ls", "pool get demo", "heartbeat matrix",
	"mon ls", "mon dump", "flag ls", "config ls", "config get osd", "crush dump", "crush rule ls", "log", "version",
	"ls demo", "ls -l demo", "stat demo/x", "xattr ls demo/x", "omap ls demo/x", "gc demo --dry-run", "bench write demo --seconds 0.1",
}

// output is the structure of the JSON that the commands in looks print: the type of each value, by command and key
// path.
type output map[string]string

// output runs the read-only commands listed in looks with the given release's CLI, and returns the structure of their
// JSON output.
func (c *cluster) output(p programs) output {
	c.t.Helper()
	o := make(output)
	for _, look := range looks {
		o.add(look+" ", c.look(p, look))
	}
	return o
}

// look runs a command with the given release's CLI, and decodes its JSON output.
func (c *cluster) look(p programs, command string) (v any) {
	c.t.Helper()
	text := c.zeph(p, append(strings.Fields(command), "-o", "json")...)
	if err := json.Unmarshal(text, &v); err != nil {
		c.t.Errorf("zeph %s -o json: %v: %s", command, err, text)
	}
	return v
}

// add adds a value and everything nested in it. List elements that have names, such as settings, are keyed by name.
func (o output) add(path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			o.add(path+"."+key, value)
		}
	case []any:
		o[path+"[]"] = "list"
		for _, element := range v {
			name := ""
			if fields, ok := element.(map[string]any); ok {
				name, _ = fields["name"].(string)
			}
			o.add(path+"["+name+"]", element)
		}
	default:
		o[path] = fmt.Sprintf("%T", v)
	}
}

// compare checks that every JSON key path in o still exists in now, with the same type.
func (o output) compare(t *testing.T, now output) {
	t.Helper()
	for _, path := range slices.Sorted(maps.Keys(o)) {
		if now[path] != o[path] {
			t.Errorf("zeph %s was %s, and is %q now", path, o[path], now[path])
		}
	}
}
