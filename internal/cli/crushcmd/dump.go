package crushcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/text/mapfile"
	"zeph/pkg/osdmap"
)

func crushDumpCommand(a *app.App) *cobra.Command {
	form, out := "json", "-"
	cmd := cmdline.Verb("dump [EPOCH]", "Print the cluster's CRUSH map as Ceph's JSON, or as editable text", cmdline.ArgRange(0, "EPOCH"), func(cmd *cobra.Command, args []string) error {
		if err := checkMapForm(cmd, form); err != nil {
			return err
		}
		epoch := osdmap.Epoch(0)
		if len(args) > 0 {
			var err error
			if epoch, err = cmdline.ParseEpoch(args[0]); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
		}
		return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
			m, err := mapinput.MapAt(ctx, c, epoch)
			if err != nil {
				return err
			}
			origin := originOf(m)
			// For a dump of a specific epoch, omit the fingerprint, because "crush set" rejects a file whose
			// fingerprint does not match the current map.
			if epoch > 0 {
				origin = fmt.Sprintf("crush map of epoch %d", epoch)
			}
			src, err := encode(a, m.Crush(), "the cluster's map", form)
			if err != nil {
				return err
			}
			switch form {
			case "json":
				src = []byte(fmt.Sprintf("{\n    \"comment\": %q,%s", origin, strings.TrimPrefix(string(src), "{")))
			case "text":
				src = []byte(fmt.Sprintf("# %s\n%s", origin, src))
			}
			if a.Output != render.FormatTable && form == "json" && out == "-" {
				return a.Print(render.JSON{Value: json.RawMessage(src)})
			}
			return writeMap(a, out, form, src)
		})
	})
	cmd.Long = cmd.Short + `.

The text format is the one that "crushtool -c" reads. To change the map by hand, edit the text and
install it with "zeph crush set". With EPOCH, print the CRUSH map of an earlier osdmap epoch, for
example to roll back to it; "zeph map log" lists the epochs.`
	cmd.Example = "  zeph crush dump --to text --out map.txt\n  zeph crush set map.txt\n  zeph crush dump 41 --to text --out old.txt"
	cmd.Flags().StringVar(&form, "to", form, "`FORMAT` to print: "+strings.Join(mapForms, ", "))
	cmd.Flags().StringVar(&out, "out", out, "`FILE` to write; - is stdout")
	return cmd
}

// originOf returns the comment written into a CRUSH map dump to record the map's fingerprint and epoch.
func originOf(m *osdmap.Map) string {
	return fmt.Sprintf("made from crush map %s of epoch %d", m.Crush().Fingerprint(), m.Epoch())
}

var originPattern = regexp.MustCompile(`made from crush map ([0-9a-f]{16}) of epoch ([0-9]{1,9})\b`)

// parseOrigin returns the fingerprint and epoch of the CRUSH map from which a file was dumped, or "" if the file does
// not record them.
func parseOrigin(src []byte) (fingerprint string, epoch osdmap.Epoch) {
	text, err := mapfile.Text(src)
	if err != nil {
		return "", 0 // a binary map records no origin
	}
	found := originPattern.FindSubmatch(text)
	if found == nil {
		return "", 0
	}
	n, _ := strconv.ParseUint(string(found[2]), 10, 32) // the pattern matches only digits
	return string(found[1]), osdmap.Epoch(n)
}
