package cephreply

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The Ceph release whose output this package imitates. It is reported because scripts check the Ceph version.
const (
	release     = "18.2.0"
	releaseName = "reef"
)

// Version returns the reply to "ceph version" for a version of Zeph.
func Version(version string) Reply {
	text := fmt.Sprintf("ceph version %s (zeph-%s) %s (stable)", release, strings.Trim(version, "()"), releaseName)
	return Reply{JSON: object{"version": text}, Text: sprintf("%s", text)}
}

// versionOf returns the "ceph version" reply for a daemon, given the software description string that the daemon
// reports.
func versionOf(software string) Reply {
	software, _, _ = strings.Cut(software, ",") // the rest describes the machine
	_, number, _ := strings.Cut(software, " ")
	return Version(cmp.Or(number, "old"))
}

func leaderVersion(q *request) Reply {
	l := ask[status.MonList](q, "mon ls", nil)
	if rank := rankOf(l, l.Leader); rank >= 0 {
		return versionOf(l.Mons[rank].Software)
	}
	return q.noMon(l.Leader)
}

// daemon is a monitor or an OSD with its metadata.
type daemon struct {
	name     string // such as mon.a
	running  bool
	metadata object
}

func newDaemon(name, software string, running bool, metadata object) daemon {
	// Set the version keys even for a daemon that is down, because Ceph still reports its last version and monitoring
	// agents expect these keys for every daemon.
	maps.Copy(metadata, object{"ceph_version": "", "ceph_version_short": release, "ceph_release": releaseName})
	if running {
		metadata["ceph_version"] = versionOf(software).Text()
	}
	return daemon{name, running, metadata}
}

// monsMetadata returns the monitors' metadata. Their host names are unknown, so each monitor's address is used as its
// host name.
func monsMetadata(q *request) []daemon {
	return each(ask[status.MonList](q, "mon ls", nil).Mons, func(m status.Mon) daemon {
		addr := hostPort(m.Addrs["control"])
		host := strings.Trim(addr[:max(0, strings.LastIndex(addr, ":"))], "[]")
		return newDaemon("mon."+m.Name, m.Software, m.Leader || m.Heard, object{"name": m.Name, "addrs": "v2:" + addr + "/0", "hostname": host})
	})
}

func osdsMetadata(q *request) []daemon {
	return each(ask[status.OSDList](q, "osd ls", nil).OSDs, func(o status.OSD) daemon {
		// Zeph OSDs do not inspect their disks, so the device fields are empty, as they are in Ceph for a device that
		// it cannot identify.
		metadata := object{
			"id": o.ID, "osd_objectstore": "zeph",
			"devices": "", "device_ids": "", "device_paths": "", "default_device_class": "",
		}
		for key, name := range map[string]string{
			"front_addr": "public.data", "back_addr": "cluster.data", "hb_front_addr": "public.heartbeat", "hb_back_addr": "cluster.heartbeat",
		} {
			if addr := o.Addrs[name]; addr != "" {
				metadata[key] = hostPort(addr)
			}
		}
		if host := locationOf(&o)["host"]; host != "" {
			metadata["hostname"] = host
		}
		return newDaemon(o.ID.String(), o.Software, o.Up, metadata)
	})
}

// named returns the daemon with the given name.
func (q *request) named(daemons []daemon, name string) daemon {
	if i := slices.IndexFunc(daemons, func(d daemon) bool { return d.name == name }); i >= 0 {
		return daemons[i]
	}
	q.fail(ENOENT, "%s does not exist; to list the daemons: zeph versions", name)
	return daemon{}
}

// metadataOf returns the metadata of the daemon that the argument "id" selects, or of all daemons.
func metadataOf(q *request, kind string, daemons []daemon) Reply {
	if id := q.args["id"]; id != "" {
		metadata := q.named(daemons, kind+strings.TrimPrefix(id, kind)).metadata
		delete(metadata, "name") // Ceph includes the name only when listing all monitors
		return Reply{JSON: metadata}
	}
	return Reply{JSON: each(daemons, func(d daemon) object { return d.metadata })}
}

func monMetadata(q *request) Reply { return metadataOf(q, "mon.", monsMetadata(q)) }
func osdMetadata(q *request) Reply { return metadataOf(q, "osd.", osdsMetadata(q)) }

// tally counts the running daemons by the value of a property.
func tally(daemons []daemon, property string) map[string]int {
	counts := make(map[string]int)
	for _, d := range only(daemons, func(d daemon) bool { return d.running }) {
		counts[fmt.Sprint(cmp.Or[any](d.metadata[property], "unknown"))]++
	}
	return counts
}

func countMetadata(daemons func(*request) []daemon) func(*request) Reply {
	return func(q *request) Reply { return Reply{JSON: tally(daemons(q), q.args["property"])} }
}

func versionsOf(daemons func(*request) []daemon) func(*request) Reply {
	return func(q *request) Reply { return Reply{JSON: tally(daemons(q), "ceph_version")} }
}

