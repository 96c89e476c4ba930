package backup

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/backup/s3backup"
	"zeph/internal/disk/durable"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Cluster is a cluster to back up or to restore into.
type Cluster struct {
	*client.Client
	Gateway Gateway
	Report  Reporter
}

func (c *Cluster) identify(ctx context.Context) (ClusterID, error) {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return ClusterID{}, err
	}
	return clusterOf(m), nil
}

func clusterOf(m *osdmap.Map) ClusterID { return ClusterID{m.FSID().String(), m.Created()} }

// Directory is a directory of generations that this process has locked.
type Directory struct {
	*Cluster
	path string
	lock io.Closer

	warnedOfSync bool
}

// allowUnsynced passes on the error of a function of the package durable, unless it says only that the file system
// cannot sync directories. A backup on such a share is better than none, so that gets one warning instead.
func (d *Directory) allowUnsynced(err error) error {
	if !errors.Is(err, durable.ErrNoDirSync) {
		return err
	}
	if !d.warnedOfSync {
		d.warnedOfSync = true
		d.Report.Note("warning: a power failure may undo the latest changes in %s, because %v (%v)",
			d.path, durable.ErrNoDirSync, err)
	}
	return nil
}

// Lock creates a directory if necessary, and keeps other runs from changing it until Unlock.
func (c *Cluster) Lock(dir string) (*Directory, error) {
	d := &Directory{Cluster: c, path: dir}
	err := d.allowUnsynced(durable.MkdirAll(dir, 0o700))
	if err == nil {
		err = os.MkdirAll(dir, 0o700) // durable.MkdirAll stops at the first directory that it cannot sync
	}
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(dir, manifestFile)); err == nil {
		return nil, fmt.Errorf("%s has a file %s, as a generation does; name the directory that holds the generations", dir, manifestFile)
	}
	d.lock, err = lockFile(filepath.Join(dir, ".lock"))
	if errors.Is(err, errLocked) {
		return nil, fmt.Errorf("another zeph backup is changing %s; wait for it to finish", dir)
	} else if err != nil {
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return d, nil
}

var errLocked = errors.New("the file is locked")

// Unlock releases the directory.
func (d *Directory) Unlock() { d.lock.Close() }

// cleanupTime limits the removal of snapshots after a failure or an interrupt.
const cleanupTime = 20 * time.Second

// Create writes, verifies and publishes a generation without the excluded pools. It also leaves out the pools and
// objects that it cannot save; see Manifest.CheckComplete. If it fails, it leaves the directory and the cluster as they
// were.
func (d *Directory) Create(ctx context.Context, exclude ...string) (_ *Generation, err error) {
	earlier, err := List(d.path)
	if err != nil {
		return nil, err
	}
	d.removeLeftovers(ctx, earlier)
	g, err := d.begin(ctx, earlier, exclude...)
	if err != nil {
		return nil, err
	}
	err = d.write(ctx, g)
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	left := d.removeSnapshots(cleanup, g.Manifest)
	if left != nil {
		d.Report.Note("the snapshots %s remain until the next backup into %s: %v", g.snapshot(), d.path, left)
	}
	if err == nil {
		g.Finished = time.Now().UTC().Truncate(time.Second)
		err = d.allowUnsynced(g.save())
	}
	if err == nil {
		err = open(g.Path).Verify(ctx, d.Report)
	}
	if err == nil {
		if err = d.allowUnsynced(durable.Rename(g.Path, filepath.Join(d.path, g.Name))); err == nil {
			g.Path = filepath.Join(d.path, g.Name)
			d.record(ctx, g)
			return g, nil
		}
	}
	if left != nil { // the manifest entitles the next run to remove the snapshots
		return nil, errors.Join(err, g.removeNamed(g.ownFiles()))
	}
	return nil, errors.Join(err, g.removeFiles())
}

