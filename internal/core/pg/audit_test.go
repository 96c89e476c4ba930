package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// This file lets scripts imitate release 0.7 on arm64.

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

// speakAs07 removes the fields that release 0.7 does not send.
func speakAs07(body any) {
	switch b := body.(type) {
	case *wire.PGActivate:
		b.Info.Audit = wire.AuditUnknown
	case *wire.PGNotify:
		b.Info.Audit = wire.AuditUnknown
	case *wire.PGHistory:
		b.Audited = false
	case *wire.PGRemove:
		b.Audited = false
	case *wire.PGScanned:
		b.Count = wire.PGCount{}
	}
}
