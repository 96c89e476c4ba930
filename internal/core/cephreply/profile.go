package cephreply

import (
	"fmt"
	"maps"
	"slices"

	"zeph/pkg/status"
)

func profileNames(q *request) Reply {
	profiles := ask[status.ErasureProfiles](q, "osd erasure-code-profile ls", nil).Profiles
	return listed(each(profiles, func(p status.ErasureProfile) string { return p.Name }))
}

func profileGet(q *request) Reply {
	profiles := ask[status.ErasureProfiles](q, "osd erasure-code-profile get", Args{"name": q.args["name"]}).Profiles
	values := profileValues(append(profiles, status.ErasureProfile{})[0])
	return Reply{JSON: values, Text: lines(slices.Sorted(maps.Keys(values)), func(key string) string {
		return key + "=" + values[key]
	})}
}

// profileValues returns an erasure-code profile as key-value pairs, using Ceph's key names. Like Ceph, it includes the
// plugin's own parameters, and omits the CRUSH keys for an unmodified default profile.
func profileValues(p status.ErasureProfile) map[string]string {
	values := map[string]string{"k": fmt.Sprint(p.K), "m": fmt.Sprint(p.M), "plugin": p.Plugin, "technique": p.Technique}
	if p.Name == "default" && p.Root == "default" && p.FailureDomain == "host" && p.DeviceClass == "" {
		return values
	}
	values["crush-root"], values["crush-failure-domain"] = p.Root, p.FailureDomain
	values["crush-device-class"] = p.DeviceClass
	if p.Plugin == "jerasure" {
		values["w"], values["jerasure-per-chunk-alignment"] = "8", "false"
	}
	return values
}
