package experiment

import (
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
)

func TestComparingPoolTypesNeedsACPU(t *testing.T) {
	t.Parallel()
	const (
		one       = "cluster: {osds: 6}\n"
		both      = "cluster: {osds: 6, pools: [{name: a}, {name: b, k: 2}]}\n"
		workloads = "workloads: [{pool: a}, {pool: b}]\n"
	)
	for _, c := range []struct {
		text, vary string
		isRejected bool
	}{
		{one, "cluster.k=0,2", true},
		{one + "hardware: {disk: ssd}", "cluster.k=0,2", true},
		{one + "hardware: {disk: hdd}", "cluster.k=2,0", true},
		{one + "hardware: {overrides: [{host: h1, cpu: {message: 40us}}]}", "cluster.k=0,2", true},
		{one + "hardware: {cpu: " + scenario.CalibratedCPU + "}", "cluster.k=0,2", false},
		{one + "hardware: {cpu: unlimited}", "cluster.k=0,2", false},
		{one + "hardware: {disk: ssd}", "cluster.k=2,3", false},
		{one + "hardware: {disk: ssd}", "cluster.size=2,3", false},
		{both + "hardware: {disk: ssd}", "cluster.pools[1].k=0,2", true},
		{both + "hardware: {disk: ssd}", "seconds=1,2", false},
		{both + workloads + "hardware: {disk: ssd}", "seconds=1,2", true},
		{both + workloads + "hardware: {cpu: unlimited}", "hardware.cpu=unlimited,null", true},
		{both + workloads + "hardware: {cpu: unlimited}", "seconds=1,2", false},
	} {
		_, err := newPlan("pools.yaml", c.text, c.vary)
		if (err != nil) != c.isRejected || (err != nil && !strings.Contains(err.Error(), scenario.CalibratedCPU)) {
			t.Errorf("%s, with %s: got %v", c.text, c.vary, err)
		}
	}
}
