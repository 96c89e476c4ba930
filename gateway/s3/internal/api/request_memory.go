package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/share"
)

var errOverloaded = s3err.APIError{
	Code:           "SlowDown",
	Description:    "The gateway is serving too many requests of this kind. Please retry the request.",
	HTTPStatusCode: http.StatusServiceUnavailable,
}

// Estimates of what requests hold, in bytes.
const (
	freeMemory    = 32 << 10 // a body or download up to this size is covered by the limit on connections
	parseFactor   = 3        // what is parsed from a document takes this many times its size
	entryMemory   = 4 << 10  // an entry of a listing, from the index to XML
	pageEntries   = 1000
	decryptMemory = 2 * packageData // the buffers that decrypt a download
)

// Limits on waiting. Clients retry after SlowDown, but most give up on a response after 60 s.
const (
	slotWait   = 10 * time.Second
	memoryWait = share.MaxStall + 10*time.Second // long enough for a client that has just stalled to give way
)

// assumedMemory is the memory limit from which the shares are derived if there is none.
const assumedMemory = 8 << 30

// shares divides up the memory that bucket.Config.Memory does not cover. Each kind of request has its own share, so
// that it cannot crowd out the others.
type shares struct {
	slots     *share.Share // requests that are being processed, each counted as 1
	unchecked *share.Share // requests that have not waited for the index first; see awaitIndex
	uploads   *share.Share // large streamed bodies, each counted as 1, until they have been processed
	bodies    *share.Share // large request documents, until they have been processed
	parsed    *share.Share // what is parsed from those, once they have arrived
	listings  *share.Share // large response documents, until they have been sent
	downloads *share.Share // until they have been sent
}

// newShares returns the shares of a server that accepts the given number of connections. Uploads or downloads, with
// their queue, can take about five sixths of those. In 512 MiB, that is enough for the 1,280 transfers of s5cmd.
func newShares(cfg *Config, connections int) *shares {
	memory := cmp.Or(cfg.Memory, assumedMemory)
	of := func(size int64, maxQueued int) *share.Share {
		return &share.Share{Size: size, MaxQueued: maxQueued, MaxWait: memoryWait}
	}
	return &shares{
		slots:     &share.Share{Size: int64(cfg.requests()), MaxQueued: connections, MaxWait: slotWait},
		unchecked: &share.Share{Size: int64(min(maxUnchecked, cfg.requests()/2))},
		// An upload that did not wait also has a slot, so slow uploads must leave some of those to other requests.
		uploads:   of(int64(cfg.requests())*3/4, connections*5/8),
		bodies:    of(memory/16, connections/4),
		parsed:    of(memory/16, connections), // bodies limits the queue
		listings:  of(memory/8, connections/4),
		downloads: of(min(memory/6, int64(connections/2)*bucket.ReaderMemory), connections/3),
	}
}

// holds is the memory that a request has reserved. Each field is nil if it has none of that kind.
type holds struct{ slot, unchecked, upload, body, parsed, listing, download *share.Hold }

// holdsKey is the context key for a request's *holds.
type holdsKey struct{}

// Close returns the memory of the response. The HTTP server calls it once it has sent that, or has failed to.
func (h *holds) Close() error {
	h.listing.Release()
	h.download.Release()
	return nil
}

// take reserves a part of a share, or returns errOverloaded.
func (r *request) take(s *share.Share, size int64, beforeWait func()) (*share.Hold, error) {
	h, err := s.Take(context.Background(), size, watchedOf(r.RequestCtx().Conn()).client, beforeWait)
	if err != nil {
		return nil, errOverloaded
	}
	return h, nil
}

// takeSlot waits until the request may be processed.
func (r *request) takeSlot() (err error) {
	r.holds.slot, err = r.take(r.shares.slots, 1, nil)
	return err
}

// withoutSlot lets other requests use the slot while wait runs. A request with a large document needs none afterwards.
func (r *request) withoutSlot(wait func() error) error {
	r.holds.slot.Release()
	if err := wait(); err != nil || r.holds.body != nil {
		return err
	}
	return r.takeSlot()
}

// reserve takes memory from a share. A request that has to wait gives up its slot, which other kinds of request could
// use. It needs none afterwards, because the share limits it.
func (r *request) reserve(s *share.Share, bytes int64) (*share.Hold, error) {
	r.Locals(holdsKey{}, &r.holds)
	return r.take(s, bytes, r.holds.slot.Release)
}

// processed returns the memory that the request does not need for sending its response.
func (r *request) processed() {
	if r.holds.body != nil && !r.Request().IsBodyStream() { // versitygw must still drain a body that was not read
		r.Request().ReleaseBody(0)
	}
	for _, h := range []*share.Hold{r.holds.slot, r.holds.unchecked, r.holds.upload, r.holds.body, r.holds.parsed} {
		h.Release()
	}
	if r.holds.listing != nil {
		r.holds.listing.Resize(int64(len(r.Response().Body())))
	}
}

// reserveBody reserves memory for a request document of up to the given size, before it is read.
func (r *request) reserveBody(size int64) (err error) {
	if size > freeMemory {
		r.holds.body, err = r.reserve(r.shares.bodies, size)
	}
	return err
}

// reserveParsed reserves memory for parsing a large document. It has arrived by now, so slow clients hold none of this.
func (r *request) reserveParsed() (err error) {
	if r.holds.body != nil && !r.op.streams() {
		r.holds.parsed, err = r.reserve(r.shares.parsed, parseFactor*int64(len(r.BodyRaw())))
	}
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
	if r := b.request; r != nil && memory > freeMemory {
		var err error
		if r.holds.download, err = r.reserve(r.shares.downloads, memory); err != nil {
			return nil, err
		}
	}
	return b.read(of, s.Object, s.key, s.offset, s.length)
}
