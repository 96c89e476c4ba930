package app

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/status"
)

// completeTime is how long shell completion may wait for the cluster.
const completeTime = time.Second

// CompleteFrom returns a completion function that gets its candidates from the cluster. It offers none if the cluster
// does not respond.
func CompleteFrom[T any](a *App, name string, words func(*T) []string) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return func(cmd *cobra.Command, _ []string, begin string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completeTime)
		defer cancel()
		c, err := a.Dial(ctx)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer c.Close()
		raw, _, err := c.MonCommand(ctx, name, nil)
		value := new(T)
		if err != nil || UnmarshalAnswer(raw, value) != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		var fit []string
		for _, w := range words(value) {
			if strings.HasPrefix(w, begin) {
				fit = append(fit, w)
			}
		}
		return fit, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteOSDs completes the names of OSDs, and of the buckets that contain them.
func (a *App) CompleteOSDs(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	return CompleteFrom(a, "osd ls", func(l *status.OSDList) []string {
		var words []string
		for _, o := range l.OSDs {
			words = append(words, o.ID.String())
			for _, at := range o.Location {
				if _, name, _ := strings.Cut(at, "="); !slices.Contains(words, name) {
					words = append(words, name)
				}
			}
		}
		return words
	})(cmd, args, begin)
}

// CompletePools completes the names of pools.
func (a *App) CompletePools(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	return CompleteFrom(a, "pool ls", func(l *status.Pools) []string {
		var words []string
		for _, p := range l.Pools {
			words = append(words, p.Name)
		}
		return words
	})(cmd, args, begin)
}

// CompleteItems completes the first argument with the names of buckets and OSDs.
func (a *App) CompleteItems(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return CompleteFrom(a, "osd tree", func(t *status.OSDTree) []string {
		var words []string
		for _, n := range slices.Concat(t.Nodes, t.Stray) {
			words = append(words, n.Name)
		}
		return words
	})(cmd, args, begin)
}

// CompleteObject completes the pool part of an object argument. The second argument is completed as a file name
// instead.
func (a *App) CompleteObject(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 1 {
		return nil, cobra.ShellCompDirectiveDefault
	}
	return a.CompletePools(cmd, args, begin)
}

// CompleteMons completes the names of monitors.
func (a *App) CompleteMons(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	return CompleteFrom(a, "mon ls", func(l *status.MonList) []string {
		var words []string
		for _, m := range l.Mons {
			words = append(words, m.Name)
		}
		return words
	})(cmd, args, begin)
}

// CompleteEntities completes the first argument with entity names, and later ones with the service names used in caps.
func (a *App) CompleteEntities(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return completeCaps(args)
	}
	return CompleteFrom(a, "auth ls", func(l *status.AuthList) []string {
		var words []string
		for _, e := range l.Entities {
			words = append(words, e.Entity)
		}
		return words
	})(cmd, args, begin)
}

// completeCaps completes the service name that precedes a cap string.
func completeCaps(args []string) ([]string, cobra.ShellCompDirective) {
	if len(args)%2 == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var words []string
	for _, service := range []string{"mon", "osd"} {
		if !slices.Contains(args[1:], service) {
			words = append(words, service)
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

// CompleteFlag makes the shell complete the values of one of cmd's flags, unless SkipCompletions is set. Cobra keeps
// these functions in a global map, so a process that runs many commands would otherwise never free any of them.
func (a *App) CompleteFlag(cmd *cobra.Command, name string, complete cobra.CompletionFunc) {
	if a.SkipCompletions {
		return
	}
	if err := cmd.RegisterFlagCompletionFunc(name, complete); err != nil {
		panic(err) // there is no such flag
	}
}
