package cmdline

import (
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/client"

	"github.com/spf13/cobra"

	"zeph/pkg/osdmap"
)

// ExactArgs checks that a command has one argument for each name.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < len(names):
			return Usagef(cmd, "%s is missing", names[len(args)])
		case len(args) > len(names):
			return Usagef(cmd, "unexpected argument %q", args[len(names)])
		}
		return nil
	}
}

// AtLeastOneArg checks that a command has at least one argument.
func AtLeastOneArg(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return Usagef(cmd, "%s is missing", name)
		}
		return nil
	}
}

// ArgRange checks that a command has between n and len(names) arguments.
func ArgRange(n int, names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return Usagef(cmd, "%s is missing", names[len(args)])
		}
		if len(args) > len(names) {
			return Usagef(cmd, "unexpected argument %q", args[len(names)])
		}
		return nil
	}
}

// Optional returns args[i], or "" if that optional argument was not given.
func Optional(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// OSDNumber parses an OSD's id, such as 3 or osd.3.
func OSDNumber(s string) (string, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(s, "osd."), 10, 31)
	if err != nil {
		return "", fmt.Errorf("OSD %q: expected a number, such as 3 or osd.3", s)
	}
	return strconv.FormatUint(n, 10), nil
}

// OSDNumbers parses the ids of several OSDs.
func OSDNumbers(all []string) ([]string, error) {
	var ids []string
	for _, s := range all {
		id, err := OSDNumber(s)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// MonID returns a monitor's name without "mon.".
func MonID(name string) string { return strings.TrimPrefix(name, "mon.") }

// ParseEpoch parses the epoch of a map, such as 41.
func ParseEpoch(s string) (osdmap.Epoch, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(s, "e"), 10, 32)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("EPOCH %q: expected a map epoch, such as 41", s)
	}
	return osdmap.Epoch(n), nil
}

// SplitObject splits POOL/NAME. The name may contain slashes, be empty, or be quoted as in zeph's output.
func SplitObject(s string) (pool, name string) {
	pool, name, _ = strings.Cut(s, "/")
	return pool, client.UnquoteName(name)
}
