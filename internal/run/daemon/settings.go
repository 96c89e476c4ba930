package daemon

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// applySettings fills in the flags that were not given on the command line from the environment and the --config file.
func applySettings(flags *pflag.FlagSet, env func(string) (string, bool)) error {
	errs := fill(flags, environment, func(name string) ([]string, bool) {
		v, ok := env(Variable(name))
		return []string{v}, ok
	})
	if config := flags.Lookup("config"); config != nil && config.Value.String() != "" {
		errs = append(errs, fromFile(flags, config.Value.String())...)
	}
	return errors.Join(errs...)
}

// environment is the origin label for settings that come from environment variables.
const environment = "the environment"

// originKey is the flag annotation that records where a value came from, if not from the command line.
const originKey = "origin"

// Setting is a setting that a daemon was started with.
type Setting struct {
	Name  string // flag name
	Value string
	From  string // default, command line, environment, or the path of a file
}

// Settings returns a daemon's non-empty settings and where each value came from.
func Settings(flags *pflag.FlagSet) []Setting {
	var all []Setting
	flags.VisitAll(func(f *pflag.Flag) {
		s := Setting{f.Name, f.Value.String(), "default"}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			s.Value = strings.Join(list.GetSlice(), " ")
		}
		if f.Changed {
			s.From = "command line"
		}
		if origin := f.Annotations[originKey]; len(origin) > 0 {
			s.From = strings.TrimPrefix(origin[0], "the ")
		}
		if s.Value != "" && !f.Hidden && f.Name != "help" && f.Name != "version" {
			all = append(all, s)
		}
	})
	return all
}

// Variable returns the name of a flag's environment variable.
func Variable(flag string) string {
	return "ZEPH_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// fill sets each flag that is still unset to the values returned by find. origin names the source in errors.
func fill(flags *pflag.FlagSet, origin string, find func(name string) ([]string, bool)) []error {
	var errs []error
	flags.VisitAll(func(f *pflag.Flag) {
		values, ok := find(f.Name)
		if !ok || f.Changed || f.Name == "help" || f.Name == "version" {
			return
		}
		for _, v := range values {
			if err := flags.Set(f.Name, v); err != nil {
				errs = append(errs, fmt.Errorf("%s: --%s: %w", origin, f.Name, err))
			}
		}
		_ = flags.SetAnnotation(f.Name, originKey, []string{origin}) // fails only if there is no such flag
	})
	return errs
}

// sharedVariables matches the ZEPH_ variables that must not trigger an unknown-variable warning. They may be set in an
// environment shared by all daemons, even though not every daemon has a flag for them.
var sharedVariables = regexp.MustCompile(`^ZEPH_(S3_.*|TEST_.*|KEYRING|WIRE_LOG|LAB_(CUTS|SHARES_CPUS)|AUTH|CACHE_DIR|COURSE|DEPLOYMENT|ELECTION_TIMEOUT|FAULTS_DIR|PLAIN_CRUSH|(PUBLIC|CLUSTER)_(NETWORK|ADDR))$`)

// warnOfVariables logs the ZEPH_ variables that no command of this binary reads. They are probably misspelled, but they
// are not treated as errors, because the environment is shared with other software.
func warnOfVariables(cmd *cobra.Command, environ []string) {
	format := cmd.Flags().Lookup("log-format")
	if format == nil {
		return
	}
	known := make(map[string]bool)
	for _, c := range cmd.Root().Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) { known[Variable(f.Name)] = true })
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) { known[Variable(f.Name)] = true })
	var unknown []string
	for _, pair := range environ {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "ZEPH_") && !known[name] && !sharedVariables.MatchString(name) {
			unknown = append(unknown, name)
		}
	}
	if len(unknown) > 0 {
		log := (&Common{LogFormat: format.Value.String()}).Logger(cmd.ErrOrStderr())
		log.Warn("these environment variables are not settings of "+cmd.Root().Name()+", and have no effect", "variables", strings.Join(unknown, " "))
	}
}
