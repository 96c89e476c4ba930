package report

import (
	"bytes"
	"encoding/csv"
	"testing"
)

func TestCSV(t *testing.T) {
	t.Parallel()
	for cell, want := range map[string]string{
		"": "", "a-b, c=d": "a-b, c=d", "-1": "-1", "+2.5": "+2.5", "-1.5e-07": "-1.5e-07", "-.5": "-.5", "+Inf": "+Inf",
		"=1+1": "'=1+1", "-1+2": "'-1+2", "+A1": "'+A1", "@SUM(A1)": "'@SUM(A1)", "-1\n": "'-1\n",
		" =1": "' =1", "\t=1": "'\t=1", "\r=1": "\r'=1", `a;"=1`: `a;'"=1`, "a\n=1;=2": "a\n'=1;'=2",
	} {
		rows, err := csv.NewReader(bytes.NewReader(CSV([][]string{{cell, "next"}}))).ReadAll()
		if err != nil || len(rows) != 1 || len(rows[0]) != 2 || rows[0][0] != want {
			t.Errorf("%q: got %q, want %q: %v", cell, rows, want, err)
		}
	}
}
