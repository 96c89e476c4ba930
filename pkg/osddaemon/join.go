package osddaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store/disk"
)

// join ensures that the OSD has an id and a store. With --mkfs it creates the store if necessary, so the same command
// works for the first start and for every later one.
func (s *settings) join(ctx context.Context, stderr io.Writer) error {
	s.adopt(stderr)
	had, err := disk.ReadSuper(s.Data)
	switch {
	case err == nil:
		if s.id < 0 {
			s.id = int32(had.OSD)
		}
		return nil
	case !errors.Is(err, disk.ErrNoStore):
		return err
	case !s.make:
		return fmt.Errorf("%w: zeph-osd mkfs creates one, and so does run --mkfs", err)
	}
	if err := s.preflight(ctx); err != nil {
		return err
	}
	if err := s.chooseID(ctx, stderr); err != nil {
		return err
	}
	id, err := s.mkfs()
	if err == nil {
		s.Logger(stderr).Info("store created", "osd", int32(id.OSD), "store", id.Store.String(), "folder", s.Data)
	}
	return err
}

// chooseID asks the monitors for an id if --id was not given.
func (s *settings) chooseID(ctx context.Context, stderr io.Writer) error {
	if s.id >= 0 {
		return nil
	}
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
	answer, err := c.MonCommand(ctx, "osd new", nil)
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

// adopt moves an unused store from a sibling directory into the data directory if --adopt is set and there is no store
// yet. Such a store is left over from a container that no longer exists. The OSD's id comes from the store, not from
// the directory's name.
func (s *settings) adopt(stderr io.Writer) {
	if _, err := disk.ReadSuper(s.Data); !s.adopts || !errors.Is(err, disk.ErrNoStore) {
		return
	}
	beside, _ := filepath.Glob(filepath.Join(filepath.Dir(s.Data), "*", "super"))
	for _, super := range beside {
		dir := filepath.Dir(super)
		id, err := disk.ReadSuper(dir)
		if err != nil || s.id >= 0 && int32(id.OSD) != s.id || disk.Move(dir, s.Data) != nil {
			continue
		}
		s.Logger(stderr).Info("took over an unused store", "osd", int32(id.OSD), "from", dir)
		return
	}
}
