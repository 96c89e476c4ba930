package v1

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/store/disk"
)

// specimen is a cluster whose daemons and CLI are all of one release.
type specimen struct {
	*cluster
	cli programs
}

// clusterState is a state in which a cluster stays, so that the output of two releases can be compared.
type clusterState struct {
	name      string
	enter     func(specimen)
	renewal   []string // commands that keep the state from expiring
	isReached func(*status.Status) bool
	arbitrary *regexp.Regexp // paths that are left out in this state only; may be nil
}

const (
	specimenOSDs = 4
	specimenPGs  = 8 // CRUSH gives osd.1 a replica of each
)

var lastRelease = releases[len(releases)-1]

// allPGsAre reports whether every PG has reported the same state, which contains the given words.
func allPGsAre(s *status.Status, words string) bool {
	return len(s.PGs.States) == 1 && strings.Contains(s.PGs.States[0].State, words)
}

var clusterStates = []clusterState{
	{
		name:      "healthy",
		enter:     func(specimen) {},
		isReached: func(s *status.Status) bool { return s.Health.Status == status.OK },
	},
	{
		name:      "joining",
		enter:     func(s specimen) { s.do("osd new 4") },
		renewal:   []string{"osd purge 4 --yes", "osd new 4"},
		isReached: func(s *status.Status) bool { return s.OSDs.Total > specimenOSDs },
	},
	{
		name:      "down",
		enter:     func(s specimen) { must(s.t, s.Stop(s.t.Context(), "osd.1")) },
		isReached: func(s *status.Status) bool { return allPGsAre(s, "active+undersized+degraded") },
	},
	{
		name:      "draining",
		enter:     func(s specimen) { s.do("flag set nobackfill", "osd drain 1") },
		isReached: func(s *status.Status) bool { return allPGsAre(s, "backfill_wait") && len(s.Moving) > 0 },
		// The order of a temporary acting set, whose first member is the primary, depends on the timing of peering.
		arbitrary: regexp.MustCompile(`\.(acting|asked|peers|pg_temp\[\d+\]\.osds)\[|\.primary$`),
	},
	{
		name:  "full",
		enter: func(s specimen) { must(s.t, s.Resize(s.t.Context(), "osd.1", disk.MinSize)) },
		isReached: func(s *status.Status) bool {
			isFull := slices.ContainsFunc(s.Health.Checks, func(c status.Check) bool { return c.Code == "OSD_FULL" })
			return isFull && allPGsAre(s, "active+clean")
		},
	},
}

// settleTime is how long two clusters in the same state may take to report the same values.
const settleTime = time.Minute

// TestJSONValues takes a cluster of the last release and one of this tree through the same steps, and compares the
// values that their commands print. It notices a key that keeps its name and type, but changes its meaning.
func TestJSONValues(t *testing.T) {
	begin(t)
	for _, state := range clusterStates {
		t.Run(state.name, func(t *testing.T) {
			t.Parallel()
			var changes []string
			t.Cleanup(func() { // report after the daemons' logs, so that the end of the output shows the cause
				if len(changes) > 0 {
					t.Errorf("these values differ from release %s. Restore them, or give the reason in uncompared:\n%s",
						lastRelease.name, strings.Join(changes, "\n"))
				}
			})
			old, now := startSpecimen(t, lastRelease), startSpecimen(t, current)
			old.reach(state)
			now.reach(state)
			if changes = lastingChanges(old, now, state); len(changes) > 0 {
				t.Fail()
			}
		})
	}
}

// lastingChanges compares the output of the commands in looks. OSDs report to the monitors only periodically, so it
// repeats each command until the two clusters agree, or settleTime has passed.
func lastingChanges(old, now specimen, state clusterState) (all []string) {
	ctx, cancel := context.WithTimeout(old.t.Context(), settleTime)
	defer cancel()
	compared := 0
	for _, look := range slices.DeleteFunc(slices.Clone(looks), isExcluded) {
		before := old.values(look, state)
		changes := before.changes(now.values(look, state))
		for len(changes) > 0 && lab.Sleep(ctx, 250*time.Millisecond) == nil {
			old.do(state.renewal...)
			now.do(state.renewal...)
			before = old.values(look, state)
			changes = before.changes(now.values(look, state))
		}
		compared += len(before)
		all = append(all, changes...)
	}
	old.t.Logf("compared %d values", compared)
	if compared == 0 {
		old.t.Error("uncompared excludes everything")
	}
	return all
}

// startSpecimen starts a healthy cluster, which has the same capacity, objects and placement every time.
func startSpecimen(t *testing.T, r release) specimen {
	t.Helper()
	p := r.programs(t)
	opts := lab.Options{Mons: 1, OSDs: 1, Hosts: 1, Racks: 1, Capacity: 256 << 20, NoPool: true}
	s := specimen{startDaemons(t, p, opts), p}
	// The OSDs start one by one, because their order decides the hosts' CRUSH ids, and thereby the placement.
	for n := 2; n <= specimenOSDs; n++ {
		_, err := s.AddOSD(t.Context(), -1, fmt.Sprintf("host=h%d rack=r1", n))
		must(t, err)
		s.waitForStatus("the OSD is up", func(now *status.Status) bool { return now.OSDs.Up == n })
	}
	// A new PG is first scrubbed at a random time within half an interval, which would date it in one cluster only.
	s.do("config set osd osd_scrub_max_interval 800000h", "config set osd osd_scrub_min_interval 400000h",
		"config set osd osd_deep_scrub_interval 400000h")
	s.do("config set mon mon_osd_down_out_interval 10h", fmt.Sprint("pool create demo --pg-num ", specimenPGs))
	stored := make(objects)
	s.withPool(func(pool client.Pool) {
		for i, name := range strings.Split("abcdefghijklmnopqrstuvwxyz", "") {
			stored.put(t, pool, name, 400_000+i)
		}
	})
	s.waitForStatus("all objects are reported", func(now *status.Status) bool {
		return now.Data.Objects >= uint64(len(stored))
	})
	return s
}

// do runs zeph commands that must succeed.
func (s specimen) do(commands ...string) {
	s.t.Helper()
	for _, command := range commands {
		s.run(s.cli.zeph(), strings.Fields(command)...)
	}
}

func (s specimen) reach(state clusterState) {
	s.t.Helper()
	state.enter(s)
	s.waitForStatus("the cluster is "+state.name, state.isReached)
}

func (s specimen) waitForStatus(what string, holds func(*status.Status) bool) {
	s.t.Helper()
	s.waitFor(what, func() bool {
		var now status.Status
		must(s.t, json.Unmarshal(s.zeph(s.cli, "status", "-o", "json"), &now))
		return holds(&now)
	})
}

func (s specimen) values(look string, state clusterState) values {
	s.t.Helper()
	all := make(values)
	all.add(look+" ", s.look(s.cli, look))
	if state.arbitrary != nil {
		maps.DeleteFunc(all, func(path string, _ any) bool { return state.arbitrary.MatchString(path) })
	}
	return all
}
