//go:build !windows

package labcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/mon"
	"zeph/internal/disk/private"
	"zeph/internal/lab"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

func labCommand(a *app.App) *cobra.Command {
	l := &labFlags{app: a}
	cmd := cmdline.Group("lab", "Run a local cluster on this machine",
		labUpCommand(a, l),
		labDownCommand(a, l),
		app.AddWatch(cmdline.Verb("ls", "List the daemons with their state, pid, addresses and directory", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
			return a.PrintWatched(cmd, func(context.Context) (render.Result, error) { return l.list() })
		})),
		labOSDCommand(a, l),
		labMonCommand(a, l),
		labMendCommand(a, l),
	)
	cmd.PersistentFlags().StringVar(&l.dir, "dir", "", "the lab's data `DIR` (default the cluster file's directory, or the running lab's; up has its own default)")
	return cmd
}

// labFlags holds the flags that select which lab a command operates on.
type labFlags struct {
	app *app.App
	dir string
}

// open finds the lab. In order, it tries --dir, the lab that owns the cluster file, the running lab, and the default
// directory.
func (f *labFlags) open() (*lab.Lab, error) {
	if f.dir == "" {
		if l, err := f.labOfClusterFile(); l != nil || err != nil {
			return l, err
		}
	}
	if f.dir != "" {
		l, err := lab.Open(f.dir)
		if errors.Is(err, lab.ErrNoLab) {
			err = cmdline.WithAdvice(err, "to start one: zeph lab up --dir %s", shell.Quote(f.dir))
		}
		return l, err
	}
	l, err := lab.RunningLab()
	if errors.Is(err, lab.ErrNotRunning) {
		if dir, e := lab.DefaultDir(); e == nil {
			if l, e := lab.Open(dir); e == nil {
				return l, nil
			}
		}
		return nil, cmdline.WithAdvice(err, "to start one: zeph lab up")
	}
	if err != nil {
		return nil, cmdline.WithAdvice(err, "select one: --dir DIR")
	}
	return l, nil
}

// labOfClusterFile returns the lab whose directory contains the cluster file that other commands would use. If that
// file does not belong to a lab, it returns nil, or an error if the file was given with --cluster.
func (f *labFlags) labOfClusterFile() (*lab.Lab, error) {
	file := cmp.Or(f.app.Cluster, client.SelectedClusterFile())
	if file == "" {
		return nil, nil
	}
	real, err := filepath.EvalSymlinks(file)
	if err != nil {
		real = file
	}
	l, err := lab.Open(filepath.Dir(real))
	switch {
	case err == nil && filepath.Base(real) == filepath.Base(l.ClusterFile()):
		return l, nil
	case f.app.Cluster == "":
		return nil, nil
	case err == nil:
		err = lab.ErrNoLab
	}
	return nil, cmdline.WithAdvice(fmt.Errorf("--cluster %s: not the cluster file of a lab: %w", file, err), "list the daemons of the running lab: zeph lab ls")
}

// dirToStart returns the directory of the lab to start. In order, it tries --dir, the directory of the --cluster file,
// the directory of $ZEPH_CLUSTER (only if it holds a lab or is empty), and lab.DefaultDir.
func (f *labFlags) dirToStart() (string, error) {
	if f.dir != "" {
		return f.dir, nil
	}
	if f.app.Cluster != "" || os.Getenv("ZEPH_CLUSTER") != "" {
		if there, err := f.labOfClusterFile(); err != nil {
			return "", err
		} else if there != nil {
			return there.Dir(), nil
		}
	}
	if dir := emptyClusterDir(); dir != "" {
		return dir, nil
	}
	return lab.DefaultDir()
}

// warnIfShadowed warns if commands would use ./zeph.yaml, such as a Compose cluster's, instead of the lab in dir.
func warnIfShadowed(a *app.App, dir string) {
	here, err := os.Stat("zeph.yaml")
	if err != nil || here.Size() == 0 || os.Getenv("ZEPH_CLUSTER") != "" {
		return
	}
	if own, err := os.Stat(runninglab.ClusterFile(dir)); err != nil || !os.SameFile(here, own) {
		a.Warn("commands in this directory use ./zeph.yaml, not this lab; remove that file, or set ZEPH_CLUSTER=%s", shell.Quote(runninglab.ClusterFile(dir)))
	}
}

