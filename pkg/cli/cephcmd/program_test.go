package cephcmd_test

import (
	"testing"

	"zeph/pkg/cli"
	"zeph/pkg/cli/cephcmd"
)

// TestCephCommandsAreFound needs all commands of Zeph. It is outside of package cephcmd, because package cli imports that.
func TestCephCommandsAreFound(t *testing.T) {
	t.Parallel()
	cephcmd.CheckTables(t, cli.Command)
}
