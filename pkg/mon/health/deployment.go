package health

import (
	"fmt"

	"zeph/pkg/mon/soft"
	"zeph/pkg/status"
)

// This file has the advice whose commands depend on the tool that runs the daemons.

// withPod continues advice about a component of the Helm chart. Kubernetes restarts pods by itself, so the operator
// needs to see why it has not.
func (a advice) withPod(component string) advice {
	return a.say("; see why its pod is not ready").
		run("kubectl describe pod -l app.kubernetes.io/component=%s", component)
}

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
		return start.run("%s", composeStart(soft.ComposeService(g.OSD, g.Host)))
	case soft.Kubernetes:
		return start.withPod("osd")
	}
	if g.Host != "" {
		start = start.say(" on host %s", g.Host)
	}
	id := int32(g.OSD)
	return start.orInLab(start.run("systemctl start zeph-osd@%d", id), "zeph lab osd start %d", id)
}

// silentOSDAdvice says how to bring back an OSD that does not respond. A container takes its address with it when it
// exits, so there silence is the usual sign of that.
func silentOSDAdvice(v *soft.View, g *status.Going) advice {
	switch v.Self.Deployment {
	case soft.Compose:
		service := soft.ComposeService(g.OSD, g.Host)
		return startOSDAdvice(v, g).say("; if it is paused").run("docker compose unpause %s", service)
	case soft.Kubernetes:
		return startOSDAdvice(v, g)
	}
	resume := reviveAdvice(fmt.Sprintf("if %v is paused, resume it", g.OSD), g.OSD)
	return resume.orInLab(resume.say(": kill -CONT its process"), "zeph lab osd resume %d", int32(g.OSD)).
		say("; otherwise check its host and network, and restart it if it has exited")
}

// missingMonAdvice says how to bring back a monitor that does not respond.
func missingMonAdvice(v *soft.View, name string) advice {
	a := advice{Remedy: status.Remedy{Kind: status.Revive, Daemons: []string{"mon." + name}}}
	switch v.Self.Deployment {
	case soft.Compose:
		service := shellWord("mon-" + name)
		return a.say("start mon.%s again", name).run("%s", composeStart(service)).
			say("; if it is paused").run("docker compose unpause %s", service)
	case soft.Kubernetes:
		return a.say("start mon.%s again", name).withPod("mon")
	}
	return a.say("restart mon.%s, resume it if it is paused, or find out why mon.%s cannot reach it", name, v.Self.Name)
}

// addOSDsAdvice says how to add OSDs.
func addOSDsAdvice(v *soft.View) advice {
	switch v.Self.Deployment {
	case soft.Compose:
		return say("start the missing OSDs").run("docker compose up -d").
			say("; if they do not join, see ").command("docker compose logs").
			say("; for more than six, raise ZEPH_EXTRA in .env first")
	case soft.Kubernetes:
		return say("add OSDs: raise osd.replicas with helm upgrade")
	}
	add := say("add OSDs")
	return add.orInLab(add.say(" with zeph-osd mkfs"), "zeph lab osd add")
}
