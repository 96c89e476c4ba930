package policyproc

import (
	"bytes"
	"encoding/json"
	"strings"
)

// omittedZeros lists the measurements that the monitors leave out while they are 0. A policy gets them anyway, because
// it would otherwise fail whenever the cluster is idle or healthy. The keys are the query, and the field that holds the
// object or the list of objects, or "" for the reply itself. pgView does the same for "pg ls".
var omittedZeros = map[string]map[string]string{
	"status": {
		"":       "recovery_bytes_per_second",
		"pgs":    "last_copy_pgs no_parity_pgs too_few_shards_pgs primary_full_pgs unjoined_pgs",
		"moving": "waiting_pgs",
	},
	"df":     {"pools": "omap_bytes snapshots clones snapshot_bytes"},
	"osd ls": {"osds": "commit_us"},
}

// withZeros returns the reply to a command with its omittedZeros.
func withZeros(command string, reply []byte) any {
	var value map[string]any
	decoder := json.NewDecoder(bytes.NewReader(reply))
	decoder.UseNumber()
	if omittedZeros[command] == nil || decoder.Decode(&value) != nil || value == nil {
		return json.RawMessage(reply)
	}
	for field, names := range omittedZeros[command] {
		if field == "" {
			addZeros(value, names)
		} else {
			addZeros(value[field], names)
		}
	}
	return value
}

func addZeros(value any, names string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			addZeros(item, names)
		}
	case map[string]any:
		for name := range strings.FieldsSeq(names) {
			if value[name] == nil {
				value[name] = 0
			}
		}
	}
}
