package simcmd

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/sim/scenario"
	"zeph/internal/web/play"
	"zeph/internal/web/ui"
)

// webLessons are the lessons that the web UI defines itself, so they have no built-in scenario.
var webLessons = []string{
	"first-object", "one-write", "lose-an-osd", "one-pg", "one-erasure-pg", "add-a-host", "elect-a-leader",
}

func simPlayCommand(a *app.App) *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "play [FILE|NAME]",
		Short: "Open the simulator in a browser and inject faults interactively",
		Long: `Open the simulator in a browser and inject faults interactively, until interrupted.

Every built-in scenario is available as a lesson, and FILE or NAME selects the one to show first.
NAME can also be first-object, one-write, lose-an-osd, one-pg, one-erasure-pg, add-a-host or
elect-a-leader, which exist only as lessons. Without an argument, the course opens at the first
lesson that you have not done. Each browser tab gets its own cluster. "Copy as scenario" exports
your actions as a file for "zeph sim run".`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: completeLessons,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := rejectTransportFlags(cmd); err != nil {
				return err
			}
			if len(args) == 0 {
				return simPlay(a, cmd, listen, "")
			}
			if isWebLesson(args[0]) {
				return simPlay(a, cmd, listen, args[0])
			}
			lesson, err := readLesson(a, args[0])
			if err != nil {
				return cmdline.Usage(err)
			}
			return simPlay(a, cmd, listen, lesson.Name, *lesson)
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "loopback `ADDRESS` to listen on; port 0 picks a free port")
	return cmd
}

// isWebLesson reports whether an argument names one of webLessons. A file with that name takes precedence.
func isWebLesson(name string) bool {
	_, err := os.Stat(name)
	return errors.Is(err, os.ErrNotExist) && slices.Contains(webLessons, name)
}

// completeLessons completes the name of a lesson or a file.
func completeLessons(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
	fit, directive := CompleteScenarios(cmd, args, begin)
	for _, name := range webLessons {
		if strings.HasPrefix(name, begin) {
			fit = append(fit, name)
		}
	}
	return fit, directive
}

// readLesson reads a scenario together with its explanatory text.
func readLesson(a *app.App, name string) (*scenario.Lesson, error) {
	file, text, err := ScenarioText(a, name)
	if err != nil {
		return nil, err
	}
	if s, err := scenario.Parse(file, text); err == nil && s.Map != nil {
		return nil, errors.New("map: the browser cannot read its files; use zeph sim run")
	}
	return scenario.ParseLesson(file, text)
}

// simPlay serves the simulator's web UI with some additional lessons. first names the lesson shown initially; if it is
// empty, the web UI picks one.
func simPlay(a *app.App, cmd *cobra.Command, listen, first string, lessons ...scenario.Lesson) error {
	at, err := app.ListenHTTP(cmd, listen)
	if err != nil {
		return err
	}
	defer at.Close()
	if !ui.IsLocal(at.Addr()) {
		return cmdline.Usagef(cmd, "--listen %s: expected a loopback address such as 127.0.0.1:9284, because anyone who can reach the web UI can use this machine's CPUs", listen)
	}
	address := "http://" + at.Addr().String()
	if first != "" {
		address += "/#lesson=" + url.QueryEscape(first)
	}
	if err := a.Print(&app.Serving{Address: address}); err != nil {
		return err
	}
	server := &http.Server{Handler: play.NewServer(lessons...), ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(cmd.Context(), func() { server.Close() })()
	if err := server.Serve(at); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
