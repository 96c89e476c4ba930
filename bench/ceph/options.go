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
	"time"
)

// options selects what to measure and how to show the results.
type options struct {
	ceph       bool
	cephRoot   string // see findCeph
	cephDisk   string // an element of the disks list
	sessions   []bool // whether sessions are encrypted, for each set of clusters
	erasure    bool
	hardDisks  bool // every OSD gets a modeled hard disk
	limits     bool // also measure the machine's raw I/O limit for each row
	builds     []build
	python     string // the interpreter for zeph.rados
	rows       []row
	turns      int
	seconds    float64         // duration of each measurement
	rowSeconds map[row]float64 // for the rows that have a duration of their own
	long       time.Duration   // duration of a sustained row; 0 skips it
	format     string
	from       string // results file of an earlier run to display; if empty, the benchmark is run

	changes     []change // if there are any, they are measured instead of rows
	longestMove time.Duration
	balancer    bool // Zeph's balancer is on during the changes
}

// build is a build of Zeph.
type build struct {
	name      string
	directory string // contains zeph, zeph-mon and zeph-osd
}

var formats = []string{"text", "markdown", "json"}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	o := options{rowSeconds: make(map[row]float64)}
	fs := flag.NewFlagSet("bench-ceph", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.BoolVar(&o.ceph, "ceph", true, "measure Ceph, too")
	fs.StringVar(&o.cephRoot, "ceph-root", "", "`directory` in which to install Ceph 18, or / for the installed Ceph "+
		"(default: / if it has Ceph 18, else one in the user's cache)")
	fs.StringVar(&o.cephDisk, "ceph-disk", diskMeasured, "Ceph's `settings`: flash, reported (for the kind of disk that the "+
		"kernel reports), or auto (flash, unless a measurement shows that the disk may rotate)")
	fs.Func("zeph", "measure the daemons in a directory, as `NAME=DIR`; repeatable (default: the zeph next to this binary)", func(s string) error {
		b, err := parseBuild(s)
		o.builds = append(o.builds, b)
		return err
	})
	fs.BoolVar(&o.erasure, "erasure", false, "measure a 4+2 erasure pool on six OSDs instead of three replicas on three")
	fs.BoolVar(&o.hardDisks, "hard-disks", false, "give each OSD a modeled hard disk; needs root, and implies -limits=false")
	fs.BoolVar(&o.limits, "limits", true, "measure raw synced writes and loopback copies, too")
	plain := fs.Bool("plain", true, "measure clusters without authentication")
	encrypted := fs.Bool("encrypted", true, "measure clusters with authentication and encryption")
	rows := fs.String("rows", "", "`rows` of the table, as OPERATION:SIZE:IN_FLIGHT[@SECONDS], "+
		"or python for the Python rows (default: all that have a target)")
	fs.Func("changes", "instead of rows, measure a `list` of changes to the cluster, or all: "+allChanges,
		func(s string) (err error) {
			o.changes, err = parseChanges(s)
			return err
		})
	fs.DurationVar(&o.longestMove, "longest-move", 45*time.Second, "`duration` after which -changes stops timing a move")
	fs.BoolVar(&o.balancer, "balancer", false, "run -changes with Zeph's balancer on, as in a new cluster; needs -ceph=false")
	fs.StringVar(&o.python, "python", debianPython, "`interpreter` that runs Zeph's client in the Python rows")
	fs.IntVar(&o.turns, "turns", 5, "number of turns, of which medians are shown")
	fs.Float64Var(&o.seconds, "seconds", 5, "duration of each measurement in `seconds`")
	fs.DurationVar(&o.long, "long", 10*time.Minute, "`duration` of a sustained row, which runs once, at the end; 0 skips it")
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
		o.builds = []build{{name: "zeph", directory: filepath.Dir(self)}}
	}
	if *plain {
		o.sessions = append(o.sessions, false)
	}
	if *encrypted {
		o.sessions = append(o.sessions, true)
	}
	if *rows == "" && o.erasure {
		*rows = erasureRows
	}
	if *rows == "" && o.hardDisks {
		*rows = hardDiskRows
	}
	if *rows == "python" {
		*rows = pythonRows
	}
	for _, text := range strings.Split(cmp.Or(*rows, allRows), ",") {
		if err := o.addRow(text); err != nil {
			return options{}, err
		}
	}
	if err := o.validate(fs.Args()); err != nil {
		return o, err
	}
	if err := o.checkMode(fs); err != nil {
		return o, err
	}
	if o.changes != nil {
		o.rows = nil
	}
	if o.hardDisks {
		o.cephDisk, o.limits = diskModeled, false // the limits are those of the machine's own disk
	}
	return o, nil
}

