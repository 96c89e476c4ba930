package index

import (
	"context"
	"strconv"
	"strings"

	"zeph/pkg/client"
)

// attrPayload is the xattr that holds a shard's payload total, in decimal; see Rows.AddPayload. It cannot be updated
// while the pool is full, so the total may be too high afterwards.
const attrPayload = "s3.inline"

// AddPayload adds n, which may be negative, to the shard's payload total: the number of bytes of object data that the
// caller stores in the shard's rows. A change must read at least one row before calling it.
func (r *Rows) AddPayload(n int) { r.payload += int64(n) }

// Payload returns the payload total of a key's shard as of this Index's last change to the shard, or 0 if there has
// been none. It does not contact the cluster.
func (x *Index) Payload(key string) int64 { return x.shard(key).payload.Load() }

// setPayload adds a step to w that records the shard's new payload total.
func (b *batch) setPayload(w *client.Write) {
	if b.payload != 0 {
		w.SetXattr(attrPayload, strconv.AppendInt(nil, max(0, b.shard.payload.Load()+b.payload), 10))
	}
}

// GetWith is like Get, but also returns the key's first row that has the kind other.Kind and a Sub of at least
// other.Sub, or a Row with no value if there is none. Both rows are read atomically, in one request.
func (x *Index) GetWith(ctx context.Context, kind byte, key, sub string, other Row) ([]byte, Row, error) {
	if err := CheckKey(key); err != nil {
		return nil, Row{}, err
	}
	from := func(omapKey string) client.OmapRange {
		return client.OmapRange{After: strings.TrimSuffix(omapKey, "\x00"), Limit: 1}
	}
	k := storedKey(kind, key, sub)
	now, err := x.shard(key).state(ctx, from(k), from(storedKey(other.Kind, key, other.Sub)))
	if err != nil {
		return nil, Row{}, err
	}
	var value []byte
	if rows := now.Omap[0].Rows; len(rows) > 0 && rows[0].Key == k {
		value = rows[0].Value
	}
	rows := now.Omap[1].Rows
	if len(rows) == 0 {
		return value, Row{}, nil
	}
	first, err := parseStored(other.Kind, key, rows[0])
	return value, first, err
}
