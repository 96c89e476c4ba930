package disk

import (
	"bytes"
	"errors"
	"slices"
)

// commitCheck examines the pages that a commit of the index is about to replace. A corrupt page could make bbolt
// overwrite unrelated pages, and a change next to a stray could overwrite it, or separate it from its original key.
type commitCheck struct {
	x        *indexDB
	rows     []row // the rows that the commit writes
	suspects []row // keys of the rows in those pages that may be strays, and have yet to be examined
	fixes    []row // changes that move strays to their original keys; they must be written before rows
}

// run chooses the prefix of rows to commit, and checks its pages. It reads mapped memory, so call it within guard.
func (c *commitCheck) run(rows []row) error {
	x := c.x
	if err := x.views.current().index.CheckBuckets(); err != nil {
		return err
	}
	x.paths.Visit = c.visit
	defer func() { x.paths.Visit = nil }()
	for n := 0; n < len(rows) && x.paths.Resident() < x.cfg.commitResident; n++ {
		if err := c.checkPath(rows[n]); err != nil {
			return err
		}
		c.rows = rows[:n+1]
		if n%64 == 0 {
			x.keepAlive()
		}
	}
	if len(c.suspects) == 0 {
		return nil
	}
	base, err := x.openCommit() // the readers' snapshot has older copies of the inline buckets
	if err != nil {
		return err
	}
	defer base.Close()
	for len(c.suspects) > 0 && err == nil { // a fix can touch more pages, and so add suspects
		suspect := c.suspects[0]
		c.suspects = c.suspects[1:]
		err = c.examine(base, suspect)
		x.keepAlive()
	}
	return err
}

func (c *commitCheck) checkPath(r row) error {
	return c.x.paths.Check([]byte{r.bucket}, r.key, r.value == nil)
}

func (c *commitCheck) visit(bucket, key, value []byte) {
	if ok, _ := hasOwnKey(bucket, key, value); !ok {
		c.x.strays.note(bucket, key, value)
		c.suspects = append(c.suspects, row{bucket: bucket[0], key: bytes.Clone(key)})
	}
}

// examine adds the fixes for a suspect, if it is a stray.
func (c *commitCheck) examine(base *index, suspect row) error {
	bucket := []byte{suspect.bucket}
	cursor := base.Cursor(bucket)
	defer cursor.Free()
	cursor.Seek(suspect.key)
	if !cursor.Valid() || !bytes.Equal(cursor.Key(), suspect.key) {
		return cursor.Err()
	}
	var written [][]byte
	for _, r := range c.rows {
		if r.bucket == suspect.bucket && !bytes.Equal(r.key, suspect.key) {
			written = append(written, r.key)
		}
	}
	original, found := base.identify(bucket, cursor, written...)
	if !found {
		return nil
	}
	switch inPlace, err := base.isInPlace(bucket, suspect.key, original.key); {
	case err != nil:
		return err
	case inPlace:
		return errors.Join(c.fix(suspect), c.fix(original))
	case c.supersedes(original):
		return c.fix(suspect)
	}
	return nil
}

// supersedes reports whether the commit makes a stray obsolete, given its original. A new record or block group does
// not, because it may have been built on the assumption that there was none.
func (c *commitCheck) supersedes(original row) bool {
	isDerived := original.bucket == bucketObjects[0] || original.bucket == bucketBlocks[0]
	return slices.ContainsFunc(c.rows, func(r row) bool {
		return r.bucket == original.bucket && bytes.Equal(r.key, original.key) && (r.value == nil || !isDerived)
	})
}

func (c *commitCheck) fix(r row) error {
	c.fixes = append(c.fixes, r)
	return c.checkPath(r)
}
