package report

import (
	"bytes"
	"encoding/csv"
	"regexp"
)

var (
	// formula matches where a spreadsheet would start a formula. In many locales, it starts a new cell at a semicolon, and
	// then also overlooks the quotes around a line break.
	formula = regexp.MustCompile(`(^|[;\r\n])([\t "]*[-+=@])`)
	number  = regexp.MustCompile(`^[-+]?((\d+\.?\d*|\.\d+)([eE][-+]?\d+)?|Inf)$`)
)

// CSV encodes a table. Text that a spreadsheet would take for a formula gets a leading apostrophe; numbers do not.
func CSV(rows [][]string) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			if !number.MatchString(cell) {
				cell = formula.ReplaceAllString(cell, "$1'$2")
			}
			cells[i] = cell
		}
		_ = w.Write(cells) // writing to memory cannot fail
	}
	w.Flush()
	return out.Bytes()
}
