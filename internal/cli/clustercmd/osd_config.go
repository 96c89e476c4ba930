package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/osd"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// osdConfigCommand returns the command that asks an OSD for its effective settings and compares them with the monitors'
// values.
func osdConfigCommand(a *app.App) *cobra.Command {
	show := osdQueryCommand(a, "show", "Show a running OSD's effective settings and where each value comes from", func(ctx context.Context, c app.Commander, id osdmap.OSDID) (render.Result, error) {
		raw, err := c.OSDCommand(ctx, id, "config show")
		if err != nil {
			return nil, err
		}
		var shown osd.Shown
		if err := app.UnmarshalAnswer(raw, &shown); err != nil {
			return nil, err
		}
		wanted, err := app.Ask[status.Config](ctx, c, "config get", app.Arguments{"who": id.String()})
		if err != nil {
			return nil, err
		}
		return newOSDConfig(id, &shown, wanted), nil
	})
	show.Long = show.Short + `.

The first part lists the settings that can be changed at runtime with zeph config set. SET FOR shows
the scope at which each value was set. If the OSD's value differs from the monitors', MONITORS shows
theirs, which the OSD picks up within a few seconds. The second part lists the settings that the
process was started with; changing those requires a restart.`
	return cmdline.Group("config", "Show the settings of a running OSD", show)
}

// osdConfig holds the settings of a running OSD.
type osdConfig struct {
	OSD      osdmap.OSDID       `json:"osd"`
	Settings []osdSetting       `json:"settings"`
	Started  []osd.ShownSetting `json:"started"`
}

// osdSetting is an OSD setting that can be configured through the monitors.
type osdSetting struct {
	osd.ShownSetting
	SetFor   string `json:"set_for"`  // scope of the monitors' value: default, global, osd or osd.3
	Monitors string `json:"monitors"` // the monitors' value for this OSD; empty if the setting is unknown to them
	Same     bool   `json:"same"`     // whether the OSD uses the monitors' value
}

func newOSDConfig(id osdmap.OSDID, shown *osd.Shown, wanted *status.Config) *osdConfig {
	c := &osdConfig{OSD: id, Settings: []osdSetting{}, Started: append([]osd.ShownSetting{}, shown.Started...)}
	for _, s := range shown.Settings {
		one := osdSetting{ShownSetting: s}
		if i := slices.IndexFunc(wanted.Settings, func(w status.Setting) bool { return w.Name == s.Name }); i >= 0 {
			one.SetFor, one.Monitors = wanted.Settings[i].Who, wanted.Settings[i].Value
			one.Same = sameSetting(s.Value, one.Monitors)
		}
		c.Settings = append(c.Settings, one)
	}
	return c
}

// sameSetting reports whether two strings represent the same duration or number, such as 1m0s and 60s, or 67108864 and
// 64M.
func sameSetting(a, b string) bool {
	// Durations come first, because a size would read 1m as a mebibyte, and round a ratio down to 0.
	x, errX := units.ParseDuration(a)
	y, errY := units.ParseDuration(b)
	if errX == nil && errY == nil {
		return x == y
	}
	m, errM := units.ParseSize(a)
	n, errN := units.ParseSize(b)
	return a == b || (errM == nil && errN == nil && m == n)
}

func (c *osdConfig) WriteText(w *bufio.Writer) {
	t := render.Columns("NAME<", "VALUE<", "SET FOR<", "MONITORS<")
	for _, s := range c.Settings {
		value, other := s.Value, ""
		if s.Same {
			value = s.Monitors // show the value as the user wrote it, such as 64M instead of 67108864
		} else {
			other = cmp.Or(s.Monitors, "-")
		}
		t.Row(render.Plain(s.Name), render.OneLine(value), render.Plain(s.SetFor), render.OneLine(other))
	}
	t.Write(w)
	if len(c.Started) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%v was started with\n", c.OSD)
	t = render.Columns("NAME<", "FROM<", "VALUE<")
	for _, s := range c.Started {
		t.Row(render.Plain(s.Name), render.OneLine(s.From), render.OneLine(s.Value))
	}
	t.Write(w)
}
