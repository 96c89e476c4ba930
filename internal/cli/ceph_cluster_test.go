package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/core/cephreply"
	"zeph/internal/test/script"
	"zeph/zephtest"
)

// TestCephOnCluster runs the command lines of testdata/ceph.txt on a live cluster. The cluster may reject a command
// because of the cluster's state, but it must recognize every command that the fake cluster (type recorded) recognizes.
func TestCephOnCluster(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/ceph.txt")
	if err != nil {
		t.Fatal(err)
	}
	s, err := script.Parse("testdata/ceph.txt", string(text))
	if err != nil {
		t.Fatal(err)
	}
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	c.Pool("other")
	cl := c.Client()
	if len(s.Steps) < 80 {
		t.Errorf("there are only %d lines", len(s.Steps))
	}
	for _, step := range s.Steps {
		command := strings.TrimPrefix(step.Command, "zeph ")
		code, said := runWith(t, c, cl, splitWords(command))
		usage := cmdline.ExitUsage
		if strings.HasPrefix(command, "ceph ") {
			usage = cephreply.EINVAL
		}
		if refused := slices.Contains(step.Results, fmt.Sprint("= ", usage)); (code == usage) != refused {
			t.Errorf("zeph %s: exit code %d: %s", command, code, said)
		}
		if command == "versions" && !strings.Contains(said, "zephtest        3  osd.0, osd.1, osd.2\n") {
			t.Errorf("zeph versions: %s", said)
		}
		for _, word := range []string{"no such command", "unexpected reply", "argument \"", "panic"} {
			if strings.Contains(said, word) {
				t.Errorf("zeph %s: %s", command, said)
			}
		}
	}
}

// TestRados exercises typical rados commands on objects.
func TestRados(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	c.Pool("other")
	cl := c.Client()
	const file = "testdata/maps/small.txt"
	for _, step := range []struct{ command, want string }{
		{"-p demo put x " + file, "equivalent command: zeph put demo/x " + file + "\n"},
		{"rados put 'a b/c' " + file + " -p demo", "demo/a b/c  "},
		{"rados -p demo put -- -dash " + file, "demo/-dash  "},
		{"rados -pdemo put dir/ " + file, "ends in a slash"},
		{"rados -p demo put x", "FILE is missing"},
		{"rados put x " + file, "the pool is missing: add -p POOL"},
		{"rados -p demo -N ns put inner " + file, "demo/inner  "},
		{"rados -p demo ls", "-dash\na b/c\nx\n"},
		{"rados --pool=demo ls -", "-dash\na b/c\nx\n"},
		{"rados -p demo ls --namespace ns", "inner\n"},
		{"rados -p demo ls --all", "a command works on one namespace"},
		{"rados -p demo stat x", "demo/x mtime 20"},
		{"rados -p demo get x -", "device 0 osd.0"},
		{"rados -p demo append x " + file, "appended"},
		{"rados -p demo put x " + file + " --offset 100", "demo/x  "},
		{"rados -p demo truncate x 10", "demo/x  "},
		{"rados -p demo create empty", "demo/empty  0 B"},
		{"rados -p demo create x", "exists"},
		{"rados -p demo cp x y", "demo/y  "},
		{"rados -p demo cp x y --target-pool other", "other/y  "},
		{"rados -p demo setxattr x color red", ""},
		{"rados -p demo getxattr x color", "red"},
		{"-p demo listxattr x", "color  \"red\"\n"},
		{"rados -p demo rmxattr x color", ""},
		{"rados -p demo setomapval x k v", ""},
		{"rados -p demo listomapvals x", "k\nvalue (1 bytes) :\n00000000  76" + strings.Repeat(" ", 48) + "|v|\n00000001\n\n"},
		{"rados -p demo getomapval x k", "|v|"},
		{"rados -p demo getomapval x k -", "v"},
		{"rados -p demo rmomapkey x k", ""},
		{"rados -p demo rm x y", ""},
		{"rados -p demo get x -", "not found"},
		{"ceph osd pool create --help", "zeph pool create POOL"},
		{"ceph osd pool create x 8 --help", "zeph pool create POOL"},
		{"rados lspools", "demo\nother\n"},
		{"rados df", "other"},
		{"rados df -f json", `"pools":[`},
		{"bench 1 write -p demo -t 2 -b 4096", "equivalent command: zeph bench write demo --seconds 1 --threads 2 --size 4096\n"},
		{"rados -p demo -s snap ls", "no such snapshot"},
		{"rados -p demo -s snap rm x", "does not read from a snapshot"},
	} {
		if _, said := runWith(t, c, cl, splitWords(step.command)); !strings.Contains(said, step.want) || strings.Contains(said, "unknown") || step.want == "" && said != "" {
			t.Errorf("zeph %s: %q, want %q", step.command, said, step.want)
		}
	}
}
