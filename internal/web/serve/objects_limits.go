package serve

import (
	"context"
	"errors"
	"net/http"

	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// statsPerPG is how many requests may wait for one PG inside the cluster client, whose budget all routes share.
const statsPerPG = 2

// objectLimit runs the handler of a request once there is room for it.
type objectLimit func(q *objectRequest, h http.HandlerFunc)

// inPoolLine returns the limit for responses that are built in memory. Each pool has its own line, because a listing
// may wait for any of its PGs.
func inPoolLine() objectLimit {
	rt := newRoute()
	return func(q *objectRequest, h http.HandlerFunc) { rt.respond(q.w, q.r, q.pool.Name(), h) }
}

// inOneLine is like inPoolLine, with the same line for all pools.
func inOneLine() objectLimit {
	rt := newRoute()
	return func(q *objectRequest, h http.HandlerFunc) { rt.respond(q.w, q.r, "", h) }
}

func asUpload() objectLimit {
	all := newTransfers()
	return func(q *objectRequest, h http.HandlerFunc) { all.run(q.w, q.r, q.r.ContentLength, h) }
}

func asDownload() objectLimit {
	all := newTransfers()
	return func(q *objectRequest, h http.HandlerFunc) { all.run(q.w, q.r, int64(q.info.Size), h) }
}

// awaitPG looks up a request's object before the request takes any memory, so that those for an inactive PG hold up no
// others. It fails only if the PG does not reply, and leaves any other error in q.statErr.
func (s *Server) awaitPG(ctx context.Context, q *objectRequest) error {
	m, err := q.pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	pool, ok := m.Pool(q.pool.ID())
	if !ok {
		return wire.NoPool.Errorf("'%s'", q.pool.Name())
	}
	pg := placement.Object{Name: q.name}.PG(&pool)
	err = s.stats.inTurn(ctx, pg.String(), func() { q.info, q.statErr = q.pool.Stat(ctx, q.name) })
	if errors.Is(q.statErr, client.ErrTimeout) || ctx.Err() != nil {
		return errors.Join(err, q.statErr)
	}
	return err
}
