package cmdline

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/text/units"
)

// decimal wraps an integer flag so that leading zeros do not mean octal. Without the wrapper, pflag reads "010" as 8
// and rejects "08". Other bases still work with a prefix such as 0x.
type decimal struct{ pflag.Value }

// Set strips leading zeros and parses the number.
func (d decimal) Set(text string) error {
	digits := strings.TrimLeft(text, "+-")
	if strings.Trim(digits, "0123456789") == "" && len(digits) > 1 {
		sign := text[:len(text)-len(digits)]
		text = sign + strings.TrimLeft(digits[:len(digits)-1], "0") + digits[len(digits)-1:]
	}
	return d.Value.Set(text)
}

// ReadDecimals makes all integer flags of a command and its subcommands parse values with leading zeros as decimal
// rather than octal.
func ReadDecimals(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch t := f.Value.Type(); {
		case strings.HasPrefix(t, "int"), strings.HasPrefix(t, "uint"):
			f.Value = decimal{f.Value}
		case t == "duration":
			f.Value = units.DurationFlag{Flag: f.Value}
			if f.DefValue == "0s" {
				// otherwise pflag would not recognize the default as zero, and would show it in the help
				f.DefValue = "0"
			}
		}
	})
	for _, below := range cmd.Commands() {
		ReadDecimals(below)
	}
}
