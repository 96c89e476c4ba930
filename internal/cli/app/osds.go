package app

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/osdmap"
)

// SelectOSDs resolves command-line arguments to OSDs. Each argument names an OSD, or a CRUSH bucket such as a host. An
// unknown name is a usage error.
func SelectOSDs(cmd *cobra.Command, m *osdmap.Map, words []string) ([]osdmap.OSDID, error) {
	devices, err := m.Crush().SelectDevices(words...)
	if err != nil {
		return nil, cmdline.WithAdvice(cmdline.Usagef(cmd, "%w", err), "to list the OSDs and buckets: zeph osd tree")
	}
	ids := make([]osdmap.OSDID, len(devices))
	for i, id := range devices {
		ids[i] = osdmap.OSDID(id)
	}
	return ids, nil
}

// OSDNumbers is like SelectOSDs, but returns the ids as strings for use in monitor commands. It fetches the osdmap only
// if an argument does not name an OSD directly.
func (a *App) OSDNumbers(cmd *cobra.Command, words ...string) ([]string, error) {
	numbers, err := cmdline.OSDNumbers(words)
	if err == nil {
		return numbers, nil
	}
	err = a.WithCluster(cmd, func(ctx context.Context, c Commander) error {
		m, err := c.Map(ctx)
		if err != nil {
			return err
		}
		ids, err := SelectOSDs(cmd, m, words)
		numbers = Numbers(ids)
		return err
	})
	return numbers, err
}

// Numbers formats OSD ids as command arguments.
func Numbers(ids []osdmap.OSDID) []string {
	numbers := make([]string, len(ids))
	for i, id := range ids {
		numbers[i] = strconv.Itoa(int(id))
	}
	return numbers
}
