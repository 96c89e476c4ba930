package crushcmd

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/internal/run/terminal"
	"zeph/pkg/crush"
)

// mapForms lists the CRUSH map formats that --to accepts.
var mapForms = []string{"text", "json", "cbor"}

func crushCompileCommand(a *app.App) *cobra.Command {
	cmd := convertCommand(a, "cbor")
	cmd.Use = "compile MAP"
	cmd.Short = "Convert a CRUSH map to Zeph's binary format, or another format"
	cmd.Long = "Read a CRUSH map in any format (- is stdin), validate it, and write it in the format given by --to."
	cmd.Example = "  zeph crush compile map.txt --out map.zcrush\n" +
		"  ceph osd crush dump | zeph crush compile - --out map.zcrush"
	return cmd
}

func crushDecompileCommand(a *app.App) *cobra.Command {
	cmd := convertCommand(a, "text")
	cmd.Use = "decompile MAP"
	cmd.Short = "Convert a CRUSH map to text, or another format"
	cmd.Long = `Read a CRUSH map in any format (- is stdin), validate it, and write it in the format given by --to.
Anything that the text format cannot express produces a warning; JSON and binary are lossless.`
	cmd.Example = "  zeph crush decompile map.zcrush > map.txt\n" +
		"  zeph crush decompile map.txt --to json"
	return cmd
}

// convertCommand returns either the compile or the decompile command. The two differ only in the default output format
// (--to), which the form parameter specifies.
func convertCommand(a *app.App, form string) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Args: cmdline.ExactArgs("MAP"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("output") {
				return cmdline.WithAdvice(cmdline.Usagef(cmd, "-o does not apply to maps"), "use --to %s", strings.Join(mapForms, ", --to "))
			}
			if err := checkMapForm(cmd, form); err != nil {
				return err
			}
			return convert(a, args[0], form, out)
		},
	}
	cmd.Flags().StringVar(&form, "to", form, "`FORMAT` to write: "+strings.Join(mapForms, ", "))
	cmd.Flags().StringVar(&out, "out", "-", "`FILE` to write; - is stdout")
	return cmd
}

// checkMapForm checks the value of --to.
func checkMapForm(cmd *cobra.Command, form string) error {
	if !slices.Contains(mapForms, form) {
		return cmdline.WithAdvice(cmdline.Usagef(cmd, "--to %s: unknown format", form), "expected one of: %s", strings.Join(mapForms, ", "))
	}
	return nil
}

func convert(a *app.App, in, form, out string) error {
	m, err := mapinput.ReadCrush(a, in)
	if err != nil {
		return err
	}
	dst, err := encode(a, m, in, form)
	if err != nil {
		return localfile.Error(in, err)
	}
	return writeMap(a, out, form, dst)
}

// writeMap writes a map to a file, or to stdout for "-".
func writeMap(a *app.App, out, form string, src []byte) error {
	if form == "cbor" && out == "-" && terminal.Is(a.Stdout) {
		return cmdline.WithAdvice(errors.New("stdout: not writing a binary map to a terminal"), "use --out FILE, or --to text")
	}
	return a.WriteFile(out, src)
}

func encode(a *app.App, m *crush.Map, name, form string) ([]byte, error) {
	switch form {
	case "json":
		return m.Dump(), nil
	case "cbor":
		return m.MarshalBinary()
	}
	mapinput.WarnAbout(a, name, m.TextLoss())
	return m.Text(), nil
}
