package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/cmdline"
)

// commandGroup is a heading and the names of the commands under it.
type commandGroup struct{ title, commands string }

// commonCommands lays out zeph --help: the commands that most people need.
var commonCommands = []commandGroup{
	{"Try it, break it, measure it", "lab sim experiment chaos learn"},
	{"Objects", "put get ls rm"},
	{"Cluster", "status health osd host pool trace ceph"},
}

// commandGroups lays out zeph help all. Both the groups and the commands in each group are ordered by how often they
// are used. A new top-level command must be added here.
var commandGroups = []commandGroup{
	{"Objects", "put get ls rm cp sync cat stat du append truncate cas xattr omap snap watch notify watchers gc bench trace rados"},
	{"Cluster", "status health df top osd host pool pg mon backup config flag log serve relay map versions features heartbeat tap ceph"},
	{"Placement", "crush whatif place balancer"},
	{"Experiments", "lab s3 sim experiment durability elections chaos learn"},
	{"Access", "auth login logout whoami audit"},
	{"Other", "version completion help"},
}

// developerVerbs are the commands that mostly serve to find and examine Zeph's own bugs. Their group's help lists them
// apart.
var developerVerbs = []string{"sim search", "sim shrink", "chaos verify", "chaos table"}

// globalFlags stands for the flags that every command inherits.
const globalFlags = `Global flags include --timeout and -o json; "zeph help all" lists them.`

// helpWidth is the column at which flag descriptions wrap.
const helpWidth = 100

// setUsage makes every command wrap its flag descriptions, and makes the root list its commands by group. Cobra has
// groups too, but it sorts the commands within each one alphabetically.
//
// Nothing in zeph executes a template. Templates call methods by name, so the linker would have to keep every exported
// method of every library.
func setUsage(root *cobra.Command) {
	addHelpAll(root)
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		usage := commandUsage
		if cmd == root {
			usage = rootUsage
		}
		_, err := fmt.Fprint(cmd.OutOrStderr(), usage(cmd))
		return err
	})
}

// commandUsage returns the text of zeph COMMAND --help, after the description.
func commandUsage(cmd *cobra.Command) string {
	var forms, subcommands, forDevelopers, sections []string
	if cmd.Runnable() {
		forms = append(forms, "  "+cmd.UseLine())
	}
	for _, sub := range cmd.Commands() {
		line := fmt.Sprintf("  %-*s %s", sub.NamePadding(), sub.Name(), sub.Short)
		switch {
		case !sub.IsAvailableCommand():
		case slices.Contains(developerVerbs, cmd.Name()+" "+sub.Name()):
			forDevelopers = append(forDevelopers, line)
		default:
			subcommands = append(subcommands, line)
		}
	}
	if subcommands != nil {
		forms = append(forms, "  "+cmd.CommandPath()+" [command]")
	}
	add := func(heading, text string) {
		if text != "" {
			sections = append(sections, heading+":\n"+strings.TrimRight(text, " \n"))
		}
	}
	add("Usage", strings.Join(forms, "\n"))
	if len(cmd.Aliases) > 0 {
		add("Aliases", "  "+cmd.NameAndAliases())
	}
	add("Examples", cmd.Example)
	add("Available Commands", strings.Join(subcommands, "\n"))
	add("Commands for Zeph's Developers", strings.Join(forDevelopers, "\n"))
	add("Flags", flagsOf(cmd).FlagUsagesWrapped(helpWidth))
	sections = append(sections, globalFlags)
	if subcommands != nil {
		sections = append(sections, `Use "`+cmd.CommandPath()+` [command] --help" for more information about a command.`)
	}
	return strings.Join(sections, "\n\n") + "\n"
}

// flagsOf returns a command's own flags and the flags of its groups, such as --dir of zeph lab, but not the global ones.
func flagsOf(cmd *cobra.Command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(cmd.LocalFlags())
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if cmd.Root().PersistentFlags().Lookup(f.Name) != f {
			flags.AddFlag(f)
		}
	})
	return flags
}

// rootUsage returns the text of zeph --help, after the description. It fits on one screen.
func rootUsage(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  zeph COMMAND [flags]\n\nExamples:\n%s\n", root.Example)
	listCommands(&b, root, commonCommands)
	b.WriteString("\n\"zeph help all\" lists all commands and the global flags; \"zeph COMMAND --help\" explains one.\n")
	return b.String()
}

// fullUsage returns the text of zeph help all.
func fullUsage(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("Usage:\n  zeph COMMAND [flags]\n")
	listCommands(&b, root, commandGroups)
	fmt.Fprintf(&b, "\nFlags:\n%s\n", root.LocalFlags().FlagUsagesWrapped(helpWidth))
	b.WriteString("Use \"zeph COMMAND --help\" for more information about a command.\n")
	return b.String()
}

// listCommands lists those of the groups' commands that this platform has.
func listCommands(b *strings.Builder, root *cobra.Command, groups []commandGroup) {
	all := root.Commands()
	for _, group := range groups {
		fmt.Fprintf(b, "\n%s:\n", group.title)
		for name := range strings.FieldsSeq(group.commands) {
			i := slices.IndexFunc(all, func(cmd *cobra.Command) bool { return cmd.Name() == name })
			if i >= 0 && !all[i].Hidden {
				fmt.Fprintf(b, "  %-11s %s\n", name, all[i].Short)
			}
		}
	}
}

// addHelpAll adds "zeph help all" to cobra's help command.
func addHelpAll(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"}) // it has just been added
	help.Short = "Explain a command; zeph help all lists all commands"
	help.Args = cobra.ArbitraryArgs
	help.AddCommand(cmdline.Verb("all", "List all commands and the global flags", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		root.InitDefaultHelpFlag()
		_, err := fmt.Fprint(cmd.OutOrStdout(), fullUsage(root))
		return err
	}))
}
