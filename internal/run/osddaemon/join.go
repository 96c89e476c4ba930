package osddaemon

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/disk/durable"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store/disk"
)

// join ensures that the OSD has an id and a store. With --mkfs it creates the store if necessary, so the same command
// works for the first start and for every later one.
func (s *settings) join(ctx context.Context, stderr io.Writer) error {
	had, err := disk.ReadSuper(s.Data)
	switch {
	case err == nil:
		if s.id < 0 {
			s.id = int32(had.OSD)
		}
		s.endReservation() // in case create was interrupted before it removed the reservation
		return nil
	case !errors.Is(err, disk.ErrNoStore):
		return err
	case !s.make:
		return fmt.Errorf("%w: zeph-osd mkfs creates one, and so does run --mkfs", err)
	}
	if err := s.preflight(ctx); err != nil {
		return err
	}
	id, err := s.create(ctx, stderr)
	if err == nil {
		s.Logger(stderr).Info("store created", "osd", int32(id.OSD), "store", id.Store.String(), "folder", s.Data)
	}
	return err
}

// reservationName is the name of the file that holds a new store's UUID from the time the OSD requests an id until the
// store is created. The monitors always return the same id for the same UUID, so retrying an interrupted attempt does
// not leak an id.
const reservationName = "store.new"

// create creates the store, with an id from the monitors if --id was not given.
func (s *settings) create(ctx context.Context, stderr io.Writer) (disk.Identity, error) {
	if err := s.checkDirectory(); err != nil {
		return disk.Identity{}, err
	}
	if s.id >= 0 {
		return s.mkfs()
	}
	if had, err := disk.ReadSuper(s.Data); err == nil {
		// a store exists, so reuse its id; mkfs then finishes initializing the store or rejects it
		s.id = int32(had.OSD)
		return s.mkfs()
	}
	if err := s.chooseID(ctx, stderr); err != nil {
		return disk.Identity{}, err
	}
	id, err := s.mkfs()
	if err == nil {
		s.endReservation()
	}
	return id, err
}

// endReservation removes the reservation file. Errors are harmless, because the file is ignored once the store exists.
func (s *settings) endReservation() { _ = os.Remove(filepath.Join(s.Data, reservationName)) }

// reserveStore returns the UUID that the store will get, generating and saving one on the first attempt.
func (s *settings) reserveStore() (osdmap.UUID, error) {
	if err := durable.MkdirPrivate(s.Data); err != nil {
		return osdmap.UUID{}, err
	}
	var fresh osdmap.UUID
	_, _ = rand.Read(fresh[:]) // never fails
	file := filepath.Join(s.Data, reservationName)
	if err := durable.Create(file, []byte(fresh.String()), 0o644); !errors.Is(err, fs.ErrExist) {
		return fresh, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return osdmap.UUID{}, err
	}
	saved, err := osdmap.ParseUUID(string(text))
	if err != nil {
		return saved, fmt.Errorf("%s: %w; remove the file to get a new id", file, err)
	}
	return saved, nil
}

// chooseID asks the monitors for an id.
func (s *settings) chooseID(ctx context.Context, stderr io.Writer) error {
	cluster, err := s.ReadCluster()
	if err != nil {
		return err
	}
	s.Logger(stderr).Info("asking the monitors for an id", "cluster", s.Cluster)
	c, err := s.connect(ctx, cluster)
	if err != nil {
		return fmt.Errorf("ask the monitors for an id: %w", err)
	}
	defer c.Close()
	if err := s.checkWithCluster(ctx, c); err != nil {
		return err
	}
	if s.store, err = s.reserveStore(); err != nil {
		return err
	}
	if s.minID > 0 {
		if err := reserveFrom(ctx, c, s.store, osdmap.OSDID(s.minID)); err != nil {
			return fmt.Errorf("ask the monitors for an id: %w", err)
		}
	}
	answer, err := c.MonCommand(ctx, "osd new", client.Args{"store": s.store.String()})
	if err != nil {
		return fmt.Errorf("ask the monitors for an id: %w", err)
	}
	var given status.OSDNew
	if err := json.Unmarshal(answer.JSON, &given); err != nil || given.ID < 0 || given.ID >= osdmap.MaxOSDs {
		return fmt.Errorf("ask the monitors for an id: unexpected reply %.60q", answer.JSON)
	}
	s.id = int32(given.ID)
	return nil
}

// reserveFrom reserves the lowest unused id that is not below least, unless the store has an id already. A request for
// a specific id can succeed without reserving it, if another OSD was faster, so it repeats until the monitors confirm.
func reserveFrom(ctx context.Context, c *client.Client, store osdmap.UUID, least osdmap.OSDID) error {
	for {
		m, err := c.Map(ctx, client.MapOptions{Fresh: true})
		if err != nil {
			return err
		}
		id := least
		for m.Exists(id) {
			id++
		}
		_, err = c.MonCommand(ctx, "osd new", client.Args{"store": store.String(), "id": id.String()})
		if err != nil && !errors.Is(err, client.ErrExists) {
			return err
		}
		if reply, err := lookUpStore(ctx, c, store); err != nil || strings.Contains(reply, hasStore) {
			return err
		}
	}
}

// hasStore follows the OSD's name in the reply of lookUpStore, if an OSD has the store or is reserved for it.
const hasStore = " has this store"

// lookUpStore asks the monitors which OSD a store belongs to. It returns text, because a dry run has no JSON.
func lookUpStore(ctx context.Context, c *client.Client, store osdmap.UUID) (string, error) {
	reply, err := c.MonCommand(ctx, "osd new", client.Args{"store": store.String(), "dry_run": "true"})
	if err != nil {
		return "", err
	}
	return reply.Text, nil
}
