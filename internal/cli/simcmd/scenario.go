package simcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/experiment"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/simmap"
	"zeph/internal/sim/scenario"
)

// readScenario reads a scenario from a file, from stdin for "-", or from the built-in scenarios, and applies the flags.
func readScenario(a *app.App, name string, maps *mapFlags) (*scenario.Scenario, error) {
	name, text, cleanUp, err := maps.scenarioText(a, name)
	defer cleanUp()
	if err != nil {
		return nil, err
	}
	s, err := scenario.Parse(name, text)
	if err != nil {
		return nil, err
	}
	err = s.ReadFiles(filepath.ToSlash(filepath.Dir(name)), func(name string) ([]byte, error) {
		file, err := openFile(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		defer file.Close()
		return io.ReadAll(io.LimitReader(file, 2<<20))
	})
	if err != nil {
		return nil, err
	}
	if err := simmap.Load(s); err != nil {
		return nil, err
	}
	return s, experiment.CheckCPU(s)
}

// openFile opens a file that a scenario names. The error does not repeat the name.
func openFile(name string) (io.ReadCloser, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, localfile.Cause(err)
	}
	return file, nil
}

// ScenarioText returns a scenario's text and the name to use for it in error messages.
func ScenarioText(a *app.App, name string) (string, []byte, error) {
	if name == "-" {
		text, err := io.ReadAll(io.LimitReader(a.Stdin, 2<<20))
		return "standard input", text, err
	}
	text, err := os.ReadFile(name)
	info, statErr := os.Stat(name)
	switch {
	case err == nil:
		return name, text, nil
	case statErr == nil && info.IsDir() && slices.Contains(builtInNames(), name): // the study's own --out
	case !errors.Is(err, fs.ErrNotExist) || strings.ContainsAny(name, "/.\\"):
		return "", nil, fmt.Errorf("scenario %s: %w", name, localfile.Cause(err))
	}
	if text, err = builtInText(name); err != nil {
		return "", nil, cmdline.WithAdvice(err, "to list the names: zeph sim scenarios; for your own file, give its path")
	}
	return name + ".yaml", text, nil
}

// CompleteScenarios completes the name of a built-in scenario or a file.
func CompleteScenarios(_ *cobra.Command, _ []string, begin string) ([]string, cobra.ShellCompDirective) {
	var fit []string
	for _, name := range builtInNames() {
		if strings.HasPrefix(name, begin) {
			fit = append(fit, name)
		}
	}
	return fit, cobra.ShellCompDirectiveDefault // also offer file names
}

func simScenariosCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "scenarios [NAME]",
		Short: "List the built-in scenarios, or print one",
		Long: `List the built-in scenarios, or print one. Its comments explain what to watch for and why.

To write your own, start with a copy:  zeph sim scenarios flapping-osd > mine.yaml
Then run it:                           zeph sim run --seed 1 --scenario mine.yaml`,
		Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			fit, _ := CompleteScenarios(cmd, args, begin)
			return fit, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				list, err := shippedScenarios()
				if err != nil {
					return err
				}
				return a.Print(list)
			}
			text, err := builtInText(args[0])
			if err != nil {
				return err
			}
			s, err := scenario.Parse(args[0]+".yaml", text)
			if err != nil {
				return err
			}
			return a.Print(scenarioFile{s, string(text)})
		},
	}
}

// scenarioList lists the built-in scenarios.
type scenarioList []scenarioLine

type scenarioLine struct {
	Name  string `json:"name"`
	About string `json:"about"`
}

func shippedScenarios() (scenarioList, error) {
	var list scenarioList
	for _, name := range builtInNames() {
		text, err := builtInText(name)
		if err != nil {
			return nil, err
		}
		s, err := scenario.Parse(name+".yaml", text)
		if err != nil {
			return nil, err
		}
		list = append(list, scenarioLine{name, s.About})
	}
	return list, nil
}

func (l scenarioList) WriteText(w *bufio.Writer) {
	width := 0
	for _, s := range l {
		width = max(width, len(s.Name))
	}
	for _, s := range l {
		fmt.Fprintf(w, "%-*s  %s\n", width, s.Name, s.About)
	}
	fmt.Fprintf(w, "\nto print one: zeph sim scenarios NAME   to run it: zeph sim run --seed 1 --scenario NAME\n")
}

// scenarioFile holds a scenario. Text output prints its source file verbatim.
type scenarioFile struct {
	*scenario.Scenario
	file string
}

func (f scenarioFile) WriteText(w *bufio.Writer) { w.WriteString(f.file) }