// record tells the monitors about a complete generation, for the metric of its age.
func (d *Directory) record(ctx context.Context, g *Generation) {
	if g.CheckComplete() != nil {
		return
	}
	if err := ask(ctx, d.Client, "backup record", nil, nil); err != nil {
		d.Report.Note("zeph_backup_age_seconds does not count this backup: %v", err)
	}
}

// begin creates a partial generation whose manifest lists the pools.
func (d *Directory) begin(ctx context.Context, earlier []*Generation, exclude ...string) (*Generation, error) {
	var id [8]byte
	rand.Read(id[:])
	m := &Manifest{ID: hex.EncodeToString(id[:]), Sequence: 1, Started: time.Now().UTC().Truncate(time.Second)}
	for _, g := range earlier {
		if g.Err == nil {
			m.Sequence = max(m.Sequence, g.Sequence+1)
		}
	}
	m.Name = m.Started.Format(nameLayout)
	if slices.ContainsFunc(earlier, func(g *Generation) bool { return strings.HasPrefix(filepath.Base(g.Path), m.Name) }) {
		m.Name += fmt.Sprint("-", m.Sequence)
	}
	var err error
	if m.ClusterID, err = d.identify(ctx); err != nil {
		return nil, err
	}
	if m.Pools, err = d.readPools(ctx); err != nil {
		return nil, err
	}
	d.selectPools(m, exclude)
	m.Copies = d.readCopies(ctx, m.Pools)
	g := &Generation{Manifest: m, Path: filepath.Join(d.path, m.Name+partialSuffix)}
	if err := os.Mkdir(g.Path, 0o700); err != nil {
		return nil, err
	}
	if err := errors.Join(d.allowUnsynced(durable.SyncDir(d.path)), d.allowUnsynced(g.save())); err != nil {
		return nil, errors.Join(err, g.removeFiles())
	}
	return g, nil
}

// source is a pool that is being backed up.
type source struct {
	*Pool
	from    client.Pool // its snapshot, if it has one
	buckets bool
}

