package serve

import (
	"io"
	"net/http"
	"time"

	"zeph/internal/net/share"
	"zeph/pkg/client"
)

const (
	maxTransfers  = 4         // large uploads or downloads at once, which buffer several chunks each
	smallMemory   = 32 << 20  // bytes for the transfers of up to one chunk
	leastTransfer = 128 << 10 // what a transfer of any size is charged, for its request to the cluster and its socket

	// transferWait is how long a request waits for its turn, which is longer than any upload takes.
	transferWait = uploadTime + 5*time.Second
)

// transfers are the requests to one route that hold their memory while they wait for their clients. Small ones have a
// share of their own, so that they do not wait behind large ones that are slow.
type transfers struct{ small, large *share.Share }

func newTransfers() *transfers {
	return &transfers{
		small: &share.Share{Size: smallMemory, MaxQueued: maxQueued, MaxWait: transferWait},
		large: &share.Share{Size: maxTransfers, MaxQueued: maxQueued, MaxWait: transferWait},
	}
}

// run calls h once there is room for a transfer of the given size, which is negative if unknown.
func (all *transfers) run(w http.ResponseWriter, r *http.Request, size int64, h http.HandlerFunc) {
	s, part := all.large, int64(1)
	if size >= 0 && size <= client.PieceSize {
		s, part = all.small, max(size, leastTransfer)
	}
	watched := watch(w, r.Body)
	hold, err := s.Take(r.Context(), part, watched.client, nil)
	if err != nil {
		refuseOverloaded(w)
		return
	}
	defer hold.Release()
	r = r.WithContext(r.Context()) // a copy, because the server still needs the original body
	r.Body = watched
	h(watched, r)
}

// watched is a request's body and its response, whose progress a share can see.
type watched struct {
	http.ResponseWriter
	io.ReadCloser
	client *share.Client
}

// watch lifts the server's write timeout, because a share disconnects the client if it stalls while others are waiting.
func watch(w http.ResponseWriter, body io.ReadCloser) *watched {
	// The errors are ignored because net/http's server always supports deadlines.
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Time{})
	return &watched{w, body, share.NewClient(func() {
		_ = control.SetReadDeadline(time.Now())
		_ = control.SetWriteDeadline(time.Now())
	})}
}

// Unwrap is for http.ResponseController.
func (w *watched) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *watched) Read(p []byte) (int, error)  { return w.client.Receive(w.ReadCloser, p) }
func (w *watched) Write(p []byte) (int, error) { return w.client.Send(w.ResponseWriter, p) }
