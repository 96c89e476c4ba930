package health

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkHosts finds OSDs whose disk has moved to another machine, but which are still in their old CRUSH host.
func checkHosts(v *softstate.View) *check {
	strays := v.Strays()
	if len(strays) == 0 {
		return nil
	}
	c := &check{
		Code: "OSD_HOST_MISMATCH", Severity: status.Warn, Next: []advice{run("zeph osd tree")},
		Why: "CRUSH counts one machine as two hosts, so a PG can have several replicas on it, and lose them all if it fails",
	}
	var ids []osdmap.OSDID
	var d details
	for _, s := range strays {
		ids = append(ids, s.OSD)
		d.add("%s now runs on machine %s, together with %s", withHost(v, s.OSD), s.Machine.Name, withHost(v, s.Neighbor))
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, say("correct its location, which moves data").
				run("zeph crush move %v %s", s.OSD, newLocation(v, s)))
		}
	}
	c.Summary = aboutOSDs(ids, "has moved to another machine, but is still in its old CRUSH host",
		"have moved to other machines, but are still in their old CRUSH hosts")
	c.Detail = d.list()
	c.Next = append(c.Next, say("or, if the disks will move back soon").run("zeph health mute OSD_HOST_MISMATCH"))
	return c
}

// newLocation returns where a stray OSD belongs, as arguments of a command. If its machine has no CRUSH host yet, the
// new one goes next to the OSD's old host.
func newLocation(v *softstate.View, s softstate.Stray) string {
	if s.Settled {
		return shellWord("host=" + v.Tree.Name(s.Neighbor, "host"))
	}
	return besideHost(v, s.OSD, s.Machine.Host)
}

// besideHost returns the location of a new host next to an OSD's current one, as arguments of a command.
func besideHost(v *softstate.View, id osdmap.OSDID, host string) string {
	at := v.Tree.Location(id)
	at = at[slices.Index(at, "host="+v.Tree.Name(id, "host")):]
	at[0] = "host=" + host
	for i := range at {
		at[i] = shellWord(at[i])
	}
	return strings.Join(at, " ")
}

// namesakeAdvice returns the commands that split a CRUSH host whose OSDs have different IP addresses, as they do on
// machines that share a host name. Containers on one machine have different addresses too, so they get no such advice.
func namesakeAdvice(v *softstate.View) []advice {
	var moves []string
	addrs := make(map[string][]string) // by CRUSH host
	for id, o := range v.Map.OSDs() {
		host := v.Tree.Name(id, "host")
		endpoint, _ := o.Addr("public.control")
		if host == "" || !strings.HasPrefix(endpoint, "tcp://") || osdmap.IsLoopback(endpoint) {
			continue
		}
		addr := endpoint[:strings.LastIndexByte(endpoint, ':')]
		if !slices.Contains(addrs[host], addr) {
			addrs[host] = append(addrs[host], addr)
		}
		if n := slices.Index(addrs[host], addr); n > 0 {
			moves = append(moves, fmt.Sprintf("zeph crush move %v %s", id, besideHost(v, id, unusedName(v, host, n))))
		}
	}
	if len(moves) == 0 || v.Self.Deployment != "" {
		return nil
	}
	return []advice{say("or, if several machines share a host name, give each its own location").
		run("%s", strings.Join(moves[:min(len(moves), maxDetails)], " && "))}
}

// unusedName returns the nth of the names HOST-2, HOST-3 and so on that the CRUSH map does not have.
func unusedName(v *softstate.View, host string, n int) (name string) {
	for suffix := 2; n > 0; suffix++ {
		name = fmt.Sprint(host, "-", suffix)
		if _, isTaken := v.Map.Crush().ItemNamed(name); !isTaken {
			n--
		}
	}
	return name
}
