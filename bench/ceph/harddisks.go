package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"zeph/bench/internal/harddisk"
	"zeph/internal/lab"
)

// hardDiskRows are the default rows with -hard-disks. The cold rows come last, so that they find a used disk.
const hardDiskRows = "create:4K:1,create:4K:16,write:4K:16,write:4M:4,write:4M:16,cold:4K:16,cold:4M:4"

const hardDiskSize = 10 << 30

// hardDiskConf gives Ceph its defaults for hard disks on a loop device, which does not claim to rotate. It is the
// reverse of flashConf.
const hardDiskConf = `[osd]
bluestore_debug_enforce_settings = hdd
osd_mclock_skip_benchmark = true
osd_mclock_max_capacity_iops_ssd = 315
osd_mclock_max_sequential_bandwidth_ssd = 150M
osd_op_num_shards_ssd = 5
osd_op_num_threads_per_shard_ssd = 1
osd_recovery_max_active_ssd = 3
`

// hardDisks holds the modeled disks of one cluster.
type hardDisks struct {
	disks  []*harddisk.Disk
	mounts []string
}

// open adds a disk for each of n OSDs.
func (h *hardDisks) open(n int) error {
	for range n {
		d, err := harddisk.Open(hardDiskSize)
		if err != nil {
			return err
		}
		h.disks = append(h.disks, d)
	}
	return nil
}

// close unmounts and releases the disks, whose OSDs must have exited.
func (h *hardDisks) close() (err error) {
	for _, dir := range h.mounts {
		err = errors.Join(err, output(command(context.Background(), "umount", dir), nil))
	}
	for _, d := range h.disks {
		err = errors.Join(err, d.Close())
	}
	return err
}

// moveDirectory moves the content of a directory to an ext4 on a disk, which it mounts in the directory's place.
func (h *hardDisks) moveDirectory(ctx context.Context, dir string, to *harddisk.Disk) error {
	// Initialize everything now, or the kernel would do that during the measurements. Few inodes keep it quick.
	const initialized = "nodiscard,lazy_itable_init=0,lazy_journal_init=0"
	mkfs := command(ctx, "mkfs.ext4", "-q", "-b", "4096", "-N", "4096", "-E", initialized, "-d", dir, to.Device)
	if err := output(mkfs, nil); err != nil {
		return err
	}
	if err := output(command(ctx, "mount", "-o", "noatime", to.Device, dir), nil); err != nil {
		return err
	}
	h.mounts = append(h.mounts, dir)
	return os.Remove(filepath.Join(dir, "lost+found"))
}

// useHardDisks restarts each of the lab's OSDs on a modeled disk.
func (z *zeph) useHardDisks(ctx context.Context) error {
	daemons, err := z.lab.List()
	if err := errors.Join(err, z.hard.open(z.size)); err != nil {
		return err
	}
	for _, d := range daemons {
		if d.Kind != lab.OSD {
			continue
		}
		if err := z.lab.Stop(ctx, d.Name); err != nil {
			return err
		}
		if err := z.hard.moveDirectory(ctx, d.Folder, z.hard.disks[len(z.hard.mounts)]); err != nil {
			return err
		}
		if err := z.lab.Start(ctx, d.Name); err != nil {
			return err
		}
	}
	return nil
}
