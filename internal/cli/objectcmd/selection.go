package objectcmd

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// recursion holds the flags with which rm, cp, get and snap rollback select several objects.
type recursion struct {
	isOn     bool
	isPrefix bool
}

// recursionHelp explains the flags in a command's help.
const recursionHelp = `With -r, NAME stands for that object and everything under NAME/, so demo/lab1 does not include
lab10/. With -r --prefix, it stands for every name that starts with NAME.`

// addTo adds the flags to a command. verb says what the command does to an object.
func (r *recursion) addTo(cmd *cobra.Command, verb string) {
	cmd.Flags().BoolVarP(&r.isOn, "recursive", "r", false, verb+" NAME and all objects under NAME/")
	cmd.Flags().BoolVar(&r.isPrefix, "prefix", false, "with -r, "+verb+" all objects whose names start with NAME")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if r.isPrefix && !r.isOn {
			return cmdline.Usagef(cmd, "--prefix requires -r")
		}
		return run(cmd, args)
	}
}

// of returns the objects that an argument of a recursive command selects.
func (r *recursion) of(arg string) *selection {
	t := parseTarget(arg)
	return &selection{target: t, isPrefix: r.isPrefix || t.wantsName()}
}

// selection is the set of objects that a recursive command works on: the target itself and everything in the directory
// of that name.
type selection struct {
	target
	isPrefix bool // it has every name that starts with the target's, as a whole pool and NAME/ always do

	measuresOmaps bool // list sets Info.OmapBytes

	// nearMisses holds the first few names, in sorted order, that list has passed over although they start with the
	// target's.
	nearMisses []string
}

// maxNearMisses is the number of near misses that a message gives as examples.
const maxNearMisses = 3

// has reports whether the object with the given name is selected.
func (s *selection) has(name string) bool {
	rest, ok := strings.CutPrefix(name, s.name)
	if !ok {
		return false
	}
	return s.isPrefix || rest == "" || rest[0] == '/'
}

// list is like Pool.List for the selected objects.
func (s *selection) list(ctx context.Context, p client.Pool, allNamespaces bool) iter.Seq2[client.Info, error] {
	return func(yield func(client.Info, error) bool) {
		opt := client.ListOptions{Prefix: s.name, AllNamespaces: allNamespaces, OmapBytes: s.measuresOmaps}
		for info, err := range p.List(ctx, opt) {
			if info.Name != "" && !s.has(info.Name) { // an error that ends the listing has no name
				s.noteNearMiss(info.Name)
			} else if !yield(info, err) {
				return
			}
		}
	}
}

func (s *selection) noteNearMiss(name string) {
	if i, isKnown := slices.BinarySearch(s.nearMisses, name); !isKnown && i < maxNearMisses {
		s.nearMisses = slices.Insert(s.nearMisses, i, name)
		s.nearMisses = s.nearMisses[:min(len(s.nearMisses), maxNearMisses)]
	}
}

// noMatchText says that the listing has found nothing, and what a raw prefix would have matched.
func (s *selection) noMatchText() string {
	if s.isPrefix {
		return fmt.Sprintf("pool %s has no object whose name starts with %q", s.pool, s.name)
	}
	text := fmt.Sprintf("pool %s has no object named %q, and none under %q", s.pool, s.name, s.directory())
	if len(s.nearMisses) > 0 {
		text += fmt.Sprintf("; %q is only the start of other names, such as %s", s.name, someOf(s.nearMisses))
	}
	return text
}

// noMatchError returns the error for a command that has found nothing. It does not advise --prefix, because a user who
// has mistyped a directory's name would follow that advice and remove other directories.
func (s *selection) noMatchError(verb string) error {
	listed := s.pool
	if len(s.nearMisses) > 0 {
		listed = s.shown()
	}
	return cmdline.WithAdvice(fmt.Errorf("%s: %s", verb, s.noMatchText()), "list the objects: zeph ls %s", shell.Quote(listed))
}

// noSourceError is like noMatchError, for a command that only reads the selected objects.
func (s *selection) noSourceError(verb string) error {
	if len(s.nearMisses) == 0 {
		return s.noMatchError(verb)
	}
	return cmdline.WithAdvice(fmt.Errorf("%s: %s", verb, s.noMatchText()), "to select all names with that start, add --prefix")
}

// someOf formats up to five names, and counts the rest.
func someOf(names []string) string {
	const most = 5
	var some []string
	for _, name := range names[:min(len(names), most)] {
		some = append(some, client.QuoteName(name))
	}
	if more := len(names) - len(some); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(some, ", "), more)
	}
	return strings.Join(some, ", ")
}
