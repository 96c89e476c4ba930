package daemon

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCgroupLimit(t *testing.T) {
	const (
		v1     = "35 31 0:32 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory\n"
		v2     = "41 31 0:38 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
		hybrid = v1 + "32 31 0:29 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n" +
			"41 31 0:38 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
		none = "9223372036854771712"
	)
	for _, c := range []struct {
		name, groups, mounts string
		files                map[string]string
		want                 int64
	}{
		{"version 2", "0::/a/b\n", v2, map[string]string{"a/b/memory.max": "536870912"}, 512 << 20},
		{"version 2, a parent has less", "0::/a/b\n", v2, map[string]string{"a/b/memory.max": "536870912", "a/memory.max": "268435456"}, 256 << 20},
		{"version 2, only a parent has one", "0::/a/b\n", v2, map[string]string{"a/b/memory.max": "max", "a/memory.max": "268435456"}, 256 << 20},
		{"version 2, throttled", "0::/a\n", v2, map[string]string{"a/memory.max": "536870912", "a/memory.high": "268435456"}, 256 << 20},
		{"version 2, not throttled", "0::/a\n", v2, map[string]string{"a/memory.max": "536870912", "a/memory.high": "max"}, 512 << 20},
		{"version 2, no limit", "0::/a\n", v2, map[string]string{"a/memory.max": "max"}, 0},
		{"version 2, in a container", "0::/\n", v2, map[string]string{"memory.max": "536870912"}, 512 << 20},
		{"version 2, a path of the host", "0::/../../docker/x\n", v2, map[string]string{"memory.max": "536870912"}, 512 << 20},
		{"version 1", "4:memory:/a\n0::/\n", hybrid, map[string]string{"memory/a/memory.limit_in_bytes": "536870912", "memory/memory.limit_in_bytes": none}, 512 << 20},
		{"version 1, no limit", "4:memory:/a\n", v1, map[string]string{"memory/a/memory.limit_in_bytes": none}, 0},
		{
			"version 1, in a container", "4:cpu,memory:/docker/x\n",
			"35 31 0:32 /docker/x /sys/fs/cgroup/memory ro - cgroup cgroup rw,cpu,memory\n",
			map[string]string{"memory/memory.limit_in_bytes": "536870912"}, 512 << 20,
		},
		{"nothing is mounted", "0::/a\n", "", nil, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			write := func(path, text string) {
				path = filepath.Join(root, path)
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			write("proc/self/cgroup", c.groups)
			write("proc/self/mountinfo", c.mounts)
			for path, text := range c.files {
				write(filepath.Join("sys/fs/cgroup", path), text+"\n")
			}
			if got := leastLimit(limitFiles(root)); got != c.want {
				t.Errorf("limit %d, want %d", got, c.want)
			}
		})
	}
	if got := leastLimit(limitFiles(t.TempDir())); got != 0 {
		t.Errorf("without /proc the limit is %d", got)
	}
}
