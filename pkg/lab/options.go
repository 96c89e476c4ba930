package lab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"
)

// Options describe the cluster that Up makes. Zero values mean the defaults.
type Options struct {
	Dir   string // the lab's folder, which Up creates; required
	Mons  int    // default 3
	OSDs  int    // default 6
	Hosts int    // number of hosts that the OSDs are spread over; default 3
	Racks int    // number of racks that the hosts are spread over; default 2
	Addr  string // address that the daemons listen on; default 127.0.0.1

	Location func(id int) string // CRUSH location of an OSD, such as "host=h1 rack=r1"; by default, OSDs with neighbouring ids share a host

	Capacity uint64 // of each OSD in bytes; default: a share of the free space in Dir

	Auth  bool // serve only clients and daemons that have keys
	Cuts  bool // support cuts; needs root and iptables (see CanCut)
	Netns bool // support cuts, and give each daemon a network namespace and an address; also needs ip (see CanNetns)

	Pool    Pool          // the first pool; default: a pool named demo
	NoPool  bool          // make no pool
	Config  []Setting     // settings of the cluster, which Up applies before it creates the pool
	Timeout time.Duration // limit for the whole start; default 60s
	Page    bool          // also start zeph serve, which shows the lab to browsers
	PageAt  string        // HOST:PORT at which the page listens; default: a port of 127.0.0.1, which stays the same if it is free

	S3   bool   // also start zeph-s3, which serves programs that speak S3; a lab that had it before gets it again
	S3At string // HOST:PORT at which it listens; default: port 9000 of 127.0.0.1, or another one if that is in use

	Foreground bool // the caller stays, and ends the lab when it is interrupted; Up says so instead of naming zeph lab down

	MonArgs, OSDArgs []string  // additional flags for the daemons
	Bin              Binaries  // default: FindBinaries
	Progress         io.Writer // Up prints its progress here, for people; default: nowhere

	// Deprecated: use Progress.
	Talk io.Writer

	connect dialer // default: dial; tests without a real cluster replace it
}

// Pool describes a pool. Zero values mean the defaults.
type Pool struct {
	Name    string `json:"name"`     // default demo
	Size    int    `json:"size"`     // default 3, at most the number of hosts
	MinSize int    `json:"min_size"` // default size/2+1
	PGs     int    `json:"pgs"`      // default 32
}

// Setting is a setting of the cluster.
type Setting struct {
	Who   string `json:"who"` // daemon type or name, as in zeph config set
	Name  string `json:"name"`
	Value string `json:"value"`
}

// setDefaults fills in the defaults, and returns an error for options that make no sense.
func (o *Options) setDefaults() error {
	o.Mons = cmp.Or(o.Mons, 3)
	o.OSDs = cmp.Or(o.OSDs, 6)
	o.Hosts = cmp.Or(o.Hosts, min(3, o.OSDs))
	o.Racks = cmp.Or(o.Racks, min(2, o.Hosts))
	o.Addr = cmp.Or(o.Addr, "127.0.0.1")
	o.Pool.Name = cmp.Or(o.Pool.Name, "demo")
	o.Pool.Size = cmp.Or(o.Pool.Size, min(3, o.Hosts))
	o.Pool.MinSize = cmp.Or(o.Pool.MinSize, o.Pool.Size/2+1)
	o.Pool.PGs = cmp.Or(o.Pool.PGs, 32)
	o.Timeout = cmp.Or(o.Timeout, time.Minute)
	o.Progress = cmp.Or(o.Progress, o.Talk, io.Discard)
	return o.validate()
}

// Check returns an error for options that make no sense. It does not check the folder.
func (o Options) Check() error {
	if o.Dir == "" {
		o.Dir = "."
	}
	return o.setDefaults()
}

func (o *Options) validate() error {
	var errs []error
	wrong := func(is bool, format string, args ...any) {
		if is {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	wrong(o.Dir == "", "lab: no folder is given")
	wrong(o.Mons < 1, "%d monitors: expected at least 1", o.Mons)
	wrong(o.Mons%2 == 0, "%d monitors: expected an odd number, because %d tolerate no more failures than %d", o.Mons, o.Mons, o.Mons-1)
	wrong(o.OSDs < 1, "%d OSDs: expected at least 1", o.OSDs)
	wrong(o.Hosts < 1 || o.Hosts > o.OSDs, "%d hosts for %d OSDs: expected 1 to %d", o.Hosts, o.OSDs, o.OSDs)
	wrong(o.Racks < 1 || o.Racks > o.Hosts, "%d racks for %d hosts: expected 1 to %d", o.Racks, o.Hosts, o.Hosts)
	wrong(!o.NoPool && (o.Pool.Size < 1 || o.Pool.Size > o.Hosts), "%d copies on %d hosts: each copy needs its own host, expected 1 to %d", o.Pool.Size, o.Hosts, o.Hosts)
	wrong(o.Netns && o.Cuts, "cuts by group id and by network namespace are both requested: expected one of them")
	return errors.Join(errs...)
}

// location returns the CRUSH location of an OSD. By default, OSDs with neighbouring ids share a host, and neighbouring
// hosts a rack.
func (o *Options) location(id int) string {
	if o.Location != nil {
		return o.Location(id)
	}
	host := id * o.Hosts / o.OSDs
	return location(host, host*o.Racks/o.Hosts)
}

func location(host, rack int) string { return fmt.Sprintf("host=h%d rack=r%d", host+1, rack+1) }

func (o *Options) initialSetup() *initialSetup {
	w := &initialSetup{Config: o.Config}
	if !o.NoPool {
		w.Pool = &o.Pool
	}
	return w
}