// adviseOnChoice prints the line that selects a lab, if commands could otherwise also mean the installed cluster.
func adviseOnChoice(a *app.App, l *lab.Lab) {
	if os.Getenv("ZEPH_CLUSTER") != l.ClusterFile() && runninglab.HasRival(l.Dir(), client.InstalledClusterFile) {
		fmt.Fprintf(a.Stderr, "this machine also has an installed cluster (%s), so commands need to be told which one to use; "+
			"for the lab:\n  export ZEPH_CLUSTER=%s\n", client.InstalledClusterFile, shell.Quote(l.ClusterFile()))
	}
}

func labUpCommand(a *app.App, l *labFlags) *cobra.Command {
	var opts lab.Options
	var settings []string
	var auth string
	var noPage bool
	cmd := cmdline.Verb("up", "Create or restart a cluster and leave it running", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if opts.Foreground && os.Getpid() == 1 {
			return runAsInit(a)
		}
		chooseDir := l.dirToStart
		if opts.Temporary {
			chooseDir = l.dirOfTemporary
		}
		var err error
		if opts.Dir, err = chooseDir(); err != nil {
			return err
		}
		if err := refuseFlagsOfNewLab(cmd, opts.Dir); err != nil && !opts.Temporary { // that never reuses a lab
			if !opts.Foreground {
				return errors.Join(err, printAddresses(a, opts.Dir))
			}
			// In foreground mode, warn instead of failing, because a restarted container reruns its original command
			// line and must still start.
			a.Warn("%v", err)
		}
		if err := checkPageFlags(cmd, opts.PageAt, noPage); err != nil {
			return err
		}
		if err := checkS3Flags(cmd, &opts); err != nil {
			return err
		}
		if opts.Temporary && !opts.Foreground {
			return cmdline.WithAdvice(cmdline.Usagef(cmd, "--rm requires --foreground"), "to remove a lab's data: zeph lab down --rm")
		}
		for _, name := range []string{"mons", "osds", "hosts", "racks", "size", "pg-num"} {
			if n, _ := cmd.Flags().GetInt(name); n < 1 && cmd.Flags().Changed(name) {
				return cmdline.Usagef(cmd, "--%s %d: expected at least 1", name, n)
			}
		}
		if err := mon.CheckElectionTimeout(opts.ElectionTimeout); err != nil && cmd.Flags().Changed("election-timeout") {
			return cmdline.Usagef(cmd, "%w", err)
		}
		if opts.Auth, err = realtime.IsStrict(auth); err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		opts.Open, opts.Page = !opts.Auth, !noPage
		auth = realtime.AuthNone // the lab's note records the mode that it really gets
		if opts.Auth {
			auth = realtime.AuthCephx
		}
		for _, s := range settings {
			set, err := labSetting(s)
			if err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			opts.Config = append(opts.Config, set)
		}
		if err := opts.Check(); err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		buffers, _ := sockbuf.Resolve(opts.SendBuffer, opts.ReceiveBuffer) // already validated by Check
		for _, text := range buffers.Warnings() {
			a.Warn("%s", text)
		}
		opts.Note = flagsOfNewLab(cmd)
		if !cmd.Flags().Changed("messenger") {
			opts.Messenger = "" // keeps lab.json readable for releases without this flag
		}
		opts.Progress = a.Stderr
		if a.Output == render.FormatTable {
			opts.Progress, opts.ShowSecrets = a.Stdout, terminal.Is(a.Stdout)
		}
		if !opts.Temporary {
			defer nameLabFaults(a, opts.Dir)
		}
		if opts.Foreground {
			a.OnInterrupt("stopping the lab", "kills its daemons, which loses no acknowledged write")
			if opts.Temporary {
				return upTemporary(cmd, a, opts)
			}
			return upUntilSignal(cmd.Context(), a, opts)
		}
		a.OnInterrupt("stopping the daemons that this command has started", leavesDaemons(opts.Dir))
		return upLab(cmd.Context(), a, opts)
	})
	cmd.Long = `Start a cluster of processes on this machine and leave it running. If the directory already holds a
cluster, that cluster is restarted with its data. If it is already running, its addresses are printed.
Flags that shape a new cluster, such as --osds, may then only repeat the values it was created with.

Without --dir, the lab uses the directory of $ZEPH_CLUSTER if that holds a lab or is empty, and
otherwise ~/.local/state/zeph/lab. With --rm, the lab is always a new one: unless you choose an empty
directory in one of these ways, it gets a temporary directory.`
	cmd.Example = "  zeph lab up                          start 3 monitors and 6 OSDs on 3 hosts, or restart the lab\n" +
		"  zeph lab up --osds 12 --hosts 4      start a larger lab\n" +
		"  zeph lab up --foreground --rm        start a temporary lab, which Ctrl-C removes"
	f := cmd.Flags()
	f.IntVar(&opts.Mons, "mons", 3, "`number` of monitors; must be odd")
	f.IntVar(&opts.OSDs, "osds", 6, "`number` of OSDs")
	f.IntVar(&opts.Hosts, "hosts", 0, "`number` of simulated hosts (default 3, or the number of OSDs if that is lower)")
	f.IntVar(&opts.Racks, "racks", 0, "`number` of simulated racks (default 2, or the number of hosts if that is lower)")
	f.StringVar(&opts.Addr, "addr", "127.0.0.1", "`ADDRESS` that the daemons listen on")
	f.StringVar(&opts.Pool.Name, "pool", "demo", "`NAME` of the first pool")
	f.IntVar(&opts.Pool.Size, "size", 0, "`number` of replicas in the first pool (default 3, or the number of hosts if that is lower)")
	f.IntVar(&opts.Pool.PGs, "pg-num", 32, "`number` of placement groups in the first pool")
	f.BoolVar(&opts.NoPool, "no-pool", false, "do not create a pool")
	f.StringVar(&auth, "auth", "", "authentication `MODE`: cephx admits only those who have a key, and none admits everyone (default $ZEPH_AUTH, then cephx)")
	f.StringVar(&opts.Messenger, "messenger", "zmq", "`TRANSPORT` for all messages: zmq, or zmq4 to have the library zmq4 read and write them")
	f.StringVar(&opts.SendBuffer, sockbuf.Send.Flag, "", sockbuf.Send.Usage())
	f.StringVar(&opts.ReceiveBuffer, sockbuf.Receive.Flag, "", sockbuf.Receive.Usage())
	f.DurationVar(&opts.ElectionTimeout, "election-timeout", 0, "`TIME` without a leader after which the monitors may hold an election, from 100ms to 5s (default 500ms)")
	f.BoolVar(&opts.Cuts, "cuts", false, "add a packet filter, for zeph chaos refuse and all flags of zeph lab osd cut; requires root and iptables")
	f.BoolVar(&noPage, flagNoPage, false, "do not start the web UI (zeph serve)")
	f.StringVar(&opts.PageAt, flagPageListen, "", "`ADDRESS` of the web UI, such as 0.0.0.0:9283; it is read-only if other machines can reach it (default a port on 127.0.0.1)")
	f.BoolVar(&opts.S3, flagS3, false, "also start the S3 gateway (zeph-s3) and print its address and keys")
	f.StringVar(&opts.S3At, flagS3Listen, "", "`ADDRESS` of the S3 gateway, such as 0.0.0.0:9000 (default 127.0.0.1:9000, or another port if that is in use)")
	f.BoolVar(&opts.S3ACLs, flagACLs, false, "enable ACLs, such as public-read, in new S3 buckets (default: disabled, as on AWS)")
	f.StringSliceVar(&opts.S3KMSKeys, flagKMSKey, nil, "`NAME` of a key that the S3 gateway creates for aws:kms encryption; may be repeated")
	f.BoolVar(&opts.Foreground, flagForeground, false, "print the cluster log and restart crashed daemons until interrupted, then stop the cluster")
	f.BoolVar(&opts.Temporary, flagRemove, false, "with --foreground, create a new lab and remove its data on exit")
	f.StringArrayVar(&settings, "set", nil, "change a setting, given as `WHO/NAME=VALUE`, such as mon/mon_osd_down_out_interval=8s; may be repeated")
	return cmd
}

