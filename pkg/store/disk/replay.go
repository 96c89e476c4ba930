package disk

import (
	"bytes"
	"errors"

	"zeph/pkg/store"
)

var errBatch = errors.New("it cannot be decoded")

// replay reapplies a batch from the journal; see batch.encode. The next checkpoint syncs its blocks.
func (c *committer) replay(body []byte) error {
	scan := scanner{rest: body}
	rows := scan.uint()
	for ; rows > 0 && !scan.failed && len(scan.rest) > 0; rows-- {
		r := row{bucket: scan.rest[0]}
		scan.rest = scan.rest[1:]
		r.key = bytes.Clone(scan.bytes())
		if n := scan.uint(); n > 0 {
			if n-1 > uint64(len(scan.rest)) {
				return errBatch
			}
			r.value = bytes.Clone(scan.rest[:n-1])
			scan.rest = scan.rest[n-1:]
		}
		c.views.working.set(r)
	}
	for rows == 0 && !scan.failed && len(scan.rest) > 0 {
		at := scan.uint()
		if len(scan.rest) < store.BlockSize {
			return errBatch
		}
		if err := c.blocks.write(at, scan.rest[:store.BlockSize]); err != nil {
			return err
		}
		c.replayed = append(c.replayed, at)
		scan.rest = scan.rest[store.BlockSize:]
	}
	if rows > 0 || scan.failed {
		return errBatch
	}
	return nil
}
