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

// composeStart returns the command that starts a Compose service without touching any other container.
func composeStart(service string) string {
	if service == soft.ExtraOSDs { // "up" would remove the containers that --scale has added
		return "docker compose start " + service
	}
	// Unlike "start", this also works if the container has been removed.
	return "docker compose up -d --no-deps --no-recreate " + service
}

// startOSDAdvice says how to start an OSD that has exited.
func startOSDAdvice(v *soft.View, g *status.Going) advice {
	start := reviveAdvice(fmt.Sprintf("start %v again", g.OSD), g.OSD)
	switch v.Self.Deployment {
	case soft.Compose:
		return start.within("", ": "+composeStart(soft.ComposeService(g.OSD, g.Host)))
	case soft.Kubernetes:
		return start.within("", "; "+podsOf+"osd")
	}
	if g.Host != "" {
		start = start.within("", " on host "+g.Host)
	}
	id := fmt.Sprint(int32(g.OSD))
	return start.withCommands(": systemctl start zeph-osd@"+id, "zeph lab osd start "+id)
}

// silentOSDAdvice says how to bring back an OSD that does not respond. A container takes its address with it when it
// exits, so there silence is the usual sign of that.
func silentOSDAdvice(v *soft.View, g *status.Going) advice {
	switch v.Self.Deployment {
	case soft.Compose:
		service := soft.ComposeService(g.OSD, g.Host)
		return startOSDAdvice(v, g).within("", "; if it is paused: docker compose unpause "+service)
	case soft.Kubernetes:
		return startOSDAdvice(v, g)
	}
	return reviveAdvice(fmt.Sprintf("if %v is paused, resume it", g.OSD), g.OSD).
		withCommands(": kill -CONT its process", fmt.Sprintf("zeph lab osd resume %d", int32(g.OSD))).
		within("", "; otherwise check its host and network, and restart it if it has exited")
}

// missingMonAdvice says how to bring back a monitor that does not respond.
func missingMonAdvice(v *soft.View, name string) string {
	switch v.Self.Deployment {
	case soft.Compose:
		service := shellWord("mon-" + name)
		return fmt.Sprintf("start mon.%s again: %s; if it is paused: docker compose unpause %s",
			name, composeStart(service), service)
	case soft.Kubernetes:
		return fmt.Sprintf("start mon.%s again; %smon", name, podsOf)
	}
	return fmt.Sprintf("restart mon.%s, resume it if it is paused, or find out why mon.%s cannot reach it",
		name, v.Self.Name)
}

// addOSDsAdvice says how to add OSDs.
func addOSDsAdvice(v *soft.View) advice {
	switch v.Self.Deployment {
	case soft.Compose:
		return advice{text: "start the missing OSDs: docker compose up -d; if they do not join, see " +
			"docker compose logs; for more than six, raise ZEPH_EXTRA in .env first"}
	case soft.Kubernetes:
		return advice{text: "add OSDs: raise osd.replicas with helm upgrade"}
	}
	return advice{text: "add OSDs"}.withCommands(" with zeph-osd mkfs", "zeph lab osd add")
}
