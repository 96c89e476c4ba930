package crushcmd

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/cli/whatif"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// maxNewCrush is the size of the largest binary CRUSH map that fits in a command, enough for about 25,000 OSDs.
const maxNewCrush = 700 << 10

func crushSetCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("set FILE --yes", "Replace the cluster's CRUSH map with one from a file, after showing what will move", cmdline.ExactArgs("FILE"), func(cmd *cobra.Command, args []string) error {
		n, err := readNewCrush(a, args[0])
		if err != nil {
			return err
		}
		dry, err := cmd.Flags().GetBool("dry-run")
		if err != nil {
			return err
		}
		return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error { return setCrush(ctx, a, cmd, c, n, yes, dry) })
	})
	cmd.Long = cmd.Short + `.

FILE is a CRUSH map in text, JSON or binary format; - is stdin. The new map is rejected if it drops
an OSD that holds data or a rule that a pool uses, or if the cluster's map has changed since
"zeph crush dump" wrote the file.`
	cmd.Example = "  zeph crush dump --to text --out map.txt\n  zeph crush set map.txt          show what would move\n  zeph crush set map.txt --yes"
	return cmdline.AddYes(whatif.AddDryRun(cmd), &yes)
}

// newCrush is a CRUSH map read from a file, to be installed in the cluster.
type newCrush struct {
	path    string
	m       *crush.Map
	encoded []byte

	base  string       // fingerprint of the map that the file was dumped from; empty if unknown
	epoch osdmap.Epoch // osdmap epoch at which the file was dumped
}

func readNewCrush(a *app.App, path string) (*newCrush, error) {
	src, err := mapinput.ReadFile(a, path)
	if err != nil {
		return nil, err
	}
	m, err := mapinput.ParseCrush(a, path, src)
	if err != nil {
		return nil, mapinput.AdviseIfMixedUp(src, mapinput.OSDMapKeys, mapinput.CrushKeys, "this looks like an osdmap; to get the CRUSH map: zeph crush dump --to text", err)
	}
	// Rebuild the per-device-class shadow trees, which may be stale if the file was edited.
	n := &newCrush{path: path, m: m.RebuildShadows()}
	n.base, n.epoch = parseOrigin(src)
	if n.encoded, err = n.m.MarshalBinary(); err != nil {
		return nil, localfile.Error(path, err)
	}
	if len(n.encoded) > maxNewCrush {
		return nil, localfile.Error(path, fmt.Errorf("the map is %s in binary format, but a command can carry at most %s", render.Size(uint64(len(n.encoded))), render.Size(maxNewCrush)))
	}
	return n, nil
}

// imagine returns the osdmap that would result from installing the new CRUSH map.
func (n *newCrush) imagine(m *osdmap.Map) (*osdmap.Map, error) {
	change := m.Next(m.Modified())
	change.Crush = n.m
	return m.Apply(change)
}

// setCrush shows the effect of a new CRUSH map and installs it if the user has confirmed.
func setCrush(ctx context.Context, a *app.App, cmd *cobra.Command, c app.Commander, n *newCrush, yes, dry bool) error {
	m, err := app.NewestMap(ctx, c)
	if err != nil {
		return err
	}
	now := m.Crush().Fingerprint()
	if now == n.m.Fingerprint() {
		return a.PrintDone(nil, "the cluster already has this CRUSH map")
	}
	if n.base != "" && n.base != now {
		err := fmt.Errorf("the cluster's map has changed since epoch %d, when the file was dumped", n.epoch)
		return cmdline.WithAdvice(localfile.Error(n.path, err), "see what changed: zeph map diff %d; then edit the new map: zeph crush dump --to text; to roll back to the map in the file, remove its \"made from\" line", n.epoch)
	}
	if err := m.CheckCrush(n.m); err != nil {
		return localfile.Error(n.path, err)
	}
	imagined, err := n.imagine(m)
	if err != nil {
		return localfile.Error(n.path, err)
	}
	for _, line := range osdmap.Summarize(osdmap.Compare(m, imagined)) {
		fmt.Fprintln(a.Stderr, render.OneLine(line))
	}
	command := app.Arguments{"map": base64.StdEncoding.EncodeToString(n.encoded), "base": now}
	edit := whatif.Edit{Text: "crush set " + localfile.DisplayName(n.path), Apply: n.imagine}
	if dry {
		return whatif.DryRun(ctx, a, c, "crush set", command, edit)
	}
	if err := whatif.Preview(ctx, a, c, edit); err != nil {
		if errors.Is(ctx.Err(), context.Canceled) {
			return err
		}
		a.Warn("cannot tell what will move: %v", err)
	}
	if err := cmdline.RequireYes(cmd, yes, "the cluster's crush map would be replaced"); err != nil {
		return err
	}
	// Start a new timeout, because the preview has consumed part of the original one.
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()
	raw, text, err := c.MonCommand(ctx, "crush set", command)
	if err != nil {
		return err
	}
	return a.PrintDone(raw, text)
}
