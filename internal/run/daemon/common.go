package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"zeph/internal/net/cutgate"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/backend"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/daemon/logqueue"
	"zeph/internal/run/realtime"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

// Common holds the settings common to all daemons.
type Common struct {
	Data      string   // path of the data directory
	Cluster   string   // path of the cluster file
	Config    string   // optional path of the settings file
	Listen    []string // endpoints to listen on, each as NAME=ENDPOINT
	Messenger string   // name of the transport
	LogLevel  string
	LogFormat string
	StopWait  time.Duration // maximum time to delay shutdown while the cluster still needs the daemon
	CopyID    string        // UUID that isolates a cloned cluster from its original; empty if not a clone

	// Sizes of the sockets' buffers: auto, kernel, or a size such as 4M. If empty, they come from the environment.
	SendBuffer, ReceiveBuffer string

	name        string        // see SetName
	profileTime time.Duration // length of the CPU profile that SIGUSR1 starts; 0: the signal is ignored

	openFiles []fs.FileInfo // files in Data that the daemon has open; see Hold
	private   bool          // other users are denied access to Data; see MakePrivate

	announcements map[string][]byte // files that Announce could not write yet, by name
	spareSockets  map[string]int    // duplicated descriptors of inherited sockets, by endpoint; see reusable

	// For cluster tests. These settings are hidden from the help text.
	WallSkew time.Duration // added to the wall clock, to test a machine whose clock is wrong
	Fail     string        // PG state at which the process crashes; see crashHandler
}

// Flags registers the command-line flags for these settings.
func (c *Common) Flags(f *pflag.FlagSet) {
	c.DataFlag(f)
	f.StringVar(&c.Cluster, "cluster", "zeph.yaml", "the cluster `file`: fsid and monitors")
	f.StringVar(&c.Config, "config", "", "a YAML `file` with settings; the keys are the names of the flags")
	f.StringArrayVar(&c.Listen, "listen", nil, "`name=endpoint` to listen on, such as control=tcp://10.0.0.1:7100 or control=fd://3; may be repeated")
	f.StringVar(&c.Messenger, "messenger", backend.Default, "`transport` for all messages: zmq, or zmq4 to have the library zmq4 read and write them")
	f.StringVar(&c.SendBuffer, sockbuf.Send.Flag, "", sockbuf.Send.Usage())
	f.StringVar(&c.ReceiveBuffer, sockbuf.Receive.Flag, "", sockbuf.Receive.Usage())
	f.StringVar(&c.LogLevel, "log-level", "info", "lowest `level` to log: debug, info, warn, error")
	f.StringVar(&c.LogFormat, "log-format", "text", "`format` of the log: text, json")
	f.DurationVar(&c.StopWait, "stop-wait", 0, "maximum `time` to keep running after SIGTERM while the cluster still needs this daemon")
	f.StringVar(&c.CopyID, "copy-id", "", "`UUID` that all daemons of a copied cluster share, so that they ignore the original cluster; default: not a copy")
	f.DurationVar(&c.profileTime, "profile-time", 0, "on SIGUSR1, profile for this `time` and write cpu.pprof and heap.pprof to the data directory")
	f.DurationVar(&c.WallSkew, "wall-skew", 0, "")
	f.StringVar(&c.Fail, "fail", "", "")
	for _, name := range []string{"stop-wait", "profile-time"} {
		flag := f.Lookup(name)
		flag.Value = units.DurationFlag{Flag: flag.Value}
		flag.DefValue = "0" // otherwise the help shows a default of "0s", as pflag does not know this type
	}
	for _, name := range []string{"wall-skew", "fail"} {
		_ = f.MarkHidden(name) // fails only if there is no such flag
	}
}

// DataFlag defines only the data directory flag, for commands that need no other setting.
func (c *Common) DataFlag(f *pflag.FlagSet) {
	f.StringVar(&c.Data, "data", "", "the daemon's data `directory`; %h is replaced by the host name")
}

// Complete replaces %h in Data with the host name, and returns an error that lists every problem with the settings.
// names lists the listeners that this kind of daemon has.
func (c *Common) Complete(names []string) error {
	var errs []error
	if err := c.FindData(); err != nil {
		errs = append(errs, err)
	}
	if _, err := backend.Named(c.Messenger, zmq.Settings{}); err != nil {
		errs = append(errs, fmt.Errorf("--messenger: %w", err))
	}
	if _, err := sockbuf.Resolve(c.SendBuffer, c.ReceiveBuffer); err != nil {
		errs = append(errs, err)
	}
	if err := new(slog.Level).UnmarshalText([]byte(c.LogLevel)); err != nil {
		errs = append(errs, fmt.Errorf("--log-level %q: expected debug, info, warn or error", c.LogLevel))
	}
	if c.LogFormat != "text" && c.LogFormat != "json" {
		errs = append(errs, fmt.Errorf("--log-format %q: expected text or json", c.LogFormat))
	}
	if _, err := c.copyID(); err != nil {
		errs = append(errs, fmt.Errorf("--copy-id: %w", err))
	}
	if c.profileTime < 0 {
		errs = append(errs, fmt.Errorf("--profile-time %v: expected a positive duration", c.profileTime))
	} else if c.profileTime > 0 && profileSignal == nil {
		errs = append(errs, errors.New("--profile-time: this system has no SIGUSR1"))
	}
	_, err := c.listen(names)
	return errors.Join(append(errs, err)...)
}

// FindData replaces %h in the data directory's path with the host name. Complete also does this.
func (c *Common) FindData() error {
	if strings.Contains(c.Data, "%h") {
		host, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("--data %s: %w", c.Data, err)
		}
		c.Data = strings.ReplaceAll(c.Data, "%h", host)
	}
	if c.Data == "" {
		return errors.New("--data: expected a directory")
	}
	return nil
}

