package scenario

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

const twoPools = "cluster: {pools: [{name: a}, {name: b}]}\n"

func TestWorkloadsHaveTheirOwnDefaults(t *testing.T) {
	t.Parallel()
	s, err := Parse("f", []byte(twoPools+`data: {objects: 9}
workload: {warmup: 2s}
workloads:
  - {pool: a, writers: 1, think: 0s}
  - {name: web, pool: b, arrivals: 5/s}
  - {name: bulk, data: {objects: 3, size: 1MiB}, rate: 0}
  - {name: replay, trace: t.csv}`))
	if err != nil {
		t.Fatal(err)
	}
	each := s.ByWorkload()
	w := each[0].Workload
	if w.Name != "a" || w.Think != 0 || w.Readers != 0 || w.Objects != 5 || w.Warmup != 2*time.Second {
		t.Errorf("%+v", w)
	}
	if w := each[1].Workload; w.Think == 0 || w.Writers != 2 || w.Objects != 4 || each[1].IsIdle() {
		t.Errorf("%+v", w)
	}
	if each[2].Workload.Objects != 3 || !each[2].IsIdle() || each[3].Data != nil || !s.HasTrace() {
		t.Errorf("%+v, %+v", each[2], each[3])
	}
	if again, err := Parse("f", s.Format()); err != nil || !reflect.DeepEqual(s, again) {
		t.Errorf("%v; Format wrote:\n%s", err, s.Format())
	}
	if steps, _ := s.Unsupported(Compose); len(steps) == 0 || steps[0] != "workloads" {
		t.Errorf("a chaos run rejects %v", steps)
	}
	if err := s.ReadFiles("dir", nil); err != nil || s.Workloads[3].Trace != "dir/t.csv" {
		t.Errorf("%v, %+v", err, s.Workloads[3])
	}
}

func TestBadWorkloadsAreRejected(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"workloads: [{name: x, pool: c}]":                   `f:2:23: workloads[0]: pool "c"`,
		"workloads: [{size: 4KiB}]":                         `name "": expected`,
		"workloads: [{name: x.y}]":                          `name "x.y": expected`,
		"workloads: [{pool: a}, {name: a}]":                 "workloads[1]: another workload is named a",
		"workloads: [{pool: a, warmup: 1s}]":                "warmup applies to the whole run",
		"workloads: [{pool: a, cas: 5 %}]":                  "cannot be combined with workloads",
		"workloads: [{pool: a, arrivals: 1/s, lanes: 2}]":   "lanes: it does not apply",
		"workloads: [{pool: a, rate: 5, think: 0s}]":        "think and rate",
		"workloads: [{pool: a, zipf: 1, hot: 5 %}]":         "zipf and hot",
		"workloads: [{pool: a, data: {size: 1MiB}}]":        "data: 0 objects",
		"workloads: [{pool: a, trace: t, data: {size: 1}}]": "data: it does not apply to a trace",

		"workloads: [{pool: b}]\ndata: {objects: 1}":             "data has no object for this workload",
		"workloads: [{pool: b, objects: 3}]\ndata: {objects: 4}": "expected at most 2",
		"workloads: [{pool: a}]\nworkload: {size: 4KiB}":         "it takes only warmup",
		"workloads: [{pool: a}]\nworkload: {rate: 0}":            "it takes only warmup",
		"workloads: [{pool: a}]\nswarm: true":                    "swarm: it cannot be combined",

		"workload: {pool: a}":                               "belong to an item of the list workloads",
		"workloads: [" + strings.Repeat("{}, ", 16) + "{}]": "17 workloads",
	} {
		if _, err := Parse("f", []byte(twoPools+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

// Fill derives think from rate, but a file may not have both.
func TestRateIsWrittenWithoutThink(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"workload: {rate: 5}", "workloads: [{name: a, rate: 5}]", "swarm: true\nworkload: {rate: 5}"} {
		s, err := Parse("", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		s.Fill()
		if _, err := Parse("", s.Format()); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}
