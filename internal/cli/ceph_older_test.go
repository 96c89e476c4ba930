package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"zeph/internal/core/cephreply"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// olderMonitors is a fake of the monitors of release 0.2. It has one pool, and rejects the query for per-pool I/O.
type olderMonitors struct{}

func (olderMonitors) Map(osdmap.Epoch) (*osdmap.Map, error) { return nil, wire.NotFound }

func (olderMonitors) Query(name string, _ cephreply.Args) (any, error) {
	if name == "pool io" {
		return nil, wire.Denied.Errorf("the monitors have no such command")
	}
	return json.RawMessage(`{"pools": [{"id": 1, "name": "demo"}]}`), nil
}

func TestCephOmitsIOWithOlderMonitors(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"df", "rados df", "osd pool stats"} {
		reply, err := cephreply.Run(olderMonitors{}, prefix, cephreply.Args{"detail": "detail"})
		text := reply.Format("json")
		if err != nil || !strings.Contains(text, "demo") || strings.Contains(text, "rd_bytes") || strings.Contains(text, "read_ops") {
			t.Errorf("%s: %v: %s", prefix, err, text)
		}
	}
}
