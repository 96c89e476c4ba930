package live

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/lab/deployment"
)

// member is a monitor, or an OSD that is up, as the monitors know it.
type member struct {
	store     string   // a random id, generated when its data directory was created
	endpoints []string // where an OSD's current incarnation listens
}

// members holds a cluster's members by name.
type members map[string]member

func (s *snapshot) members() members {
	all := members{}
	for _, mon := range s.mons.Mons {
		all["mon."+mon.Name] = member{store: mon.Store}
	}
	for id, osd := range s.m.OSDs() {
		if !osd.Up {
			continue
		}
		m := member{store: osd.Store.String()}
		for _, a := range osd.Addrs {
			m.endpoints = append(m.endpoints, a.Addr)
		}
		all[id.String()] = m
	}
	return all
}

// include reports whether a process is a member, given its data directory's identity and a test for its endpoints.
func (ms members) include(id deployment.Identity, listensOn func(endpoint string) bool) bool {
	m, ok := ms[id.Name]
	if !ok || m.store != id.Store {
		return false
	}
	return !deployment.IsOSD(id.Name) || slices.ContainsFunc(m.endpoints, listensOn)
}

func (ms members) names() []string { return slices.SortedFunc(maps.Keys(ms), fault.CompareNames) }

// checkAllFound returns an error unless a deployment runs every member.
func checkAllFound[T any](ms members, found map[string]T, d deployment.Deployment) error {
	missing := slices.DeleteFunc(ms.names(), func(name string) bool { _, ok := found[name]; return ok })
	if len(missing) > 0 {
		return fmt.Errorf("%v runs only part of the cluster: it has no running process with the store of %s",
			d, strings.Join(missing, ", "))
	}
	return nil
}

// findDeployment finds the lab or Compose project that runs all members, and records it in the journal.
func (c *Cluster) findDeployment(ctx context.Context) error {
	l, err := findLab(c.members, c.journal.Client.ClusterFile)
	if l != nil {
		c.Deployment, c.journal.Lab = l, l
		return err
	}
	project, err := findProject(ctx, c.members)
	if project != nil {
		c.Deployment, c.journal.Compose = project, project
		return err
	}
	const advice = "target running needs a lab of this user, or a Compose project on the current container engine"
	if err != nil {
		return fmt.Errorf("no lab runs cluster %s, and the containers could not be listed: %w; %s",
			c.journal.FSID, err, advice)
	}
	return fmt.Errorf("no lab and no Compose project runs cluster %s: %s", c.journal.FSID, advice)
}
