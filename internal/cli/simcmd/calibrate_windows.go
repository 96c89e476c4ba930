package simcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
)

func simCalibrateCommand(*app.App) *cobra.Command {
	return &cobra.Command{Use: "calibrate", Hidden: true, DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error {
		return errors.New("zeph sim calibrate requires Linux")
	}}
}
