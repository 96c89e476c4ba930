package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/guard"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// question is a read-only command that the web UI may send.
type question struct {
	ofPG bool // it goes to a PG's primary instead of the monitors
	// public returns the part of a reply that visitors see. If it is nil, only the owner may ask.
	public func(reply []byte) ([]byte, error)
}

// nameless is a question to the monitors whose reply names no stored object.
var nameless = question{public: func(reply []byte) ([]byte, error) { return reply, nil }}

var questions = map[string]question{
	"status": {public: redacted(publicStatus)}, "health": {public: redacted(publicHealth)},

	"df": nameless, "heartbeat matrix": nameless, "flag ls": nameless, "mon ls": nameless,
	"osd tree": nameless, "osd df": nameless, "osd ls": nameless,
	"osd ok-to-stop": nameless, "osd safe-to-destroy": nameless,
	"pool ls": nameless, "pool get": nameless, "pg ls": nameless, "pg map": nameless,

	"pg query": {ofPG: true}, "pg unfound list": {ofPG: true}, "pg list-inconsistent": {ofPG: true},
}

const askTimeout = 5 * time.Second

// askLine returns the line of a request to ask. A PG whose primary does not reply must not hold up other questions.
func askLine(r *http.Request, _ []byte) string {
	if query := r.URL.Query(); questions[query.Get("name")].ofPG {
		return "pg " + query.Get("pg")
	}
	return "monitors"
}

// ask serves a read-only command, such as ?name=pg+query&pg=1.3.
func (s *Server) ask(w http.ResponseWriter, r *http.Request) {
	args := client.Args{}
	for name, values := range r.URL.Query() {
		args[name] = strings.Join(values, ",")
	}
	name := args["name"]
	delete(args, "name")
	q, ok := questions[name]
	if !ok {
		names := make([]string, 0, len(questions))
		for n := range questions {
			names = append(names, n)
		}
		slices.Sort(names)
		refuse(w, http.StatusNotFound, fmt.Errorf("%q: expected one of: %s", name, strings.Join(names, ", ")))
		return
	}
	who := s.roleOf(r)
	if who != owner && q.public == nil {
		s.refuseVisitor(w, r)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), askTimeout)
	defer cancel()
	cluster, err := s.collector.connected(ctx)
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return
	}
	var reply *client.Answer
	if q.ofPG {
		var id osdmap.PGID
		if id, err = osdmap.ParsePGID(args["pg"]); err == nil {
			delete(args, "pg")
			reply, err = cluster.PGCommand(ctx, id, name, args)
		}
	} else {
		reply, err = cluster.MonCommand(ctx, name, args)
	}
	if err != nil {
		refuse(w, codeOf(err), err)
		return
	}
	text := []byte(reply.JSON)
	if who != owner {
		if text, err = q.public(text); err != nil {
			refuse(w, http.StatusInternalServerError, err)
			return
		}
	}
	answer(w, text)
}

// codeOf returns the HTTP status for a cluster error.
func codeOf(err error) int {
	switch {
	case errors.Is(err, wire.NoAccess):
		return http.StatusForbidden
	case errors.Is(err, wire.NotFound):
		return http.StatusNotFound
	case errors.Is(err, wire.NoQuorum), errors.Is(err, client.ErrTimeout), errors.Is(err, context.DeadlineExceeded),
		errors.Is(err, client.ErrNewCluster):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}

// answer writes a JSON response.
func answer(w http.ResponseWriter, text []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(text)
}

// refuse writes an error response.
func refuse(w http.ResponseWriter, code int, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(code)
	body := map[string]any{"error": err.Error()}
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Confirm {
		body["error"], body["confirm"] = strings.TrimSuffix(e.Text, guard.ConfirmAdvice), true
	}
	if errors.Is(err, client.ErrUnknown) {
		body["unknown"] = true
	}
	_ = json.NewEncoder(w).Encode(body)
}
