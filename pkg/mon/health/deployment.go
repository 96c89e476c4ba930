package health

import (
	"fmt"

	"zeph/pkg/mon/soft"
	"zeph/pkg/status"
)

// This file has the advice whose commands depend on the tool that runs the daemons.

// podsOf is followed by a component of the Helm chart. Kubernetes restarts pods by itself, so the operator needs to see
// why it has not.
const podsOf = "see why its pod is not ready: kubectl describe pod -l app.kubernetes.io/component="

// spareHost is the host that docker-compose.yml starts only with the profile of the same name.
const spareHost = "h4"

// startOSDAdvice says how to start an OSD that has exited.
func startOSDAdvice(v *soft.View, g *status.Going) string {
	switch v.Self.Deployment {
	case soft.Compose:
		verb := "start"
		if g.Host == spareHost { // after a "down", an "up" without the host's profile creates no containers for it
			verb = "up -d"
		}
		return fmt.Sprintf("start %v again: docker compose %s %s", g.OSD, verb, soft.ComposeService(g.OSD, g.Host))
	case soft.Kubernetes:
		return fmt.Sprintf("start %v again; %sosd", g.OSD, podsOf)
	}
	where := ""
	if g.Host != "" {
		where = " on host " + g.Host
	}
	return fmt.Sprintf("start %v again%s: systemctl start zeph-osd@%d, or in a lab: zeph lab osd start %[3]d",
		g.OSD, where, int32(g.OSD))
}

// silentOSDAdvice says how to bring back an OSD that does not respond. A container takes its address with it when it
// exits, so there silence is the usual sign of that.
func silentOSDAdvice(v *soft.View, g *status.Going) string {
	switch v.Self.Deployment {
	case soft.Compose:
		service := soft.ComposeService(g.OSD, g.Host)
		return startOSDAdvice(v, g) + "; if it is paused: docker compose unpause " + service
	case soft.Kubernetes:
		return startOSDAdvice(v, g)
	}
	return fmt.Sprintf("if %v is paused, resume it: kill -CONT its process, or in a lab: zeph lab osd resume %d; "+
		"otherwise check its host and network, and restart it if it has exited", g.OSD, int32(g.OSD))
}

// missingMonAdvice says how to bring back a monitor that does not respond.
func missingMonAdvice(v *soft.View, name string) string {
	switch v.Self.Deployment {
	case soft.Compose:
		return fmt.Sprintf("start mon.%s again: docker compose start %s; if it is paused: docker compose unpause %[2]s",
			name, shellWord("mon-"+name))
	case soft.Kubernetes:
		return fmt.Sprintf("start mon.%s again; %smon", name, podsOf)
	}
	return fmt.Sprintf("restart mon.%s, resume it if it is paused, or find out why mon.%s cannot reach it",
		name, v.Self.Name)
}

// addOSDsAdvice says how to add OSDs.
func addOSDsAdvice(v *soft.View) string {
	switch v.Self.Deployment {
	case soft.Compose:
		return "add OSDs: raise ZEPH_EXTRA in .env, and run docker compose up -d"
	case soft.Kubernetes:
		return "add OSDs: raise osd.replicas with helm upgrade"
	}
	return "add OSDs with zeph-osd mkfs, or in a lab: zeph lab osd add"
}
