package manual

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/internal/text/shell"
)

var updateFigures = flag.Bool("update-figures", false, "write the figures that TestFigures computes into the manual")

// TestFigures runs the commands behind the simulated figures that the manual quotes, and compares the figures. The
// package's documentation describes the files in testdata/figures.
func TestFigures(t *testing.T) {
	testenv.Long(t, "runs the studies that the manual quotes")
	zeph := buildZeph(t)
	for _, s := range studies(t) {
		t.Run(s.name, func(t *testing.T) {
			for _, need := range s.needs {
				testenv.Program(t, need.program, need.debian)
			}
			var result any
			for _, line := range s.lines {
				if line.command != "" {
					result = line.run(t, zeph)
				} else {
					line.compare(t, result)
				}
			}
		})
	}
}

// TestFiguresAreQuoted checks, without running anything, that the manual still has each command and passage.
func TestFiguresAreQuoted(t *testing.T) {
	t.Parallel()
	for _, s := range studies(t) {
		for _, line := range s.lines {
			text := line.text(t)
			if line.command == "" {
				line.locate(t, text)
			} else if line.isQuoted && !strings.Contains(oneLine(text), line.command) {
				t.Errorf("%s does not have the command %s", line.page, line.command)
			}
		}
	}
}

// oneLine joins a text's lines, and the continuation lines of its commands.
func oneLine(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "\\\n", " ")), " ")
}

type study struct {
	name  string
	needs []studyNeed
	lines []studyLine
}

// studyNeed is a program that a study runs, with the Debian package that provides it.
type studyNeed struct{ program, debian string }

// studyLine is a command, or a passage with figures from the last command's result.
type studyLine struct {
	page, dir string
	command   string
	isQuoted  bool // the page has the command in full
	passage   string
}

func studies(t *testing.T) (all []study) {
	files, err := filepath.Glob("testdata/figures/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no figures: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s, at := study{name: strings.TrimSuffix(filepath.Base(file), ".txt")}, studyLine{dir: "."}
		for line := range strings.Lines(string(text)) {
			switch word, rest, _ := strings.Cut(strings.TrimSpace(line), " "); word {
			case "", "#":
			case "needs":
				program, debian, _ := strings.Cut(rest, ":")
				s.needs = append(s.needs, studyNeed{program, debian})
			case "page":
				at.page = rest
			case "cd":
				at.dir = rest
			case "$", "$?":
				s.lines = append(s.lines, studyLine{page: at.page, dir: at.dir, command: rest, isQuoted: word == "$"})
			case ">":
				s.lines = append(s.lines, studyLine{page: at.page, passage: rest})
			default:
				t.Fatalf("%s: unknown line %q", file, line)
			}
		}
		all = append(all, s)
	}
	return all
}

var outFlag = regexp.MustCompile(`--out \S+`)

func (l studyLine) run(t *testing.T, zeph string) (result any) {
	if strings.HasPrefix(l.command, "go test ") {
		return l.runGoTest(t, zeph)
	}
	dir := t.TempDir()
	command := outFlag.ReplaceAllLiteralString(l.command, "--out "+shell.Quote(filepath.Join(dir, "study")))
	file := filepath.Join(dir, "result.json")
	if out, err := runLine(zeph, fmt.Sprintf("cd %s && %s -o json >%s", l.dir, command, shell.Quote(file))); err != nil {
		t.Fatalf("%s: %v\n%s", l.command, err, out)
	}
	text, err := os.ReadFile(file)
	if err = errors.Join(err, json.Unmarshal(text, &result)); err != nil {
		t.Fatalf("%s: %v", l.command, err)
	}
	return result
}

// runGoTest returns the output of a command of the form "go test PACKAGE FLAGS".
func (l studyLine) runGoTest(t *testing.T, zeph string) string {
	programs.Reads(filepath.Join(root, l.dir, strings.Fields(l.command)[2]))
	out, err := runLine(zeph, fmt.Sprintf("cd %s && %s -vet=off", l.dir, l.command))
	if err != nil {
		t.Fatalf("%s: %v\n%s", l.command, err, out)
	}
	return out
}

