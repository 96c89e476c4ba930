package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Found is the user's cluster, for faults outside a run. Finding it needs no monitor, so that any fault can be healed.
type Found struct {
	deployment.Deployment
	Mons []string // the monitors in the cluster file, such as mon.a

	fsid   osdmap.UUID
	source clientSource
}

// Find finds the cluster that any other command would use. The caller must call Close.
func Find(ctx context.Context, o client.OpenOptions) (*Found, error) {
	source, file, err := findCluster(ctx, o)
	if err != nil {
		return nil, err
	}
	f := &Found{fsid: file.FSID, source: source}
	for _, mon := range file.Mons {
		f.Mons = append(f.Mons, "mon."+mon.Name)
	}
	if l := labWith(f.fsid, source.ClusterFile); l != nil {
		f.Deployment = deployment.OfLab(l)
		return f, nil
	}
	if dir := os.Getenv(fault.DirEnv); dir != "" {
		f.Deployment = deployment.InContainer(fault.Dir(dir))
		return f, nil
	}
	project, err := projectWith(ctx, f.fsid)
	if err != nil {
		return nil, err
	}
	f.Deployment = &deployment.Compose{Project: project}
	return f, nil
}

// Connect connects a client in the same way as the user's commands do.
func (f *Found) Connect(ctx context.Context, timeout time.Duration) (*client.Client, error) {
	return f.source.openWithTimeout(ctx, timeout, false)
}

// UndoAbandonedRun undoes the changes of this user's run on the cluster, if it has crashed, and returns its directory.
func (f *Found) UndoAbandonedRun(ctx context.Context) (directory string, err error) {
	if !HasJournal() {
		return "", nil
	}
	return cleanOne(ctx, f.fsid.String())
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
	const scope = "only a lab of this user, or a Compose project on the current container engine, can be given faults"
	all, err := engine.List(ctx, "status=running", "label="+engine.ProjectLabel)
	if err != nil {
		return "", fmt.Errorf("no lab runs cluster %v, and the containers could not be listed: %w; %s", fsid, err, scope)
	}
	var matches []string
	isRead := map[string]bool{}
	for _, c := range all {
		// The clients' containers count too, because faults may have stopped all daemons.
		isMember := c.Runs("zeph-mon") || c.Runs("zeph-osd") || c.Env(fault.DirEnv) != ""
		if !isMember || isRead[c.Project()] {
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
