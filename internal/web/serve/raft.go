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
func (s *Server) raft(r *http.Request) http.HandlerFunc {
	if r.URL.RawQuery != "" {
		return refusal(http.StatusBadRequest, errors.New("api/raft takes no parameters"))
	}
	// All viewers share one query, so none of them waits for more than one.
	text, err, _ := s.raftQuery.Do("", func() (any, error) {
		ctx := s.actions.life // the query outlives a viewer who leaves
		v, err := s.askRaft(ctx)
		if errors.Is(err, client.ErrClosed) { // the collector reconnects from time to time while there is no quorum
			v, err = s.askRaft(ctx)
		}
		text, _ := json.Marshal(v) // cannot fail: v contains only strings, integers and booleans
		return text, err
	})
	if err != nil {
		return refusal(codeOf(err), err)
	}
	return func(w http.ResponseWriter, _ *http.Request) { answer(w, text.([]byte)) }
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
