package cli

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/whatif"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestWhatifIsTrue makes every kind of change that moves data. Once the cluster is clean again, each PG must be exactly
// where whatif predicted.
func TestWhatifIsTrue(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 5)
	pool := c.Pool("demo")
	for i := range 20 {
		if _, err := pool.Put(t.Context(), fmt.Sprint(i), strings.NewReader("data"), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	c.Command(nil, "crush rule create-replicated", client.Args{"name": "by-osd", "type": "osd"})
	for _, change := range []string{
		"osd out 3",
		"osd in 3",
		"osd reweight 2 0.5",
		"osd in 2", // it is already in, so it keeps its weight
		"osd drain 4",
		"crush weight osd.4 2.0",
		"crush add osd.1 1.5 host=new root=default",
		"crush move osd.0 host=new",
		"pool set demo rule by-osd",
		"pool set demo size 2",
	} {
		m := newestMap(t, c)
		imagined, err := whatif.PlanEdit(change).Apply(m)
		if err != nil {
			t.Fatal(err)
		}
		if code, said := runOn(t, c, strings.Fields(change)); code != cmdline.ExitDone || !strings.Contains(said, fmt.Sprintf("epoch %d: ", m.Epoch())) {
			t.Fatalf("%s: exit code %d: %s", change, code, said)
		}
		c.Wait("clean", func(st *status.Status) bool {
			return len(st.PGs.States) == 1 && st.PGs.States[0].State == "active+clean"
		})
		checkPlaces(t, c, change, imagined)
	}
}

func newestMap(t *testing.T, c *zephtest.Cluster) *osdmap.Map {
	t.Helper()
	m, err := c.Client().Map(t.Context(), client.MapOptions{Fresh: true})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// checkPlaces checks that every PG is served by the OSDs that a map assigns to it.
func checkPlaces(t *testing.T, c *zephtest.Cluster, change string, imagined *osdmap.Map) {
	t.Helper()
	table, err := placement.NewTable(imagined)
	if err != nil {
		t.Fatal(err)
	}
	var list status.PGList
	c.Command(&list, "pg dump", nil)
	for _, p := range list.PGs {
		pg, err := osdmap.ParsePGID(p.PG)
		if err != nil {
			t.Fatal(err)
		}
		want, _ := table.PG(pg)
		if fmt.Sprint(p.Acting) != fmt.Sprint(want.Up) || p.State != "active+clean" {
			t.Errorf("%s: pg %s is %s on %v: whatif said %v", change, p.PG, p.State, p.Acting, want.Up)
		}
	}
}
