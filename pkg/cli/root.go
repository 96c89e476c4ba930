package cli

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"
)

// program is the tree of all commands, for one run. A command line of Ceph executes it a second time, with the translation.
type program struct {
	app   *app
	help  helpWriter
	began bool // a command's own code has started; before that, all errors are about the command line
}

// run runs a command line, prints its error, and returns the exit code.
func (a *app) run(ctx context.Context, args []string) int {
	p := &program{app: a}
	err := p.Execute(ctx, args)
	if errors.As(err, new(usageError)) {
		err = newTranslator(a, p).understand(ctx, args, err)
	}
	return a.report(err)
}

// Execute runs a command line. The commands in more exist only for this line.
func (p *program) Execute(ctx context.Context, args []string, more ...*cobra.Command) error {
	p.began, p.app.output = false, formatTable
	root := p.Root(more...)
	root.SetArgs(append([]string{}, args...)) // for nil, cobra would use the arguments of the process
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		err = p.help.err
	}
	if err != nil && !p.began {
		err = asUsage(cmd, err)
	}
	return err
}

// helpWriter keeps the error that cobra ignores when it prints help.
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

// Root returns a new root command, with all commands below it and those in more.
func (p *program) Root(more ...*cobra.Command) *cobra.Command {
	a := p.app
	root := group("zeph", "A small Ceph over ZeroMQ, to run and to experiment with",
		a.whatifCommand(zephWords),
		a.versionCommand(),
	)
	root.AddCommand(a.clusterCommands()...)
	root.AddCommand(a.authCommands()...)
	root.AddCommand(a.objectCommands()...)
	root.AddCommand(a.crushCommands()...)
	root.AddCommand(a.simCommand())
	root.AddCommand(a.labCommands()...)
	root.AddCommand(newTranslator(a, p).commands()...)
	root.AddCommand(more...)
	var glance bool
	root.RunE = func(cmd *cobra.Command, args []string) error {
		if glance {
			return a.runStatus()(cmd, args)
		}
		return cmd.Help()
	}
	root.Flags().BoolVarP(&glance, "status", "s", false, "the same as zeph status")
	addWatch(root)
	root.Example = "  zeph lab up                      start a cluster on this machine\n" +
		"  zeph put demo/cat.jpg cat.jpg    store a file as the object cat.jpg of the pool demo\n" +
		"  zeph status                      show a summary of the cluster\n" +
		"  zeph lab down                    end the cluster, and keep its data\n" +
		"  zeph ceph --help                 show what the commands of ceph are called; they are understood, too"
	root.Version = thisBuild().Version
	root.SetVersionTemplate("zeph {{.Version}}\n")
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.SetFlagErrorFunc(flagError)
	root.SetIn(a.stdin)
	p.help.Writer = a.stdout
	root.SetOut(&p.help)
	root.SetErr(a.stderr)
	a.addFlags(root)
	root.InitDefaultCompletionCmd()
	if completion, _, err := root.Find([]string{"completion"}); err == nil {
		asGroup(completion)
	}
	readDecimals(root)
	p.trackStart(root)
	return root
}

// trackStart makes cmd and all its subcommands set began when their own code starts.
func (p *program) trackStart(cmd *cobra.Command) {
	if inner := cmd.RunE; inner != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			p.began = true
			return inner(cmd, args)
		}
	}
	for _, sub := range cmd.Commands() {
		p.trackStart(sub)
	}
}

// group returns a command that only contains others, such as osd in "zeph osd tree".
func group(name, short string, verbs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short}
	cmd.AddCommand(verbs...)
	asGroup(cmd)
	return cmd
}

// asGroup makes a command refuse anything but its subcommands. Otherwise cobra would print its help, and report success.
func asGroup(cmd *cobra.Command) {
	cmd.Args = refuseUnknownVerb
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withAdvice(usagef(cmd, "a command is missing"), "expected one of: %s", strings.Join(verbNames(cmd), ", "))
	}
}

// refuseUnknownVerb returns an error if arguments are left in which cobra found no subcommand.
func refuseUnknownVerb(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := usagef(cmd, "unknown command %q", args[0])
	if near := nearestVerb(cmd, args[0]); near != "" {
		return withAdvice(err, "did you mean: %s %s", cmd.CommandPath(), near)
	}
	return withAdvice(err, "expected one of: %s", strings.Join(verbNames(cmd), ", "))
}

func verbNames(cmd *cobra.Command) []string {
	var names []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	return names
}

// exactArgs checks that a command has one argument for each name.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < len(names):
			return usagef(cmd, "%s is missing", names[len(args)])
		case len(args) > len(names):
			return usagef(cmd, "unexpected argument %q", args[len(names)])
		}
		return nil
	}
}

// require returns an error if one of the flags was not given.
func require(cmd *cobra.Command, flags ...string) error {
	for _, name := range flags {
		if !cmd.Flags().Changed(name) {
			return usagef(cmd, "--%s is missing", name)
		}
	}
	return nil
}
