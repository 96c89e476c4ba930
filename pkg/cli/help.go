package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// commandGroups lays out zeph --help. Both the groups and the commands in each group are ordered by how often they
// are used. A new top-level command must be added here.
var commandGroups = []struct{ title, commands string }{
	{"Objects", "put get ls rm cp sync cat stat du append truncate cas xattr omap snap watch notify watchers gc bench trace rados"},
	{"Cluster", "status health df top osd host pool pg mon config flag log serve map versions features heartbeat tap ceph"},
	{"Placement", "crush whatif place balancer"},
	{"Experiments", "lab s3 sim chaos learn"},
	{"Access", "auth login logout whoami audit"},
	{"Other", "version completion help"},
}

// helpWidth is the column at which flag descriptions wrap.
const helpWidth = 100

// setUsage makes every command wrap its flag descriptions, and makes the root list its commands by group. Cobra has
// groups too, but it sorts the commands within each one alphabetically.
func setUsage(root *cobra.Command) {
	wrapped := fmt.Sprintf(".FlagUsagesWrapped %d ", helpWidth)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", wrapped))
	standard := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		if cmd != root {
			return standard(cmd)
		}
		_, err := fmt.Fprint(cmd.OutOrStderr(), rootUsage(root))
		return err
	})
}

// rootUsage returns the text of zeph --help, after the description.
func rootUsage(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  zeph COMMAND [flags]\n\nExamples:\n%s\n", root.Example)
	all := root.Commands()
	for _, group := range commandGroups {
		fmt.Fprintf(&b, "\n%s:\n", group.title)
		for name := range strings.FieldsSeq(group.commands) {
			i := slices.IndexFunc(all, func(cmd *cobra.Command) bool { return cmd.Name() == name })
			if i >= 0 && !all[i].Hidden {
				fmt.Fprintf(&b, "  %-11s %s\n", name, all[i].Short)
			}
		}
	}
	fmt.Fprintf(&b, "\nFlags:\n%s\n", root.LocalFlags().FlagUsagesWrapped(helpWidth))
	b.WriteString("Use \"zeph COMMAND --help\" for more information about a command.\n")
	return b.String()
}
