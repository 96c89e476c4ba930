package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A shape is a command's output with the concrete values removed. For text output, the shape is a string with
// placeholders. For JSON output, it is the same JSON with every number set to 0, every string to "" and every boolean
// to false, and with each list's elements merged into one. A path identifies a value within a shape, as in
// ".pools[].name".

var (
	// dataKeys matches the paths of JSON objects whose keys are data, such as health codes, rather than field names. In
	// a shape, such keys are replaced by "*".
	dataKeys = regexp.MustCompile(`\.(checks|stats_by_class)$`)
	// transient matches the paths of values that vary with load, or that are missing in an in-process cluster.
	transient = regexp.MustCompile(`(_sec|\.progress_events\..*|\.(ops|hb_peers|network_ping_times|pool_statfs|histogram)\[\]|` +
		`(public|cluster|back|front)_addrs\.addrvec\[\])$`)
	placeholders = compiled([][2]string{
		{`[0-9a-f]{8}-[0-9a-f-]{27}`, "UUID"}, {`\d{4}-\d\d-\d\dT[\d:.+]+`, "TIME"}, {`\[v2:.*?\]|v2:[^\s}]*`, "ADDR"},
		{`ceph version \S+ \(.*\) \w+`, "ceph version N (BUILD) RELEASE"},
		{`(?m); [^;]*(op/s|/s recovering)|^.*client io.*$|^.*nothing is going on$`, ""}, // depends on the load
		{`\b[\d.]+ ([KMGT]i)?B\b`, "SIZE"}, {`\d+(\.[0-9a-f]+)?`, "N"}, {`[ \t]+`, " "},
	})
)

// compiled turns each pair of a regular expression and its replacement into a function that applies the replacement.
func compiled(pairs [][2]string) (replacers []func(string) string) {
	for _, pair := range pairs {
		re := regexp.MustCompile(pair[0])
		replacers = append(replacers, func(text string) string { return re.ReplaceAllString(text, pair[1]) })
	}
	return replacers
}

func (s *cephStep) shapeOf(output cephOutput) any {
	text := strings.TrimSpace(output.Stdout)
	var value any
	if strings.IndexAny(text, "[{") == 0 && json.Unmarshal([]byte(text), &value) == nil && (s.isJSON() || !s.has("own")) {
		// Ignore the partial JSON that Ceph prints when it hits an error after starting its reply.
		if output.Code != 0 && len(flatten(value, "")) == 2 {
			return ""
		}
		return s.merge(nil, value, "")
	}
	if s.has("own") && (!s.isJSON() || s.section == "changes") {
		return ""
	}
	if s.has("header") {
		text, _, _ = strings.Cut(text, "\n")
	}
	if s.has("mask") {
		text = regexp.MustCompile(s.options["mask"]).ReplaceAllString(text, "")
	}
	for _, replace := range placeholders {
		text = replace(text)
	}
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// merge merges the shape of a JSON value into an existing shape, which may be nil, and returns the result.
func (s *cephStep) merge(shape, value any, path string) any {
	switch value := value.(type) {
	case map[string]any:
		merged, ok := shape.(map[string]any)
		if !ok {
			merged = make(map[string]any)
		}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			inner := value[key]
			if dataKeys.MatchString(path) || slices.Contains(strings.Split(s.options["maps"], ","), path+".*") {
				key = "*"
			}
			if !transient.MatchString(path + "." + key) {
				merged[key] = s.merge(merged[key], inner, path+"."+key)
			}
		}
		return merged
	case []any:
		merged, _ := shape.([]any)
		for _, element := range value {
			if !transient.MatchString(path + "[]") {
				merged = []any{s.merge(append(merged, nil)[0], element, path+"[]")}
			}
		}
		return append([]any{}, merged...)
	case float64:
		return 0.0
	case string:
		return ""
	case bool:
		return false
	}
	return nil
}

// flatten returns the type of each path in a shape.
func flatten(shape any, path string) map[string]string {
	types := map[string]string{path: fmt.Sprintf("%T", shape)}
	if object, ok := shape.(map[string]any); ok {
		for key, inner := range object {
			maps.Copy(types, flatten(inner, path+"."+key))
		}
	} else if list, ok := shape.([]any); ok && len(list) > 0 {
		maps.Copy(types, flatten(list[0], path+"[]"))
	}
	return types
}

var lastStep = regexp.MustCompile(`(\.[^.\[]*|\[\])$`)

