package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/run/realtime"
)

// deployment controls the processes of a cluster's daemons. Its exported fields are stored in the journal.
type deployment interface {
	fmt.Stringer

	// daemons returns the names of the cluster's daemons.
	daemons() []string
	// can returns nil if the deployment supports one of labVerbs.
	can(verb string) error
	// inspect returns a daemon's process, or errDaemonRemoved if its store or container no longer exists.
	inspect(ctx context.Context, daemon string) (process, error)
	// do injects a fault, which never has Power set.
	do(ctx context.Context, f targets.Fault) error
	// undo undoes a fault if it is active. After a kill or stop, it waits until the daemon responds.
	undo(ctx context.Context, f targets.Fault) error
	// log returns what a daemon has logged since the given time, and possibly some earlier lines.
	log(ctx context.Context, daemon string, since time.Time) ([]byte, error)
	// clusterFile returns a cluster file for clients on this machine.
	clusterFile(ctx context.Context) (*realtime.Cluster, error)
	// isRemoved reports whether the stores of all monitors are known to be gone.
	isRemoved(ctx context.Context) bool
}

// process is the current or, if it has exited, the last process of a daemon.
type process struct {
	state       targets.State
	incarnation string // changes with each start
}

var errDaemonRemoved = errors.New("the daemon has been removed")

// identity is what a daemon's data directory says about its owner.
type identity struct{ name, store string }

// identityFile returns the name of the file that holds the identity of a monitor or OSD.
func identityFile(isOSD bool) string {
	if isOSD {
		return "super"
	}
	return "monitor"
}

// parseIdentity parses an identity file. The result is zero, and matches no member, if the text is anything else.
func parseIdentity(text []byte) identity {
	kind, rest, _ := strings.Cut(string(text), "\n")
	values := map[string]string{}
	for line := range strings.Lines(rest) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[key] = value
	}
	switch {
	case kind == "zeph-mon" && values["store"] != "":
		return identity{"mon." + values["name"], values["store"]}
	case kind == "zeph-store" && values["uuid"] != "":
		return identity{"osd." + values["osd"], values["uuid"]}
	}
	return identity{}
}

func isOSD(daemon string) bool { return strings.HasPrefix(daemon, "osd.") }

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
func (ms members) include(id identity, listensOn func(endpoint string) bool) bool {
	m, ok := ms[id.name]
	if !ok || m.store != id.store {
		return false
	}
	return !isOSD(id.name) || slices.ContainsFunc(m.endpoints, listensOn)
}

func (ms members) names() []string { return slices.SortedFunc(maps.Keys(ms), targets.CompareNames) }

// checkAllFound returns an error unless a deployment runs every member.
func checkAllFound[T any](ms members, found map[string]T, d deployment) error {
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
		c.deployment, c.journal.Lab = l, l
		return err
	}
	project, err := findProject(ctx, c.members)
	if project != nil {
		c.deployment, c.journal.Compose = project, project
		return err
	}
	const advice = "target running needs a lab of this user, or a Compose project on the current container engine"
	if err != nil {
		return fmt.Errorf("no lab runs cluster %s, and the containers could not be listed: %w; %s",
			c.journal.FSID, err, advice)
	}
	return fmt.Errorf("no lab and no Compose project runs cluster %s: %s", c.journal.FSID, advice)
}
