package cephreply

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/guard"
	"zeph/pkg/status"
)

// quorumOf returns the ranks and names of the monitors in the quorum: the leader and the monitors that respond to it. A
// monitor's rank is its position in the list.
func quorumOf(l *status.MonList) (ranks []int, names []string) {
	ranks, names = []int{}, []string{}
	for rank, m := range l.Mons {
		if m.Leader || m.Heard {
			ranks, names = append(ranks, rank), append(names, m.Name)
		}
	}
	return ranks, names
}

// rankOf returns the rank of the named monitor, or -1 if there is no such monitor.
func rankOf(l *status.MonList, name string) int {
	return slices.IndexFunc(l.Mons, func(m status.Mon) bool { return m.Name == strings.TrimPrefix(name, "mon.") })
}

func (q *request) noMon(name string) Reply {
	return q.fail(ENOENT, "monitor %q does not exist; to list the monitors: zeph mon ls", name)
}

func hostPort(endpoint string) string { return strings.TrimPrefix(endpoint, "tcp://") }

// addrVector returns an endpoint as Ceph's list of addresses.
func addrVector(endpoint string) object {
	if endpoint == "" {
		return object{"addrvec": []object{}}
	}
	return object{"addrvec": []object{{"type": "v2", "addr": hostPort(endpoint), "nonce": 0}}}
}

// monmap returns the monitors in Ceph's monmap format, with their control addresses.
func monmap(l *status.MonList) object {
	mons := []object{}
	for rank, m := range l.Mons {
		addr := hostPort(m.Addrs["control"]) + "/0"
		mons = append(mons, object{
			"rank": rank, "name": m.Name, "addr": addr, "public_addr": addr, "public_addrs": addrVector(m.Addrs["control"]),
			"priority": 0, "weight": 0, "crush_location": "{}",
		})
	}
	return object{
		"epoch": l.Version, "fsid": l.FSID, "min_mon_release": 18, "min_mon_release_name": releaseName, "mons": mons,
		"stretch_mode": false, "tiebreaker_mon": "",
	}
}

func monDump(q *request) Reply {
	l := ask[status.MonList](q, "mon dump", nil)
	dump := monmap(l)
	dump["quorum"], _ = quorumOf(l)
	return Reply{JSON: dump}
}

func quorumStatus(q *request) Reply {
	l := ask[status.MonList](q, "mon dump", nil)
	ranks, names := quorumOf(l)
	return Reply{JSON: object{"election_epoch": l.Term, "quorum": ranks, "quorum_names": names, "quorum_leader_name": l.Leader, "monmap": monmap(l)}}
}

// leaderStatus answers mon_status, which Ceph offered before release 15 and monitoring agents still try first.
func leaderStatus(q *request) Reply {
	reply := quorumStatus(q)
	l := ask[status.MonList](q, "mon dump", nil)
	maps.Copy(reply.JSON.(object), object{"name": l.Leader, "rank": rankOf(l, l.Leader), "state": "leader"})
	return reply
}

// monStatus describes one monitor as the leader sees it.
func monStatus(q *request) Reply {
	l := ask[status.MonList](q, "mon dump", nil)
	rank := rankOf(l, q.args["who"])
	ranks, _ := quorumOf(l)
	switch {
	case rank < 0:
		return q.noMon(q.args["who"])
	case !slices.Contains(ranks, rank):
		return q.fail(ENXIO, "%s does not respond; to find out why: zeph health detail", q.args["who"])
	}
	state := "peon"
	if l.Mons[rank].Leader {
		state = "leader"
	}
	return Reply{JSON: object{
		"name": l.Mons[rank].Name, "rank": rank, "state": state,
		"election_epoch": l.Term, "quorum": ranks, "monmap": monmap(l), "stretch_mode": false,
	}}
}

func monStat(q *request) Reply {
	l := ask[status.MonList](q, "mon dump", nil)
	ranks, names := quorumOf(l)
	quorum := each(ranks, func(rank int) object { return object{"rank": rank, "name": l.Mons[rank].Name} })
	addrs := each(l.Mons, func(m status.Mon) string { return fmt.Sprintf("%s=v2:%s/0", m.Name, hostPort(m.Addrs["control"])) })
	return Reply{
		JSON: object{"epoch": l.Version, "min_mon_release_name": releaseName, "num_mons": len(l.Mons), "leader": l.Leader, "quorum": quorum},
		Text: sprintf("e%d: %d mons at {%s} removed_ranks: {}, election epoch %d, leader %d %s, quorum %s %s",
			l.Version, len(l.Mons), commas(addrs), l.Term, rankOf(l, l.Leader), l.Leader, commas(ranks), commas(names)),
	}
}

func monOkToStop(q *request) Reply {
	l := ask[status.MonList](q, "mon dump", nil)
	names := each(q.list("ids", ""), func(name string) string { return strings.TrimPrefix(name, "mon.") })
	for _, name := range names {
		if rankOf(l, name) < 0 {
			return q.noMon(name)
		}
		if answer := ask[status.MonOkToStop](q, "mon ok-to-stop", Args{"name": name}); !answer.OK {
			return q.fail(EBUSY, "mon.%s is needed: %s", name, answer.Why)
		}
	}
	// The leader answers for one monitor at a time.
	if why := guard.QuorumWithout(l, names...); why != "" {
		return q.fail(EBUSY, "%s", why)
	}
	return Reply{}
}
