package api

import (
	"cmp"
	"io"
	"strings"
	"time"

	"zeph/gateway/s3/internal/bucket"
)

// Estimates of what requests hold, in bytes.
const (
	freeMemory    = 32 << 10 // a body or download up to this size is covered by the limit on connections
	parseFactor   = 4        // a document, and what is parsed from it, take this many times its size
	entryMemory   = 4 << 10  // an entry of a listing, from the index to XML
	pageEntries   = 1000
	decryptMemory = 2 * packageData // the buffers that decrypt a download
)

// Limits on waiting. Clients retry after SlowDown, but most give up on a response after 60 s.
const (
	shortWait = 10 * time.Second // for a slot or a download
	longWait  = 30 * time.Second // for the shares that fit few requests, so that a burst takes longer to get through
	maxStall  = 20 * time.Second
)

// assumedMemory is the memory limit from which the shares are derived if there is none.
const assumedMemory = 8 << 30

// shares divides up the memory that bucket.Config.Memory does not cover. Each kind of request has its own share, so
// that it cannot crowd out the others.
type shares struct {
	slots     *share // requests that are being processed, each counted as 1
	uploads   *share // large streamed bodies, each counted as 1, until they have been processed
	bodies    *share // large request documents, until they have been processed
	listings  *share // large response documents, until they have been sent
	downloads *share // until they have been sent
}

// newShares returns the shares of a server that accepts the given number of connections. Downloads can take half of
// those, and no queue takes more than the other half.
func newShares(cfg *Config, connections int) *shares {
	memory := cmp.Or(cfg.Memory, assumedMemory)
	downloads := min(memory/6, int64(connections/2)*bucket.ReaderMemory)
	return &shares{
		slots: &share{size: int64(cfg.requests()), maxQueued: connections, maxWait: shortWait},
		// An upload that did not wait also has a slot, so slow uploads must leave some of those to other requests.
		uploads:   &share{size: int64(cfg.requests()) * 3 / 4, maxQueued: connections / 2, maxWait: shortWait, maxStall: maxStall},
		bodies:    &share{size: memory / 16, maxQueued: connections / 16, maxWait: longWait, maxStall: maxStall},
		listings:  &share{size: memory / 8, maxQueued: connections / 4, maxWait: longWait, maxStall: maxStall},
		downloads: &share{size: downloads, maxQueued: connections / 8, maxWait: shortWait, maxStall: maxStall},
	}
}

// holds is the memory that a request has reserved. Each field is nil if it has none of that kind.
type holds struct{ slot, upload, body, listing, download *hold }

// holdsKey is the context key for a request's *holds.
type holdsKey struct{}

// Close returns the memory of the response. The HTTP server calls it once it has sent that, or has failed to.
func (h *holds) Close() error {
	h.listing.Close()
	return h.download.Close()
}

// takeSlot waits until the request may be processed.
func (r *request) takeSlot() (err error) {
	r.holds.slot, err = r.shares.slots.take(1, r.RequestCtx().Conn(), func() {})
	return err
}

// reserve takes memory from a share. A request that has to wait gives up its slot, which other kinds of request could
// use. It needs none afterwards, because the share limits it.
func (r *request) reserve(s *share, bytes int64) (*hold, error) {
	r.Locals(holdsKey{}, &r.holds)
	return s.take(bytes, r.RequestCtx().Conn(), func() { r.holds.slot.Close() })
}

// processed returns the memory that the request does not need for sending its response.
func (r *request) processed() {
	r.holds.slot.Close()
	r.holds.upload.Close()
	if r.holds.body != nil && !r.Request().IsBodyStream() { // versitygw must still drain a body that was not read
		r.Request().ReleaseBody(0)
	}
	r.holds.body.Close()
	if r.holds.listing != nil {
		r.holds.listing.resize(int64(len(r.Response().Body())))
		r.holds.listing.awaitClient()
	}
}

// reserveBody reserves memory for a request document of up to the given size, before it is read.
func (r *request) reserveBody(size int64) (err error) {
	if size <= freeMemory {
		return nil
	}
	r.holds.body, err = r.reserve(r.shares.bodies, parseFactor*size)
	r.holds.body.awaitClient()
	return err
}

// reserveUpload waits until a streamed body of the given size, which is negative if unknown, may be received.
func (r *request) reserveUpload(size int64) (err error) {
	isSmall := size >= 0 && size <= freeMemory
	if !isSmall && !isDryRun(r.RequestCtx()) {
		r.holds.upload, err = r.reserve(r.shares.uploads, 1)
	}
	return err
}

// watchedReader is a request body that tells its hold when it waits for the client.
type watchedReader struct {
	body io.Reader
	hold *hold
}

func (w watchedReader) Read(p []byte) (int, error) {
	w.hold.awaitClient()
	defer w.hold.resume()
	return w.body.Read(p)
}

// largeResponses lists the operations whose response documents can be large.
const largeResponses = "List* GetObjectAttributes GetBucketLifecycleConfiguration GetBucketPolicy GetBucketCors"

// reserveListing reserves memory for building a large response document.
func (r *request) reserveListing() (err error) {
	if !lists(largeResponses, r.op.name) {
		return nil
	}
	entries := int64(pageEntries)
	if n := parseCount(r.Query("max-keys")); n != nil && strings.HasPrefix(r.op.name, "ListObject") {
		entries = min(max(*n, 0), entries)
	}
	r.holds.listing, err = r.reserve(r.shares.listings, freeMemory+entries*entryMemory)
	return err
}

// download is like read, for data that is sent to the client. It first reserves the memory that the reader holds while
// the client is not receiving.
func (b *s3Backend) download(of subject, s *selected) (io.ReadCloser, error) {
	memory := min(s.length, bucket.ReaderMemory)
	if s.key != nil && s.length > writeBuffer/2 { // a shorter response does not wait for the client
		memory += decryptMemory
	}
	r := b.request
	if r == nil || memory <= freeMemory {
		return b.read(of, s.Object, s.key, s.offset, s.length)
	}
	var err error
	if r.holds.download, err = r.reserve(r.shares.downloads, memory); err != nil {
		return nil, err
	}
	body, err := b.read(of, s.Object, s.key, s.offset, s.length)
	if err != nil {
		return nil, err
	}
	return watchedBody{body, r.holds.download}, nil
}

// watchedBody is a response body that tells its hold when it waits for the client.
type watchedBody struct {
	io.ReadCloser
	hold *hold
}

// WriteTo is how the HTTP server sends a body.
func (b watchedBody) WriteTo(w io.Writer) (int64, error) {
	defer b.hold.awaitClient() // the server has yet to flush its buffer
	return io.Copy(watchedWriter{w, b.hold}, b.ReadCloser)
}

// progressStep is how many bytes a client must receive within maxStall to count as making progress.
const progressStep = 64 << 10

type watchedWriter struct {
	w    io.Writer
	hold *hold
}

func (w watchedWriter) Write(p []byte) (total int, err error) {
	defer w.hold.resume()
	for total < len(p) && err == nil {
		w.hold.awaitClient()
		var n int
		n, err = w.w.Write(p[total:min(total+progressStep, len(p))])
		total += n
	}
	return total, err
}
