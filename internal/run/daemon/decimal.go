package daemon

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// decimal is an integer flag value that is always parsed in base 10. By default, pflag reads 010 as 8 and rejects 08.
type decimal struct{ pflag.Value }

// Set parses a decimal number, with or without leading zeros.
func (d decimal) Set(text string) error {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return fmt.Errorf("%q: expected a decimal number", text)
	}
	return d.Value.Set(strconv.FormatInt(n, 10))
}

// readDecimals makes all integer flags of a command and its subcommands decimal.
func readDecimals(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if strings.HasPrefix(f.Value.Type(), "int") {
			f.Value = decimal{f.Value}
		}
	})
	for _, below := range cmd.Commands() {
		readDecimals(below)
	}
}
