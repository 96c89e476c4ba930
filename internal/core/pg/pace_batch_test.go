package pg

import (
	"cmp"
	"math"
	"testing"
	"time"
)

func TestLimitBatch(t *testing.T) {
	const ms, mib = time.Millisecond, 1 << 20
	settings := Settings{IdleDepth: 128}.withDefaults()
	idle := load{level: loadIdle}
	light := load{level: loadModerate, turn: 100 * ms, isLight: true}
	moderate := load{level: loadModerate, turn: 400 * ms}
	readers := load{level: loadContended, turn: 600 * ms}
	writers := load{level: loadContended, turn: 600 * ms, hasWriters: true}
	favored := load{level: loadContended, turn: 500 * ms, isLight: true}
	for _, test := range []struct {
		name  string
		load  load
		facts batchFacts  // with 10 transfers, and by default without a limit
		want  batchLimits // objects, bytes, transfers, partBytes
	}{
		{"idle", idle, batchFacts{}, batchLimits{256, 16 * mib, 256, 0}},
		{"idle, with a limit", idle, batchFacts{perTick: 5}, batchLimits{5, 16 * mib, 256, 0}},
		{"a limit counts only copies", idle, batchFacts{perTick: 5, spread: 8}, batchLimits{40, 16 * mib, 256, 0}},

		{"light", light, batchFacts{lightBytes: mib}, batchLimits{32, mib, 32, mib}},
		{"light, fast target", light, batchFacts{lightBytes: 64 * mib}, batchLimits{256, 16 * mib, 256, 4 * mib}},
		{"light, slow target", light, batchFacts{}, batchLimits{40, 16 * mib, 10, 0}},
		{"light, few differ", light, batchFacts{lightBytes: mib, spread: 4}, batchLimits{128, 4 * mib, 32, mib}},
		{"light, with a limit", light, batchFacts{lightBytes: mib, perTick: 5}, batchLimits{5, mib, 5, mib}},
		{"light, with a long turn", favored, batchFacts{lightBytes: mib}, batchLimits{32, mib, 32, mib}},

		{"moderate", moderate, batchFacts{lightBytes: mib}, batchLimits{40, 16 * mib, 10, 0}},
		{"moderate, none differ", moderate, batchFacts{spread: 256}, batchLimits{256, 16 * mib, 10, 0}},

		{"contended, first batch", readers, batchFacts{}, batchLimits{10, 16 * mib, 10, 0}},
		{"contended, none differ", readers, batchFacts{spread: 256}, batchLimits{32, 16 * mib, 10, 0}},
		{"readers", readers, batchFacts{perObject: 10 * ms, roundLeft: 70 * ms}, batchLimits{37, 16 * mib, 10, 0}},
		{"writers", writers, batchFacts{perObject: 10 * ms, roundLeft: 70 * ms}, batchLimits{7, 16 * mib, 10, 0}},
		{"writers, early", writers, batchFacts{perObject: ms, roundLeft: 400 * ms}, batchLimits{10, 16 * mib, 10, 0}},
		{"writers, late", writers, batchFacts{perObject: 10 * ms, roundLeft: ms}, batchLimits{4, 16 * mib, 10, 0}},
	} {
		facts := test.facts
		facts.transfers = 10
		facts.perTick = cmp.Or(facts.perTick, math.MaxInt32)
		facts.spread = cmp.Or(facts.spread, 1)
		if got := limitBatch(test.load, facts, &settings); got != test.want {
			t.Errorf("%s: %+v, expected %+v", test.name, got, test.want)
		}
	}
}