func (l studyLine) text(t *testing.T) string {
	text, err := os.ReadFile(filepath.Join(root, l.page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var action = regexp.MustCompile(`\{\{.*?\}\}`)

// locate returns where the passage's figures start and end in the page.
func (l studyLine) locate(t *testing.T, text string) []int {
	literals := action.Split(l.passage, -1)
	for i, literal := range literals {
		literals[i] = strings.NewReplacer(" ", `\s+`, "…", `[^|]*?`).Replace(regexp.QuoteMeta(literal))
	}
	found := regexp.MustCompile(strings.Join(literals, `(\d(?:[\d,.]*\d)?(?:e-\d+)?)`)).FindAllStringSubmatchIndex(text, -1)
	if len(found) != 1 {
		t.Errorf("%s has this passage %d times, want once: %s", l.page, len(found), l.passage)
		return nil
	}
	return found[0][2:]
}

func (l studyLine) compare(t *testing.T, result any) {
	text := l.text(t)
	spans := l.locate(t, text)
	if spans == nil {
		return
	}
	updated := text
	for i, source := range slices.Backward(action.FindAllString(l.passage, -1)) {
		var figure strings.Builder
		parsed, err := template.New("").Funcs(figureFuncs(result)).Parse(source)
		if err == nil {
			err = parsed.Execute(&figure, nil)
		}
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		start, end := spans[2*i], spans[2*i+1]
		if text[start:end] != figure.String() && !*updateFigures {
			t.Errorf("%s:%d says %s, but %s is %s: run this test with -update-figures, and reread the text around it",
				l.page, strings.Count(text[:start], "\n")+1, text[start:end], source, &figure)
		}
		updated = updated[:start] + figure.String() + updated[end:]
	}
	if *updateFigures {
		if err := os.WriteFile(filepath.Join(root, l.page), []byte(updated), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// figureFuncs returns the functions that a passage can call. The templates turn their panics into errors.
func figureFuncs(result any) template.FuncMap {
	ofPoint := func(field string) any {
		return func(column string, values ...string) float64 {
			return number(lookUp(point(result, values), "means", column, field))
		}
	}
	ofDifference := func(field string) any {
		return func(column string) float64 {
			return number(lookUp(result, "comparisons", 0, "differences", column, field))
		}
	}
	return template.FuncMap{
		"mean": ofPoint("mean"), "margin": ofPoint("margin"),
		"diff": ofDifference("mean"), "diffMargin": ofDifference("margin"),
		"at":    func(path ...any) float64 { return number(lookUp(result, path...)) },
		"over":  func(a, b float64) float64 { return a / b },
		"minus": func(a, b float64) float64 { return a - b },
		"times": func(a, b float64) float64 { return a * b },
		"n":     func(decimals int, x float64) string { return strconv.FormatFloat(x, 'f', decimals, 64) },
		"e":     scientific,
		"eDown": func(x float64) string { return scientific(twoDigits(x, math.Floor)) },
		"eUp":   func(x float64) string { return scientific(twoDigits(x, math.Ceil)) },

		"printed": func(pattern string) (float64, error) { return printed(result.(string), pattern) },
		"commas":  func(digits string) string { return lastThousand.ReplaceAllString(digits, "$1,$2") },
	}
}

func scientific(x float64) string { return strings.Replace(fmt.Sprintf("%.1e", x), "e-0", "e-", 1) }

// twoDigits rounds x to two significant digits. zeph durability rounds the ends of an interval outward.
func twoDigits(x float64, round func(float64) float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(x))-1)
	return round(x/unit) * unit
}

// lastThousand finds the place for the separator in a whole number below a million.
var lastThousand = regexp.MustCompile(`^(\d{1,3})(\d{3})$`)

// printed returns the number that the pattern's group captures in a test's output. The pattern must match once.
func printed(output, pattern string) (float64, error) {
	found := matches(regexp.MustCompile(pattern), output)
	if len(found) != 1 {
		return 0, fmt.Errorf("the pattern has %d matches in this output:\n%s", len(found), output)
	}
	return strconv.ParseFloat(found[0], 64)
}

// point returns the one point of a study that has all of the values.
func point(result any, values []string) any {
	points := slices.DeleteFunc(slices.Clone(lookUp(result, "points").([]any)), func(p any) bool {
		return slices.ContainsFunc(values, func(want string) bool {
			for _, value := range lookUp(p, "values").(map[string]any) {
				if value == want {
					return false
				}
			}
			return true
		})
	})
	if len(points) != 1 {
		panic(fmt.Sprintf("%d points have the values %q", len(points), values))
	}
	return points[0]
}

// lookUp follows keys and indexes through decoded JSON.
func lookUp(value any, path ...any) any {
	for _, step := range path {
		if i, ok := step.(int); ok {
			value = value.([]any)[i]
		} else {
			value = value.(map[string]any)[step.(string)]
		}
	}
	return value
}

func number(value any) float64 { return value.(float64) }
