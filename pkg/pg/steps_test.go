package pg

import (
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A write condition on the number of xattrs counts only the xattrs whose names start with the given prefix. The
// condition is not sent to replicas.
func TestCountXattrs(t *testing.T) {
	p := projected{exists: true, attrs: []store.Attr{{Name: "put.1"}, {Name: "put.2"}, {Name: "user"}}}
	for _, tt := range []struct {
		of     projected
		prefix string
		n      uint64
		want   wire.Code
	}{
		{p, "put.", 2, 0},
		{p, "put.", 1, wire.Mismatch},
		{p, "other", 0, 0},
		{p, "", 3, 0},
		{projected{}, "", 0, wire.NotFound},
	} {
		_, changes, _, results := tt.of.plan([]wire.Step{{Op: wire.StepCountXattrs, Name: tt.prefix, Length: tt.n}, {Op: wire.StepRemove}}, nil)
		code := wire.Code(0)
		if results != nil {
			code = results[len(results)-1].Code
		}
		if code != tt.want || code == 0 && len(changes) != 1 {
			t.Errorf("%d with %q: code %v, changes %v; want %v", tt.n, tt.prefix, code, changes, tt.want)
		}
	}
}
