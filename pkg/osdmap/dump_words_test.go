package osdmap

import (
	"fmt"
	"strings"
	"testing"
)

// An unquoted JSON token such as nan is skipped in a field that Zeph ignores, but is an error in a field that Zeph
// reads.
func TestDumpWithBareWords(t *testing.T) {
	t.Parallel()
	const dump = `{"osds": [], "full_ratio": 0.95, "pools": [{"pool": 1, "pool_name": "a", "type": 1, "size": 3,
		"min_size": 2, "pg_num": 8, "pg_placement_num": 8, "flags": 1, "crush_rule": 0,
		"read_balance": {"score_acting": 1.5, "scores": [1.5,1.5]}}]}`
	for _, word := range []string{"inf", "-inf", "nan", "-nan", "NaN", "+Infinity", "-nan(ind)", "nan(0x8000)", "-1.#IND", "not_set"} {
		if _, _, err := ParseDump([]byte(strings.ReplaceAll(dump, "1.5", word)), nil); err != nil {
			t.Errorf("%s: %v", word, err)
		}
		for key, value := range map[string]string{"full_ratio": "0.95", "size": "3", "min_size": "2", "pool_name": `"a"`} {
			text := strings.Replace(dump, fmt.Sprintf("%q: %s", key, value), fmt.Sprintf("%q: %s", key, word), 1)
			if _, _, err := ParseDump([]byte(text), nil); !strings.Contains(fmt.Sprint(err), key+": "+word+": expected") {
				t.Errorf("%s in %s: %v", word, key, err)
			}
		}
	}
}
