package mapinput

import (
	"context"
	"errors"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// MapAt returns the osdmap at the given epoch, or the latest osdmap if epoch is 0.
func MapAt(ctx context.Context, c app.Commander, epoch osdmap.Epoch) (*osdmap.Map, error) {
	if epoch == 0 {
		return c.Map(ctx)
	}
	m, err := c.MapAt(ctx, epoch)
	return m, AdviseOnEpochs(err)
}

// AdviseOnEpochs adds advice to err if it reports that the monitors do not have the requested map epoch.
func AdviseOnEpochs(err error) error {
	if !errors.Is(err, wire.NotFound) {
		return err
	}
	return cmdline.WithAdvice(err, "list the newest epochs: zeph map log; to keep more from now on: zeph config set mon mon_min_osdmap_epochs 5000")
}
