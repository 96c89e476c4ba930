package api

import (
	"fmt"
	"io"

	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
)

// reportTruncation makes an upload fail if its body ends early. Call it before each middleware that may add one of
// versitygw's checksum readers, which turn a bare io.ErrUnexpectedEOF into io.EOF even if they have nothing to compare.
func (r *request) reportTruncation() {
	if r.op.body != streamBody {
		return
	}
	body, ok := utils.ContextKeyBodyReader.Get(r).(io.Reader)
	if !ok {
		body = r.bodyReader()
	}
	var guarded io.Reader = truncationReader{body}
	if withTrailer, ok := body.(middlewares.ChecksumReader); ok {
		guarded = trailerReader{withTrailer, guarded}
	}
	utils.ContextKeyBodyReader.Set(r, guarded)
}

// truncationReader wraps io.ErrUnexpectedEOF, so that only errors.Is recognizes it.
type truncationReader struct{ body io.Reader }

func (t truncationReader) Read(p []byte) (int, error) {
	n, err := t.body.Read(p)
	if err == io.ErrUnexpectedEOF {
		err = fmt.Errorf("read the body: %w", err)
	}
	return n, err
}

// trailerReader is a truncationReader for a body that also has a checksum in its trailer.
type trailerReader struct {
	middlewares.ChecksumReader
	guarded io.Reader
}

func (t trailerReader) Read(p []byte) (int, error) { return t.guarded.Read(p) }
