package main

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"zeph/bench/internal/observe"
	"zeph/pkg/status"
)

// surface is an interface through which people use Zeph. Its steps leave the pool demo empty.
type surface struct {
	name  string
	tools []string // the commands that it needs, besides Zeph's
	start func(context.Context, *bench) (stop func(), err error)
	steps []step
}

var surfaces = []surface{
	{name: "cli", steps: []step{
		{"put", zeph("put demo/a/ tree")},
		{"list", lines(zephPath, "ls demo/a/")},
		{"get", zeph("get -r demo/a/ got")}, checkDownload,
		{"copy", zeph("cp -r demo/a/ demo/b/")},
		{"remove", zeph("rm -r --yes demo/b/")},
		{"", zeph("rm -r --yes demo/a/")},
		{"sync up", zeph("sync tree demo/a/")},
		{"sync, unchanged", zeph("sync tree demo/a/")},
		{"sync down", zeph("sync demo/a/ got")}, checkDownload,
		{"", zeph("rm -r --yes demo/a/")},
	}},
	{name: "pools", steps: []step{
		{"", zeph("put demo/a/ tree")},
		{"du", zeph("du demo")},
		{"gc", zeph("gc demo --older 0s")},
		{"scrub", scrub("scrub")},
		{"deep scrub", scrub("deep-scrub")},
		{"export", zeph("pool export demo demo.tar")},
		{"", zeph("pool create copy")},
		{"import", zeph("pool import demo.tar copy")},
		{"", zeph("pool rm copy copy --yes")},
		{"backup", zeph("backup create backup")},
		{"backup, verify", zeph("backup verify backup")},
		{"restore", zeph("backup restore backup --pool demo --as copy")},
		{"", zeph("get -r copy/a/ got")}, checkDownload,
		{"", zeph("pool rm copy copy --yes")},
		{"", command(named("rm"), "-r backup demo.tar")},
		{"snapshot", zeph("snap create demo before --yes")},
		{"remove, after it", zeph("rm -r --yes demo/a/")},
		{"snapshot diff", zeph("snap diff demo before")},
		{"rollback", zeph("snap rollback -r demo/a before --yes")},
		{"", zeph("get -r demo/a/ got")}, checkDownload,
		{"", zeph("snap rm demo before")},
		{"", zeph("rm -r --yes demo/a/")},
	}},
	{name: "go", steps: librarySteps},
	{name: "python", steps: pythonSteps("python", "put", "list", "get", "copy", "remove")},
	{name: "fsspec", steps: pythonSteps("fsspec", "put", "list", "get", "copy", "remove")},
	{name: "rados", steps: pythonSteps("rados", "put", "list", "get", "remove")},
	{name: "web", steps: webSteps},
	{name: "s3", tools: []string{"s5cmd"}, start: useGateway, steps: s3Steps},
	{name: "minio", tools: []string{"s5cmd", "minio"}, start: startMinIO, steps: s3Steps},
}

func surfaceNames() (names []string) {
	for _, s := range surfaces {
		names = append(names, s.name)
	}
	return names
}

// checkTools finds out what is missing before any time is spent.
func checkTools(ctx context.Context, o options) error {
	for _, s := range o.interfaces {
		for _, tool := range s.tools {
			if _, err := exec.LookPath(tool); err != nil {
				return fmt.Errorf("%w: install it, or leave %s out of -interfaces", err, s.name)
			}
		}
	}
	if !o.has("python") && !o.has("fsspec") && !o.has("rados") {
		return nil
	}
	if out, err := exec.CommandContext(ctx, o.python, "-c", "import fsspec, zeph.rados").CombinedOutput(); err != nil {
		return fmt.Errorf("%s%w: install the packages that docs/use/python.md lists, or use -python", out, err)
	}
	return nil
}

// tool returns the path of a command.
type tool func(*bench) string

func named(name string) tool { return func(*bench) string { return name } }

// zephPath returns the zeph that was built along with this benchmark.
func zephPath(*bench) string {
	self, _ := os.Executable() // on failure, the command is not found
	return filepath.Join(filepath.Dir(self), "zeph")
}

func zeph(args string) func(context.Context, *bench) error { return command(zephPath, args) }

func command(t tool, args string) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		_, err := b.output(ctx, t(b), strings.Fields(args)...)
		return err
	}
}

// lines runs a command that prints a line for each file.
func lines(t tool, args string) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		out, err := b.output(ctx, t(b), strings.Fields(args)...)
		if err != nil {
			return err
		}
		return b.checkCount(strings.Count(out, "\n"))
	}
}

// scrub starts a scrub or a deep scrub of the pool, and waits until every PG has reported it.
func scrub(kind string) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		c, err := b.lab.Connect(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		began := time.Now().UnixMilli()
		if err := zeph("pool "+kind+" demo")(ctx, b); err != nil {
			return err
		}
		poller := observe.Poller{Every: 100 * time.Millisecond, Timeout: time.Hour}
		return poller.Until(ctx, "the end of the scrub", func(ctx context.Context) (bool, error) {
			var list struct{ PGs []status.PG }
			err := observe.Ask(ctx, c, "pg ls", nil, &list)
			isDone := err == nil
			for _, pg := range list.PGs {
				isDone = isDone && (pg.Pool != "demo" || int64(pg.ScrubMS) >= began)
			}
			return isDone, err
		})
	}
}

//go:embed client.py
var pythonScript string

// pythonSteps returns the steps of one of the Python package's interfaces. Each includes the interpreter's start.
func pythonSteps(api string, names ...string) (steps []step) {
	for _, name := range names {
		steps = append(steps, step{name, func(ctx context.Context, b *bench) error {
			_, err := b.output(ctx, b.python, "-c", pythonScript, api, name, fmt.Sprint(len(b.tree.names)))
			return err
		}})
		if name == "get" {
			steps = append(steps, checkDownload)
		}
	}
	return append(steps, step{"", emptyPool})
}

func emptyPool(ctx context.Context, b *bench) error {
	if err := zeph("pool rm demo demo --yes")(ctx, b); err != nil {
		return err
	}
	return zeph("pool create demo --pg-num 32")(ctx, b)
}
