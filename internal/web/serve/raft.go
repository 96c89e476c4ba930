package serve

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"zeph/internal/view/raftview"
	"zeph/pkg/client"
)

// raftPatience is how long a monitor may take to send its record. It is short, because the view waits this long for
// every update while a monitor is paused.
const raftPatience = time.Second

// raft responds with the state of the monitors' Raft. It needs no quorum.
func (s *Server) raft(w http.ResponseWriter, r *http.Request) {
	if r.URL.RawQuery != "" {
		refuse(w, http.StatusBadRequest, errors.New("api/raft takes no parameters"))
		return
	}
	v, err := s.askRaft(r.Context())
	if errors.Is(err, client.ErrClosed) { // the collector reconnects from time to time while there is no quorum
		v, err = s.askRaft(r.Context())
	}
	if err != nil {
		refuse(w, codeOf(err), err)
		return
	}
	text, _ := json.Marshal(v) // cannot fail: v contains only strings, integers and booleans
	answer(w, text)
}

func (s *Server) askRaft(ctx context.Context) (*raftview.View, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cluster, err := s.collector.connected(ctx)
	if err != nil {
		return nil, err
	}
	return raftview.Ask(ctx, cluster, raftPatience)
}
