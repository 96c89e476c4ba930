package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"zeph/internal/disk/durable"
	"zeph/internal/net/messenger/backend"
	"zeph/internal/run/daemon"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

// adder sets up directories as OSDs that run under systemd.
type adder struct {
	cluster string // path of the cluster file
	linkDir string // directory in which the systemd unit looks for the osd.ID link
	unitDir string // where systemd looks for drop-in files
	noStart bool
}

func addCommand() *cobra.Command {
	var a adder
	cmd := &cobra.Command{
		Use:   "add DIR...",
		Short: "Create an OSD in each directory, with an id from the monitors, and start it with systemd",
		Long: `Create an OSD in each directory, which is usually the mount point of an empty disk.

The monitors assign the ids. The command links each directory to /var/lib/zeph/osd.ID, gives the unit
zeph-osd@ID access to it, and enables and starts the unit. It never erases anything: a directory that already has a
store keeps it and its id, so the command can be repeated after an interruption. The OSDs read their options, such
as the CRUSH location, from /etc/default/zeph.`,
		RunE: func(cmd *cobra.Command, dirs []string) error {
			if len(dirs) == 0 {
				return daemon.Usage(errors.New("add: expected a directory for each OSD, such as /srv/disk1"))
			}
			return a.run(cmd.Context(), dirs, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().StringVar(&a.cluster, "cluster", "/etc/zeph/zeph.yaml", "the cluster `file`: fsid and monitors")
	cmd.Flags().StringVar(&a.linkDir, "link-dir", "/var/lib/zeph", "`directory` in which the links named osd.ID are created")
	cmd.Flags().StringVar(&a.unitDir, "unit-dir", systemUnitDir, "`directory` in which the units' drop-in files are created")
	cmd.Flags().BoolVar(&a.noStart, "no-start", false, "only create the stores, links and drop-in files, without calling systemctl")
	return cmd
}

// run prepares all OSDs and then starts them together, so that the cluster rebalances only once.
func (a *adder) run(ctx context.Context, dirs []string, stdout, stderr io.Writer) error {
	if _, err := exec.LookPath("systemctl"); err != nil && !a.noStart {
		return errors.New("add: this host has no systemctl; to get an id and run an OSD without systemd: zeph-osd run --mkfs --data DIR")
	}
	if err := durable.MkdirAll(a.linkDir, 0o750); err != nil {
		return fmt.Errorf("add: %w; run the command as root", err)
	}
	args := []string{"enable", "--now"}
	for _, dir := range dirs {
		id, err := a.prepare(ctx, dir, stderr)
		if err != nil {
			return fmt.Errorf("add %s: %w; no OSD has been started, and the command can be repeated", dir, err)
		}
		fmt.Fprintf(stdout, "%v in %s\n", id.OSD, dir)
		args = append(args, unitName(id.OSD))
	}
	if a.noStart {
		return nil
	}
	start := exec.CommandContext(ctx, "systemctl", args...)
	start.Stdout, start.Stderr = stderr, stderr
	if err := start.Run(); err != nil {
		return fmt.Errorf("add: systemctl %s: %w; for the reason, see: journalctl -u 'zeph-osd@*'", strings.Join(args, " "), err)
	}
	return nil
}

// prepare ensures that dir contains a store that belongs to this cluster, and that the systemd unit can find it.
func (a *adder) prepare(ctx context.Context, dir string, stderr io.Writer) (disk.Identity, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return disk.Identity{}, err
	}
	if !plainPath.MatchString(dir) {
		return disk.Identity{}, errors.New("the path has spaces or other characters that are special to systemd")
	}
	s := &settings{id: -1, Common: daemon.Common{Data: dir, Cluster: a.cluster, Messenger: backend.Default, LogLevel: "warn"}}
	cluster, err := s.ReadCluster()
	if err != nil {
		return disk.Identity{}, err
	}
	id, err := disk.ReadSuper(dir)
	if errors.Is(err, disk.ErrNoStore) {
		if err := a.checkUnused(dir); err != nil {
			return id, err
		}
		if err := a.checkAccess(dir); err != nil {
			return id, err
		}
		id, err = s.create(ctx, stderr)
	}
	if err != nil {
		return id, err
	}
	if id.FSID != cluster.FSID {
		return id, fmt.Errorf("it holds %v of another cluster, %v", id.OSD, id.FSID)
	}
	if err := a.checkAccess(dir); err != nil { // an existing store may come from another host
		return id, err
	}
	if err := link(dir, filepath.Join(a.linkDir, id.OSD.String())); err != nil {
		return id, err
	}
	return id, a.writeDropIn(id.OSD, dir)
}

// dropIn is a systemd drop-in that gives the unit the real path of an OSD's directory. The unit runs chown on that
// directory as root, so it must not follow the osd.ID symbolic link, which the unprivileged account that runs the OSD
// owns and could point anywhere.
const dropIn = `# Written by zeph-osd add.
[Unit]
RequiresMountsFor=%[1]s

[Service]
ExecStartPre=+/bin/chown -hR --from=root zeph:zeph %[1]s
ReadWritePaths=%[1]s
`

// plainPath matches the paths that need no quoting in a unit file.
var plainPath = regexp.MustCompile(`^[\w/.,:@+=-]+$`)

func (a *adder) writeDropIn(id osdmap.OSDID, dir string) error {
	real, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	if !plainPath.MatchString(real) {
		return fmt.Errorf("it leads to %q, which has characters that are special to systemd", real)
	}
	unit := filepath.Join(a.unitDir, unitName(id)+".service.d")
	if err := durable.MkdirAll(unit, 0o755); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(unit, "disk.conf"), fmt.Appendf(nil, dropIn, real), 0o644)
}

func unitName(id osdmap.OSDID) string { return fmt.Sprintf("zeph-osd@%d", int32(id)) }

// checkUnused returns an error if dir, which has no store, is already linked to an OSD or holds unrelated files. The
// check is needed because everything in dir is about to be chowned to the account that runs the OSD.
func (a *adder) checkUnused(dir string) error {
	links, _ := filepath.Glob(filepath.Join(a.linkDir, "osd.*")) // Glob fails only for a malformed pattern
	for _, path := range links {
		if isSameFile(path, dir) {
			id := strings.TrimPrefix(filepath.Base(path), "osd.")
			return fmt.Errorf("it has no store, but is the directory of osd.%s: mount that OSD's disk, or replace it with zeph osd replace %[1]s --yes; if the OSD has been removed, delete %s", id, path)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, reservationName)); err == nil {
		return nil // the reservation file shows that an earlier attempt to add this OSD was interrupted
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		// ignore lost+found and the temporary files left by writing the reservation file
		if e.Name() != "lost+found" && !strings.HasPrefix(e.Name(), "."+reservationName) {
			return fmt.Errorf("it is not empty: it contains %s", e.Name())
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// link makes path a symbolic link to dir. It replaces an empty directory, such as an unused mount point.
func link(dir, path string) error {
	if isSameFile(path, dir) {
		return nil
	}
	_ = syscall.Rmdir(path) // if path still exists afterwards, Symlink returns an error
	err := durable.Symlink(dir, path)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists, perhaps from an OSD that has been removed: move it away", path)
	}
	return err
}

func isSameFile(a, b string) bool {
	x, err := os.Stat(a)
	y, other := os.Stat(b)
	return err == nil && other == nil && os.SameFile(x, y)
}