// The flags of zeph lab up that also apply to an existing lab.
const (
	flagNoPage     = "no-page"
	flagPageListen = "page-listen"
	flagS3         = "s3"
	flagS3Listen   = "s3-listen"
	flagACLs       = "acls"
	flagKMSKey     = "kms-key"
	flagForeground = "foreground"
	flagRemove     = "rm"
)

// labSetting parses WHO/NAME=VALUE.
func labSetting(s string) (lab.Setting, error) {
	key, value, ok := strings.Cut(s, "=")
	who, name, ok2 := strings.Cut(key, "/")
	if !ok || !ok2 || who == "" || name == "" {
		return lab.Setting{}, fmt.Errorf("--set %q: expected WHO/NAME=VALUE, such as mon/mon_osd_down_out_interval=8s", s)
	}
	return lab.Setting{Who: who, Name: name, Value: value}, nil
}

// leavesDaemons says what a second interrupt leaves of the lab in dir, which is empty for the default one.
func leavesDaemons(dir string) string {
	command := "zeph lab down"
	if dir != "" {
		command += " --dir " + shell.Quote(dir)
	}
	return "leaves them running until you run: " + command
}

func labDownCommand(a *app.App, f *labFlags) *cobra.Command {
	var remove bool
	cmd := cmdline.Verb("down", "Stop all daemons and keep the data", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		l, err := f.open()
		if err != nil {
			return err
		}
		if remove {
			if err := f.checkRemovable(cmd, l); err != nil {
				return err
			}
		}
		a.OnInterrupt("killing the daemons that have not stopped yet", leavesDaemons(l.Dir()))
		if err := l.Down(cmd.Context()); err != nil {
			return err
		}
		if !remove {
			return a.PrintDone(nil, stillThere(l))
		}
		return removeLab(a, l)
	})
	cmd.Flags().BoolVar(&remove, "rm", false, "also remove the data")
	return cmd
}

