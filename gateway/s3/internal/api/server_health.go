package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gofiber/fiber/v3"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// healthPrefix is the path prefix of MinIO's health checks, which many Compose files and load balancers probe.
const healthPrefix = "/minio/health/"

const (
	healthAge     = time.Second     // how long a result is cached, since health checks are unauthenticated
	healthTimeout = 5 * time.Second // how long the cluster has to respond
)

// health serves MinIO's health checks.
type health struct {
	cfg *Config
	kms *kms

	replacement *replacement

	mu    sync.Mutex // held during a check, so that concurrent requests share its result
	last  poolHealth
	ended time.Time // when the last check ended
}

// poolHealth holds the result of each health check: an error if it failed, or nil if it passed.
type poolHealth struct{ ready, read, write error }

// state returns the pool's health. It runs a new check unless the last result is more recent than healthAge.
func (h *health) state() poolHealth {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.ended) > healthAge {
		h.last = checkPool(h.kms)
		h.ended = time.Now()
	}
	return h.last
}

// handle is a middleware that serves health checks. Signed and virtual-hosted requests for the same paths are S3
// requests for objects.
func (h *health) handle(ctx fiber.Ctx) error {
	check, ok := strings.CutPrefix(ctx.Path(), healthPrefix)
	if !ok {
		return ctx.Next()
	}
	r := &request{Ctx: ctx, router: &router{domain: h.cfg.Domain}}
	if !r.reads() || r.signed() || r.hostBucket() != "" {
		return ctx.Next()
	}
	var err error
	switch check {
	case "live":
	case "ready":
		err = h.state().ready
	case "cluster":
		err = h.state().write
	case "cluster/read":
		err = h.state().read
	default:
		return ctx.Next()
	}
	// A cached result can be older than the discovery of a new cluster.
	if check != "live" && h.replacement.check() != nil {
		return ctx.Status(http.StatusServiceUnavailable).SendString(errNewCluster.Description + "\n")
	}
	if err != nil {
		return ctx.Status(http.StatusServiceUnavailable).SendString(err.Error() + "; see zeph status\n")
	}
	return ctx.Status(http.StatusOK).Send(nil)
}

// checkPool determines whether a pool can serve requests. It reads from the pool as well as consulting the osdmap,
// because the monitors are slow to notice when all OSDs fail at once.
func checkPool(k *kms) poolHealth {
	ctx, cancel := context.WithTimeout(context.Background(), healthTimeout)
	defer cancel()
	pool := k.pool
	_, err := pool.Stat(ctx, "buckets")
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		err = errors.New("the pool does not respond")
	} else {
		err = k.checkMasters(ctx)
	}
	if err != nil {
		return poolHealth{err, err, err}
	}
	m, err := pool.Client().Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		err = errors.New("the monitors do not respond")
	} else {
		err = checkPGs(m, pool.ID())
	}
	if err == nil && (pool.IsFull() || m.Has(osdmap.FlagPauseWrite)) {
		return poolHealth{write: errors.New("the pool is full, or writes are paused")}
	}
	return poolHealth{read: err, write: err}
}

// checkPGs returns an error if a PG of the pool has too few OSDs to serve clients.
func checkPGs(m *osdmap.Map, id osdmap.PoolID) error {
	pool, ok := m.Pool(id)
	if !ok {
		return errors.New("the pool does not exist")
	}
	table, err := placement.NewTable(m)
	if err != nil {
		return err
	}
	inactive := 0
	for _, pg := range table.Pool(pool.ID) {
		up := uint32(0)
		for _, id := range pg.Acting {
			if id != osdmap.NoOSD {
				up++
			}
		}
		if up < pool.MinSize {
			inactive++
		}
	}
	if inactive > 0 {
		return fmt.Errorf("%d of the pool's %d PGs have too few OSDs", inactive, pool.PGNum)
	}
	return nil
}
