// Package salvage reads the cluster state that an OSD stores, so that lost monitors can be rebuilt from it. How the
// state is read depends on what the given path refers to:
//
//	the OSD's directory, daemon stopped    it opens the store
//	the OSD's directory, daemon running    it asks the daemon, at the endpoint recorded in the directory
//	a file                                 it reads the output of zeph-osd export-maps, perhaps from another host
package salvage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"zeph/internal/core/osd"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/pkg/store/disk"
	"zeph/pkg/wire"
)

// Read returns what an OSD stores about its cluster. path is the OSD's directory, or a file from zeph-osd export-maps.
// The common argument provides the cluster file and the transport.
func Read(ctx context.Context, common daemon.Common, path string) (*wire.Kept, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		return wire.DecodeKept(text)
	}
	kept, err := readStore(path)
	if errors.Is(err, disk.ErrInUse) {
		common.Data = path
		kept, err = ask(ctx, common)
	}
	if err != nil {
		return nil, err
	}
	addMonmap(path, kept)
	addKey(path, kept)
	return kept, nil
}

func readStore(dir string) (*wire.Kept, error) {
	s, err := disk.Open(dir, disk.Config{})
	if err != nil {
		return nil, err
	}
	kept, err := osd.ReadKept(s)
	return kept, errors.Join(err, s.Close())
}

// answerTimeout is how long to wait for a running daemon to send each part of its reply.
const answerTimeout = 10 * time.Second

// ask fetches the OSD's stored cluster state, in several parts, from the running daemon whose directory is common.Data.
func ask(ctx context.Context, common daemon.Common) (*wire.Kept, error) {
	var all []byte
	for {
		cmd := &wire.Command{Name: "export maps", Args: []wire.Setting{{Name: "offset", Value: strconv.Itoa(len(all))}}}
		reply := new(wire.CommandReply)
		part, err := func() ([]byte, error) {
			ctx, cancel := context.WithTimeout(ctx, answerTimeout)
			defer cancel()
			_, part, err := common.Ask(ctx, "public.control", wire.TypeCommand, cmd, reply)
			return part, err
		}()
		if err != nil {
			return nil, fmt.Errorf("the OSD's daemon is running, but did not send the maps: %w; stop the daemon and try again", err)
		}
		all = append(all, part...)
		if uint64(len(all)) >= reply.Size {
			return wire.DecodeKept(all)
		}
		if len(part) == 0 {
			return nil, fmt.Errorf("the OSD's daemon sent only %d of %d bytes: try again", len(all), reply.Size)
		}
	}
}

// addMonmap adds the newest monmap stored in the daemon's directory to kept. It ignores errors, because the OSD maps in
// kept are still useful without a monmap.
func addMonmap(dir string, kept *wire.Kept) {
	c, err := realtime.ReadCluster(filepath.Join(dir, daemon.MonmapName))
	if err != nil || c.FSID != kept.FSID {
		return
	}
	kept.Monmap.Version = c.Version
	for _, m := range c.Mons {
		kept.Monmap.Mons = append(kept.Monmap.Mons, wire.MonInfo{Name: m.Name, Store: m.Store, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints})
	}
}

// addKey adds the public key from the daemon's keyring to kept. It ignores errors, because the key only improves the
// advice of a recovery.
func addKey(dir string, kept *wire.Kept) {
	keys, err := (&daemon.Common{Data: dir}).Auth(kept.OSD.String())
	if err == nil && keys != nil && keys.Signer.IsZero() {
		kept.Key = keys.Key.Public()
	}
}