// compare returns the differences between Zeph's output shape and Ceph's. Keys that appear only in Ceph's output are
// recorded in the "omitted" map.
func (s *cephStep) compare(ours, theirs any, omitted map[string]map[string]bool) (differences []string) {
	_, isText := ours.(string)
	if _, wantText := theirs.(string); isText || wantText {
		if !isText || !wantText || ours != theirs {
			differences = append(differences, fmt.Sprintf("the output is\n%.400v\nbut Ceph's is\n%.400v", ours, theirs))
		}
		return differences
	}
	got, want := flatten(ours, ""), flatten(theirs, "")
	for path, kind := range got {
		parent := lastStep.ReplaceAllString(path, "")
		isExtra := want[path] == "" && want[parent] != "" && !slices.Contains(strings.Split(s.options["extra"], ","), path)
		if isExtra || want[path] != "" && want[path] != kind {
			differences = append(differences, fmt.Sprintf("%s has the type %s, but in Ceph %q", path, kind, want[path]))
		}
	}
	for path := range want {
		if parent := lastStep.ReplaceAllString(path, ""); got[path] == "" && got[parent] != "" {
			name := strings.TrimSuffix(parent, "[]")
			if name = name[strings.LastIndex(name, ".")+1:]; name == "" {
				name = strings.TrimSuffix(s.line, " --format json")
			}
			if omitted[name] == nil {
				omitted[name] = make(map[string]bool)
			}
			omitted[name][strings.TrimPrefix(path[len(parent):], ".")] = true
		}
	}
	return differences
}

// recording holds the exit code and output shape that a real Ceph produced for one step.
type recording struct {
	code  int
	shape any
}

// writeRecording writes one line per command, or one per cluster state if the command's result differs between states.
// Large JSON objects recur in many replies, so they are defined once and then referred to as $N.
func writeRecording(t *testing.T, steps []cephStep, outputs map[string]cephOutput) {
	var definitions, results []string
	var encode func(shape any) string
	encode = func(shape any) string {
		if list, ok := shape.([]any); ok && len(list) > 0 {
			return "[" + encode(list[0]) + "]"
		}
		object, ok := shape.(map[string]any)
		if !ok {
			text, _ := json.Marshal(shape)
			return string(text)
		}
		var fields []string
		for _, key := range slices.Sorted(maps.Keys(object)) {
			fields = append(fields, strconv.Quote(key)+":"+encode(object[key]))
		}
		text := "{" + strings.Join(fields, ",") + "}"
		if len(text) < 100 {
			return text
		}
		if !slices.Contains(definitions, text) {
			definitions = append(definitions, text)
		}
		return fmt.Sprint("$", slices.Index(definitions, text))
	}
	states := make(map[string][]string)
	for _, s := range steps {
		if output, ok := outputs[s.key()]; ok {
			result := fmt.Sprintf("%s\t%d\t%s", s.name, output.Code, encode(s.shapeOf(output)))
			if states[result] = append(states[result], s.state); len(states[result]) == 1 {
				results = append(results, result)
			}
		}
	}
	text := "# Exit codes and output shapes of Ceph 16: command, exit code, shape, states. Written by: make test-ceph\n"
	for i, definition := range definitions {
		text += fmt.Sprintf("$%d\t%s\n", i, definition)
	}
	slices.Sort(results)
	for _, result := range results {
		text += result + "\t" + strings.Join(states[result], ",") + "\n"
	}
	if err := os.WriteFile(cephRecorded, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}

func readRecording(t *testing.T) map[string]recording {
	definitions, recorded := make(map[string]string), make(map[string]recording)
	reference := regexp.MustCompile(`\$\d+`)
	expand := func(text string) string {
		return reference.ReplaceAllStringFunc(text, func(name string) string { return definitions[name] })
	}
	for line := range strings.Lines(readFile(t, cephRecorded)) {
		switch fields := strings.Split(strings.TrimSpace(line), "\t"); len(fields) {
		case 2:
			definitions[fields[0]] = expand(fields[1])
		case 4:
			var r recording
			if err := json.Unmarshal([]byte("["+fields[1]+","+expand(fields[2])+"]"), &[]any{&r.code, &r.shape}); err != nil {
				t.Fatalf("%s: %s: %v", cephRecorded, fields[0], err)
			}
			for state := range strings.SplitSeq(fields[3], ",") {
				recorded[state+"\t"+fields[0]] = r
			}
		}
	}
	return recorded
}
