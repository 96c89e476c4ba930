package helm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/disk/durable"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// osdPod describes an OSD's pod to its init container.
type osdPod struct {
	id         osdmap.OSDID
	data       string // the OSD's data directory
	node       string // the node to take the zone from; empty if the OSD gets no zone
	host, zone string // names in Kubernetes, which locate turns into bucket names
	alone      bool   // no other OSD can run on this host
	out        string // the options file to write
}

// init makes the cluster ready for the OSD to boot from this pod, and writes the OSD's options file.
func (p *osdPod) init(ctx context.Context, c app.Commander, log *slog.Logger) error {
	_, err := os.Stat(filepath.Join(p.data, "super"))
	empty := errors.Is(err, fs.ErrNotExist)
	if err != nil && !empty {
		return err
	}
	var at location
	err = await(ctx, log, func() error {
		m, err := c.Map(ctx)
		if err != nil {
			return err
		}
		if empty && m.Exists(p.id) {
			// Without "force", the monitors reject this for as long as the lost volume may hold an object's only
			// replica.
			args := idsArgument([]osdmap.OSDID{p.id}).With("yes", "true")
			if err := change(ctx, c, log, "osd replace", args); err != nil {
				return fmt.Errorf("the volume of %v is empty, and cannot take over yet: %w", p.id, err)
			}
		}
		at = locate(m.Crush(), p.host, p.zone)
		return p.move(ctx, c, log, m.Crush(), at)
	})
	if err != nil {
		return err
	}
	log.Info("the OSD can start", "osd", int32(p.id), "location", at.String())
	return durable.WriteFile(p.out, fmt.Appendf(nil, "crush-location: %q\n", at), 0o644)
}

// move updates the CRUSH map if the pod is now on another node, or the node is in another zone. Buckets that an
// operator has inserted, such as racks, stay as long as the host and the zone are correct.
func (p *osdPod) move(ctx context.Context, c app.Commander, log *slog.Logger, m *crush.Map, at location) error {
	osd := crush.ItemID(p.id)
	if next := renameHost(m, osd, at.host, p.alone); next != nil {
		if err := setCrush(ctx, c, log, m, next); err != nil {
			return err
		}
		m = next
	}
	moveItem := func(item crush.ItemID, to string) error {
		// Override the guard, because the pod has already moved and the map only has to follow it.
		err := relocate(ctx, c, log, "crush move", app.Arguments{"name": m.ItemName(item), "location": to, "yes": "true"})
		if err == nil {
			pruneAbove(ctx, c, log, m, item)
		}
		return err
	}
	if host, ok := m.ItemNamed(at.host); ok && above(m, host, "zone") != at.zone {
		if err := moveItem(host, at.aboveHost()); err != nil {
			return err
		}
	}
	if len(m.Parents()[osd]) > 0 && above(m, osd, "host") != at.host {
		return moveItem(osd, at.String())
	}
	return nil
}

// caughtUp returns an error until an OSD is up and its PGs have recovered. Rolling upgrades and node drains wait for
// this before they stop the next OSD. caughtUp does not wait for a PG that is only rebalancing, or that is missing a
// replica because another OSD is down. ping checks that an address responds.
func caughtUp(ctx context.Context, c app.Commander, id osdmap.OSDID, ping func(addr string) error) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	o, _ := m.OSD(id)
	if !o.Up {
		return fmt.Errorf("%v is not up", id)
	}
	addr, _ := o.Addr("public.control")
	if err := ping(addr); err != nil {
		return fmt.Errorf("the map still has the previous incarnation of %v: %w", id, err)
	}
	list, err := app.Ask[status.PGList](ctx, c, "pg ls", app.Arguments{"osd": strconv.Itoa(int(id))})
	if err != nil {
		return err
	}
	if !list.Known {
		return errors.New("the monitors are waiting for reports from the OSDs")
	}
	for _, pg := range list.PGs {
		if pg.Interval < o.UpFrom {
			return fmt.Errorf("pg %s has not peered since %v started", pg.PG, id)
		}
		if isCatchingUp(pg.State) {
			return fmt.Errorf("pg %s is %s", pg.PG, pg.State)
		}
	}
	return nil
}

func isCatchingUp(state string) bool {
	has := func(word string) bool { return status.HasState(state, word) }
	// Every recovery and backfill state counts as unfinished work, including those that wait for space.
	recovers, backfills := strings.Contains(state, "recover"), strings.Contains(state, "backfill")
	regainsReplicas := has("degraded") && (backfills || !has("undersized"))
	return !has("active") || has("stale") || recovers || regainsReplicas
}
