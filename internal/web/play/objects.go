package play

import (
	"errors"
	"fmt"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/view/browse"
	"zeph/internal/view/trace"
	"zeph/internal/view/why"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func (e *Engine) put(a arguments) (any, error) {
	var s scenario.Step
	var content []byte
	if err := errors.Join(a.get(0, &s), a.get(1, &content)); err != nil {
		return nil, err
	}
	return ok, e.live.Put(s, content)
}

// objects returns results in the same format as a lab's /api/objects routes, so that the web UI can render simulated
// and real clusters with the same code.
func (e *Engine) objects(a arguments) (any, error) {
	var op, poolName string
	var args map[string]string
	if err := errors.Join(a.get(0, &op), a.get(1, &poolName), a.get(2, &args)); err != nil {
		return nil, err
	}
	for key := range args {
		if (op == "list" && key != "after" && key != "match") || (op != "list" && key != "object") {
			return nil, fmt.Errorf("%s: unknown argument %q", op, key)
		}
	}
	pool, err := e.live.Pool(poolName)
	if err != nil {
		return nil, err
	}
	name := args["object"]
	switch op {
	case "list":
		return browse.Page(pool.List(args["after"]), args["match"]), nil
	case "place":
		return why.Explain(pool.Map, &pool.Pool, placement.Object{Name: name})
	case "stat":
		o, err := pool.Stat(name)
		return map[string]any{"object": o}, err
	case "get":
		data, err := pool.Get(name)
		return map[string]any{"base64": data}, err
	case "trace":
		return traceOf(name, pool.LastWrite(name))
	case "stored":
		done, err := pool.Stored(name)
		return map[string]any{"done": done}, err
	}
	return nil, fmt.Errorf("%q: expected list, place, stat, get, trace or stored", op)
}

// traceOf returns the latency breakdown of an object's latest write.
func traceOf(name string, w *sim.TimedWrite) (*trace.Trace, error) {
	if w == nil {
		return nil, errors.New("its last write has no timings, because that write is still in flight or had to be resent")
	}
	acting := []osdmap.OSDID{w.Primary}
	for _, replica := range w.Times.Copies {
		acting = append(acting, replica.OSD)
	}
	t := trace.FromTimings(name, false, &trace.Timings{
		PG: w.PG, Epoch: w.Version.Epoch, Acting: acting, Total: w.Total, Took: w.Took, Sends: w.Sends, Primary: w.Times,
	})
	t.TimeMS = (w.At - w.Total).Milliseconds()
	return t, nil
}
