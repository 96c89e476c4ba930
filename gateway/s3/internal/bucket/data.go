package bucket

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"
	"unicode/utf8"

	"zeph/internal/backup/s3pools"
	"zeph/pkg/client"
)

// The xattrs of a data object, which let a sweep find the index entry that references it.
const (
	attrKey    = s3pools.AttrKey // the key of the S3 object
	attrUpload = "s3.upload"     // the upload object that the part belongs to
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
	name   string // empty if no data object is needed, because the body is empty or inline
	inline []byte // the body, if it belongs in the index
	size   int64
	md5    string
}

// storeObject stores the body of an S3 object, unless it is small enough for the caller to store it inline.
func (b *space) storeObject(ctx context.Context, o *Object, body io.Reader) (data, error) {
	in, err := readAhead(body, o.MaxSize)
	if err != nil {
		return data{}, err
	}
	if in.ended() && in.size > 0 && in.size <= maxInline {
		if ok, err := b.mayInline(ctx, o.Key); ok || err != nil {
			return data{inline: in.head, size: in.size, md5: md5Of(in.head)}, err
		}
	}
	return b.storeInput(ctx, o.Key, in, nil)
}

// storeData writes a body of at most maxSize bytes to a new Zeph object. A maxSize of 0 means unknown. The object's
// xattrs are the S3 key plus any given in attrs.
func (b *space) storeData(
	ctx context.Context, key string, body io.Reader, maxSize int64, attrs map[string][]byte,
) (data, error) {
	in, err := readAhead(body, maxSize)
	if err != nil {
		return data{}, err
	}
	return b.storeInput(ctx, key, in, attrs)
}

// storeInput is like storeData, for a body whose start has already been read.
func (b *space) storeInput(ctx context.Context, key string, in *input, attrs map[string][]byte) (data, error) {
	if in.size == 0 {
		return data{md5: md5Of(nil)}, nil
	}
	pool, err := b.dataPoolFor(ctx, unproven)
	if err != nil {
		return data{}, err
	}
	if pool.IsFull() { // the write would wait for space until it times out
		return data{}, client.ErrFull
	}
	body, release, err := b.store.uploads.admit(ctx, in)
	defer release()
	if err != nil {
		return data{}, err
	}
	name, err := b.store.run.newName(ctx, b.Name, key)
	if err != nil {
		return data{}, err
	}
	all := map[string][]byte{attrKey: []byte(key)}
	maps.Copy(all, attrs)
	hashed := newHashingReader(body, in.maxSize())
	_, err = pool.Put(ctx, name, hashed, client.PutOptions{Xattrs: all})
	sum := hashed.stop()
	if err == nil {
		return data{name: name, size: in.size, md5: sum}, nil
	}
	// The outcome of the Put is unknown, so it may still take effect after drop has run. Request a later sweep to
	// catch that case.
	if errors.Is(err, client.ErrUnknown) {
		b.store.run.leave()
	}
	b.drop(ctx, pool, name)
	return data{}, cmp.Or(in.failure(), err) // return the reader's error unwrapped, so that the caller can branch on it
}

// md5Of returns the MD5 of a body, in hex.
func md5Of(body []byte) string {
	sum := md5.Sum(body)
	return hex.EncodeToString(sum[:])
}

// drop removes an object that no index entry has ever referenced. If the removal fails, a later sweep removes it.
func (b *space) drop(ctx context.Context, pool client.Pool, name string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dropTimeout)
	defer cancel()
	if err := removeData(ctx, pool, name); err != nil {
		b.store.run.leave()
		b.store.cfg.Log.Warn("cannot remove the data of a failed request; it will be removed after the gateway exits", "bucket", b.Name, "data", name, "err", err)
	}
}
