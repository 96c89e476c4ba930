package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/pkg/units"
)

// options selects what to measure and how to show the results.
type options struct {
	ceph    bool
	erasure bool
	limits  bool // also measure the machine's raw I/O limit for each row
	builds  []build
	rows    []row
	turns   int
	seconds float64 // duration of each measurement
	format  string
	from    string // results file of an earlier run to display; if empty, the benchmark is run
}

// build is a build of Zeph.
type build struct {
	name   string
	folder string // contains zeph, zeph-mon and zeph-osd
	strict bool   // require authentication, which encrypts all sessions
}

// row is one workload, which becomes one row of the results table.
type row struct {
	op       string // an element of the operations list
	size     int    // object size in bytes
	inFlight int    // number of concurrent operations
}

const allRows = "write:4K:1,write:4K:16,write:4K:64,read:4K:1,read:4K:16,read:4K:64,write:64K:16,read:64K:16,write:4M:4,read:4M:4"

var operations = []string{"write", "read", "overwrite", "degraded", "rebuild"}

// overwritten is the size in bytes of the objects that the overwrite benchmark writes into. It matches the size that
// "zeph bench overwrite" uses.
const overwritten = 1 << 20

var formats = []string{"text", "markdown", "json"}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	fs := flag.NewFlagSet("bench-ceph", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.BoolVar(&o.ceph, "ceph", true, "measure Ceph, too")
	fs.Func("zeph", "measure the build in a directory, as `NAME=DIR`; repeatable (default: the zeph next to this binary)", func(s string) error {
		b, err := parseBuild(s)
		o.builds = append(o.builds, b)
		return err
	})
	fs.BoolVar(&o.erasure, "erasure", false, "measure a 4+2 erasure pool on six OSDs instead of three replicas on three")
	fs.BoolVar(&o.limits, "limits", true, "measure raw synced writes and loopback copies, too")
	encrypted := fs.Bool("encrypted", false, "measure the last build with encrypted sessions, too")
	rows := fs.String("rows", "", "`rows` of the table, as OPERATION:SIZE:IN_FLIGHT (default: all that have a target)")
	fs.IntVar(&o.turns, "turns", 5, "number of turns, of which medians are shown")
	fs.Float64Var(&o.seconds, "seconds", 5, "duration of each measurement in `seconds`")
	fs.StringVar(&o.format, "o", "text", "output `format`: "+strings.Join(formats, ", ")+"; json prints each measurement at once, as a line")
	fs.StringVar(&o.from, "from", "", "show the results in this `file`, which an earlier run wrote with -o json, and measure nothing")
	if err := fs.Parse(args); err != nil {
		return options{}, err
	}
	if len(o.builds) == 0 {
		self, err := os.Executable()
		if err != nil {
			return options{}, err
		}
		o.builds = []build{{name: "zeph", folder: filepath.Dir(self)}}
	}
	if *encrypted {
		o.builds = append(o.builds, build{"encrypted", o.builds[len(o.builds)-1].folder, true})
	}
	if *rows == "" && o.erasure {
		*rows = erasureRows
	}
	for _, text := range strings.Split(cmp.Or(*rows, allRows), ",") {
		r, err := parseRow(text)
		if err != nil {
			return options{}, err
		}
		o.rows = append(o.rows, r)
	}
	return o, o.validate(fs.Args())
}

func (o *options) validate(rest []string) error {
	names := []string{cephName}
	for _, b := range o.builds {
		if slices.Contains(names, b.name) {
			return fmt.Errorf("-zeph %s=%s: the name is in use already", b.name, b.folder)
		}
		names = append(names, b.name)
	}
	for _, r := range o.rows {
		if r.op == "overwrite" && r.size > overwritten {
			return fmt.Errorf("row %q: expected a size of at most 1M", r)
		}
	}
	switch {
	case len(rest) > 0:
		return fmt.Errorf("unexpected argument %q", rest[0])
	case !slices.Contains(formats, o.format):
		return fmt.Errorf("-o %q: expected one of %s", o.format, strings.Join(formats, ", "))
	case o.from != "" && o.format == "json":
		return errors.New("-from with -o json: the file has that format already")
	case o.turns < 1 || o.turns > 1000:
		return fmt.Errorf("-turns %d: expected 1 to 1000", o.turns)
	case !(o.seconds >= 0.1 && o.seconds <= 3600):
		return fmt.Errorf("-seconds %v: expected 0.1 to 3600", o.seconds)
	}
	return nil
}

// osds returns the number of OSDs in each cluster.
func (o *options) osds() int {
	if o.erasure {
		return erasureOSDs
	}
	return 3
}

func parseBuild(s string) (build, error) {
	name, folder, _ := strings.Cut(s, "=")
	if name == "" || folder == "" {
		return build{}, errors.New("expected NAME=DIR, such as old=/tmp/old/bin")
	}
	folder, err := filepath.Abs(folder)
	return build{name: name, folder: folder}, err
}

// parseRow parses a row such as write:4K:16.
func parseRow(s string) (row, error) {
	parts := strings.Split(strings.TrimSpace(s), ":")
	if len(parts) == 3 && slices.Contains(operations, parts[0]) {
		size, err := units.ParseSize(parts[1])
		inFlight, err2 := strconv.Atoi(parts[2])
		if err == nil && err2 == nil && size > 0 && size <= 64<<20 && inFlight > 0 && inFlight <= 1024 {
			return row{parts[0], int(size), inFlight}, nil
		}
	}
	return row{}, fmt.Errorf("row %q: expected write or read (or overwrite, degraded, rebuild), a size of at most 64M, "+
		"and 1 to 1024 in flight, such as write:4K:16", s)
}

func (r row) String() string {
	switch r.op {
	case "degraded":
		r.op = "degraded read"
	case "rebuild":
		return fmt.Sprintf("rebuild an OSD, objects of %s", figures.Size(r.size))
	}
	return fmt.Sprintf("%s %s, %d in flight", r.op, figures.Size(r.size), r.inFlight)
}

// objects returns the number of objects that the workload uses. The formula is the same as in zeph bench.
func (r row) objects() int {
	if r.op == "overwrite" {
		r.size = overwritten
	}
	return max(r.inFlight, min(1024, 64<<20/r.size))
}
