package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// slowBoot is how long a boot may take before the OSD asks whether it was removed. Most boots are faster, and so cost
// the monitors no extra request.
const slowBoot = 2 * time.Second

// checkRetired returns an error if the monitors say that "zeph host rm" has removed this store. They would say so when
// the OSD boots, but its key was removed with it, so it never gets that far. checkRetired therefore asks as a new OSD
// would, until it gets a reply or ctx is done.
func (s *settings) checkRetired(ctx context.Context, cluster *realtime.Cluster, store osdmap.UUID) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(slowBoot):
		}
		c, err := s.connect(ctx, cluster)
		if err == nil {
			_, err = lookUpStore(ctx, c, store)
			c.Close()
		}
		var reply *wire.Error
		switch {
		case errors.As(err, &reply) && reply.Code == wire.WrongStore:
			return fmt.Errorf("directory %s: %w", s.Data, reply)
		case err == nil, isRejected(err):
			return nil
		}
	}
}
