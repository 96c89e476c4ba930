package testenv

import (
	"flag"
	"strings"
	"testing"
)

func TestAsksForLong(t *testing.T) {
	for line, want := range map[string]bool{
		"": false,
		"-test.timeout=10m -test.v=true -test.count=1": false,
		"-test.skip=TestA":             false,
		"-test.run=":                   false,
		"-test.short=true":             false,
		"-test.short=false":            true,
		"-test.run=TestA -test.v=true": true,
		"-test.bench=.":                true,
		"-test.fuzz=FuzzA":             true,
		"-mbit=5 -test.v=true":         true,
	} {
		flags := flag.NewFlagSet("", flag.PanicOnError)
		flag.VisitAll(func(f *flag.Flag) { flags.String(f.Name, "", "") })
		flags.Int("mbit", 0, "")
		flags.Parse(strings.Fields(line))
		if got := asksForLong(flags); got != want {
			t.Errorf("%q: got %v", line, got)
		}
	}
}
