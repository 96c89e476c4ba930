package targets

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// A `fill` fault writes no data. Instead, it restarts the OSD with a reduced capacity, chosen so that the data already
// stored brings the disk to the requested utilization.

// ballastObjects of 2 MiB make the clients' objects, which keep changing in size, a small part of what an OSD stores.
const ballastObjects = 48

// writeBallast writes filler objects if the scenario has a `fill` step. That step derives an OSD's reduced capacity
// from the amount of data stored, so the utilization of a nearly empty OSD would drift away while it restarts.
func writeBallast(ctx context.Context, c *client.Client, s *scenario.Scenario) error {
	if !slices.ContainsFunc(s.Steps, func(step scenario.Step) bool { return step.Do == "fill" }) {
		return nil
	}
	pool, err := c.Pool(ctx, s.AllPools()[0].Name)
	for i := 0; i < ballastObjects && err == nil; i++ {
		_, err = pool.Put(ctx, fmt.Sprint("ballast.", i), bytes.NewReader(make([]byte, 2<<20)), client.PutOptions{})
	}
	return err
}

// capacityFor returns the capacity, in bytes, that puts an OSD at the utilization requested by f.
func capacityFor(ctx context.Context, t Target, f fault.Fault) (uint64, error) {
	c, err := t.Connect(ctx, ClientOptions{Name: "filler"})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	id, err := strconv.Atoi(strings.TrimPrefix(f.Daemon(), "osd."))
	if err != nil {
		return 0, err
	}
	answer, err := c.OSDCommand(ctx, osdmap.OSDID(id), "osd stats", nil)
	if err != nil {
		return 0, err
	}
	var stats struct {
		Used uint64 `json:"used_bytes"`
	}
	if err := json.Unmarshal(answer.JSON, &stats); err != nil {
		return 0, err
	}
	return stats.Used * 100_00 / uint64(max(1, f.Share)), nil
}
