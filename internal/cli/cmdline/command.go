package cmdline

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Verb returns a leaf command that has no flags yet.
func Verb(use, short string, args cobra.PositionalArgs, run func(*cobra.Command, []string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: run}
}

// Group returns a command that only contains subcommands, such as osd in "zeph osd tree".
func Group(name, short string, verbs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short}
	cmd.AddCommand(verbs...)
	AsGroup(cmd)
	return cmd
}

// AsGroup makes a command reject any argument that is not one of its subcommands. By default, cobra would print the
// command's help and report success.
func AsGroup(cmd *cobra.Command) {
	cmd.Args = RefuseUnknownVerb
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return WithAdvice(Usagef(cmd, "a command is missing"), "expected one of: %s", strings.Join(verbNames(cmd), ", "))
	}
}

// RefuseUnknownVerb rejects leftover arguments, which mean that cobra found no matching subcommand.
func RefuseUnknownVerb(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := Usagef(cmd, "unknown command %q", args[0])
	if found := verbElsewhere(cmd, args[0]); len(found) > 0 {
		return WithAdvice(err, "did you mean: %s", strings.Join(found, ", or "))
	}
	if near := NearestVerb(cmd, args[0]); near != "" {
		return WithAdvice(err, "did you mean: %s %s", cmd.CommandPath(), near)
	}
	return WithAdvice(err, "expected one of: %s", strings.Join(verbNames(cmd), ", "))
}

// verbElsewhere returns the commands that are named word and have the same subject as group, such as "zeph lab osd add"
// for "zeph osd add". A command has that subject if its path includes the group's name, or its SuggestFor does. Like
// NearestVerb, it leaves out destructive commands.
func verbElsewhere(group *cobra.Command, word string) (found []string) {
	var search func(parent *cobra.Command)
	search = func(parent *cobra.Command) {
		for _, cmd := range parent.Commands() {
			if !cmd.IsAvailableCommand() {
				continue
			}
			subjects := slices.Concat(strings.Fields(parent.CommandPath()), cmd.SuggestFor)
			if cmd.Name() == word && slices.Contains(subjects, group.Name()) && EffectOf(cmd) != Destroys {
				found = append(found, cmd.CommandPath())
			}
			search(cmd)
		}
	}
	search(group.Root())
	return found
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
