package clustercmd

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/sim/placer"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// This file has the advice for a missing or drained host, which depends on the tool that runs its OSDs.

// deployment returns the tool that runs the daemons, or "" if the monitors do not say.
func deployment(ctx context.Context, c app.Commander) string {
	st, err := app.Ask[status.Status](ctx, c, "status", nil)
	if err != nil {
		return ""
	}
	return st.Deployment
}

// wasRemoved reports whether a recent map has a host that the newest one, m, is missing.
func wasRemoved(ctx context.Context, c app.Commander, m *osdmap.Map, host string) bool {
	hasHost := func(m *osdmap.Map) bool {
		if m.Crush() == nil {
			return false
		}
		_, exists := m.Crush().ItemNamed(host)
		return exists
	}
	if hasHost(m) {
		return false
	}
	_, err := lastMap(ctx, c, hasHost)
	return err == nil
}

// explainAbsence adds advice to the error about hosts that have not appeared.
func (j *arrival) explainAbsence(ctx context.Context, err error) error {
	const start = "docker compose --profile " + softstate.SpareHost + " up -d"
	const rejoin = "scripts/erase-h4.sh && " + start
	isSpare := j.name() == softstate.SpareHost && deployment(ctx, j.c) == softstate.Compose
	isRemoved := wasRemoved(ctx, j.c, j.m, j.name())
	removed := j.name() + " was removed, so it can join again only with empty disks"
	advice := "zeph osd tree lists the hosts; if one is missing, read the logs of its OSDs"
	switch {
	case isSpare && isRemoved:
		advice = removed + ": " + rejoin
	case isSpare:
		advice = "start it: " + start + "; if you have, read why it fails: docker compose logs h4-osd-40; " +
			"if that shows no error, its volumes may be left from an earlier cluster; to start with empty ones: " + rejoin
	case isRemoved:
		advice = removed + "; if it has them, read the logs of its OSDs"
	}
	return cmdline.WithAdvice(err, "%s", advice)
}

// stopAdvice says what to do about drained OSDs that are still running.
func (d *drain) stopAdvice(ctx context.Context, osds []osdmap.OSDID) string {
	const stop = "stop them and repeat the command: "
	numbers := app.Numbers(osds)
	inLab := "zeph lab osd stop " + strings.Join(numbers, " ")
	if daemons, _ := d.a.Observe(true); len(daemons) > 0 && !daemons[0].Presumed {
		return stop + inLab
	}
	switch deployment(ctx, d.c) {
	case softstate.Compose:
		return stop + composeStop(d.m, osds)
	case softstate.Kubernetes:
		return chartAdvice(d.osds, d.m.OSDs())
	}
	return stop + "systemctl disable --now zeph-osd@" + strings.Join(numbers, " zeph-osd@") + ", or in a lab: " + inLab
}

// composeStop returns the command that stops OSDs in a Compose project.
func composeStop(m *osdmap.Map, osds []osdmap.OSDID) string {
	hosts := placer.Ancestors(m.Crush(), "host")
	var services []string
	for _, id := range osds {
		services = append(services, softstate.ComposeService(id, hosts[crush.ItemID(id)]))
	}
	if slices.Contains(services, softstate.ExtraOSDs) { // stopping that service would stop all of its OSDs
		return "docker stop CONTAINER; docker compose logs " + softstate.ExtraOSDs + " shows which runs which OSD"
	}
	return "docker compose stop " + strings.Join(services, " ")
}

// chartMinOSDs is the lowest osd.replicas that the Helm chart accepts.
const chartMinOSDs = 3

// chartAdvice says how to get drained OSDs off their node on Kubernetes. A StatefulSet restarts any pod that stops, and
// can give up only its highest-numbered ones.
func chartAdvice(osds []osdmap.OSDID, all iter.Seq2[osdmap.OSDID, osdmap.OSD]) string {
	lowest := slices.Min(osds)
	removable := lowest >= chartMinOSDs
	for id := range all {
		if id > lowest && !slices.Contains(osds, id) {
			removable = false
		}
	}
	if removable {
		return fmt.Sprintf("to remove its OSDs: helm upgrade RELEASE CHART --reuse-values --set osd.replicas=%d", lowest)
	}
	return "the Helm chart can remove only the highest-numbered OSDs, so move these to another node: " +
		"kubectl drain NODE --ignore-daemonsets --delete-emptydir-data; if their volumes are local, also delete " +
		"their claims and pods; then restore their weights with zeph crush weight"
}
