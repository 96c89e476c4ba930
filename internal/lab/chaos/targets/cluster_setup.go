package targets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/lab"
	"zeph/internal/run/realtime"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// These functions set up a new cluster once its monitors respond. All targets use them.

// settingsOf returns a scenario's cluster settings as (daemon type, name, value) triples. The PG log length is not
// configurable on real OSDs and keeps its default.
func settingsOf(s *scenario.Scenario) (all [][3]string) {
	readers := map[string]string{}
	for _, doc := range mon.Settings() {
		readers[doc.Name] = doc.Reader
	}
	for _, set := range s.ClusterSettings() {
		if !strings.HasPrefix(set[0], "auth_") { // they apply when the cluster is created; see isOpen
			all = append(all, [3]string{readers[set[0]], set[0], set[1]})
		}
	}
	if _, given := s.Settings["osd_max_scrubs"]; !given {
		// Raise the limit to speed up the final scrub of all PGs. No clients compete for the disks at that point.
		all = append(all, [3]string{"osd", "osd_max_scrubs", "4"})
	}
	return all
}

// isOpen reports whether a scenario asks for a cluster that does not require authentication.
func isOpen(s *scenario.Scenario) bool {
	return s.Settings["auth_cluster_required"] == realtime.AuthNone || s.Settings["auth_service_required"] == realtime.AuthNone
}

// LocationOf returns the CRUSH location of one of a scenario's initial OSDs, in the format of --crush-location.
func LocationOf(s *scenario.Scenario, id int) string { return s.HostLocation(s.HostOf(id)) }

// locationOn returns the CRUSH location of an OSD that is added on a host, such as h3.
func locationOn(host string, s *scenario.Scenario) string {
	n, _ := strconv.Atoi(strings.TrimPrefix(host, "h"))
	return s.HostLocation(n)
}

// createPools creates a scenario's pools in order, so that the first one gets id 1.
func createPools(ctx context.Context, c *client.Client, s *scenario.Scenario) error {
	for _, p := range s.AllPools() {
		if p.K > 0 {
			if err := createErasurePool(ctx, c, &p, s.Lease); err != nil {
				return fmt.Errorf("pool %s: %w", p.Name, err)
			}
			continue
		}
		rule := "spread-" + p.Domain
		_, err := c.MonCommand(ctx, "crush rule create-replicated", client.Args{"name": rule, "root": "default", "type": p.Domain})
		if err != nil && !errors.Is(err, client.ErrExists) {
			return fmt.Errorf("rule %s: %w", rule, err)
		}
		_, err = c.MonCommand(ctx, "pool create", client.Args{
			"name": p.Name, "size": fmt.Sprint(p.Size), "min_size": fmt.Sprint(p.MinSize), "pg_num": fmt.Sprint(p.PGs), "rule": rule,
			"read_lease_interval": scenario.Millis(s.Lease), "yes": "true", // confirms a long read_lease_interval
		})
		if err != nil {
			return fmt.Errorf("pool %s: %w", p.Name, err)
		}
	}
	return nil
}

func createErasurePool(ctx context.Context, c *client.Client, p *scenario.Pool, lease time.Duration) error {
	for _, do := range p.ErasureCommands("read_lease_interval", scenario.Millis(lease)) {
		args := client.Args{}
		for pair := range slices.Chunk(do.Args, 2) {
			args[pair[0]] = pair[1]
		}
		if _, err := c.MonCommand(ctx, do.Name, args); err != nil {
			return err
		}
	}
	return nil
}

// awaitClean waits until every PG of a scenario's pools is active+clean.
func awaitClean(ctx context.Context, c *client.Client, s *scenario.Scenario) error {
	want := 0
	for _, p := range s.AllPools() {
		want += p.PGs
	}
	for {
		list, err := Query[status.PGList](ctx, c, "pg ls", nil)
		if err == nil && list.Known && len(list.PGs) == want && allClean(list.PGs) {
			return nil
		}
		if err := lab.Sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("wait for all PGs to be active+clean: %w", err)
		}
	}
}

func allClean(pgs []status.PG) bool {
	for i := range pgs {
		if pgs[i].State != "active+clean" {
			return false
		}
	}
	return true
}
