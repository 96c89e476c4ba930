package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// This file has the advice whose commands depend on the tool that runs the daemons.

// withPod continues advice about a component of the Helm chart. Kubernetes restarts pods by itself, so the operator
// needs to see why it has not.
func (a advice) withPod(component string) advice {
	return a.say("see why its pod is not ready").
		run("kubectl describe pod -l app.kubernetes.io/component=%s", component)
}

// composeStart returns the command that starts a Compose service without touching any other container.
func composeStart(service string) string {
	if service == softstate.ExtraOSDs { // "up" would remove the containers that --scale has added
		return "docker compose start " + service
	}
	// Unlike "start", this also works if the container has been removed.
	return "docker compose up -d --no-deps --no-recreate " + service
}

// startOSDAdvice says how to start an OSD that has exited.
func startOSDAdvice(v *softstate.View, g *status.Going) advice {
	start := reviveAdvice(fmt.Sprintf("start %v again", g.OSD), g.OSD)
	switch v.Self.Deployment {
	case softstate.Compose:
		return start.run("%s", composeStart(softstate.ComposeService(g.OSD, g.Host)))
	case softstate.Kubernetes:
		return start.say("; ").withPod("osd")
	}
	if g.Host != "" {
		start = start.say(" on host %s", g.Host)
	}
	id := int32(g.OSD)
	return start.orInLab(start.run("systemctl start zeph-osd@%d", id), "zeph lab osd start %d", id)
}

// silentOSDAdvice says how to bring back an OSD that does not respond. A container takes its address with it when it
// exits, so there silence is the usual sign of that.
func silentOSDAdvice(v *softstate.View, g *status.Going) advice {
	switch v.Self.Deployment {
	case softstate.Compose:
		service := softstate.ComposeService(g.OSD, g.Host)
		return startOSDAdvice(v, g).say("; if it is paused").run("docker compose unpause %s", service)
	case softstate.Kubernetes:
		return startOSDAdvice(v, g)
	}
	resume := reviveAdvice(fmt.Sprintf("if %v is paused, resume it", g.OSD), g.OSD)
	return resume.orInLab(resume.say(": kill -CONT its process"), "zeph lab osd resume %d", int32(g.OSD)).
		say("; otherwise check its host and network, and restart it if it has exited")
}

// missingMonAdvice says how to bring back a monitor that does not respond. The leader cannot tell a partition from a
// container that has stopped, so the advice names both.
func missingMonAdvice(v *softstate.View, name string) []advice {
	a := advice{Remedy: status.Remedy{Kind: status.Revive, Daemons: []string{"mon." + name}}}
	heal := a.say("if mon.%s is running, heal the network partition that cuts it off", name)
	switch v.Self.Deployment {
	case softstate.Compose:
		service := shellWord("mon-" + name)
		revive := heal.say("; if it has stopped").run("%s", composeStart(service)).
			say("; if it is paused").run("docker compose unpause %s", service)
		return append([]advice{revive}, composePartitionAdvice(service, "")...)
	case softstate.Kubernetes:
		return []advice{heal.say("; otherwise ").withPod("mon")}
	}
	return []advice{heal.say("; if it is paused, resume it; otherwise restart it")}
}

// composePartitionAdvice says how to heal either kind of partition of a Compose service's container. Only an extra OSD
// needs the container's name.
func composePartitionAdvice(service, container string) []advice {
	return []advice{
		say("to heal a partition that Zeph has injected").run("docker compose exec client zeph chaos heal"),
		say("if its container has lost a network, ").reconnect(service, container),
	}
}

// reconnect continues advice about a Compose container that is missing one of its networks. Restarting it does not
// bring the network back, and an OSD then fails to start.
func (a advice) reconnect(service, container string) advice {
	if service == softstate.ExtraOSDs { // recreating the service would restart or remove its other containers
		return a.say("connect it to that network again").
			run("docker network connect NETWORK %s", shellWord(container))
	}
	return a.say("recreate it, which keeps its data").run("docker compose up -d --no-deps --force-recreate %s", service)
}

// partitionedOSDAdvice returns the steps, if any, for an OSD that is down although its container may be running.
func partitionedOSDAdvice(v *softstate.View, g *status.Going) []advice {
	isExplained := g.Destroyed || g.Maintenance != "" || lostAddrAdvice(v, g.OSD).text != ""
	if v.Self.Deployment != softstate.Compose || isExplained {
		return nil
	}
	service := softstate.ComposeService(g.OSD, g.Host)
	if g.Goodbye || v.OSD(g.OSD).Reason == wire.Refused { // a partition is silent
		return []advice{say("if its container has lost a network, it cannot start, so ").reconnect(service, g.Host)}
	}
	return composePartitionAdvice(service, g.Host)
}

// addOSDsAdvice says how to add OSDs.
func addOSDsAdvice(v *softstate.View) advice {
	switch v.Self.Deployment {
	case softstate.Compose:
		return say("start the missing OSDs").run("docker compose up -d").
			say("; if they do not join, see ").command("docker compose logs").
			say("; for more than six, raise ZEPH_EXTRA in .env first")
	case softstate.Kubernetes:
		return say("add OSDs: raise osd.replicas with helm upgrade")
	}
	add := say("add OSDs")
	return add.orInLab(add.say(" with zeph-osd mkfs"), "zeph lab osd add")
}
