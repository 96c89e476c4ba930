//go:build !windows

package servecmd

import (
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/learn/course"
	"zeph/internal/run/daemon"
)

const (
	// courseVariable is the default of --course.
	courseVariable = "ZEPH_COURSE"
	// courseChild is the hidden subcommand that runs the course's simulator.
	courseChild = "run-course"
)

// offersCourse reports whether zeph serve includes the course. Its simulator uses the server's CPU and memory, so only a
// lab offers it unasked.
func offersCourse(cmd *cobra.Command, isLab bool) (bool, error) {
	if cmd.Flags().Changed("course") {
		return cmd.Flags().GetBool("course")
	}
	text := os.Getenv(courseVariable)
	if text == "" {
		return isLab, nil
	}
	offers, err := strconv.ParseBool(text)
	if err != nil {
		return false, cmdline.Usagef(cmd, "$%s %q: expected true or false", courseVariable, text)
	}
	return offers, nil
}

// newCourse returns the course's handler, which must be closed.
func newCourse(a *app.App) (*course.Proxy, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return course.NewProxy(a.Stderr, self, "serve", courseChild), nil
}

func courseChildCommand() *cobra.Command {
	cmd := cmdline.Verb(courseChild, "Run the course's simulator for zeph serve", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		at, err := daemon.Listen(daemon.Inherited + "3")
		if err != nil {
			return cmdline.WithAdvice(err, "only zeph serve starts this command; to open the course: zeph sim play")
		}
		return course.Serve(cmd.Context(), at, os.Stdin)
	})
	cmd.Hidden = true
	return cmd
}