// checkRemovable rejects the removal of a lab that open has found only because $ZEPH_CLUSTER names none. Otherwise,
// repeating the removal of the lab in that variable would remove a second one.
func (f *labFlags) checkRemovable(cmd *cobra.Command, l *lab.Lab) error {
	file := os.Getenv("ZEPH_CLUSTER")
	if f.dir != "" || file == "" {
		return nil
	}
	if named, err := f.labOfClusterFile(); named != nil || err != nil {
		return err
	}
	err := cmdline.Usagef(cmd, "--rm: ZEPH_CLUSTER is %s, which is not the cluster file of a lab", file)
	return cmdline.WithAdvice(err, "there is another lab in %s; to remove that one, name it with --dir", l.Dir())
}

// removeLab removes a stopped lab, and says what is left of its directory.
func removeLab(a *app.App, l *lab.Lab) error {
	if err := l.Remove(); err != nil {
		return err
	}
	if entries, _ := os.ReadDir(l.Dir()); len(entries) > 0 && !lab.IsEmpty(l.Dir()) {
		a.Warn("%s is kept, because the lab did not create the other files in it, such as %s; to remove them: rm -r %s",
			l.Dir(), render.Plain(entries[len(entries)-1].Name()), render.Quoted(l.Dir()))
	}
	return a.PrintDone(nil, "down; the data is removed")
}

// stillThere returns the message for a lab that has been stopped with its data kept.
func stillThere(l *lab.Lab) string {
	return fmt.Sprintf("down; the data is still in %s   to start it again: zeph lab up --dir %s", l.Dir(), shell.Quote(l.Dir()))
}

func labOSDCommand(a *app.App, f *labFlags) *cobra.Command {
	var at string
	add := cmdline.Verb("add [OSD]", "Create and start another OSD", cmdline.ArgRange(0, "OSD"), func(cmd *cobra.Command, args []string) error {
		id := -1
		if len(args) == 1 {
			number, err := cmdline.OSDNumber(args[0])
			if err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			id, _ = strconv.Atoi(number)
		}
		l, err := f.open()
		if err != nil {
			return err
		}
		name, err := l.AddOSD(cmd.Context(), id, at)
		if err != nil {
			return err
		}
		return a.PrintDone(nil, name+" is up")
	})
	add.Flags().StringVar(&at, "location", "", "CRUSH `LOCATION` of the OSD, such as 'host=h1 rack=r1' (default the host with the fewest OSDs)")
	osd := f.osdNames
	cmd := cmdline.Group("osd", "Add, start and stop OSDs", add, labReplaceCommand(a, f), labRemoveCommand(a, f),
		labDaemonCommand(a, f, "stop OSD", "Stop an OSD gracefully with SIGTERM", "has stopped", osd, (*lab.Lab).Stop),
		labDaemonCommand(a, f, "start OSD", "Start a stopped OSD with its existing data", "is up", osd, (*lab.Lab).Start),
	)
	cmd.AddCommand(labFaultCommands(a, f, "OSD", osd)...)
	return cmd
}

func labMonCommand(a *app.App, f *labFlags) *cobra.Command {
	mon := f.monNames
	cmd := cmdline.Group("mon", "Start and stop monitors",
		labDaemonCommand(a, f, "stop MON", "Stop a monitor gracefully with SIGTERM", "has stopped", mon, (*lab.Lab).Stop),
		labDaemonCommand(a, f, "start MON", "Start a stopped monitor with its existing data", "is ready", mon, (*lab.Lab).Start),
	)
	cmd.AddCommand(labFaultCommands(a, f, "MON", mon)...)
	return cmd
}

