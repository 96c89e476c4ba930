package cephcmd

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// quorumOf returns the ranks and names of the monitors in quorum: the leader and those that respond to it. A monitor's
// rank is its position in the list.
func quorumOf(l *status.MonList) (ranks []int, names []string) {
	ranks, names = []int{}, []string{}
	for rank, m := range l.Mons {
		if m.Leader || m.Heard {
			ranks, names = append(ranks, rank), append(names, m.Name)
		}
	}
	return ranks, names
}

// monmap returns the monitors in Ceph's monmap format, with their control addresses.
func monmap(l *status.MonList) object {
	mons := []object{}
	for rank, m := range l.Mons {
		addr := strings.TrimPrefix(m.Addrs["control"], "tcp://")
		mons = append(mons, object{
			"rank": rank, "name": m.Name, "addr": addr + "/0", "public_addr": addr + "/0", "priority": 0, "weight": 0, "crush_location": "{}",
			"public_addrs": object{"addrvec": []object{{"type": "v2", "addr": addr, "nonce": 0}}},
		})
	}
	return object{"epoch": l.Version, "fsid": l.FSID, "min_mon_release": 18, "min_mon_release_name": "reef", "mons": mons}
}

var cephMonDump = &cephAnswer{json: answerFrom("mon dump", func(l *status.MonList) any {
	answer := monmap(l)
	answer["quorum"], _ = quorumOf(l)
	return answer
})}

var cephQuorum = &cephAnswer{plain: alwaysJSON, json: answerFrom("mon dump", func(l *status.MonList) any {
	ranks, names := quorumOf(l)
	return object{"election_epoch": l.Term, "quorum": ranks, "quorum_names": names, "quorum_leader_name": l.Leader, "monmap": monmap(l)}
})}

var cephMonStat = &cephAnswer{json: answerFrom("mon dump", func(l *status.MonList) any {
	quorum := []object{}
	ranks, names := quorumOf(l)
	for i, rank := range ranks {
		quorum = append(quorum, object{"rank": rank, "name": names[i]})
	}
	return object{"epoch": l.Version, "min_mon_release": 18, "num_mons": len(l.Mons), "leader": l.Leader, "quorum": quorum}
})}

var cephFSID = &cephAnswer{
	json:  answerFrom("status", func(s *status.Status) any { return object{"fsid": s.FSID} }),
	plain: func(answer any) string { return answer.(object)["fsid"].(string) },
}

// cephFeatures groups daemons and older clients by their features, as Ceph does. The bits are Zeph's own.
var cephFeatures = &cephAnswer{plain: alwaysJSON, json: answerFrom("features", func(f *status.Features) any {
	groups := map[string][]object{}
	for _, peer := range slices.Concat(f.Daemons, f.OldClients) {
		if !peer.Known {
			continue
		}
		var set osdmap.Features
		for _, name := range peer.Features {
			one, _ := osdmap.ParseFeature(name)
			set |= one
		}
		kind, _, _ := strings.Cut(peer.Name, ".")
		bits := fmt.Sprintf("%#x", uint64(set))
		at := slices.IndexFunc(groups[kind], func(g object) bool { return g["features"] == bits })
		if at < 0 {
			release := "luminous" // Ceph's name for clients that support upmaps but not pg_upmap_primaries
			if set&osdmap.FeatureUpmapPrimaries != 0 {
				release = "reef"
			}
			at, groups[kind] = len(groups[kind]), append(groups[kind], object{"features": bits, "release": release, "num": 0})
		}
		groups[kind][at]["num"] = groups[kind][at]["num"].(int) + 1
	}
	return groups
})}
