package clienttest

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

var operationsTable = regexp.MustCompile(`(?s)\n## Operations\n.*?\n(\|.*?)\n\n`)

// documentedOperations returns the operations that docs/reference/s3.md lists as implemented.
func documentedOperations(t *testing.T) map[string]bool {
	text, err := os.ReadFile("../../../docs/reference/s3.md")
	if err != nil {
		t.Fatal(err)
	}
	table := operationsTable.FindStringSubmatch(string(text))
	if table == nil {
		t.Fatal("docs/reference/s3.md has no table of operations")
	}
	documented := map[string]bool{}
	for row := range strings.Lines(table[1]) {
		for _, operation := range regexp.MustCompile(`\b[A-Z]\w+`).FindAllString(strings.Split(row, "|")[2], -1) {
			documented[operation] = true
		}
	}
	return documented
}

// TestOperations calls every S3 operation that boto3 supports, and compares the results with the table in
// docs/reference/s3.md.
func TestOperations(t *testing.T) {
	testenv.Python(t, "boto3", "python3-boto3")
	c := program(t, start(t), python, "operations.py")
	var stderr strings.Builder
	c.Stderr = &stderr
	output, err := c.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, output, stderr.String())
	}
	documented := documentedOperations(t)
	for line := range strings.Lines(string(output)) {
		operation, result, _ := strings.Cut(strings.TrimSpace(line), " ")
		if want := map[bool]string{true: "yes", false: "NotImplemented"}[documented[operation]]; result != want {
			t.Errorf("%s: %s; according to the docs: %s", operation, result, want)
		}
		delete(documented, operation)
	}
	if len(documented) > 0 {
		t.Errorf("boto3 has no operations %s", slices.Sorted(maps.Keys(documented)))
	}
}