// labDaemonCommand returns a command that calls the function do for each lab daemon named in its arguments.
func labDaemonCommand(a *app.App, f *labFlags, use, short, done string, name daemonNames, do func(*lab.Lab, context.Context, string) error) *cobra.Command {
	what := strings.Fields(use)[1]
	cmd := cmdline.Verb(use+"...", short, cmdline.AtLeastOneArg(what), func(cmd *cobra.Command, args []string) error {
		l, err := f.open()
		if err != nil {
			return err
		}
		daemons, err := selectDaemons(cmd, l, name, args)
		if err != nil {
			return err
		}
		for _, daemon := range daemons {
			if err := do(l, cmd.Context(), daemon); err != nil {
				if not := (*lab.NotMemberError)(nil); errors.As(err, &not) {
					err = cmdline.WithAdvice(err, "to create a new monitor: move the old directory away, remove its store from zeph.yaml, then use zeph-mon mkfs --join and zeph mon add")
				}
				return err
			}
			if err := a.PrintDone(nil, daemon+" "+done); err != nil {
				return err
			}
		}
		return nil
	})
	cmd.ValidArgsFunction = func(_ *cobra.Command, _ []string, begin string) ([]string, cobra.ShellCompDirective) {
		return f.complete(strings.ToLower(what), begin), cobra.ShellCompDirectiveNoFileComp
	}
	return cmd
}

// complete returns shell completions: the names of the daemons of the given kind that have the prefix begin.
func (f *labFlags) complete(kind, begin string) []string {
	l, err := f.open()
	if err != nil {
		return nil
	}
	list, err := l.List()
	if err != nil {
		return nil
	}
	var fit []string
	for _, d := range list {
		if string(d.Kind) == kind && strings.HasPrefix(d.Name, begin) {
			fit = append(fit, d.Name)
		}
	}
	return fit
}

func (f *labFlags) list() (render.Result, error) {
	l, err := f.open()
	if err != nil {
		return nil, err
	}
	return newLabList(f.app, l)
}

func printLab(a *app.App, l *lab.Lab) error {
	r, err := newLabList(a, l)
	if err != nil {
		return err
	}
	return a.Print(r)
}

// labList is the output of zeph lab ls.
type labList struct {
	Dir     string       `json:"dir"`
	Cluster string       `json:"cluster_file"`
	Page    string       `json:"page,omitempty"` // URL of the web UI
	S3      *lab.S3      `json:"s3,omitempty"`   // the S3 gateway, if any
	Daemons []lab.Daemon `json:"daemons"`

	pageText, s3Text, s3Command string // for the text form, which has secrets only on a terminal
}

func newLabList(a *app.App, l *lab.Lab) (*labList, error) {
	daemons, err := l.List()
	if err != nil {
		return nil, err
	}
	list := &labList{Dir: l.Dir(), Cluster: l.ClusterFile(), Page: l.PageAddress(), S3: l.S3(), Daemons: daemons}
	showSecrets := terminal.Is(a.Stdout)
	if list.Page != "" {
		list.pageText = l.DescribePage(list.Page, showSecrets)
	}
	if list.S3 == nil {
		return list, nil
	}
	list.s3Text, list.s3Command = list.S3.Describe(showSecrets)
	if a.Output != render.FormatTable && list.S3.SecretKey != "" {
		private.Output(a.Stdout)
	}
	return list, nil
}

func (l *labList) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "lab %s\n", render.Plain(l.Dir))
	if l.Page != "" {
		fmt.Fprintf(w, "page %s\n", render.Plain(l.pageText))
	}
	if l.S3 != nil {
		fmt.Fprintf(w, "s3 %s\n   %s\n", render.Plain(l.s3Text), render.Plain(l.s3Command))
	}
	t := render.Columns("NAME<", "STATE<", "PID", "LOCATION<", "ADDRESSES<", "DIRECTORY<")
	for _, d := range l.Daemons {
		pid := "-"
		if d.Pid != 0 {
			pid = fmt.Sprint(d.Pid)
		}
		var ports []string
		for _, addr := range d.Addresses {
			ports = append(ports, strings.TrimPrefix(addr.Addr, "tcp://"))
		}
		t.Row(d.Name, strings.Join(append([]string{string(d.State)}, d.Faults...), ", "), pid, d.Location, portsText(ports), d.Folder)
	}
	t.Write(w)
}

// portsText joins addresses for display. An address on the same host as the first one is shortened to its port.
func portsText(addrs []string) string {
	if len(addrs) == 0 {
		return "-"
	}
	text := addrs[0]
	host, _, _ := strings.Cut(addrs[0], ":")
	for _, a := range addrs[1:] {
		text += "," + strings.TrimPrefix(a, host+":")
	}
	return text
}
