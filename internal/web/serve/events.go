package serve

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	maxPages     = 200              // maximum number of connected browsers
	ownerPages   = 20               // further browsers of the owner, whom visitors must not be able to lock out
	writeTimeout = 20 * time.Second // a browser that reads nothing for this long is disconnected
)

// events streams frames as server-sent events until the browser disconnects.
func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	after, _ := strconv.ParseUint(r.Header.Get("Last-Event-ID"), 10, 64)
	who := s.roleOf(r)
	frames, ok := s.feed.open(after, who)
	if !ok {
		refuse(w, http.StatusServiceUnavailable, fmt.Errorf("too many browser tabs are connected (%d): close one", maxPages))
		return
	}
	defer frames.close()
	s.collector.look()
	control := http.NewResponseController(w)
	send := func(head string, data net.Buffers) error {
		_ = control.SetWriteDeadline(time.Now().Add(writeTimeout))
		event := slices.Concat(net.Buffers{[]byte(head + "\ndata: ")}, data, net.Buffers{[]byte("\n\n")})
		if _, err := event.WriteTo(w); err != nil {
			return err
		}
		return control.Flush()
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	// Tell the browser when the stream opened, so that it treats earlier frames as history rather than live updates.
	opened := fmt.Appendf(nil, `{"time_ms":%d,"owner":%t}`, time.Now().UnixMilli(), who == owner)
	err := send("event: opened", net.Buffers{opened})
	for err == nil && (who != owner || s.roleOf(r) == owner) { // the owner's key may be replaced meanwhile
		var n uint64
		var frame [][]byte
		if n, frame, err = frames.next(r.Context()); err == nil {
			err = send(fmt.Sprint("id: ", n), frame)
		}
	}
}
