package cmdline

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/pkg/units"
)

// decimal is the value of a flag for an integer. Without it, pflag reads 010 as 8, and refuses 08. Numbers in other bases have
// a letter, as in 0x10.
type decimal struct{ pflag.Value }

// Set removes leading zeros, and reads the number.
func (d decimal) Set(text string) error {
	digits := strings.TrimLeft(text, "+-")
	if sign := text[:len(text)-len(digits)]; strings.Trim(digits, "0123456789") == "" && len(digits) > 1 {
		text = sign + strings.TrimLeft(digits[:len(digits)-1], "0") + digits[len(digits)-1:]
	}
	return d.Value.Set(text)
}

// ReadDecimals makes all integer flags of a command and its subcommands decimal.
func ReadDecimals(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch t := f.Value.Type(); {
		case strings.HasPrefix(t, "int"), strings.HasPrefix(t, "uint"):
			f.Value = decimal{f.Value}
		case t == "duration":
			f.Value = units.DurationFlag{Flag: f.Value}
			if f.DefValue == "0s" {
				f.DefValue = "0" // otherwise pflag would print this default in help texts, as the type is not its own
			}
		}
	})
	for _, below := range cmd.Commands() {
		ReadDecimals(below)
	}
}
