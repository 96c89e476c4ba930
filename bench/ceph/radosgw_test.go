package main

import (
	"slices"
	"strings"
	"testing"
)

func TestParseGateways(t *testing.T) {
	for args, want := range map[string][]gateway{
		"install":         nil,
		"serve 9004 9005": {{"replicas", 9004, false}, {"shards", 9005, true}},
	} {
		if got, err := parseGateways(strings.Fields(args)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, expected %v: %v", args, got, want, err)
		}
	}
	for args, want := range map[string]string{
		"":              "expected radosgw install",
		"install 1 2":   "expected radosgw install",
		"serve 9004":    "expected radosgw install",
		"serve 0 1":     `port "0": expected 1 to 65535`,
		"serve 1 65536": `port "65536": expected 1 to 65535`,
	} {
		if _, err := parseGateways(strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, expected %q", args, err, want)
		}
	}
}
