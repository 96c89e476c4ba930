package cephcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/clustercmd"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/status"
)

// cephClasses lists the device classes in use.
var cephClasses = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	m, err := q.Map(ctx)
	if err != nil {
		return nil, err
	}
	classes := []string{}
	for _, d := range m.Crush().Devices {
		if d.Class != "" {
			classes = append(classes, d.Class)
		}
	}
	slices.Sort(classes)
	return slices.Compact(classes), nil
}}

// cephClassOSDs lists the OSDs of a device class.
var cephClassOSDs = &cephAnswer{plain: linesOf[int32], json: func(ctx context.Context, q cephQuestion) (any, error) {
	m, err := q.Map(ctx)
	if err != nil {
		return nil, err
	}
	ids := []int32{}
	for _, d := range m.Crush().Devices {
		if d.Class == q.given["CLASS"][0] {
			ids = append(ids, int32(d.ID))
		}
	}
	return ids, nil
}}

// cephOSDMetadata describes the software of one OSD or of all OSDs.
var cephOSDMetadata = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	if len(q.given["OSD"]) > 0 {
		o, err := askOSD(ctx, q, q.given["OSD"][0])
		if err != nil {
			return nil, err
		}
		return metadataObject(o), nil
	}
	l, err := app.Ask[status.OSDList](ctx, q, "osd ls", nil)
	if err != nil {
		return nil, err
	}
	all := []object{}
	for i := range l.OSDs {
		all = append(all, metadataObject(&l.OSDs[i]))
	}
	return all, nil
}}

func metadataObject(o *status.OSD) object {
	m := object{"id": o.ID, "osd_uuid": o.Store}
	if o.Software != "" {
		m["ceph_version"], m["ceph_version_short"], m["ceph_release"] = versionOfOSD(o), cephRelease, "reef"
	}
	for name, addr := range map[string]string{"front_addr": o.Addrs["public.data"], "back_addr": o.Addrs["cluster.data"]} {
		if addr != "" {
			m[name] = strings.TrimPrefix(addr, "tcp://")
		}
	}
	for _, at := range o.Location {
		if host, ok := strings.CutPrefix(at, "host="); ok {
			m["hostname"] = host
		}
	}
	return m
}

// cephDaemonVersion returns the version of one OSD, or counts the daemons running each version.
var cephDaemonVersion = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	name := q.given["DAEMON"][0]
	if !isForm("OSD", name) {
		return cephVersions.json(ctx, q)
	}
	o, err := askOSD(ctx, q, name)
	if err != nil {
		return nil, err
	}
	if !o.Up {
		return nil, cmdline.WithAdvice(fmt.Errorf("%v is down", o.ID), "to see the versions of running daemons: zeph versions")
	}
	return object{"version": versionOfOSD(o), "release": "reef", "release_type": "stable"}, nil
}}

func versionOfOSD(o *status.OSD) string {
	software, _, _ := strings.Cut(o.Software, ",") // the rest describes the machine
	_, number, _ := strings.Cut(software, " ")
	return cephVersionOf(cmp.Or(number, "old"))
}

// askOSD looks up one OSD in the map.
func askOSD(ctx context.Context, c app.Commander, name string) (*status.OSD, error) {
	wanted, err := cmdline.OSDNumber(name)
	if err != nil {
		return nil, err
	}
	l, err := app.Ask[status.OSDList](ctx, c, "osd ls", nil)
	if err != nil {
		return nil, err
	}
	for i := range l.OSDs {
		if fmt.Sprint(int32(l.OSDs[i].ID)) == wanted {
			return &l.OSDs[i], nil
		}
	}
	return nil, cmdline.WithAdvice(fmt.Errorf("osd.%s does not exist", wanted), "list the OSDs: zeph osd ls")
}

// cephVersions counts the daemons running each version.
var cephVersions = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	running, err := clustercmd.AskVersions(ctx, q)
	if err != nil {
		return nil, err
	}
	answer, overall := map[string]map[string]int{"mon": {}, "osd": {}, "mgr": {}}, map[string]int{}
	for _, v := range running.Versions {
		_, number, _ := strings.Cut(v.Software, " ")
		name := cephVersionOf(cmp.Or(number, "old"))
		answer[v.Kind][name] += len(v.Daemons)
		overall[name] += len(v.Daemons)
	}
	answer["overall"] = overall
	return answer, nil
}}
