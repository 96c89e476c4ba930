package v1

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// uncompared matches all that TestJSONValues leaves out: commands, and paths such as "status .osds.up".
var uncompared = regexp.MustCompile(strings.Join([]string{
	// The benchmark writes objects, and the log's events come in no fixed order.
	`^(bench .*|log)$`,
	// These name the release.
	`^version \.version$|\.software$`,
	// Each cluster has random identities and ports.
	`\.(fsid|store|gid|primary_gid|addrs|primary_addrs)$`,
	// These are times of day, ages, latencies and rates.
	`\.(time|created|modified|changed|since|age|report_age|lease_left)_ms$|\.modified$`,
	`\.(since|state|down)_seconds$|\.(commit|round_trip|last_round_trip)_us$|_per_second$`,
	// The monitors add up the differences between a primary's reports, so they can miss its first and last operations.
	`^pg .*\.(read|write)_(ops|bytes)$`,
	// These are epochs or contain one, and timing decides how many changes share an epoch.
	`\.((created_|changed_|reported_)?epoch|up_from|up_thru|down_at|last_epoch_clean|last_epoch_started|version)$`,
	`^pg .*\.(interval|same_interval_since|created|history_les|last_update|acked)$`,
	`\.cause$|^crush dump \.comment$`,
	// These record how peering went, which depends on the epochs that each OSD happened to see.
	`^pg query .*\.(past_intervals|peers\[\d+\]\.info)$`,
	// These are explanations for people, which a release may reword. A check's code, count and summary are compared.
	`\.checks\[\d+\]\.(why|next|detail\[\d+\])$|^config .*\.doc$`,
	// A release may add settings. The existing ones are compared by name.
	`^config .*\.settings\.length$`,
}, "|"))

func isExcluded(path string) bool { return uncompared.MatchString(path) }

// approximate matches the numbers that may differ by the fraction tolerance. Disk usage includes the store's index,
// whose size depends on how writes were batched, and the time until an OSD is marked out keeps running.
var approximate = regexp.MustCompile(`\.(used_bytes|used_share|avail_bytes|max_avail_bytes|out_seconds)$`)

const tolerance = 0.05

// sampled matches a PG's footprint and the numbers derived from it, which may differ by the fraction sampleTolerance.
// The footprint includes the PG's log, whose entries hold epochs and request numbers in a variable-length encoding.
var sampled = regexp.MustCompile(`\.(footprint_bytes|left_bytes|deviation_share)$`)

const sampleTolerance = 0.001

// values holds the JSON values that commands have printed, by command and key path.
type values map[string]any

// add adds a value and everything nested in it. The length of a list is a value too, so that an added element counts
// as a change, whereas an added key does not. Elements that have names, such as settings, are keyed by name.
func (vs values) add(path string, v any) {
	if isExcluded(path) {
		return
	}
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			vs.add(path+"."+key, value)
		}
	case []any:
		vs.add(path+".length", len(v))
		for i, element := range v {
			var key any = i
			if fields, ok := element.(map[string]any); ok && fields["name"] != nil {
				key = fields["name"]
			}
			vs.add(fmt.Sprintf("%s[%v]", path, key), element)
		}
	default:
		vs[path] = v
	}
}

// changes describes each value that is different or missing in now.
func (vs values) changes(now values) (all []string) {
	for _, path := range slices.Sorted(maps.Keys(vs)) {
		value, exists := now[path]
		if !exists {
			all = append(all, fmt.Sprintf("zeph %s was %#v, and is missing", path, vs[path]))
		} else if !agree(path, vs[path], value) {
			all = append(all, fmt.Sprintf("zeph %s was %#v, and is %#v", path, vs[path], value))
		}
	}
	return all
}

func agree(path string, old, now any) bool {
	a, wasNumber := old.(float64)
	b, isNumber := now.(float64)
	switch {
	case !wasNumber || !isNumber:
		return old == now
	case approximate.MatchString(path):
		return math.Abs(a-b) <= tolerance*math.Abs(a)
	case sampled.MatchString(path):
		return math.Abs(a-b) <= sampleTolerance*math.Abs(a)
	}
	return a == b
}

func TestValueChanges(t *testing.T) {
	parse := func(text string) values {
		var v any
		must(t, json.Unmarshal([]byte(text), &v))
		vs := make(values)
		vs.add("status ", v)
		return vs
	}
	for _, c := range []struct{ old, now, want string }{
		{`{"up": 3, "epoch": 7}`, `{"up": 3, "epoch": 8, "added": 1}`, ""},
		{`{"up": 100}`, `{"up": 101}`, "zeph status .up was 100, and is 101"},
		{`{"up": null}`, `{}`, "zeph status .up was <nil>, and is missing"},
		{`{"down": []}`, `{"down": [4]}`, "zeph status .down.length was 0, and is 1"},
		{`{"used_bytes": 100}`, `{"used_bytes": 101}`, ""},
		{`{"used_bytes": 100}`, `{"used_bytes": 300}`, "zeph status .used_bytes was 100, and is 300"},
		{`{"footprint_bytes": 2427297}`, `{"footprint_bytes": 2427306}`, ""},
		{`{"footprint_bytes": 100}`, `{"footprint_bytes": 101}`, "zeph status .footprint_bytes was 100, and is 101"},
	} {
		if got := strings.Join(parse(c.old).changes(parse(c.now)), "; "); got != c.want {
			t.Errorf("from %s to %s: got %q, want %q", c.old, c.now, got, c.want)
		}
	}
}
