package shortpool

import (
	"os"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	t.Parallel()
	const check = "pool e needs 6 shards, but rule e finds OSDs for only "
	for text, want := range map[string]string{
		check + "3: root default has 3 usable hosts":                                                                           "pool e needs 6 hosts, has 3: add 3 hosts, or replace the pool with one that fits, such as k=2 m=1",
		check + "1: root default has 1 usable rack (and 1 more pool)":                                                          "pool e needs 6 racks, has 1: add 5 racks, or replace the pool with one whose profile has crush-failure-domain=osd",
		"pool r was created: 4 copies; but rule x finds OSDs for only 3 of its 4 copies: root default has 3 usable hosts; add": "pool r needs 4 hosts, has 3: add 1 host, or set the pool's size to 3",

		check + "4: root default has 2 usable racks":                                         "",
		check + "3: root default has 3 usable hosts for class ssd":                           "",
		check + "3: root default has 3 usable hosts, and osd.3 is drained to CRUSH weight 0": "",
	} {
		got := ""
		if s, ok := Parse(text); ok {
			got = s.String() + ": " + s.Advice()
		}
		if got != want {
			t.Errorf("%s:\n got %q\nwant %q", text, got, want)
		}
	}
}

// TestMonitorsText checks both forms against the monitor's script tests, which hold its current wording.
func TestMonitorsText(t *testing.T) {
	t.Parallel()
	var scripts string
	for _, name := range []string{"erasure_pools", "too_few_domains"} {
		text, err := os.ReadFile("../../pkg/mon/testdata/" + name + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		scripts += string(text)
	}
	for _, form := range forms {
		matches := 0
		for line := range strings.SplitSeq(scripts, "\n") {
			if i := strings.Index(line, "pool "); i >= 0 && form.MatchString(line[i:]) {
				matches++
			}
		}
		if matches == 0 {
			t.Errorf("the monitor no longer says anything that matches %v", form)
		}
	}
}