func versions(q *request) Reply {
	mons, osds := monsMetadata(q), osdsMetadata(q)
	return Reply{JSON: object{
		"mon": tally(mons, "ceph_version"), "osd": tally(osds, "ceph_version"), "mgr": object{}, "mds": object{},
		"overall": tally(slices.Concat(mons, osds), "ceph_version"),
	}}
}

// nodes lists the daemons by host.
func nodes(q *request) Reply {
	byHost := func(daemons []daemon, key string) map[string][]any {
		hosts := make(map[string][]any)
		for _, d := range daemons {
			if host, ok := d.metadata["hostname"].(string); ok {
				hosts[host] = append(hosts[host], d.metadata[key])
			}
		}
		return hosts
	}
	all := object{"mon": byHost(monsMetadata(q), "name"), "osd": byHost(osdsMetadata(q), "id"), "mgr": object{}}
	if kind := q.choice("type", "all mon osd mgr mds"); kind != "" && kind != "all" {
		all["mds"] = object{}
		return Reply{JSON: all[kind]}
	}
	return Reply{JSON: all}
}

// features groups daemons and older clients by their feature sets, as Ceph does. The feature bits are Zeph's, not
// Ceph's.
func features(q *request) Reply {
	f, groups := ask[status.Features](q, "features", nil), map[string][]object{}
	for _, peer := range only(slices.Concat(f.Daemons, f.OldClients), func(peer status.Supporter) bool { return peer.Known }) {
		var set osdmap.Features
		for _, name := range peer.Features {
			one, _ := osdmap.ParseFeature(name)
			set |= one
		}
		kind, _, _ := strings.Cut(peer.Name, ".")
		bits := fmt.Sprintf("%#x", uint64(set))
		at := slices.IndexFunc(groups[kind], func(g object) bool { return g["features"] == bits })
		if at < 0 {
			name := "luminous" // the Ceph release whose clients support upmaps but not pg_upmap_primaries
			if set&osdmap.FeatureUpmapPrimaries != 0 {
				name = releaseName
			}
			at, groups[kind] = len(groups[kind]), append(groups[kind], object{"features": bits, "release": name, "num": 0})
		}
		groups[kind][at]["num"] = groups[kind][at]["num"].(int) + 1
	}
	return Reply{JSON: groups}
}

// told returns the target of a "ceph tell" command: the running daemon named by the argument "who".
func (q *request) told() daemon {
	name, list := q.args["who"], monsMetadata
	if !strings.HasPrefix(name, "mon.") {
		name, list = q.osdID(name).String(), osdsMetadata
	}
	d := q.named(list(q), name)
	if !d.running {
		q.fail(ENXIO, "%s is down; to find out why: zeph health detail", name)
	}
	return d
}

// tell returns the reply of one daemon. For a name such as osd.*, it prints each daemon's name and reply, as Ceph does.
func (q *request) tell(answer func(daemon) object) Reply {
	list := map[string]func(*request) []daemon{"mon.*": monsMetadata, "osd.*": osdsMetadata}[q.args["who"]]
	if list == nil {
		return Reply{JSON: answer(q.told())}
	}
	running := only(list(q), func(d daemon) bool { return d.running })
	texts := each(running, func(d daemon) string { return d.name + ": " + Reply{JSON: answer(d)}.Format("plain") })
	return Reply{Text: listed(texts).Text}
}

func daemonVersion(q *request) Reply {
	return q.tell(func(daemon) object {
		return object{"version": release, "release": releaseName, "release_type": "stable"}
	})
}

func daemonStatus(q *request) Reply {
	name := q.told().name
	n := ask[struct {
		Phase      string
		Epoch, PGs uint64
		Oldest     uint64 `json:"oldest_map"`
	}](q, "osd stats", Args{"to_osd": name})
	o := q.osd(name)
	return Reply{JSON: object{
		"cluster_fsid": ask[status.MonList](q, "mon dump", nil).FSID, "osd_fsid": o.Store, "whoami": o.ID, "state": n.Phase,
		"oldest_map": n.Oldest, "newest_map": n.Epoch, "num_pgs": n.PGs,
	}}
}

// daemonOps lists an OSD's in-flight operations. The OSD truncates a long list, but the counts still include the
// omitted operations.
func daemonOps(q *request) Reply {
	type op struct {
		Type, From, PG, Object, Waits string
		Slow                          bool
		AgeMS                         status.Decimal `json:"age_ms"`
	}
	all := ask[struct {
		Requests []op
		Count    int `json:"in_progress"`
		Slow     int
	}](q, "osd ops", Args{"to_osd": q.told().name})
	blocked := q.isSet("blocked", "dump_blocked_ops")
	ops := each(only(all.Requests, func(o op) bool { return o.Slow || !blocked }), func(o op) object {
		return object{
			"description": fmt.Sprintf("%s(%s %s %s)", o.Type, o.From, o.PG, o.Object), "age": o.AgeMS / 1000, "duration": o.AgeMS / 1000,
			"type_data": object{"flag_point": "waiting " + o.Waits},
		}
	})
	if blocked {
		return Reply{JSON: object{"ops": ops, "num_blocked_ops": all.Slow}}
	}
	return Reply{JSON: object{"ops": ops, "num_ops": all.Count}}
}