// checkMode rejects the flags that would have no effect, with or without -changes.
func (o *options) checkMode(fs *flag.FlagSet) (err error) {
	forRows := []string{"rows", "erasure", "limits", "long", "python", "seconds"}
	fs.Visit(func(f *flag.Flag) {
		switch {
		case o.changes != nil && slices.Contains(forRows, f.Name):
			err = fmt.Errorf("-%s does not apply to -changes", f.Name)
		case o.changes == nil && (f.Name == "longest-move" || f.Name == "balancer"):
			err = fmt.Errorf("-%s applies only to -changes", f.Name)
		case f.Name == "balancer" && o.balancer && o.ceph:
			err = errors.New("-balancer needs -ceph=false, because the two systems would move different PGs")
		}
	})
	return err
}

// addRow adds a row such as write:4K:16, or write:4K:16@20 for one that runs for 20 seconds.
func (o *options) addRow(text string) error {
	name, duration, hasDuration := strings.Cut(text, "@")
	r, err := parseRow(name)
	if err != nil {
		return err
	}
	if slices.Contains(o.rows, r) {
		return fmt.Errorf("row %q is listed twice: use -turns to repeat it", name)
	}
	if hasDuration {
		seconds, err := strconv.ParseFloat(duration, 64)
		if err != nil || !isDuration(seconds) {
			return fmt.Errorf("row %q: expected 0.1 to 3600 seconds after the @", text)
		}
		o.rowSeconds[r] = seconds
	}
	if r.op != "sustained" || o.secondsOf(r) != 0 {
		o.rows = append(o.rows, r)
	}
	return nil
}

func isDuration(seconds float64) bool { return seconds >= 0.1 && seconds <= 3600 }

// secondsOf returns the duration of each of a row's measurements.
func (o *options) secondsOf(r row) float64 {
	if r.op == "sustained" {
		return cmp.Or(o.rowSeconds[r], o.long.Seconds())
	}
	return cmp.Or(o.rowSeconds[r], o.seconds)
}

func (o *options) validate(rest []string) error {
	names := []string{cephName, tunedName}
	for _, b := range o.builds {
		if slices.Contains(names, b.name) {
			return fmt.Errorf("-zeph %s=%s: the name is in use already", b.name, b.directory)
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
	case !slices.Contains(disks, o.cephDisk):
		return fmt.Errorf("-ceph-disk %q: expected one of %s", o.cephDisk, strings.Join(disks, ", "))
	case o.hardDisks && o.cephDisk != diskMeasured:
		return fmt.Errorf("-ceph-disk %s with -hard-disks: Ceph always gets its settings for hard disks there", o.cephDisk)
	case o.from != "" && o.format == "json":
		return errors.New("-from with -o json: the file has that format already")
	case len(o.sessions) == 0:
		return errors.New("-plain=false with -encrypted=false: nothing to measure")
	case len(o.rows) == 0:
		return errors.New("-long 0 with only sustained rows: nothing to measure")
	case o.longestMove < time.Second:
		return fmt.Errorf("-longest-move %v: expected at least 1s", o.longestMove)
	case o.long < 0:
		return fmt.Errorf("-long %v: expected a duration such as 10m, or 0", o.long)
	case o.turns < 1 || o.turns > 1000:
		return fmt.Errorf("-turns %d: expected 1 to 1000", o.turns)
	case !isDuration(o.seconds):
		return fmt.Errorf("-seconds %v: expected 0.1 to 3600", o.seconds)
	}
	return nil
}

// rowsOf returns the rows of a turn, which counts from 0. Sustained rows take long, so they run only in an extra turn
// of the last clusters.
func (o *options) rowsOf(turn int, encrypted bool) []row {
	extra := turn == o.turns
	if extra && encrypted != o.sessions[len(o.sessions)-1] {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.rows), func(r row) bool { return (r.op == "sustained") != extra })
}

// osds returns the number of OSDs in each cluster.
func (o *options) osds() int {
	if o.erasure {
		return erasureOSDs
	}
	if o.changes != nil {
		return changeOSDs
	}
	return 3
}

func parseBuild(s string) (build, error) {
	name, directory, _ := strings.Cut(s, "=")
	if name == "" || directory == "" {
		return build{}, errors.New("expected NAME=DIR, such as old=/tmp/old/bin")
	}
	directory, err := filepath.Abs(directory)
	return build{name: name, directory: directory}, err
}
