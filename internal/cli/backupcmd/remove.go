package backupcmd

import (
	"bufio"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/backup"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
)

func rmCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("rm GENERATION...", "Remove generations; needs no cluster", cmdline.AtLeastOneArg("GENERATION"),
		func(cmd *cobra.Command, args []string) error {
			var all []*backup.Generation
			for _, path := range args {
				g, err := backup.Removable(path)
				if err != nil {
					return err
				}
				if !hasPath(all, g.Path) {
					all = append(all, g)
				}
			}
			harm := strings.Join(args, ", ") + " would be removed permanently"
			if !leavesOne(all) {
				harm += ", and no complete generation would be left"
			}
			if err := cmdline.RequireYes(cmd, yes, "%s", harm); err != nil {
				return err
			}
			result := backup.Removal{Removed: []string{}}
			for _, g := range all {
				if err := g.Remove(&reporter{a: a}, &result); err != nil {
					return errors.Join(a.Print(removed(result)), err)
				}
			}
			return a.Print(removed(result))
		})
	cmd.Long = `Remove generations, for example to make room on a full disk. Name each by the path of its directory.
Files in it that are not part of the backup remain, and are named.`
	cmd.Example = "  zeph backup rm /mnt/backup/2026-03-01T020000Z --yes"
	return cmdline.AddYes(cmd, &yes)
}

func hasPath(all []*backup.Generation, path string) bool {
	return slices.ContainsFunc(all, func(g *backup.Generation) bool { return g.Path == path })
}

// leavesOne reports whether each directory would still have a complete generation after the given ones are removed.
func leavesOne(doomed []*backup.Generation) bool {
	stays := func(g *backup.Generation) bool { return show(g).State == stateComplete && !hasPath(doomed, g.Path) }
	for _, g := range doomed {
		if all, _ := backup.List(filepath.Dir(g.Path)); !slices.ContainsFunc(all, stays) {
			return false
		}
	}
	return true
}

// removed is the result of rm.
type removed struct {
	Removed   []string `json:"removed"`
	Remaining []string `json:"remaining,omitempty"`
}

func (r removed) WriteText(w *bufio.Writer) {
	for _, name := range r.Removed {
		fmt.Fprintf(w, "removed %s\n", render.Plain(name))
	}
	for _, path := range r.Remaining {
		fmt.Fprintf(w, "kept %s, which is not part of the backup\n", render.Plain(path))
	}
}