func (c *Common) copyID() (osdmap.UUID, error) {
	if c.CopyID == "" {
		return osdmap.UUID{}, nil
	}
	return osdmap.ParseUUID(c.CopyID)
}

// Copy returns the UUID that the daemons of a cloned cluster share so that they ignore the original cluster. It returns
// zero if the cluster is not a clone.
func (c *Common) Copy() osdmap.UUID {
	id, _ := c.copyID() // already validated by Complete
	return id
}

// listen returns the endpoints of the --listen flags, by name.
func (c *Common) listen(names []string) (map[string]string, error) {
	var errs []error
	listen := make(map[string]string)
	for _, l := range c.Listen {
		name, endpoint, ok := strings.Cut(l, "=")
		switch {
		case !ok || endpoint == "":
			errs = append(errs, fmt.Errorf("--listen %q: expected name=endpoint", l))
		case !slices.Contains(names, name):
			errs = append(errs, fmt.Errorf("--listen %q: expected one of the names %s", l, strings.Join(names, ", ")))
		case listen[name] != "":
			errs = append(errs, fmt.Errorf("--listen %q: %s is named twice", l, name))
		}
		listen[name] = endpoint
	}
	return listen, errors.Join(errs...)
}

// Endpoints returns the endpoints to listen on, by name. If a name has no --listen flag, its endpoint is the default
// returned by otherwise(name).
func (c *Common) Endpoints(names []string, otherwise func(name string) string) map[string]string {
	listen, _ := c.listen(names) // Complete has already reported any errors
	for _, name := range names {
		if listen[name] == "" {
			listen[name] = otherwise(name)
		}
		listen[name] = c.reusable(listen[name])
	}
	return listen
}

// TryListen checks that the daemon could listen on the endpoints, so that it can fail before creating any data. It
// skips empty endpoints and inherited sockets.
func (c *Common) TryListen(endpoints map[string]string) error {
	transport, err := c.Transport()
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(endpoints)) {
		if at := endpoints[name]; at != "" && !strings.HasPrefix(at, Inherited) {
			l, err := transport.Listen(at, messenger.Router)
			if err != nil {
				errs = append(errs, fmt.Errorf("listen for %s on %s: %w", name, at, err))
				continue
			}
			defer l.Close() // keep listening until return, to detect two endpoints with the same port
		}
	}
	return errors.Join(errs...)
}

// ReadCluster reads the cluster file.
func (c *Common) ReadCluster() (*realtime.Cluster, error) {
	f, err := realtime.ReadCluster(c.Cluster)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cluster file: %w\n"+
			"  for an existing cluster, copy the file from a monitor's host, or name it with --cluster FILE\n"+
			"  to create a new cluster on this machine: zeph-mon new-cluster a=localhost", err)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster file: %w", err)
	}
	if f.Proxy != "" || f.Keys.Inline != nil {
		return nil, fmt.Errorf(`cluster file: %s: "proxy" and "keyring" are only for clients: give daemons a file without them`, c.Cluster)
	}
	return f, nil
}

// SetName tells the transports that are created afterwards which daemon this is, such as osd.3.
func (c *Common) SetName(name string) { c.name = name }

// Transport returns the configured transport. In a lab or the Compose cluster, the transport also enforces injected
// partitions and delays.
func (c *Common) Transport() (messenger.Transport, error) {
	sizes, err := sockbuf.Resolve(c.SendBuffer, c.ReceiveBuffer)
	if err != nil {
		return nil, err
	}
	t, err := backend.Named(c.Messenger, sizes.Fill(zmq.Settings{}))
	if err != nil {
		return nil, err
	}
	return cutgate.Wrap(t, c.name), nil
}

// WarnOfBuffers logs a warning for each buffer size that the kernel caps. A daemon calls it once.
func (c *Common) WarnOfBuffers(log *slog.Logger) {
	sizes, _ := sockbuf.Resolve(c.SendBuffer, c.ReceiveBuffer) // already validated by Complete
	for _, text := range sizes.Warnings() {
		log.Warn(text)
	}
}

// Logger returns a logger that writes to w at the configured level and in the configured format.
func (c *Common) Logger(w io.Writer) *slog.Logger {
	var level slog.Level
	level.UnmarshalText([]byte(c.LogLevel)) // already validated by Complete
	o := &slog.HandlerOptions{Level: level}
	format := func(w io.Writer) slog.Handler {
		if c.LogFormat == "json" {
			return slog.NewJSONHandler(w, o)
		}
		return slog.NewTextHandler(w, o)
	}
	handler := func(w io.Writer) slog.Handler {
		if logsToJournal() {
			return newJournalHandler(w, format)
		}
		return format(w)
	}
	if queue, ok := w.(*logqueue.Writer); ok {
		queue.SetNotice(func(out io.Writer, dropped int) {
			slog.New(handler(out)).Error("log lines were dropped while the output was stalled", "lines", dropped)
		})
	}
	h := handler(w)
	if c.Fail != "" {
		h = crashHandler{h, c.Fail, die}
	}
	return slog.New(h)
}

// Announce writes the daemon's endpoints and process id to files in the data directory. If the disk is full, Serve
// writes the files later.
func (c *Common) Announce(addrs []osdmap.Addr) error {
	where := make(map[string]string)
	for _, a := range addrs {
		where[a.Name] = a.Addr
	}
	text, err := json.MarshalIndent(where, "", "  ")
	if err != nil {
		return err
	}
	c.announcements = map[string][]byte{"addrs.json": append(text, '\n'), "pid": fmt.Appendln(nil, os.Getpid())}
	return c.writeAnnouncements()
}
