package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
)

// buildLoad compiles the load generator for Ceph, which is a separate binary because it links against librados.
func (c *ceph) buildLoad(ctx context.Context) error {
	build := command(ctx, "go", "build", "-C", "bench", "-buildvcs=false", "-tags", "librados",
		"-o", filepath.Join(c.folder, "load"), "./ceph/librados")
	if err := output(build, nil); err != nil {
		return fmt.Errorf("%w\nrun make bench-ceph at the root of the source tree; on Debian, first run %s", err, install)
	}
	return nil
}

func (c *ceph) load(ctx context.Context, r row, objects int, seconds float64) *exec.Cmd {
	return command(ctx, filepath.Join(c.folder, "load"), c.conf(), c.pool, r.op, strconv.Itoa(r.size),
		strconv.Itoa(r.inFlight), strconv.Itoa(objects), fmt.Sprint(seconds))
}
