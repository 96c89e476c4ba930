package index

import (
	"errors"
	"strings"

	"zeph/pkg/client"
)

// errUnread is returned to a change that asks for a row that has not been read yet. The change is called again once the
// row is available.
var errUnread = errors.New("the row of the index is being read")

// Rows are the rows of one key during a Change.
type Rows struct {
	batch *batch
	key   string
	// earlier holds the entries written by earlier changes in the batch, by omap key. A nil value means removed.
	earlier  map[string][]byte
	mine     map[string][]byte // like earlier, but for the entries written by this change
	unread   bool              // the change requested a row that has not been read yet
	borrowed bool              // the change requested a row that an earlier change in the batch has written
	payload  int64             // sum of the amounts passed to AddPayload
}

// Get returns a row's value, or nil if the row does not exist.
func (r *Rows) Get(kind byte, sub string) ([]byte, error) {
	k := storedKey(kind, r.key, sub)
	if value, ok := r.written(k); ok {
		return value, nil
	}
	row, err := r.next(strings.TrimSuffix(k, "\x00"))
	if err != nil || row.Key != k {
		return nil, err
	}
	return row.Value, nil
}

// First returns the first row of a kind after sub, or a Row with no value if there is none.
func (r *Rows) First(kind byte, sub string) (Row, error) {
	after, prefix := storedKey(kind, r.key, sub), storedKey(kind, r.key, "")
	row, err := r.next(after)
	for err == nil && strings.HasPrefix(row.Key, prefix) {
		if _, ok := r.written(row.Key); !ok {
			break
		}
		row, err = r.next(row.Key)
	}
	if err != nil {
		return Row{}, err
	}
	if !strings.HasPrefix(row.Key, prefix) || isPointer(row.Key) {
		row = client.Row{}
	}
	for _, rows := range []map[string][]byte{r.earlier, r.mine} {
		for k := range rows {
			value, _ := r.written(k)
			if value != nil && k > after && strings.HasPrefix(k, prefix) && (row.Key == "" || k <= row.Key) {
				row = client.Row{Key: k, Value: value}
			}
		}
	}
	return parseStored(kind, r.key, row)
}

// Full reports whether the cluster or the shard is out of space, in which case a change can succeed only if it does
// nothing but remove rows.
func (r *Rows) Full() bool { return r.batch.full }

// Set sets a row. A nil value removes it.
func (r *Rows) Set(kind byte, sub string, value []byte) {
	r.mine[storedKey(kind, r.key, sub)] = value
	if len(r.key) > MaxKey {
		// Delete the pointer along with its row (nil value); otherwise store the pointer with an empty value.
		r.mine[pointerKey(kind, r.key, sub)] = value[:0:0]
	}
}

// written returns the pending value of a row written by this change or an earlier one in the batch.
func (r *Rows) written(omapKey string) (value []byte, ok bool) {
	if value, ok = r.mine[omapKey]; ok {
		return value, true
	}
	value, ok = r.earlier[omapKey]
	r.borrowed = r.borrowed || ok
	return value, ok
}

// next returns the first stored row after the given omap key.
func (r *Rows) next(after string) (client.Row, error) {
	row, ok := r.batch.read[after]
	if !ok {
		r.unread = true
		r.batch.unread[after] = true
		return client.Row{}, errUnread
	}
	return row, nil
}
