package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/authcmd"
	"zeph/internal/cli/backupcmd"
	"zeph/internal/cli/balancecmd"
	"zeph/internal/cli/cephcmd"
	"zeph/internal/cli/clustercmd"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/crushcmd"
	"zeph/internal/cli/durabilitycmd"
	"zeph/internal/cli/electioncmd"
	"zeph/internal/cli/objectcmd"
	"zeph/internal/cli/render"
	"zeph/internal/cli/simcmd"
	"zeph/internal/cli/whatif"
	"zeph/internal/run/repeatflag"
)

// program is the command tree for one invocation of zeph. If the command line is in Ceph's syntax, the tree is executed
// a second time, with the translated arguments.
type program struct {
	app   *app.App
	help  helpWriter
	args  []string // the command line that is being executed
	began bool     // set once a command's run function starts; any error before that is a usage error
}

// runApp runs a command line, prints its error, and returns the exit code.
func runApp(ctx context.Context, a *app.App, args []string) int {
	p := &program{app: a}
	err := p.Execute(ctx, args)
	if cmdline.IsUsage(err) && !errors.As(err, new(*repeatflag.Error)) {
		err = cephcmd.NewTranslator(a, p).Understand(ctx, args, err)
	}
	return exitCode(ctx, a, err)
}

// Execute runs a command line. The commands in more are added to the tree for this call only.
func (p *program) Execute(ctx context.Context, args []string, more ...*cobra.Command) error {
	p.args, p.began, p.app.Output = args, false, render.FormatTable
	p.app.SkipCompletions = !slices.ContainsFunc(args, asksForCompletions)
	root := p.Root(more...)
	root.SetArgs(append([]string{}, args...)) // make the slice non-nil, or cobra would fall back to os.Args
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		err = p.help.err
	}
	if err != nil && !p.began {
		err = cmdline.AsUsage(cmd, err)
	}
	return err
}

// asksForCompletions reports whether an argument is one of the hidden commands that completion scripts run.
func asksForCompletions(arg string) bool {
	return arg == cobra.ShellCompRequestCmd || arg == cobra.ShellCompNoDescRequestCmd
}

// helpWriter records the write error that cobra ignores when it prints help.
type helpWriter struct {
	io.Writer
	err error
}

func (w *helpWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if w.err == nil {
		w.err = err
	}
	return n, err
}

// Root returns a new root command containing all commands, plus any extra ones passed as arguments.
func (p *program) Root(more ...*cobra.Command) *cobra.Command {
	a := p.app
	root := cmdline.Group("zeph", "A Ceph-style object store on ZeroMQ, built to run and to experiment with",
		whatif.Command(a, cephcmd.ZephWords),
		balancecmd.Command(a),
		backupcmd.Command(a),
		durabilitycmd.Command(a, cephcmd.ZephWords),
		electioncmd.Command(a),
		versionCommand(a),
	)
	root.AddCommand(clustercmd.Commands(a)...)
	root.AddCommand(authcmd.Commands(a)...)
	root.AddCommand(objectcmd.Commands(a)...)
	if pool, _, err := root.Find([]string{"pool"}); err == nil {
		pool.AddCommand(objectcmd.PoolCommands(a)...)
	}
	root.AddCommand(crushcmd.Commands(a)...)
	root.AddCommand(simcmd.Command(a), simcmd.ExperimentCommand(a))
	root.AddCommand(daemonCommands(a)...)
	root.AddCommand(cephcmd.NewTranslator(a, p).Commands()...)
	root.AddCommand(more...)
	var glance, version bool
	root.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case version:
			_, err := fmt.Fprintln(cmd.OutOrStdout(), "zeph", app.ThisBuild().Version)
			return err
		case glance:
			return clustercmd.RunStatus(a)(cmd, args)
		}
		return cmd.Help()
	}
	root.Flags().BoolVarP(&glance, "status", "s", false, "same as zeph status")
	root.Flags().BoolVarP(&version, "version", "v", false, "version for zeph")
	app.AddWatch(root)
	root.Example = "  zeph lab up                      start a cluster on this machine\n" +
		"  zeph put demo/cat.jpg cat.jpg    store a file as the object cat.jpg in the pool demo\n" +
		"  zeph status                      show a summary of the cluster\n" +
		"  zeph chaos kill osd.3            crash an OSD; zeph chaos heal brings it back\n" +
		"  zeph lab osd add                 add an OSD, and watch the data move to it\n" +
		"  zeph lab down                    stop the cluster and keep its data"
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.SetFlagErrorFunc(cmdline.FlagError)
	root.SetIn(a.Stdin)
	p.help.Writer = a.Stdout
	root.SetOut(&p.help)
	root.SetErr(a.Stderr)
	a.AddFlags(root)
	root.InitDefaultCompletionCmd()
	if completion, _, err := root.Find([]string{"completion"}); err == nil {
		cmdline.AsGroup(completion)
	}
	cmdline.ReadDecimals(root)
	setUsage(root)
	p.trackStart(root)
	return root
}

// trackStart makes cmd and all its subcommands note that they have begun as soon as their run function is
// called. It also applies the checks that all commands share.
func (p *program) trackStart(cmd *cobra.Command) {
	if inner := cmd.RunE; inner != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			p.began, p.app.Destructive = true, cmdline.NeedsCertainCluster(cmd)
			if err := repeatflag.Check(cmd, p.args); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			if err := cmdline.CheckPaths(cmd, args); err != nil {
				return err
			}
			return inner(cmd, args)
		}
	}
	for _, sub := range cmd.Commands() {
		p.trackStart(sub)
	}
}

func versionCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cmdline.ExactArgs(),
		RunE:  func(*cobra.Command, []string) error { return a.Print(app.ThisBuild()) },
	}
}
