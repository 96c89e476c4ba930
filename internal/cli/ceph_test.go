package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

// cephKeys lists the fields that ceph-nagios-plugins, ceph_exporter and telegraf read from Ceph's replies. Each entry
// is a JSON path followed by the value's type. A * matches every element of a list or an object.
var cephKeys = map[string]string{
	"status": `fsid string, health.status string, health.checks.*.severity string, health.checks.*.summary.message string, quorum.* number,
		quorum_names.* string, monmap.num_mons number, osdmap.num_osds number, osdmap.num_up_osds number, osdmap.num_in_osds number,
		osdmap.num_remapped_pgs number, osdmap.epoch number, pgmap.num_pgs number, pgmap.num_pools number, pgmap.num_objects number, pgmap.data_bytes number,
		pgmap.bytes_used number, pgmap.bytes_avail number, pgmap.bytes_total number, pgmap.pgs_by_state.*.state_name string,
		pgmap.pgs_by_state.*.count number, pgmap.degraded_objects number, pgmap.degraded_ratio number, pgmap.read_bytes_sec number,
		pgmap.write_bytes_sec number, pgmap.read_op_per_sec number, pgmap.write_op_per_sec number, pgmap.recovering_bytes_per_sec number,
		mgrmap.available bool, servicemap.services object, fsmap.by_rank list`,
	"health":        `status string, checks.*.severity string, checks.*.summary.message string, checks.*.muted bool`,
	"health detail": `checks.*.detail.*.message string`,
	"quorum_status": `quorum.* number, quorum_names.* string, quorum_leader_name string, monmap.mons.*.name string, monmap.mons.*.rank number, monmap.mons.*.addr string`,
	"mon dump":      `epoch number, fsid string, mons.*.name string, mons.*.public_addrs.addrvec.*.addr string, quorum.* number`,
	"df detail": `stats.total_bytes number, stats.total_used_bytes number, stats.total_avail_bytes number, stats.total_used_raw_ratio number,
		stats_by_class.*.total_bytes number, pools.*.name string, pools.*.id number, pools.*.stats.stored number, pools.*.stats.stored_raw number,
		pools.*.stats.objects number, pools.*.stats.bytes_used number, pools.*.stats.percent_used number, pools.*.stats.max_avail number`,
	"osd df": `nodes.*.id number, nodes.*.name string, nodes.*.crush_weight number, nodes.*.depth number, nodes.*.reweight number, nodes.*.kb number,
		nodes.*.kb_used number, nodes.*.kb_avail number, nodes.*.utilization number, nodes.*.var number, nodes.*.pgs number, summary.total_kb number,
		summary.total_kb_used number, summary.total_kb_avail number, summary.average_utilization number`,
	"osd tree": `nodes.*.id number, nodes.*.name string, nodes.*.type string, nodes.*.type_id number, stray.*.status string`,
	"osd perf": `osdstats.osd_perf_infos.*.id number, osdstats.osd_perf_infos.*.perf_stats.commit_latency_ms number,
		osdstats.osd_perf_infos.*.perf_stats.apply_latency_ms number`,
	"osd stat": `num_osds number, num_up_osds number, num_in_osds number`,
	"osd pool ls detail": `*.pool_name string, *.size number, *.min_size number, *.pg_num number, *.pg_placement_num number, *.quota_max_bytes number,
		*.quota_max_objects number, *.erasure_code_profile string, *.type number, *.stripe_width number, *.crush_rule number`,
	"osd pool stats":      `*.pool_name string, *.client_io_rate object, *.recovery_rate object`,
	"osd lspools":         `*.poolnum number, *.poolname string`,
	"osd crush rule dump": `*.rule_id number, *.steps.*.op string`,
	"pg dump":             `pg_map.pg_stats.*.pgid string, pg_map.pg_stats.*.stat_sum.num_bytes number`,
	"pg dump pgs_brief":   `pg_stats.*.pgid string, pg_stats.*.acting_primary number, pg_stats.*.acting.* number, pg_stats.*.state string`,
	"version":             `version string`,
	"versions":            `mon.* number, osd.* number, overall.* number`,
}

func TestCephKeys(t *testing.T) {
	t.Chdir("testdata")
	for command, keys := range cephKeys {
		stdout, stderr, code := zeph(append([]string{"ceph", "--format", "json"}, strings.Fields(command)...)...)
		var answer any
		if err := json.Unmarshal([]byte(stdout), &answer); err != nil || code != cmdline.ExitDone || stderr != "" {
			t.Errorf("ceph %s: exit code %d, %v: %s", command, code, err, stderr)
			continue
		}
		for key := range strings.SplitSeq(keys, ",") {
			path, kind, _ := strings.Cut(strings.TrimSpace(key), " ")
			if err := hasKey(answer, strings.Split(path, "."), kind); err != nil {
				t.Errorf("ceph %s: %s: %v", command, path, err)
			}
		}
	}
}

// hasKey returns an error if the JSON value at path is missing or has the wrong type.
func hasKey(value any, path []string, kind string) error {
	if len(path) == 0 {
		is := map[string]bool{}
		switch value.(type) {
		case string:
			is["string"] = true
		case float64:
			is["number"] = true
		case bool:
			is["bool"] = true
		case []any:
			is["list"] = true
		case map[string]any:
			is["object"] = true
		}
		if !is[kind] {
			return fmt.Errorf("%v is no %s", value, kind)
		}
		return nil
	}
	var inner []any
	switch value := value.(type) {
	case []any:
		inner = value
	case map[string]any:
		if path[0] != "*" {
			one, ok := value[path[0]]
			if !ok {
				return fmt.Errorf("there is no %s", path[0])
			}
			return hasKey(one, path[1:], kind)
		}
		inner = slices.Collect(maps.Values(value))
	}
	if len(inner) == 0 || path[0] != "*" {
		return fmt.Errorf("no values at %s", path[0])
	}
	for _, one := range inner {
		if err := hasKey(one, path[1:], kind); err != nil {
			return err
		}
	}
	return nil
}
