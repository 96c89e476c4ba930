package sockbuf

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"zeph/internal/net/messenger/zmq"
	_ "zeph/internal/test/testenv"
)

func TestResolve(t *testing.T) {
	for _, c := range []struct {
		flag, variable string
		want           int
		problem        string
	}{
		{"", "", 0, ""},
		{"", "128K", 128 << 10, ""},
		{"auto", "128K", 0, ""},
		{"kernel", "big", zmq.KernelSize, ""},
		{"", "big", 0, `$ZEPH_SEND_BUFFER "big": expected`},
		{"0", "", 0, `--send-buffer "0": expected`},
		{"-1", "", 0, "expected"},
		{"256", "", 0, "expected"},
		{"2G", "", 0, "expected"},
	} {
		t.Setenv(Send.Variable, c.variable)
		sizes, err := Resolve(c.flag, "64K")
		if c.problem != "" {
			if err == nil || !strings.Contains(err.Error(), c.problem) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		got := sizes.Fill(zmq.Settings{})
		if err != nil || got.SendBuffer != c.want || got.ReceiveBuffer != 64<<10 || sizes.Warnings() != nil {
			t.Errorf("%+v: %+v, %v", c, sizes, err)
		}
	}
}

func TestCappedSizeWarns(t *testing.T) {
	text, _ := os.ReadFile("/proc/sys/net/core/wmem_max")
	limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || limit >= maxSize {
		t.Skip("this system shows no limit that a size can exceed")
	}
	sizes, err := Resolve("1G", "")
	if err != nil || sizes.Send != (Size{maxSize, limit}) {
		t.Errorf("%+v, %v; the limit is %d", sizes, err, limit)
	}
	if all := sizes.Warnings(); len(all) != 1 || !strings.HasSuffix(all[0], "sysctl -w net.core.wmem_max=1073741824") {
		t.Errorf("%q", all)
	}
}
