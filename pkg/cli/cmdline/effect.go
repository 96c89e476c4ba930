package cmdline

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Looking lists commands that only look: they change neither a cluster nor files. Those with the flag --watch look, too. All others
// count as commands that change something.
var Looking = strings.Split("audit head,audit verify,auth get,auth get-key,cat,chaos ls,chaos table,chaos verify,config get,"+
	"crush compile,crush decompile,crush dump,crush test,crush tree,crush why,log,ls,map diff,mon dump,mon file,mon ok-to-stop,omap get,omap ls,"+
	"osd dump,osd ok-to-stop,osd safe-to-destroy,pg list-inconsistent,pg unfound list,place compare,place object,place pgs,pool get,"+
	"sim scenarios,stat,version,whatif,whoami,xattr get,xattr ls", ",")

// Effect is what a command does, at worst.
type Effect int

const (
	Looks    Effect = iota // it changes nothing
	Changes                // it changes something
	Destroys               // it can destroy something, so it has the flag --yes
)

// EffectOf returns the effect of a command. A command that only contains others has none.
func EffectOf(cmd *cobra.Command) Effect {
	switch path := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" "); {
	case cmd.HasSubCommands(), cmd.Flags().Lookup("watch") != nil, slices.Contains(Looking, path):
		return Looks
	case cmd.Flags().Lookup("yes") != nil:
		return Destroys
	}
	return Changes
}

// NearestVerb returns the subcommand that was probably meant by a word, or "". One that changes something is returned only if none
// that looks is similar, and one that can destroy something never.
func NearestVerb(cmd *cobra.Command, word string) string {
	for _, e := range []Effect{Looks, Changes} {
		var names []string
		for _, sub := range cmd.Commands() {
			if sub.IsAvailableCommand() && EffectOf(sub) == e {
				names = append(names, sub.Name())
			}
		}
		if near := Nearest(word, names); near != "" {
			return near
		}
	}
	return ""
}
