package bucket

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"zeph/pkg/client"
)

// The xattrs of a data object, which let a sweep find the index entry that references it.
const (
	attrKey    = "s3.key"    // the key of the S3 object
	attrUpload = "s3.upload" // the upload object that the part belongs to
)

// dataID returns the unique ID at the start of a data object's name. The rest of the name is a prefix of the S3 key,
// included only for readability.
func dataID(name string) string {
	id, _, _ := strings.Cut(name, ".")
	return id
}

// dropTimeout limits how long a failed request spends cleaning up the data that it has already written.
const dropTimeout = 5 * time.Second

// nameKeyBytes limits how many bytes of a key appear in its data object's name.
const nameKeyBytes = 100

// newName returns a unique name for the data object of an S3 key. The name starts with the ID of this gateway
// incarnation (run).
func (r *run) newName(ctx context.Context, bucket, key string) (string, error) {
	id, err := r.touch(ctx, bucket)
	if err != nil {
		return "", err
	}
	if len(key) > nameKeyBytes {
		key = key[:nameKeyBytes]
		for !utf8.ValidString(key) { // do not truncate in the middle of a character
			key = key[:len(key)-1]
		}
	}
	return fmt.Sprintf("%s-%x.%s", id, r.names.Add(1), key), nil
}

// data describes a stored request body.
type data struct {
	name string // empty if the body was empty, in which case nothing was stored
	size int64
	md5  string
}

// storeData writes a body to a new Zeph object. The object's xattrs are the S3 key plus any given in attrs.
func (b *space) storeData(ctx context.Context, key string, body io.Reader, attrs map[string][]byte) (data, error) {
	in := &bodyReader{r: body, sum: md5.New()}
	in.peek()
	if in.err != nil && in.err != io.EOF {
		return data{}, in.err
	}
	d := data{}
	if in.peeked {
		name, err := b.store.run.newName(ctx, b.Name, key)
		if err != nil {
			return data{}, err
		}
		all := map[string][]byte{attrKey: []byte(key)}
		for name, value := range attrs {
			all[name] = value
		}
		d.name = name
		if _, err := b.pool.Put(ctx, d.name, in, client.PutOptions{Xattrs: all}); err != nil {
			in.stop()
			// The outcome of the Put is unknown, so it may still take effect after dropData has run. Request a later
			// sweep to catch that case.
			if errors.Is(err, client.ErrUnknown) {
				b.store.run.leave()
			}
			b.dropData(ctx, d.name)
			if in.err != nil && in.err != io.EOF {
				err = in.err // return the reader's error unwrapped, so that the caller can branch on it
			}
			return data{}, err
		}
	}
	d.size, d.md5 = in.size, hex.EncodeToString(in.sum.Sum(nil))
	return d, nil
}

// dropData removes data that no index entry has ever referenced. If the removal fails, a later sweep removes the data.
func (b *space) dropData(ctx context.Context, name string) {
	if name == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dropTimeout)
	defer cancel()
	if err := b.pool.Remove(ctx, name); err != nil && !errors.Is(err, client.ErrNotFound) {
		b.store.run.leave()
		b.store.cfg.Log.Warn("cannot remove the data of a failed request; it will be removed after the gateway exits", "bucket", b.Name, "data", name, "err", err)
	}
}

// bodyReader counts and hashes the bytes that are read through it. It records the underlying reader's error.
type bodyReader struct {
	mu      sync.Mutex // held during Read
	stopped bool
	r       io.Reader
	sum     hash.Hash
	size    int64
	err     error
	first   [1]byte
	peeked  bool // true if the field first holds a byte that was read from r but not yet returned
}

// peek reads the first byte, to find out whether the body is empty.
func (b *bodyReader) peek() {
	for b.err == nil && !b.peeked {
		var n int
		n, b.err = b.r.Read(b.first[:])
		b.peeked = n > 0
	}
}

// stop waits for any Read in progress and rejects further reads. This is needed because a canceled Put may return while
// its last Read is still running, and the HTTP server reuses the body as soon as the handler returns.
func (b *bodyReader) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stopped = true
}

func (b *bodyReader) Read(p []byte) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.stopped:
		return 0, io.ErrClosedPipe
	case len(p) == 0:
		return 0, nil
	case b.peeked:
		b.peeked = false
		n = copy(p, b.first[:])
	case b.err != nil:
		return 0, b.err
	default:
		n, b.err = b.r.Read(p)
	}
	b.sum.Write(p[:n])
	b.size += int64(n)
	if n > 0 {
		return n, nil
	}
	return 0, b.err
}