// write writes all files except the final manifest.
func (d *Directory) write(ctx context.Context, g *Generation) error {
	monitors, err := d.MonCommand(ctx, "mon backup", nil)
	if errors.Is(err, wire.NoAccess) {
		return fmt.Errorf(`%w; a backup includes all keys, so use a client with the mon caps "allow *", such as client.admin`, err)
	} else if err != nil {
		return err
	}
	users, err := d.readUsers(ctx)
	if err != nil {
		return err
	}
	g.Users = len(users)
	for name, text := range map[string][]byte{monitorsFile: monitors.JSON, usersFile: encodeUsers(users)} {
		if err := g.add(name, true, func(w io.Writer) error { _, err := w.Write(text); return err }); err != nil {
			return err
		}
	}
	hadPools := len(g.Pools) > 0
	all, err := d.takeSnapshots(ctx, g)
	if err != nil {
		return err
	}
	// The gateway compares its snapshot with the data pools after they are exported. The sooner that happens for the
	// ones without a snapshot, the fewer keys have changed.
	for _, step := range []func(context.Context, *Generation, *source) error{d.exportLive, d.saveBuckets, d.exportSnapshot} {
		if err := d.eachPool(ctx, g, all, step); err != nil {
			return err
		}
	}
	if err := d.eachPool(ctx, g, all, checkDataPools); err != nil {
		return err
	}
	if hadPools && len(g.Pools) == 0 {
		return g.CheckComplete()
	}
	slices.SortFunc(g.Files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return nil
}

// takeSnapshots takes a snapshot of each replicated pool. Pools with buckets come first, because a gateway writes data
// before the index entry that refers to it.
func (d *Directory) takeSnapshots(ctx context.Context, g *Generation) ([]*source, error) {
	var all, first, rest []*source
	for _, p := range g.Pools {
		all = append(all, &source{Pool: p})
	}
	if err := d.eachPool(ctx, g, all, d.openSource); err != nil {
		return nil, err
	}
	for _, s := range all {
		if s.buckets {
			first = append(first, s)
		} else {
			rest = append(rest, s)
		}
	}
	all = append(first, rest...)
	return all, d.eachPool(ctx, g, all, d.takeSnapshot)
}

func (d *Directory) openSource(ctx context.Context, _ *Generation, s *source) (err error) {
	if !filepath.IsLocal(s.Archive()) { // such as aux.tar, before Windows 11
		return fmt.Errorf("%s names a device on this system; rename the pool, or back it up from Linux", s.Archive())
	}
	if s.from, err = d.Pool(ctx, s.Name); err != nil {
		return err
	}
	if s.from.ID() != s.ID {
		return errors.New("it has just been replaced; repeat the backup")
	}
	_, err = s.from.GetXattr(ctx, s3backup.Object, s3backup.AttrFormat)
	s.buckets = err == nil
	return unlessNotFound(err)
}

// errNoSnapshots marks a failure that all replicated pools would share.
var errNoSnapshots = errors.New("there: zeph features enable snapshots --yes")

func (d *Directory) takeSnapshot(ctx context.Context, g *Generation, s *source) error {
	s.Consistent = s.K == 0
	if !s.Consistent {
		return nil
	}
	snap, err := s.from.CreateSnap(ctx, g.snapshot(), client.SnapOptions{})
	if err == nil {
		s.from, err = s.from.At(ctx, snap)
	}
	if rejected, ok := errors.AsType[*wire.Error](err); ok && rejected.Confirm {
		err = fmt.Errorf("%w (%w)", err, errNoSnapshots)
	}
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	return nil
}

func (d *Directory) exportLive(ctx context.Context, g *Generation, s *source) error {
	if s.Consistent {
		return nil
	}
	return d.export(ctx, g, s)
}

func (d *Directory) exportSnapshot(ctx context.Context, g *Generation, s *source) error {
	if !s.Consistent {
		return nil
	}
	return d.export(ctx, g, s)
}

func (d *Directory) export(ctx context.Context, g *Generation, s *source) error {
	return g.add(s.Archive(), s.buckets, func(w io.Writer) error {
		w = io.MultiWriter(w, counter(d.Report.Step("exporting pool "+s.Name, -1)))
		failed := &unsaved{pool: s.Name}
		res, err := s.from.Export(ctx, w, client.ArchiveOptions{Done: reportFailures(d.Report), Unreadable: failed.add})
		s.Objects, s.Bytes = res.Objects, res.Bytes
		if errors.Is(err, client.ErrIncomplete) {
			g.Omitted = append(g.Omitted, failed.omission())
			return nil
		}
		return err
	})
}

// saveBuckets has the gateway save what the archives of an S3 pool and its data pools are missing.
func (d *Directory) saveBuckets(ctx context.Context, g *Generation, s *source) error {
	if !s.buckets {
		return nil
	}
	if !s.Consistent {
		return errors.New("it holds buckets, but an erasure-coded pool has no snapshots; use it only as a data pool")
	}
	d.Report.Step("checking the buckets of pool "+s.Name, 0)
	s.S3 = new(s3backup.Summary)
	if err := d.runGateway(ctx, s.S3, "save", g.file(s.stem()), "--pool="+s.Name, "--snap="+g.snapshot()); err != nil {
		return err
	}
	for _, suffix := range s3Files {
		f, err := g.measure(ctx, s.stem()+suffix, io.Discard)
		if err != nil {
			return err
		}
		f.Secret = suffix == s3backup.KeysFile
		g.Files = append(g.Files, f)
	}
	return nil
}

// add writes a private file durably, and lists it in the manifest.
func (g *Generation) add(name string, secret bool, write func(io.Writer) error) error {
	f, err := os.OpenFile(g.file(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	sum, size := xxhash.New(), int64(0)
	if err = write(io.MultiWriter(f, sum, counter(func(n int) { size += int64(n) }))); err == nil {
		err = f.Sync()
	}
	dropCache(f)
	g.Files = append(g.Files, File{name, size, sumText(sum.Sum64()), secret})
	return errors.Join(err, f.Close())
}
