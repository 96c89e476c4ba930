package api

import (
	"bufio"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/minio/sio"

	"zeph/gateway/s3/internal/bucket"
)

// An encrypted object, or each part of a multipart object, is a stream in the DARE 2.0 format. The stream is divided
// into blocks that DARE calls packages. Each package is authenticated separately, so a range can be read without
// decrypting the whole stream.
const (
	packageData     = 64 << 10 // plaintext bytes in each package but the last
	packageOverhead = 32       // header and tag
)

// encryptedSize returns the size of the stream that holds size bytes of plaintext.
func encryptedSize(size int64) int64 { return size + (size+packageData-1)/packageData*packageOverhead }

// storedSize returns how many bytes are stored for a body of the given length, or 0 if length is nil.
func (k *objectKey) storedSize(length *int64) int64 {
	switch {
	case length == nil:
		return 0
	case k == nil:
		return *length
	}
	return encryptedSize(*length)
}

// stream returns the configuration for a part, or for a single-part object if number is 0. Each part has its own key,
// so parts cannot be swapped.
func (k *objectKey) stream(number int) sio.Config {
	return sio.Config{
		MinVersion: sio.Version20, MaxVersion: sio.Version20, CipherSuites: []byte{sio.AES_256_GCM},
		Key: derive(k.secret, "part %d", number),
	}
}

// plaintext is the input of an encrypted stream. It computes the plaintext's size and MD5, because the store sees only
// ciphertext.
type plaintext struct {
	r    io.Reader
	key  *objectKey
	md5  hash.Hash
	size int64
	err  error
}

// encrypt returns the reader to pass to the store for a part, or for a single-part object if number is 0. The returned
// *plaintext is nil if the object is not encrypted.
func (k *objectKey) encrypt(r io.Reader, number int) (io.Reader, *plaintext, error) {
	if k == nil {
		return r, nil, nil
	}
	p := &plaintext{r: r, key: k, md5: md5.New()}
	r, err := sio.EncryptReader(p, k.stream(number))
	return r, p, err
}

// Read implements io.Reader. Errors are sticky, because the sio library drops an error that is returned together with a
// full buffer.
func (p *plaintext) Read(buf []byte) (n int, _ error) {
	if p.err != nil {
		return 0, p.err
	}
	n, p.err = p.r.Read(buf)
	if p.err == io.ErrUnexpectedEOF { // wrap it, or sio would mistake it for a normal EOF
		p.err = fmt.Errorf("read the data: %w", p.err)
	}
	p.size += int64(n)
	p.md5.Write(buf[:n])
	return n, p.err
}

// describe overwrites the size and ETag, which the store computed from the ciphertext, with values based on the
// plaintext. It does nothing if p is nil.
func (p *plaintext) describe(size *int64, etag *string) {
	if p == nil {
		return
	}
	// As on AWS, only SSE-S3 exposes the MD5 of the plaintext as the ETag. The other modes use a keyed hash of the MD5,
	// which hides the MD5 but still gives a re-uploaded part the same ETag.
	sum := p.md5.Sum(nil)
	if p.key.Mode != modeS3 {
		sum = derive(p.key.secret, "etag %x", sum)[:md5.Size]
	}
	*size, *etag = p.size, hex.EncodeToString(sum)
}

// read returns a reader for a range of an object's plaintext. If the start of the range is corrupt, read itself fails,
// so that the client gets an error response instead of a broken connection.
func (b *s3Backend) read(of subject, o bucket.Object, k *objectKey, offset, length int64) (io.ReadCloser, error) {
	if k == nil || length == 0 {
		r, err := b.store.Read(b.ctx, of.bucket, o, offset, length)
		return r, apiError(err, of)
	}
	parts := []bucket.Part{{Size: o.Size}}
	if o.Parts > 0 {
		var err error
		if parts, err = b.store.PartList(b.ctx, of.bucket, o); err != nil {
			return nil, apiError(err, of)
		}
	}
	d := &decrypter{key: k, fail: func(err error) error { return b.kms.unreadable(of, err) }}
	var start, size int64
	if d.segments, start, size = segmentsOf(parts, offset, length); d.segments == nil {
		return nil, d.fail(errCorruptEntry)
	}
	var err error
	if d.stored, err = b.store.ReadEncoded(b.ctx, of.bucket, o, encryptedSize, start, size); err != nil {
		return nil, apiError(err, of)
	}
	r := bufio.NewReader(d)
	if _, err := r.Peek(1); err != nil {
		d.stored.Close()
		return nil, apiError(err, of)
	}
	return struct {
		io.Reader
		io.Closer
	}{r, d.stored}, nil
}

// segment is the portion of one part that a read needs.
type segment struct {
	number         int   // the part's number
	offset, length int64 // the requested plaintext within the part
	stored         int64 // size of the packages that hold this plaintext
}

// segmentsOf maps a non-empty range of plaintext to segments, and to the range of stored bytes that holds them. It
// returns no segments if the parts are out of order or too short for the range.
func segmentsOf(parts []bucket.Part, offset, length int64) (list []segment, start, size int64) {
	for i, p := range parts {
		if i > 0 && p.Number <= parts[i-1].Number {
			return nil, 0, 0
		}
		n := min(length, p.Size-offset)
		if n <= 0 {
			if list == nil {
				start, offset = start+encryptedSize(p.Size), offset-p.Size
			}
			continue
		}
		from := offset / packageData * packageData
		to := min(p.Size, (offset+n+packageData-1)/packageData*packageData)
		list = append(list, segment{p.Number, offset, n, encryptedSize(to - from)})
		start, size = start+encryptedSize(from), size+encryptedSize(to-from)
		offset, length = 0, length-n
	}
	if length > 0 {
		return nil, 0, 0
	}
	return list, start, size
}

// decrypter decrypts consecutive segments. It returns only bytes that it has authenticated.
type decrypter struct {
	key      *objectKey
	stored   io.ReadCloser
	segments []segment         // segments still to be read after the current one
	current  io.LimitedReader  // the unread plaintext of the current segment
	fail     func(error) error // reports corruption
	err      error
}

func (d *decrypter) Read(p []byte) (n int, _ error) {
	if d.err != nil {
		return 0, d.err
	}
	if d.current.N == 0 {
		d.err = d.next()
	}
	if d.err == nil {
		n, d.err = d.current.Read(p)
	}
	_, undecryptable := errors.AsType[sio.Error](d.err)
	truncated := d.err == io.EOF && d.current.N > 0
	if undecryptable || truncated {
		d.err = d.fail(fmt.Errorf("the object's data is corrupt or was modified: %w", d.err))
	}
	return n, d.err
}

// next starts the next segment. It returns io.EOF after the last one.
func (d *decrypter) next() error {
	if len(d.segments) == 0 {
		return io.EOF
	}
	s := d.segments[0]
	config := d.key.stream(s.number)
	config.SequenceNumber = uint32(s.offset / packageData)
	r, err := sio.DecryptReader(io.LimitReader(d.stored, s.stored), config)
	if err != nil {
		return err
	}
	d.segments, d.current = d.segments[1:], io.LimitedReader{R: r, N: s.length}
	_, err = io.CopyN(io.Discard, r, s.offset%packageData)
	return err
}
