package disk

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestFormatIsDocumented checks that docs/reference/store-format.md covers every bucket and the constants that a reader
// needs.
func TestFormatIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/store-format.md")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(page)), " ")
	wanted := []string{
		fmt.Sprintf("format %d", format),
		fmt.Sprintf("groups of %d blocks", groupBlocks),
		fmt.Sprintf("Chunks are %d KiB", chunkSize>>10),
		fmt.Sprintf("at most %d transactions or %d MiB", batchTxns, batchBytes>>20),
		fmt.Sprintf("change %d entries", batchRows),
	}
	for _, bucket := range buckets {
		wanted = append(wanted, fmt.Sprintf("| `%s` |", bucket))
	}
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("docs/reference/store-format.md lacks %q", want)
		}
	}
}
