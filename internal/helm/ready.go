package helm

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/pkg/status"
)

// inQuorum returns an error unless a monitor votes, follows a leader, and responds to ping.
func inQuorum(ctx context.Context, c app.Commander, name string, ping func(addr string) error) error {
	list, err := app.Ask[status.MonList](ctx, c, "mon ls", nil)
	if err != nil {
		return fmt.Errorf("ask the monitors' leader: %w", err)
	}
	i := slices.IndexFunc(list.Mons, func(m status.Mon) bool { return m.Name == name })
	if i < 0 {
		return fmt.Errorf("mon.%s is not a member of the cluster", name)
	}
	if m := list.Mons[i]; !m.Voter || !m.Heard {
		return fmt.Errorf("mon.%s is not in the quorum", name)
	}
	return ping(list.Mons[i].Addrs["control"])
}

// checkReady returns an error unless every monitor and OSD that remains after an upgrade has a ready pod. The
// StatefulSets start their pods in parallel, so a rolling update stops a pod even while another one is down.
func (r *release) checkReady(ctx context.Context) error {
	type condition struct{ Type, Status string }
	var pods struct {
		Items []struct {
			Metadata metadata
			Status   struct{ Conditions []condition }
		}
	}
	path := r.api.path("pods?labelSelector=" + url.QueryEscape(clusterLabel+"="+r.name))
	if err := r.api.do(ctx, http.MethodGet, path, nil, &pods); err != nil {
		return err
	}
	ready := make(map[string]bool)
	for _, p := range pods.Items {
		ready[p.Metadata.Name] = p.Metadata.Deleted.IsZero() && slices.Contains(p.Status.Conditions, condition{"Ready", "True"})
	}
	var down []string
	for _, component := range []string{"mon", "osd"} {
		set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-"+component))
		if err != nil {
			return err
		}
		for n := 0; set != nil && n < set.Spec.Replicas && (component == "mon" || n < r.osds); n++ {
			if name := fmt.Sprintf("%s-%s-%d", r.name, component, n); !ready[name] {
				down = append(down, name)
			}
		}
	}
	if len(down) > 0 {
		return fmt.Errorf("these pods are not ready: %s; an upgrade would stop other pods at the same time, so fix them "+
			"first (kubectl describe pod shows why)", strings.Join(down, ", "))
	}
	return nil
}
