package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// This file lets scripts imitate what release 0.7 left behind on arm64.

// blindReader lists no objects.
type blindReader struct{ store.Reader }

func (blindReader) List(_, _ store.Key, _ int) ([]store.Item, bool, error) { return nil, false, nil }

func (o *testOSD) reader() store.Reader {
	if o.blind {
		return blindReader{o.store}
	}
	return o.store
}

// storeAs07 rewrites the info of a stopped OSD as release 0.7 would have stored it.
func (w *world) storeAs07(o *testOSD, options []string) {
	info := ReadImage(o.store, thePG).Info
	info.Audit, o.arm64 = wire.AuditUnknown, slices.Contains(options, "arm64")
	var t store.Txn
	t.SetInfo(thePG, wire.AppendBody(nil, &info))
	mustStore(w.t, o.store, &t)
}
