package disk

import (
	"bytes"

	"zeph/internal/disk/boltmeta"
)

// indexSource is the index's layer of a view. It checks each row that it passes, and the rows on both sides of a key
// that it does not find, and shows a stray under its original key; see stray.go.
type indexSource struct {
	index  *index
	bucket []byte
	cursor *boltmeta.Cursor

	key, value []byte // the current row; key is nil if there is none
	verified   bool   // the current row's seal is known to match
	sawUnknown bool   // a row has failed verification, and could not be shown under another key
	failure    error
}

func (x *index) source(bucket []byte) indexSource {
	return indexSource{index: x, bucket: bucket, cursor: x.Cursor(bucket)}
}

// find moves to the first row at or after key, and reports whether that row has the key.
func (s *indexSource) find(key []byte) bool {
	s.seek(key, false)
	return bytes.Equal(s.key, key)
}

func (s *indexSource) seek(key []byte, before bool) {
	s.cursor.Seek(key)
	s.read(key)
	if !before && s.key != nil && bytes.Equal(s.key, key) {
		return
	}
	// The rows on either side of key may belong on the other side.
	if !s.isBefore(key) {
		s.step(true, key)
	}
	isOnLowerSide := s.key == nil || s.isBefore(key)
	if isOnLowerSide != before {
		s.step(before, key)
	}
}

func (s *indexSource) isBefore(key []byte) bool { return s.key != nil && bytes.Compare(s.key, key) < 0 }

func (s *indexSource) move(backwards bool) { s.step(backwards, nil) }

func (s *indexSource) step(backwards bool, wanted []byte) {
	switch {
	case s.failure != nil:
		return
	case backwards:
		s.cursor.Prev()
	default:
		s.cursor.Next()
	}
	s.read(wanted)
}

// read makes the cursor's row the current one. wanted is the key that the caller is looking for, or nil.
func (s *indexSource) read(wanted []byte) {
	if !s.cursor.Valid() {
		s.stop(s.cursor.Err())
		return
	}
	s.key, s.value = s.cursor.Key(), s.cursor.Value()
	var ok bool
	if ok, s.verified = hasOwnKey(s.bucket, s.key, s.value); !ok {
		s.readCorrupt(wanted)
	}
}

func (s *indexSource) readCorrupt(wanted []byte) {
	s.index.strays.note(s.bucket, s.key, s.value)
	original, found := s.index.identify(s.bucket, s.cursor, wanted)
	if !found {
		s.sawUnknown = true
		return
	}
	switch inPlace, err := s.index.isInPlace(s.bucket, s.key, original.key); {
	case err != nil:
		s.stop(err)
	case inPlace:
		s.key, s.value = original.key, original.value
	default:
		s.sawUnknown = true
	}
}

func (s *indexSource) stop(err error) { s.key, s.value, s.verified, s.failure = nil, nil, false, err }

func (s *indexSource) row() (key, value []byte) { return s.key, s.value }

func (s *indexSource) err() error { return s.failure }
