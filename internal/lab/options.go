package lab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/internal/net/clienttransport"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/realtime"
)

// Options describes the cluster that Up creates. Zero values select the defaults.
type Options struct {
	Dir   string // the lab's directory, which Up creates; required
	Mons  int    // default 3
	OSDs  int    // default 6
	Hosts int    // number of hosts that the OSDs are spread over; default 3
	Racks int    // number of racks that the hosts are spread over; default 2
	Addr  string // address that the daemons listen on; default 127.0.0.1

	// Location returns an OSD's CRUSH location, such as "host=h1 rack=r1". By default, OSDs with adjacent ids share a
	// host.
	Location func(id int) string

	Messenger string // transport of the daemons, the web UI and the S3 gateway: zmq (the default) or zmq4
	// Sizes of those processes' socket buffers: auto, kernel, or a size such as 4M. By default, they come from the
	// environment.
	SendBuffer, ReceiveBuffer string

	ElectionTimeout time.Duration // of the monitors; by default, it comes from the environment

	Capacity uint64 // bytes per OSD; default: a share of the free space in Dir

	// A new lab requires daemons and clients to authenticate, unless $ZEPH_AUTH is none. These two override that: with
	// Auth it always does, and with Open it also admits clients without a key.
	Auth, Open bool

	Cuts bool // enforce partitions with a packet filter; requires root and iptables (see CanCut)
	// Netns allows network partitions and gives each daemon its own network namespace and address. It requires root,
	// iptables and the ip command (see CanNetns).
	Netns bool

	Pool    Pool          // the first pool; default: a pool named demo
	NoPool  bool          // create no pool
	Config  []Setting     // cluster settings, applied before the pool is created
	Timeout time.Duration // timeout for the whole startup; by default, Up fails after a minute without progress
	Page    bool          // also start the web UI (zeph serve)
	PageAt  string        // HOST:PORT of the web UI; default: loopback, on the previous port if it is still free

	S3   bool   // also start the S3 gateway; implied if the lab had one before
	S3At string // HOST:PORT of the gateway; default: 127.0.0.1:9000, or another port if taken
	// S3KMSKeys names keys for aws:kms encryption, which the gateway creates if they are missing.
	S3KMSKeys []string
	S3ACLs    bool // the gateway enables ACLs in new buckets

	Unlisted   bool // do not register the lab as running, so commands find it only through its directory
	Foreground bool // the caller stops the lab on Ctrl-C, so Up does not suggest zeph lab down

	// Temporary is for a lab that the caller will remove. Up then returns ErrExists instead of restarting a lab, and
	// removes the data if it fails. The Lab that it returns never acts on another lab that takes over its directory.
	Temporary bool

	Note string // text to keep with a new lab, such as the flags that created it; see Lab.Note

	MonArgs, OSDArgs []string  // additional flags for the daemons
	Bin              Binaries  // default: FindBinaries
	Progress         io.Writer // receives human-readable progress; default: discarded
	// ShowSecrets adds the owner's link to the web UI and the S3 secret key to the progress. Set it only for a terminal.
	ShowSecrets bool

	connect dialer // connects to the monitors; nil selects the real client, and tests substitute a fake
}

// Pool describes a pool. Zero values select the defaults.
type Pool struct {
	Name    string `json:"name"`     // default demo
	Size    int    `json:"size"`     // default 3, at most the number of hosts
	MinSize int    `json:"min_size"` // default size/2+1
	PGs     int    `json:"pgs"`      // default 32
}

// Setting is a cluster setting.
type Setting struct {
	Who   string `json:"who"` // daemon type or name, as in zeph config set
	Name  string `json:"name"`
	Value string `json:"value"`
}

// setDefaults fills in the defaults and validates the options.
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
	o.Progress = cmp.Or(o.Progress, io.Discard)
	var err error
	if !o.Auth && !o.Open {
		o.Auth, err = realtime.IsStrict("")
	}
	return errors.Join(err, o.validate())
}

// Check validates all options except Dir.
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
	wrong(o.Dir == "", "lab: no directory is given")
	wrong(o.Mons < 1, "%d monitors: expected at least 1", o.Mons)
	wrong(o.Mons%2 == 0, "%d monitors: expected an odd number, because %d tolerate no more failures than %d", o.Mons, o.Mons, o.Mons-1)
	wrong(o.OSDs < 1, "%d OSDs: expected at least 1", o.OSDs)
	wrong(o.Hosts < 1 || o.Hosts > o.OSDs, "hosts %d, OSDs %d: expected 1 to %d hosts", o.Hosts, o.OSDs, o.OSDs)
	wrong(o.Racks < 1 || o.Racks > o.Hosts, "racks %d, hosts %d: expected 1 to %d racks", o.Racks, o.Hosts, o.Hosts)
	wrong(!o.NoPool && (o.Pool.Size < 1 || o.Pool.Size > o.Hosts), "size %d, hosts %d: each replica needs its own host, expected a size of 1 to %d", o.Pool.Size, o.Hosts, o.Hosts)
	wrong(o.Auth && o.Open, "both Auth and Open are requested: expected only one of them")
	wrong(o.Netns && o.Cuts, "both Cuts and Netns are requested: expected only one of them")
	if o.Messenger != "" {
		errs = append(errs, clienttransport.Check(o.Messenger))
	}
	_, err := sockbuf.Resolve(o.SendBuffer, o.ReceiveBuffer)
	return errors.Join(append(errs, err)...)
}

// location returns an OSD's CRUSH location. By default, OSDs with adjacent ids share a host, and adjacent hosts share a
// rack.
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
