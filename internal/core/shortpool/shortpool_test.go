package shortpool

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestParseOld(t *testing.T) {
	t.Parallel()
	const check = "pool e needs 6 shards, but rule e finds OSDs for only "
	for text, want := range map[string]string{
		check + "3: root default has 3 usable hosts":                                               "pool e needs 6 hosts, has 3: add 3 hosts, or replace the pool with one that fits, such as k=2 m=1",
		check + "1: root default has 1 usable rack (and 1 more pool)":                              "pool e needs 6 racks, has 1: add 5 racks, or replace the pool with one whose profile has crush-failure-domain=osd",
		"pool r needs 4 copies, but rule x finds OSDs for only 3: root default has 3 usable hosts": "pool r needs 4 hosts, has 3: add 1 host, or set the pool's size to 3",

		check + "4: root default has 2 usable racks":                                         "",
		check + "3: root default has 3 usable hosts for class ssd":                           "",
		check + "3: root default has 3 usable hosts, and osd.3 is drained to CRUSH weight 0": "",
	} {
		got := ""
		if s, ok := ParseOld(text); ok {
			got = s.String() + ": " + s.Advice()
		}
		if got != want {
			t.Errorf("%s:\n got %q\nwant %q", text, got, want)
		}
	}
}

// Released clients read two sentences, which must keep their form. The monitor's script tests hold their wording.
func TestMonitorsText(t *testing.T) {
	t.Parallel()
	created := regexp.MustCompile(`^pool \S+ was created: .* finds OSDs for only \d+ of its \d+ (shards|copies): ` +
		`root \S+ has \d+ usable \S+(;|$)`)
	var scripts string
	for _, name := range []string{"erasure_pools", "too_few_domains"} {
		text, err := os.ReadFile("../mon/testdata/" + name + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		scripts += string(text)
	}
	for _, form := range []*regexp.Regexp{oldSummary, created} {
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
