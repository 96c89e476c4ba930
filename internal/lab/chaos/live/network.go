package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/engine"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/net/cutgate"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Network is the gates of the user's cluster, for faults outside a run. Finding them needs no monitor, so that any
// partition can be healed.
type Network struct {
	gate.Rules
	Advice string // what to do about daemons without a gate

	source clientSource
}

// OpenNetwork finds the gates of the cluster that any other command would use. The caller must call Close.
func OpenNetwork(ctx context.Context, o client.OpenOptions) (*Network, error) {
	source, fsid, err := findCluster(ctx, o)
	if err != nil {
		return nil, err
	}
	n := &Network{Advice: gate.UpdateCompose, source: source}
	if dir := os.Getenv(cutgate.DirEnv); dir != "" { // in one of the project's containers
		n.Rules = cutgate.Dir(dir)
		return n, nil
	}
	if l := labWith(fsid, source.ClusterFile); l != nil {
		n.Rules, n.Advice = cutgate.Dir(l.FaultsDir()), gate.UpdateLab
		return n, nil
	}
	project, err := projectWith(ctx, fsid)
	if err != nil {
		return nil, err
	}
	n.Rules = gate.NewRemote(project)
	return n, nil
}

// Connect connects a client in the same way as the user's commands do.
func (n *Network) Connect(ctx context.Context) (*client.Client, error) {
	return n.source.open(ctx, false)
}

// Close releases what OpenNetwork has opened. Faults stay.
func (n *Network) Close() {
	if remote, ok := n.Rules.(*gate.Remote); ok {
		remote.Close()
	}
}

// labWith returns the lab that owns a cluster file, or else the only running lab with an fsid, or else nil.
func labWith(fsid osdmap.UUID, clusterFile string) *lab.Lab {
	isOther := func(l *lab.Lab) bool {
		file, err := realtime.ReadCluster(l.ClusterFile())
		return err != nil || file.FSID != fsid
	}
	if real, err := filepath.EvalSymlinks(clusterFile); err == nil && clusterFile != "" {
		if l, err := lab.Open(filepath.Dir(real)); err == nil && !isOther(l) {
			return l
		}
	}
	labs, _ := lab.RunningLabs() // a lab that is missing from the list cannot be chosen, which is safe
	if labs = slices.DeleteFunc(labs, isOther); len(labs) == 1 {
		return labs[0]
	}
	return nil
}

// projectWith returns the Compose project whose containers have a cluster file with an fsid.
func projectWith(ctx context.Context, fsid osdmap.UUID) (string, error) {
	const scope = "only a lab of this user, or a Compose project on the current container engine, can be partitioned"
	all, err := engine.List(ctx, "status=running", "label="+engine.ProjectLabel)
	if err != nil {
		return "", fmt.Errorf("no lab runs cluster %v, and the containers could not be listed: %w; %s", fsid, err, scope)
	}
	var matches []string
	isRead := map[string]bool{}
	for _, c := range all {
		isDaemon := c.Runs("zeph-mon") || c.Runs("zeph-osd")
		if !isDaemon || isRead[c.Project()] {
			continue
		}
		text, err := engine.ReadFile(ctx, c.ID, c.Env("ZEPH_CLUSTER"))
		if err != nil {
			continue // another of the project's containers may have the file
		}
		isRead[c.Project()] = true
		if file, err := realtime.ParseCluster(text); err == nil && file.FSID == fsid {
			matches = append(matches, c.Project())
		}
	}
	switch len(matches) {
	case 0:
		return "", errors.Join(ctx.Err(), fmt.Errorf("no lab and no Compose project runs cluster %v: %s", fsid, scope))
	case 1:
		return matches[0], nil
	}
	return "", fmt.Errorf("the Compose projects %s all run cluster %v; to select one, run this command in its "+
		"directory, after docker compose exec client", strings.Join(matches, ", "), fsid)
}
